/** The top of the Cluster view: each problem with its remedy, or else the state of a healthy cluster. */

import type { JSX } from 'preact'
import { type Announcement, announcementsOf } from './health/announcements.ts'
import { toSentence } from './health/sentences.ts'
import type { ClusterAnswer } from './parts/server-call.ts'
import { SafeText } from './parts/table.tsx'

export function Headline({
  answer: { nodes, findings },
  failure,
}: {
  readonly answer: ClusterAnswer
  /** Why the answer is outdated. */
  readonly failure: string | undefined
}): JSX.Element {
  const reported = announcementsOf(nodes, findings)
  // An outdated answer must not claim that all is well.
  const announcements =
    failure === undefined ? reported : [announceFailure(failure), ...reported.filter(({ verdict }) => verdict !== 'ok')]
  return (
    <section class="headline">
      {announcements.map((announcement, at) => (
        // Screen readers report a change of the title only if its element stays the same.
        <Notice key={at} {...announcement} />
      ))}
    </section>
  )
}

function announceFailure(message: string): Announcement {
  return {
    verdict: 'fail',
    title: 'This page is out of date',
    sentences: [toSentence(message), 'This is the last state that it reported.'],
    remedy: 'The page keeps trying. If this lasts, open the dashboard of another node.',
  }
}

function Notice({ verdict, title, sentences, remedy }: Announcement): JSX.Element {
  return (
    <div class={`notice ${verdict}`}>
      <div role="status">
        <h2>
          <SafeText text={title} />
        </h2>
      </div>
      <p>
        <SafeText text={sentences.join(' ')} />
      </p>
      {remedy !== undefined && (
        <p>
          <strong>What to do:</strong> <WithCommands text={remedy} />
        </p>
      )}
    </div>
  )
}

/** Shows the parts between backticks as code. */
function WithCommands({ text }: { readonly text: string }): JSX.Element {
  const parts = text.split('`').map((part, at) => {
    const safe = <SafeText key={at} text={part} />
    return at % 2 === 0 ? safe : <code key={at}>{safe}</code>
  })
  return <>{parts}</>
}
