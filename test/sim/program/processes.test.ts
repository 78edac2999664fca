/** A process of a program starts again after a crash, continues after a pause, and ends with its `main`. */

import { expect, it } from 'vitest'
import { runProcess, type SimulatedProcess } from '../../../sim/index.ts'
import { holds } from './simulate-setup.ts'

const SHORT = { nodes: 1, seconds: 1 }

it('starts main again after a crash, and never continues the first run', async () => {
  const steps: string[] = []
  await holds({
    ...SHORT,
    async workload(cluster) {
      let runs = 0
      const done = runProcess(cluster, 'worker', async ({ connect, sleep }) => {
        const run = ++runs
        try {
          await connect().put('run', run)
          await sleep(200)
          return run
        } finally {
          steps.push(`finally ${run}`)
        }
      })
      await cluster.sleep(100)
      cluster.crash('worker')
      await cluster.sleep(500)
      steps.push(`runs ${runs}`)
      cluster.start('worker')
      steps.push(`result ${await done}`)
    },
  })
  expect(steps).toEqual(['runs 1', 'finally 2', 'result 2'])
})

it('holds the timers of a paused process, and then fires them in order with its clock advanced', async () => {
  const woken: [string, number][] = []
  await holds({
    ...SHORT,
    async workload(cluster) {
      const beganMs = cluster.now()
      const done = runProcess(cluster, 'worker', ({ sleep, now }) => {
        const wake = (name: string) => () => woken.push([name, now() - beganMs])
        return Promise.all([
          sleep(20).then(wake('second')),
          sleep(10)
            .then(() => Promise.resolve())
            .then(wake('first')),
        ])
      })
      cluster.pause('worker')
      await cluster.sleep(500)
      cluster.resume('worker')
      await done
    },
  })
  expect(woken).toEqual([
    ['first', 500],
    ['second', 500],
  ])
})

it('rejects with the error of main, and closes the clients', async () => {
  await holds({
    ...SHORT,
    async workload(cluster) {
      const error = new Error('no milk')
      let kv = cluster.connect()
      const done = runProcess(cluster, 'worker', ({ connect }) => {
        kv = connect()
        throw error
      })
      await expect(done).rejects.toBe(error)
      await expect(kv.get('k')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    },
  })
})

it('lets a helper take the same functions from the cluster as from a process', async () => {
  const timeOfWrite = async ({ connect, sleep, now }: SimulatedProcess): Promise<number> => {
    await connect().put('k', 1)
    await sleep(10)
    return now()
  }
  await holds({
    ...SHORT,
    async workload(cluster) {
      expect(await timeOfWrite(cluster)).toBeLessThan(await runProcess(cluster, 'worker', timeOfWrite))
    },
  })
})

it('refuses a name that is in use, until its process has ended', async () => {
  await holds({
    ...SHORT,
    async workload(cluster) {
      const first = runProcess(cluster, 'worker', ({ sleep }) => sleep(10))
      for (const name of ['worker', 'n1', '', 5 as never])
        await expect(runProcess(cluster, name, () => {})).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
      await first
      expect(await runProcess(cluster, 'worker', () => 'again')).toBe('again')
    },
  })
})
