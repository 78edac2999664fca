import { connect } from 'hearsay/client'

// Connects at the first call, so a build needs no node. The global variable survives hot reloads.
export function store() {
  const { HEARSAY_URL = 'ws://127.0.0.1:7070', HEARSAY_SECRET } = process.env
  globalThis.hearsay ??= connect(HEARSAY_URL.split(','), { secret: HEARSAY_SECRET })
  return globalThis.hearsay
}
