/** What the quick and the slow tests of `agreed-calls` share. */

export const agree = { agree: true } as const
export const addOne = (count = 0): number => count + 1

export function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    ({ code, maybeApplied }) => (maybeApplied ? `${code}, maybe applied` : code),
  )
}

export function ask(url: string, method: string, path: string, headers = {}, body?: string): Promise<Response> {
  return fetch(`${url.replace('ws', 'http')}/kv/${path}`, { method, headers, body: body ?? null })
}
