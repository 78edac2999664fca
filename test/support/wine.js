/** Preloaded into Node.js under Wine 8, which refuses TCP keep-alive on a socket that is still connecting. */

import { Socket } from 'node:net'

const { connect } = Socket.prototype
Socket.prototype.connect = function (...args) {
  for (const key of Object.getOwnPropertySymbols(this)) if (key.description === 'kSetKeepAlive') this[key] = false
  return connect.apply(this, args)
}
const { setKeepAlive } = Socket.prototype
Socket.prototype.setKeepAlive = function (...args) {
  return this.connecting || this.pending ? this : setKeepAlive.apply(this, args)
}
