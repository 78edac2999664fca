/** The hunt finds a sample of the planted bugs, and finds none in unchanged code. */

import { describe, expect, it } from 'vitest'
import { ELECTION_BUGS } from '../../sim/mutants/bugs/election-bugs.ts'
import { MUTANTS } from '../../sim/mutants/bugs/list.ts'
import { huntWithStoredPlan, TIMINGS_MAX } from '../../sim/mutants/hunt.ts'
import { depth } from '../support/depth.ts'

describe('planted bugs', () => {
  it('are found with their stored plans', async () => {
    const mutant = MUTANTS.find(({ id }) => id === 'push-over-gap')!
    const advice = `find a new plan with: npm run sim:mutants -- --update ${mutant.id}`
    expect(await huntWithStoredPlan(mutant), advice).toBeDefined()
  })

  it('are not found in code whose behaviour is unchanged', async () => {
    const mutant = ELECTION_BUGS.find(({ id }) => id === 'replaced-voter-returns')!
    expect(await huntWithStoredPlan({ ...mutant, replace: `(${mutant.find})` }, depth(2, TIMINGS_MAX))).toBeUndefined()
  })
})
