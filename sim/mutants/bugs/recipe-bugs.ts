/** A rule that spares too few renewed values. The judge of each recipe must see the sessions that it loses. */

import { RECIPES } from '../../scenarios/recipes/recipes.ts'
import type { Mutant } from './mutant.ts'

const BACKLOG = 'src/core/garbage/backlog-guard.ts'
const ENDED = 'src/core/garbage/ended-cuts.ts'

export const RECIPE_BUGS: readonly Mutant[] = RECIPES.map(({ name }) => ({
  id: `sampled-cuts-in-${name}`,
  checker: 'I55',
  text: 'A node spares values only for the runs that it knew backlogKeepMs ago.',
  scenario: name,
  file: BACKLOG,
  find: 'const runs = Array.from(membership.members.values(), ({ heartbeat }) => heartbeat.origin);',
  replace:
    'return (this.#samples[0]?.cuts ?? []).map(([run, time]) => Math.max(time, state.coverage.versionVector.get(run))); const runs = [];',
  also: [
    {
      file: BACKLOG,
      find: 'this.#latest = { runMs,',
      replace:
        'const cuts = Array.from(this.#context.membership.members.values(), ({ heartbeat: { origin } }) => [origin, state.coverage.versionVector.get(origin)]); this.#latest = { cuts, runMs,',
    },
    { file: ENDED, find: 'this.#set(thinned(cuts, this.#parts.slack, ENDED_CUTS_MAX));', replace: '' },
  ],
}))
