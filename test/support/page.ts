/** The globals of a test page: the browser client, and a function that runs a test of the store suite by name. */

import * as client from '../../src/client/index.browser.ts'
import { storeLaws } from './store-suite.ts'

/** The node at `url` must be empty. */
async function runLaw(name: string, url: string): Promise<void> {
  const laws = storeLaws(async (codec) => client.connect(url, { codec }))
  const law = laws.find((one) => one.name === name)
  if (law === undefined) throw new Error(`unknown law ${name}`)
  await law.run()
}

Object.assign(globalThis, { ...client, runLaw })
