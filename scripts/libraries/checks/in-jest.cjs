/** A test of an application, with the globals that the manual adds to jsdom. `tools.js` runs it in Jest. */

const { TextDecoder, TextEncoder } = require('node:util')
const { deserialize, serialize } = require('node:v8')

Object.assign(globalThis, { TextDecoder, TextEncoder })
globalThis.structuredClone ??= (value) => deserialize(serialize(value))
require('fake-indexeddb/auto')
const { connect } = require('hearsay/client')
const { offline } = require('hearsay/offline')

test('an offline mirror saves and sends a change', async () => {
  const kv = connect(process.env.NODE_URL)
  const notes = offline(kv, { name: 'notes', prefix: 'jest/', folder: `device-${process.pid}` })
  await notes.set(globalThis.document === undefined ? 'node' : 'jsdom', 'saved')
  await notes.sync()
  expect(notes.storageError).toBeUndefined()
  await notes.close()
  await kv.close()
})
