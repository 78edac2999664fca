/** The size of the connection budget, and the fixed costs that it charges. */

const MIB = 2 ** 20
export const BUDGET_BYTES_MIN: number = 32 * MIB
const LIMIT_SHARE = 1 / 32
const UNLIMITED_NODE_BYTES = 1024 * MIB
/** The budget always has room for this many values of the greatest size. */
const VALUES_MIN = 4
/** The share of the memory limit that a single Redis reply may use. */
const REPLY_SHARE = 1 / 8

/** A request or reply up to this size never waits for other connections. */
export const SMALL_BYTES: number = 16 * 1024
/** The memory of an idle connection with its session, and the extra memory for TLS. */
export const CONNECTION_BYTES: number = 12 * 1024
export const TLS_BYTES: number = 36 * 1024
/** The maximum number of clients, however large the budget is. */
export const CLIENTS_MAX = 20_000

export interface BudgetSize {
  readonly bytes: number
  /** How much one connection may use beyond `bytes`, by the rule `loan`. */
  readonly loanBytes: number
  /** The operator has chosen the size, so the rule `borrow` does not apply. */
  readonly isFixed: boolean
}

/** `limitBytes`: the node's own memory limit, if it has one. `givenBytes`: the option `connectionBytesMax`. */
function connectionBudgetBytes(limitBytes: number | undefined, valueBytesMax = 0, givenBytes?: number): number {
  const derivedBytes = limitBytes === undefined ? UNLIMITED_NODE_BYTES : Math.floor(LIMIT_SHARE * limitBytes)
  return Math.max(givenBytes ?? derivedBytes, BUDGET_BYTES_MIN, VALUES_MIN * valueBytesMax)
}

export function budgetSize(limitBytes?: number, valueBytesMax?: number, givenBytes?: number): BudgetSize {
  const bytes = connectionBudgetBytes(limitBytes, valueBytesMax, givenBytes)
  const replyBytesMax = Math.floor(REPLY_SHARE * (limitBytes ?? Number.POSITIVE_INFINITY))
  return { bytes, loanBytes: Math.max(0, replyBytesMax - bytes), isFixed: givenBytes !== undefined }
}
