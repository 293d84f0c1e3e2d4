/**
 * Cost units of execution; one unit stands for 25 ns of the reference CPU, so the default block limit of 4,000,000 is 100 ms.
 * The numbers are part of the agreement: receipts carry costs, so a change needs an activation height.
 */
export const COST = {
  /** Authorisation, argument decoding, receipt, share of the block's trees. */
  transaction: 800,
  /** Per byte of the complete transaction. */
  transactionByte: 1,
  read: 200,
  readByte: 1,
  /** One tag of a consent held against a section; reads do not pay for it, as a consent is read once and held against many sections. */
  comparison: 1,
  /** A write also pays for its path in the state tree. */
  write: 1000,
  writeByte: 1,
  event: 100,
  eventByte: 1,
  /** One good signature inside the arguments; its verdict is usually cached from the door. */
  proof: 2400,
  /** One that does not verify, instead: no is never cached, and every member finds it anew with a second opinion (0.3 ms). */
  refusedProof: 12_000,
} as const

/** Thrown through a call to stop it. One object, so that stopping builds no stack trace. */
const LIMIT_PASSED = new Error('the transaction has passed its cost limit')

/** Adds up what one transaction did, and stops it as soon as that is more than `limit`. So charge for work before or while doing it, not afterwards. */
export class CostMeter {
  private spent = 0
  private readonly limit: number

  constructor(limit: number) {
    this.limit = limit
  }

  add(units: number): void {
    this.spent += units
    if (this.spent > this.limit) throw LIMIT_PASSED
  }

  /** Cost units so far; fits u32 because arguments, reads and events are bounded. */
  get total(): number {
    return this.spent
  }

  get isExceeded(): boolean {
    return this.spent > this.limit
  }
}
