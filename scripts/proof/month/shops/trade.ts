/**
 * The sales, prices and documents that the events write. No such write may fail, whatever the state of the line. Every
 * running node must then have exactly those writes, apart from the sales that wait in the shop that is switched off.
 */

import { randomBytes } from 'node:crypto'
import { bytes, type Client } from '../../../../src/client/index.ts'
import { inLanes } from '../../../support/lanes.ts'
import type { Workload } from '../../upgrade/workload.ts'
import { untilEqual } from '../waits.ts'
import type { Chain } from './chain.ts'
import type { Machine } from './machine.ts'

const SALES_AT_ONCE = 100
export const PRICES = 5_000
export const DOCUMENTS = 1_000
export const DOCUMENT_BYTES = 3_000
/** The longest time for a transfer of several megabytes over a line that breaks. */
export const TRANSFER_MS_MAX = 120_000
const TILLS = 4

export class Trade implements Workload {
  readonly name = 'sales and prices'
  readonly chain: Chain
  #sales = 0
  #imports = 0
  #scans = 0
  #transfers = 0

  constructor(chain: Chain) {
    this.chain = chain
  }

  sell({ name, client }: Machine): Promise<void> {
    return inLanes(TILLS, SALES_AT_ONCE, async () => {
      const number = ++this.#sales
      await client.put(`sales/${number}`, { shop: name })
      await client.counter('sold').add(1)
    })
  }

  async importPrices({ client }: Machine): Promise<void> {
    const value = ++this.#imports
    await client.batch(Array.from({ length: PRICES }, (_, at) => ({ type: 'put', key: `prices/${at}`, value })))
  }

  /** Random bytes cannot be compressed. They replace the previous documents, so that a full copy takes a bounded time. */
  scanDocuments({ client }: Machine): Promise<void> {
    const documents = client.sub('documents/', bytes)
    const scan = ++this.#scans
    return inLanes(TILLS, DOCUMENTS, (at) => {
      const document = randomBytes(DOCUMENT_BYTES)
      document.writeUInt32BE(scan)
      return documents.put(`${at}`, document)
    })
  }

  /** Waits until all running nodes have the writes that this one has made so far. */
  async untilTransferred(from: Machine): Promise<void> {
    const number = ++this.#transfers
    const key = `transfers/${from.name}`
    await from.client.put(key, number)
    for (const { name, client } of this.chain.running)
      await untilEqual(`${name} has the writes of ${from.name}`, number, () => client.get(key), TRANSFER_MS_MAX)
  }

  async exercise(): Promise<void> {
    const sales = this.#sales - (this.chain.switchedOff === undefined ? 0 : SALES_AT_ONCE)
    const expected = {
      sales,
      sold: sales,
      prices: this.#imports === 0 ? 0 : PRICES,
      revisions: this.#imports * PRICES,
      documents: this.#scans === 0 ? 0 : DOCUMENTS,
    }
    for (const { name, client } of this.chain.running) {
      await untilEqual(`${name} has all sales, prices and documents`, expected, async () => ({
        sales: await client.count('sales/'),
        sold: await client.counter('sold').get(),
        prices: (await client.scan('prices/').toArray()).filter(({ value }) => value === this.#imports).length,
        revisions: (await client.admin.status()).keyHistory?.revisions,
        documents: await this.#countLatestDocuments(client),
      }))
    }
  }

  async judge(): Promise<string> {
    await this.exercise()
    return `every node counts exactly ${this.#sales} sales, and has ${this.#imports * PRICES} revisions of prices`
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  async #countLatestDocuments(client: Client): Promise<number> {
    const documents = await client.sub('documents/', bytes).scan().toArray()
    return documents.filter(({ value }) => Buffer.from(value).readUInt32BE() === this.#scans).length
  }
}
