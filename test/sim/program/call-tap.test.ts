/** The wrappers that record the calls of a program do not hide the program's own spies. */

import { expect, it, vi } from 'vitest'
import { holds } from './simulate-setup.ts'

it('calls a spy on the prototype of a store that already exists, until the spy is removed', async () => {
  await holds({
    nodes: 1,
    seconds: 1,
    async workload(cluster) {
      const users = cluster.connect().sub('users/')
      const error = new Error('no milk')
      const spy = vi.spyOn(Object.getPrototypeOf(users), 'get').mockRejectedValue(error)
      const orders = cluster.connect().sub('orders/')
      await expect(users.get('ada')).rejects.toBe(error)
      spy.mockRestore()
      expect(await orders.get('first')).toBeUndefined()
    },
  })
})
