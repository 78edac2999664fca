// src/hooks.server.js
export function init() {
  process.once('sveltekit:shutdown', () => globalThis.hearsay?.close())
}
