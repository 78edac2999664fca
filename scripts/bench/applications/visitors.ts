/** Logged-in visitors of `web-server.ts`. Each repeats its request on one connection, with as little work as possible. */

import { connect } from 'node:net'
import { quantile } from '../rounds.ts'

/** Logs the visitors in, and returns the HTTP request of each. */
export function logIn(port: number, visitors: number): Promise<readonly Buffer[]> {
  const logInOne = async (_: unknown, user: number): Promise<Buffer> => {
    const response = await fetch(`http://127.0.0.1:${port}/login`, { headers: { 'x-user': String(user) } })
    // The response ends when the session is saved.
    const text = await response.text()
    if (!response.ok) throw new Error(text)
    const [cookie] = (response.headers.get('set-cookie') ?? '').split(';')
    return Buffer.from(`GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-User: ${user}\r\nCookie: ${cookie}\r\n\r\n`)
  }
  return Promise.all(Array.from({ length: visitors }, logInOne))
}

/** Resolves with the median latency of logins that are made one at a time. */
export async function loginLatencyMs(port: number, forMs: number): Promise<number> {
  const latenciesMs: number[] = []
  const endMs = performance.now() + forMs
  do {
    const startMs = performance.now()
    await logIn(port, 1)
    latenciesMs.push(performance.now() - startMs)
  } while (performance.now() < endMs)
  return quantile(latenciesMs, 0.5)
}

/** Resolves with the number of responses. Rejects at the first status other than 200. */
export async function visit(port: number, requests: readonly Buffer[], forMs: number): Promise<number> {
  const endMs = performance.now() + forMs
  let responses = 0
  const repeat = (request: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect(port, '127.0.0.1').setNoDelay()
      let received = ''
      socket.once('error', reject)
      socket.on('connect', () => socket.write(request))
      socket.on('data', (chunk) => {
        received += chunk.toString('latin1')
        const headEnd = received.indexOf('\r\n\r\n')
        if (headEnd < 0) return
        const length = Number(/\r\ncontent-length: (\d+)/i.exec(received.slice(0, headEnd + 2))?.[1] ?? 0)
        if (received.length < headEnd + 4 + length) return
        if (!received.startsWith('HTTP/1.1 200')) reject(new Error(received))
        received = ''
        responses++
        if (performance.now() < endMs) socket.write(request)
        else {
          socket.destroy()
          resolve()
        }
      })
    })
  await Promise.all(requests.map(repeat))
  return responses
}
