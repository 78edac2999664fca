/**
 * Retells the events of the nodes, which are log lines, as sentences that name the nodes. A line that is not listed here
 * keeps its words, and its fields become details.
 */

import { DEAD, DEAD_BY_GOSSIP, type TimelineEvent } from '../../diagnosis/timeline.ts'
import { listWords, namesOrCount } from '../../diagnosis/words.ts'
import { byName } from '../picture/cluster-graph.ts'
import { toSentence } from './sentences.ts'

export interface ToldEvent extends TimelineEvent {
  readonly sentence: string
  /** The fields of the log line that add to the sentence; empty if there are none. */
  readonly details: string
}

interface EventWords {
  /** The nodes that reported the event. */
  readonly who: string
  /** The first field of the log line, without its name. */
  readonly subject: string
}

/** Sentences that include the first field of their log line. */
const ABOUT_SUBJECT: Readonly<Record<string, (words: EventWords) => string>> = {
  'A member joined': ({ subject }) => `${subject} joined the cluster.`,
  [DEAD]: ({ who, subject }) => `${who} marked ${subject} as dead.`,
  [DEAD_BY_GOSSIP]: ({ who, subject }) => `${who} heard from other members that ${subject} is dead.`,
  'A member is alive again': ({ who, subject }) => `${who} heard from ${subject} again.`,
  'A member has stopped': ({ subject }) => `${subject} shut down cleanly.`,
  'A member came back as a new instance': ({ subject }) => `${subject} came back as a new instance.`,
  'A member has left permanently, or was forgotten': ({ subject }) => `${subject} was removed from the cluster.`,
  'A member was forgotten; if it returns, it rejoins as a new instance': ({ subject }) =>
    `${subject} was forgotten. If it returns, it rejoins as a new instance.`,
  'The link to a peer closed': ({ who, subject }) => `${who} lost the connection to ${subject}.`,
  'Cannot reach a seed; the node keeps trying': ({ who, subject }) => `${who} could not reach the seed ${subject}.`,
  'A key was written concurrently, and the later write won': ({ subject }) => `Concurrent writes caused ${subject}.`,
}

/** Sentences whose log line has a list as its only field. */
const ABOUT_LIST: Readonly<Record<string, (words: EventWords) => string>> = {
  'The voters have changed': ({ subject }) => `The voters changed to ${subject}.`,
  'An operator has cut the links to these members': ({ who, subject }) => `An operator cut ${who} off from ${subject}.`,
}

/** Sentences that omit all fields. */
const ABOUT_REPORTER: Readonly<Record<string, (who: string) => string>> = {
  'The node is ready': (who) => `${who} became ready.`,
  'The node accepts Redis clients': (who) => `${who} began to accept Redis clients.`,
  'The data folder is new': (who) => `${who} started with a new data folder.`,
  'An operator has healed all cut links': (who) => `An operator restored the connections of ${who}.`,
}

/** Keeps the order of the events. */
export function tellEvents(events: readonly TimelineEvent[]): readonly ToldEvent[] {
  return events.map(tellEvent)
}

function tellEvent(event: TimelineEvent): ToldEvent {
  const nodes = event.nodes.toSorted((one, other) => byName({ name: one }, { name: other }))
  return { ...event, nodes, ...wordsOf(event, namesOrCount(nodes)) }
}

function wordsOf({ text, about }: TimelineEvent, who: string): Pick<ToldEvent, 'sentence' | 'details'> {
  const [first = '', ...rest] = about.split(', ')
  const subject = first.replace(/^(seed|voters|refused) /, '')
  const ofSubject = ABOUT_SUBJECT[text]?.({ who, subject })
  if (ofSubject !== undefined) return { sentence: ofSubject, details: rest.join(', ') }
  const ofList = ABOUT_LIST[text]?.({ who, subject: listWords([subject, ...rest]) })
  if (ofList !== undefined) return { sentence: ofList, details: '' }
  const ofReporter = ABOUT_REPORTER[text]?.(who)
  if (ofReporter !== undefined) return { sentence: ofReporter, details: '' }
  return { sentence: toSentence(text), details: about }
}
