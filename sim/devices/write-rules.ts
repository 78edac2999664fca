/**
 * Checks each write as it leaves a device. Unlike `device-truth.ts`, these rules do not need unique values, so they
 * also cover keys whose values repeat.
 */

import { string } from '../../src/client/codecs/codec.ts'
import type { Version } from '../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import type { Change } from '../../src/core/model/write-request.ts'

/** A device may treat a value as its own if a node accepted it within this time of the device possibly sending it. */
const OWN_MS = 4_000
/** A device waits at least this long for a node that is behind, ms. */
const PATIENCE_MS = 1_900

export class WriteRules {
  readonly findings: string[] = []
  /** Device → when its clock was last set, or its disk or server replaced. */
  readonly #disturbedMs = new Map<string, number>()
  /** Device → key → the values that it has set or sent since it last had no unsent change of that key. */
  readonly #attempts = new Map<string, Map<string, Set<string | undefined>>>()
  /** Version → the value that an online client wrote. */
  readonly #online = new Map<string, string>()
  readonly #versions: Version[] = []
  /** `device key` → when its user last changed the key. */
  readonly #changedMs = new Map<string, number>()
  /** `device key value`, or `device` for a page that closed → when the value may have been sent. */
  readonly #sentMs = new Map<string, number[]>()
  /** New key that has not been sent yet → the key that the same tab created before it. */
  readonly #unsent = new Map<string, string | undefined>()
  readonly #mayBeForgotten: (newKey: string) => boolean
  readonly #excuseMisdating: () => boolean

  /** Both functions are called only if a finding depends on them. */
  constructor(mayBeForgotten: (newKey: string) => boolean, excuseMisdating: () => boolean) {
    this.#mayBeForgotten = mayBeForgotten
    this.#excuseMisdating = excuseMisdating
  }

  wroteOnline({ time, origin }: Version, value: string): void {
    this.#online.set(`${time} ${origin}`, value)
    this.#versions.push({ time, origin })
  }

  /** `isSuperseding`: the change may replace an unsent one, and inherit its attempts. */
  changed(device: string, key: string, value: string | undefined, atMs: number, isSuperseding: boolean): void {
    const attempts = this.#attemptsOf(device, key)
    if (!isSuperseding) attempts.clear()
    attempts.add(value)
    this.#changedMs.set(`${device} ${key}`, atMs)
  }

  /** The device's clock was set, or its disk or server was replaced. */
  disturbed(device: string, atMs: number): void {
    this.#disturbedMs.set(device, atMs)
  }

  copiedDisk(from: string, to: string): void {
    for (const [key, values] of this.#attempts.get(from) ?? [])
      for (const value of values) this.#attemptsOf(to, key).add(value)
  }

  created(key: string, after: string | undefined): void {
    this.#unsent.set(key, after)
  }

  /** A page that closes may have recorded a write as sent, although it never left the device. */
  closed(device: string, atMs: number): void {
    this.#recordSendTime(device, atMs)
  }

  /** `isOrdered`: no fault has prevented the device from sending its new keys in the order of their creation. */
  sent(device: string, change: Change, atMs: number, isOrdered: boolean): void {
    const { key, ifVersion } = change
    const text = change.kind === 'put' ? string.decode(change.value) : undefined
    const previous = this.#unsent.get(key)
    if (isOrdered && previous !== undefined && this.#unsent.has(previous) && !this.#mayBeForgotten(previous))
      this.findings.push(`${device} sends ${key} before ${previous}, which it had made first`)
    this.#unsent.delete(key)
    const theirs = ifVersion ? this.#online.get(`${ifVersion.time} ${ifVersion.origin}`) : undefined
    const theirsMs = unixMsFromHlc(ifVersion?.time ?? 0)
    const isNear = (ms: number): boolean => ms < theirsMs + OWN_MS && theirsMs < ms + OWN_MS
    const mayBeOwn = [device, `${device} ${key} ${theirs}`].some((name) => this.#sentMs.get(name)?.some(isNear))
    const isLater = theirsMs > Number(this.#changedMs.get(`${device} ${key}`)) + OWN_MS
    if (theirs !== undefined && theirs !== text && isLater && !mayBeOwn && !this.#mayMisjudge(device, key, theirs))
      this.findings.push(`${device} replaces ${theirs} at ${key} by ${text ?? 'a delete'}, which is older`)
    this.#recordSendTime(`${device} ${key} ${text}`, atMs)
    this.#attemptsOf(device, key).add(text)
  }

  /**
   * A disturbed device may misdate its earlier changes. Later changes can inherit a misdated attempt, even from a copied
   * disk, and then mistake an equal value for their own.
   */
  #mayMisjudge(device: string, key: string, theirs: string): boolean {
    const disturbedMs = this.#disturbedMs.get(device)
    if (disturbedMs === undefined) return false
    const isEarlier = Number(this.#changedMs.get(`${device} ${key}`)) <= disturbedMs
    return (isEarlier || this.#attemptsOf(device, key).has(theirs)) && this.#excuseMisdating()
  }

  #attemptsOf(device: string, key: string): Set<string | undefined> {
    const byKey = this.#attempts.getOrInsertComputed(device, () => new Map())
    return byKey.getOrInsertComputed(key, () => new Set())
  }

  /**
   * Checks that a change made offline is delayed while the node lacks writes from before the connection opened. `lacks`
   * returns whether the node is missing a write that another node has.
   */
  sentAfter(
    device: string,
    key: string,
    connectedMs: number,
    atMs: number,
    lacks: (version: Version) => boolean,
  ): void {
    if (atMs > connectedMs + PATIENCE_MS || !(Number(this.#changedMs.get(`${device} ${key}`)) < connectedMs)) return
    if (this.#versions.some((version) => unixMsFromHlc(version.time) < connectedMs - 100 && lacks(version)))
      this.findings.push(`${device} sends its old change of ${key} at once, to a node that is behind`)
  }

  #recordSendTime(name: string, atMs: number): void {
    this.#sentMs.set(name, [...(this.#sentMs.get(name) ?? []), atMs])
  }
}
