/** Makes calls in concurrent lanes. Each lane waits for its call before it makes the next one. */

/** Makes `count` calls, numbered from 0. Each lane takes the next free number. */
export async function inLanes(
  lanes: number,
  count: number,
  call: (number: number, lane: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const run = async (_: unknown, lane: number): Promise<void> => {
    while (next < count) await call(next++, lane)
  }
  await Promise.all(Array.from({ length: lanes }, run))
}

/** Makes calls, numbered from 0 in each lane, until the returned function stops them. */
export function startLanes(lanes: number, call: (number: number, lane: number) => Promise<void>): () => Promise<void> {
  let isOver = false
  const run = async (_: unknown, lane: number): Promise<void> => {
    for (let number = 0; !isOver; number++) await call(number, lane)
  }
  const running = Promise.all(Array.from({ length: lanes }, run))
  return async () => {
    isOver = true
    await running
  }
}
