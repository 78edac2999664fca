/** The base class of checkers with several jobs. A subclass has a method for each `Checker` event that it handles. */

import type { Replica } from '../../src/core/replica.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { Noticed } from '../history/checks.ts'
import { Violation } from '../history/violation.ts'
import type { Scene } from './checker.ts'
import type { Exemption } from './exemptions.ts'

const POLL_MS = 100

export abstract class SceneChecker {
  abstract readonly id: string
  abstract readonly rule: string
  protected readonly scene: Scene

  constructor(scene: Scene) {
    this.scene = scene
  }

  protected nodeOf(name: string): SimNode | undefined {
    return this.scene.nodes.find((node) => node.name === name)
  }

  /** The replica from which this client has just received a reply or an event. Its process may have ended since. */
  protected answererOf({ client, node }: { readonly client: string; readonly node: string }): Replica | undefined {
    return this.scene.machines.find(({ name }) => name === node)?.accepted.get(client)?.host.replica
  }

  /** Returns whether the exemption applies, and records it if so. */
  protected isExempt(exemption: Exemption, applies: boolean): boolean {
    return this.scene.ledger.exemptions.grant(exemption, applies)
  }

  /**
   * Whether the checker must keep waiting for a goal after the last fault. `finding` says what is still wrong, and
   * becomes a violation at the deadline.
   */
  protected mustAwait(goal: string, finding: string | undefined): boolean {
    const { ledger, world } = this.scene
    if (finding === undefined) ledger.waits.end(goal, world.nowMs)
    else if (ledger.waits.isOverdue(goal, world.nowMs)) throw this.broken(finding)
    return finding !== undefined
  }

  /** `mustAwait` for a probe. */
  protected *eventually(goal: string, finding: () => string | undefined): Generator<number, void> {
    while (this.mustAwait(goal, finding())) yield this.scene.world.nowMs + POLL_MS
  }

  /** Reports a finding of a counted check. The run and this checker continue. */
  protected count(check: Noticed, finding: string): void {
    this.scene.ledger.counted.add(this, check, finding)
  }

  /** Creates the error that ends the run with this finding. */
  protected broken(finding: string): Violation {
    return new Violation(this, finding)
  }
}
