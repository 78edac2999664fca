/** Each listener of `kv.onStatus` hears every later change once and in order, whatever the others do. */

import { expect, it, vi } from 'vitest'
import { A, withTwoNodes } from '../support/virtual-client.ts'

function start(options?: Parameters<typeof withTwoNodes>[0]) {
  const { time, net, kv } = withTwoNodes(options)
  const heard: string[] = []
  return { time, net, kv, heard, listen: () => kv.onStatus(({ status }) => heard.push(status)) }
}

it('reports a failover to the option and to a listener that was added without the client as `this`', async () => {
  const [option, listener] = [vi.fn(), vi.fn()]
  const { time, net, kv } = start({ onStatus: option })
  const { onStatus } = kv
  onStatus(listener)
  await time.advance(1_000)
  net.kill(A)
  await time.advance(5_000)
  expect(listener.mock.calls.map(([{ status }]) => status)).toEqual(['open', 'connecting', 'open'])
  expect(listener.mock.calls).toEqual(option.mock.calls)
})

it('does not call a removed listener, even for a change that has already happened', async () => {
  const { time, kv, heard, listen } = start()
  const remove = listen()
  await time.advance(1_000)
  void kv.close()
  remove()
  await time.advance(1_000)
  expect(heard).toEqual(['open'])
})

it('keeps a function that was added twice and removed once', async () => {
  const { time, kv } = start()
  const listener = vi.fn()
  const remove = kv.onStatus(listener)
  kv.onStatus(listener)
  remove()
  remove()
  await time.advance(1_000)
  expect(listener).toHaveBeenCalledOnce()
})

it('calls a listener although the option and earlier listeners fail', async () => {
  const fail = () => expect.unreachable()
  const { time, kv, heard, listen } = start({ onStatus: fail })
  kv.onStatus(fail)
  // biome-ignore lint/nursery/noMisusedPromises: the client must survive this mistake.
  kv.onStatus(async () => fail())
  listen()
  await time.advance(1_000)
  expect(heard).toEqual(['open'])
})

it.each(['the option', 'a listener'])('keeps the order of changes when %s closes the client', async (who) => {
  const close = (): void => void kv.close()
  const { time, kv, heard, listen } = start(who === 'the option' ? { onStatus: close } : {})
  if (who === 'a listener') kv.onStatus(close)
  listen()
  await time.advance(1_000)
  expect(heard).toEqual(['open', 'closed'])
})

it('refuses a listener that is not a function', () => {
  expect(() => start().kv.onStatus('open' as never)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }))
})
