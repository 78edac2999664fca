/** Keeps the route in the URL fragment, so that the back button works and links to keys can be shared. */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

export const TABS = [
  ['cluster', 'Cluster'],
  ['keys', 'Keys'],
  ['changes', 'Changes'],
] as const

export interface KeysRoute {
  /** The folder of keys that is open. */
  readonly prefix: string
  /** The key that is open. */
  readonly selected: string | undefined
}

interface Route extends KeysRoute {
  /** `undefined` if the address names none. */
  readonly tab: (typeof TABS)[number][0] | undefined
}

export function useRoute(): Route {
  const [route, setRoute] = useState(readRoute)
  useEffect(() => {
    const read = (): void => setRoute(readRoute())
    addEventListener('hashchange', read)
    return () => removeEventListener('hashchange', read)
  }, [])
  return route
}

function readRoute(): Route {
  const [, name = '', search = ''] = /^#\/(\w+)(?:\?(.*))?$/.exec(location.hash) ?? []
  const tab = TABS.find(([known]) => known === name)?.[0]
  const query = new URLSearchParams(search)
  return { tab, prefix: query.get('in') ?? '', selected: query.get('key') ?? undefined }
}

/** Restores the scroll position of each view, which `view` identifies. */
export function useScrollRestoration(view: string): void {
  const tops = useRef(new Map<string, number>()).current
  useEffect(() => {
    // The browser would scroll before the page has changed.
    history.scrollRestoration = 'manual'
  }, [])
  useLayoutEffect(() => {
    scrollTo(0, tops.get(view) ?? 0)
    const keep = (): void => void tops.set(view, scrollY)
    addEventListener('scroll', keep, { passive: true })
    return () => removeEventListener('scroll', keep)
  }, [view])
}

/** The address of a folder of keys, or of a key. */
export function keysLink(prefix: string, key?: string): string {
  return `#/keys?in=${encodeURIComponent(prefix)}${key === undefined ? '' : `&key=${encodeURIComponent(key)}`}`
}
