/**
 * The module `node:http`. An `import` would read all of its exports, and reading `WebSocket` loads the
 * whole HTTP client undici. That costs 5 MiB, and slows down every start.
 */

export const http: typeof import('node:http') = process.getBuiltinModule('node:http')
