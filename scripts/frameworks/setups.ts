/** How each example application in `apps/` is developed, built and started. */

export interface Setup {
  /** The package whose version is reported; without one, that of Node.js is. */
  readonly package?: string
  readonly folder: string
  /** `separate`: the application needs a running `hearsay serve`. `own`: its start command runs a node. */
  readonly node: 'separate' | 'own'
  /** `page`: the file with the greeting. */
  readonly development?: { readonly command: string; readonly page: string }
  readonly build?: string
  readonly start: string
  /** Replaces the workers of a running server. */
  readonly reload?: string
}

const NEXT = {
  package: 'next',
  folder: 'next',
  node: 'separate',
  start: 'node .next/standalone/next/server.js',
} as const
const WITHOUT_BUILD = {
  node: 'own',
  development: { command: 'node --watch server.js', page: 'server.js' },
  start: 'node server.js',
} as const

export const SETUPS: Readonly<Record<string, Setup>> = {
  next: {
    ...NEXT,
    development: { command: 'next dev --hostname $HOST', page: 'app/page.js' },
    build: 'next build',
  },
  'next-webpack': { ...NEXT, build: 'next build --webpack' },
  nuxt: {
    package: 'nuxt',
    folder: 'nuxt',
    node: 'separate',
    development: { command: 'nuxt dev --host $HOST --port $PORT', page: 'server/routes/index.js' },
    build: 'nuxt build',
    start: 'node .output/server/index.mjs',
  },
  sveltekit: {
    package: '@sveltejs/kit',
    folder: 'sveltekit',
    node: 'separate',
    development: { command: 'vite dev --host $HOST --port $PORT', page: 'src/routes/+server.js' },
    build: 'vite build',
    start: 'node build',
  },
  nest: {
    package: '@nestjs/core',
    folder: 'nest',
    node: 'own',
    development: { command: 'nest start --watch', page: 'src/main.ts' },
    build: 'nest build',
    start: 'node dist/main.js',
  },
  fastify: { ...WITHOUT_BUILD, package: 'fastify', folder: 'fastify' },
  express: { ...WITHOUT_BUILD, package: 'express', folder: 'express' },
  cluster: { folder: 'workers', node: 'own', start: 'node primary.js' },
  pm2: {
    package: 'pm2',
    folder: 'workers',
    node: 'own',
    start: 'pm2-runtime start ecosystem.config.cjs',
    reload: 'pm2 reload web',
  },
  esbuild: {
    package: 'esbuild',
    folder: 'workers',
    node: 'separate',
    build: 'esbuild web.js --bundle --minify --platform=node --format=esm --outfile=dist/web.js',
    start: 'node dist/web.js',
  },
}
