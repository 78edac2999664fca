/** The npm packages that the manual names, grouped by the versions that can be installed together. */

import { readFileSync } from 'node:fs'

type Versions = Readonly<Record<string, string>>

export interface NpmSuite {
  readonly packages: Versions
  /** Files of the folder `checks`. */
  readonly files: readonly string[]
}

const PEERS: Versions = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
).peerDependencies

/** The libraries that adapters work with, beyond the peer dependencies. `docs/compatibility.md` promises these versions. */
const OLDEST: Versions = {
  '@fastify/cookie': '10.0.0',
  '@fastify/session': '11.0.0',
  express: '4.18.0',
  fastify: '5.0.0',
  'socket.io': '4.7.3',
  'socket.io-client': '4.7.3',
}

/** A version for each of its older scripts, and the last releases of 4 and 5. */
const OLDER_RATE_LIMIT_REDIS: Versions = {
  'rate-limit-redis-4.0': 'npm:rate-limit-redis@4.0.0',
  'rate-limit-redis-4.2': 'npm:rate-limit-redis@4.2.2',
  'rate-limit-redis-4': 'npm:rate-limit-redis@4',
  'rate-limit-redis-5': 'npm:rate-limit-redis@5',
}

export const NPM_SUITES: Readonly<Record<string, NpmSuite>> = {
  oldest: { packages: { ...lowerBounds(PEERS), ...OLDEST }, files: ['adapters.js'] },
  current: {
    packages: {
      ...OLDER_RATE_LIMIT_REDIS,
      ...latest(
        ...Object.keys({ ...PEERS, ...OLDEST }),
        'redis ioredis connect-redis redis-sessions @keyv/redis @socket.io/redis-adapter',
        'rate-limit-redis rate-limiter-flexible @fastify/rate-limit redlock redis-semaphore',
        '@sesamecare-oss/redlock @hocuspocus/server @hocuspocus/provider @hocuspocus/extension-redis ws',
        'better-auth @better-auth/core @better-auth/redis-storage @fortedigital/nextjs-cache-handler',
        '@trieb.work/nextjs-turbo-redis-cache',
        '@nestjs/common @nestjs/core @nestjs/platform-express reflect-metadata rxjs',
        '@nestjs/throttler @nest-lab/throttler-storage-redis',
        'react react-dom vue svelte jsdom global-jsdom fake-indexeddb y-indexeddb quill y-quill',
        '@tiptap/core @tiptap/pm @tiptap/y-tiptap @tiptap/extension-collaboration @tiptap/extension-collaboration-caret',
        'prosemirror-model prosemirror-state prosemirror-view prosemirror-schema-basic y-prosemirror',
        'pino prom-client http-proxy-middleware jest jest-environment-jsdom',
      ),
    },
    files: ['adapters.js', 'redis-port.js', 'hocuspocus.js', 'interfaces.js', 'tools.js'],
  },
  interceptors: {
    packages: { 'nock-14': 'npm:nock@14', 'msw-2': 'npm:msw@2', ...latest('global-agent proxy-agent nock msw') },
    files: ['interceptors.js'],
  },
  'older-peers': {
    packages: {
      redis: '4',
      keyv: '5',
      '@keyv/redis': '5',
      ...latest('cache-manager @neshca/cache-handler'),
    },
    files: ['older-peers.js'],
  },
}

/** Each argument lists names, separated by spaces. */
function latest(...lists: readonly string[]): Versions {
  return Object.fromEntries(lists.flatMap((list) => list.split(' ')).map((name) => [name, 'latest']))
}

/** Turns `^7.0.0 || ^8.0.0` into `7.0.0`. */
function lowerBounds(ranges: Versions): Versions {
  return Object.fromEntries(Object.entries(ranges).map(([name, range]) => [name, range.replace(/^\^| .*/g, '')]))
}
