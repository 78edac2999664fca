/**
 * Preloaded into Node.js on Linux, as `other-system.js?win32` or `?darwin`, this imitates the traits of that system that
 * hearsay has to handle. It follows the documentation and the sources of libuv, and cannot replace a run on the system
 * itself. A named pipe of Windows becomes a socket file in the working directory.
 */

import { ChildProcess } from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join, resolve } from 'node:path'
// These modules read the platform when they load, so they must load before it changes.
import 'node:cluster'
import 'node:http'
import 'node:os'
import 'node:tls'
import 'node:tty'

const platform = new URL(import.meta.url).search.slice(1)
const real = { ...fs }

function systemError(code, syscall) {
  return Object.assign(new Error(`${code}: refused, ${syscall}`), { code, syscall })
}

/** Makes the callback, sync and promise variants of a `node:fs` function fail with EPERM when `isRefused` is true. */
function refuse(name, isRefused) {
  const promised = fs.promises[name]
  fs[name] = (...args) =>
    isRefused(...args) ? process.nextTick(args.at(-1), systemError('EPERM', name)) : real[name](...args)
  fs[`${name}Sync`] = (...args) => {
    if (isRefused(...args)) throw systemError('EPERM', name)
    return real[`${name}Sync`](...args)
  }
  if (promised === undefined) return
  fs.promises[name] = (...args) => (isRefused(...args) ? Promise.reject(systemError('EPERM', name)) : promised(...args))
}

function isReadOnly(fd) {
  const [, flags] = /flags:\s*(\d+)/.exec(real.readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'))
  return (Number.parseInt(flags, 8) & (fs.constants.O_WRONLY | fs.constants.O_RDWR)) === 0
}

function isOpen(path) {
  const links = real.readdirSync('/proc/self/fd').map((fd) => `/proc/self/fd/${fd}`)
  return links.some((link) => {
    try {
      return real.readlinkSync(link) === resolve(path)
    } catch {
      // The file was closed after the listing.
      return false
    }
  })
}

/** Resolves the last part of the path case-insensitively. */
function ignoringCase(path) {
  if (!real.existsSync(dirname(path))) return path
  const names = real.readdirSync(dirname(path))
  const found = names.find((name) => name.toLowerCase() === basename(path).toLowerCase())
  return found === undefined ? path : join(dirname(path), found)
}

const isProc = (path) => String(path).startsWith('/proc/')
fs.existsSync = (path) => !isProc(path) && (real.existsSync(path) || real.existsSync(ignoringCase(String(path))))
fs.mkdirSync = (path, options) => real.mkdirSync(ignoringCase(path), options)
fs.readFileSync = (path, options) => {
  if (isProc(path)) throw systemError('ENOENT', 'open')
  return real.readFileSync(path, options)
}

// A deleted folder keeps its links.
fs.fstat = (...args) =>
  real.fstat(...args.slice(0, -1), (error, stats) => {
    if (stats?.isDirectory()) stats.nlink ||= typeof stats.nlink === 'bigint' ? 2n : 2
    args.at(-1)(error, stats)
  })

if (platform === 'win32') {
  refuse('fsync', isReadOnly)
  refuse('fdatasync', isReadOnly)
  refuse('rename', (_, to) => isOpen(to))
  const { open } = fs.promises
  fs.promises.open = async (...args) => {
    const handle = await open(...args)
    if (isReadOnly(handle.fd)) handle.sync = () => Promise.reject(systemError('EPERM', 'fsync'))
    return handle
  }
  // Every signal kills immediately, and an orphan keeps the id of its parent.
  const { kill } = ChildProcess.prototype
  ChildProcess.prototype.kill = function () {
    return kill.call(this, 'SIGKILL')
  }
  const signal = process.kill.bind(process)
  process.kill = (pid, name) => signal(pid, name === 0 ? 0 : 'SIGKILL')
  Object.defineProperty(process, 'ppid', { value: process.ppid })
}

syncBuiltinESMExports()
Object.defineProperty(process, 'platform', { value: platform })
