import { connection } from 'next/server'
import { Suspense } from 'react'
import { store } from '../lib/store.js'

async function Visits() {
  await connection() // read for each request, not during the build
  return `Hello, visitor ${await store().counter('visits').add(1)}`
}

export default function Page() {
  return (
    <Suspense>
      <Visits />
    </Suspense>
  )
}
