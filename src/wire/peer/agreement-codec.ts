/** Encodes the messages of agreed calls. */

import { MEMBERS_MAX } from '../../core/membership/member-table.ts'
import type { Version } from '../../core/model/entry.ts'
import type { AgreementMessage } from '../../core/protocol/agreement-message.ts'
import {
  BOOLEAN,
  type Field,
  integer,
  KEY,
  list,
  NODE_NAME,
  ORIGIN,
  optional,
  struct,
  TIME,
  union,
} from '../encoding/field.ts'

const NUMBER = integer(0)
const OF_ATTEMPT = { key: KEY, attempt: NUMBER }
const VERSION = struct<Version>({ time: TIME, origin: ORIGIN })

export const AGREEMENT_MESSAGE: Field<AgreementMessage> = union<AgreementMessage>('an agreement message', {
  ask: { ...OF_ATTEMPT, begin: optional(TIME) },
  grant: { ...OF_ATTEMPT, incarnation: TIME, held: optional(VERSION), floor: TIME, isOpen: BOOLEAN },
  denial: { ...OF_ATTEMPT, waitMs: NUMBER },
  confirm: { ...OF_ATTEMPT, version: VERSION },
  confirmed: { ...OF_ATTEMPT, incarnation: optional(TIME) },
  release: OF_ATTEMPT,
  membersQuery: { attempt: NUMBER },
  members: { attempt: NUMBER, names: list(NODE_NAME, MEMBERS_MAX + 1) },
  unnominated: { attempt: NUMBER, runs: list(ORIGIN, MEMBERS_MAX + 1) },
})
