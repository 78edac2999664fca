/**
 * Finds environment variables that look like mistakes, such as HEARSAY_DATADIR for HEARSAY_DATA_DIR. Without a warning,
 * a node with that typo would silently keep its data in another folder. They are not errors, because other programs may
 * set such variables.
 */

import { LAUNCH_VARIABLE } from '../../local/launch-settings.ts'
import { envName, flagName } from '../../node/setting-names.ts'
import type { Env } from '../io/io.ts'
import type { Flags } from './flags.ts'
import { nearest, relatedFlag } from './synonyms.ts'
import { readsVariable, type Verb } from './verb.ts'

const OURS = /^HEARSAY_/
/** Kubernetes and Docker describe a service called hearsay in these variables, and in HEARSAY_PORT=tcp://… */
const OF_SERVICE = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP|SCTP)(_|$)/
const SERVICE_ADDRESS = /^(tcp|udp|sctp):\/\//

/** `hearsay elect` sets the first one for its command, and a local cluster the second one for its nodes. */
const SET_BY_VERBS: readonly string[] = ['HEARSAY_FENCE', LAUNCH_VARIABLE]

/** Whether a verb with these flags knows every variable of hearsay in the environment. */
export function knowsVariables(flags: Flags, env: Env): boolean {
  const known = Object.keys(flags).map(envName)
  return unknownNames(known, env).length === 0
}

/**
 * Returns warnings about unknown variables. A node depends on its variables, so `serve` reports all of them, and also
 * variables of other verbs that could be mistaken for its own, such as HEARSAY_PORT. Other verbs report only likely
 * typos.
 */
export function unknownVariables(verbs: readonly Verb[], verb: Verb, env: Env): readonly string[] {
  const known = [...new Set(verbs.flatMap(({ flags }) => Object.keys(flags)).map(envName))]
  const flags = Object.keys(verb.flags).map(flagName)
  const related = (name: string): string | undefined =>
    relatedFlag(name.replace(OURS, '').toLowerCase().replaceAll('_', '-'), flags)
  const isServe = verb.name === 'serve'
  const accepted = isServe ? known.filter((name) => related(name) === undefined) : known
  return unknownNames(accepted, env).flatMap((name) => {
    const flag = related(name)
    const meant =
      flag?.toUpperCase().replaceAll('-', '_') ??
      nearest(
        name.replace(OURS, ''),
        known.map((word) => word.replace(OURS, '')),
      )
    const what = known.includes(name) ? `a node does not read ${name}` : `there is no variable ${JSON.stringify(name)}`
    if (meant !== undefined) return `${what}; ${suggestionOf(`HEARSAY_${meant}`, verbs, verb)}`
    return isServe ? `${what}; it has no effect` : []
  })
}

/** Suggests a variable only if it would be read: by this verb if it has such a flag, and otherwise by any verb. */
function suggestionOf(variable: string, verbs: readonly Verb[], verb: Verb): string {
  const name = verbs.flatMap(({ flags }) => Object.keys(flags)).find((flag) => envName(flag) === variable) ?? ''
  const candidates = name in verb.flags ? [verb] : verbs
  const isRead = candidates.some((candidate) => readsVariable(candidate, name))
  return isRead ? `did you mean ${variable}?` : `--${flagName(name)} exists only as a flag`
}

/**
 * Returns warnings about variables whose values contain shell syntax: a trailing comment, or a leading `~` or `$HOME`.
 * Docker and systemd pass both through literally. The values are not corrected, since `#` may be intended.
 */
export function shellValues({ flags }: Verb, env: Env): readonly string[] {
  return Object.keys(flags)
    .map(envName)
    .flatMap((name) => {
      const value = env[name] ?? ''
      // A list of secrets may have comments.
      if (name !== 'HEARSAY_SECRET' && /\s#[^"']*$/.test(value))
        return `the value of ${name} contains #; if a comment begins there, put it on a line of its own`
      const [, home] = /^["']?(~|\$\{?\w+\}?)\//.exec(value) ?? []
      return home === undefined ? [] : `the value of ${name} begins with ${home}, which only a shell replaces`
    })
}

function unknownNames(known: readonly string[], env: Env): readonly string[] {
  return Object.entries(env)
    .filter(([name, value = '']) => OURS.test(name) && !OF_SERVICE.test(name) && !SERVICE_ADDRESS.test(value))
    .map(([name]) => name)
    .filter((name) => !known.includes(name) && !SET_BY_VERBS.includes(name))
}
