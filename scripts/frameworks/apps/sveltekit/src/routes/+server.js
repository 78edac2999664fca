import { store } from '../lib/server/store.js'

export async function GET() {
  return new Response(`Hello, visitor ${await store().counter('visits').add(1)}`)
}
