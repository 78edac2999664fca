/** Lets a test measure the private tables of an object, by recording the built-in objects that it creates. */

import { vi } from 'vitest'

/** The instances of a global class that `act` creates, in order. */
export function instancesCreatedBy<Instance extends object>(
  globalClass: { readonly name: string; readonly prototype: Instance; new (...args: never[]): unknown },
  act: () => void,
): Instance[] {
  const instances: Instance[] = []
  const construct = (_: unknown, args: unknown[]): Instance => {
    const instance: Instance = Reflect.construct(globalClass, args)
    instances.push(instance)
    return instance
  }
  vi.stubGlobal(globalClass.name, new Proxy(globalClass, { construct }))
  try {
    act()
  } finally {
    vi.unstubAllGlobals()
  }
  return instances
}
