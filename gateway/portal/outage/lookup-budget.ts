/** Limits how many patients a clinician can look up in an outage, when the ledger cannot count them. */
import { LOOKUP_BUDGETS } from '../../../primitives/calls/search.ts'
import { DAY_MS } from '../../../primitives/time.ts'

/** This lookup takes the place of the ordinary one too, and so has that one's daily budget. */
export const LOOKUPS_PER_DAY = LOOKUP_BUDGETS.person.account

export class LookupBudget {
  #day = 0
  /** By the clinician's account in hex: what she has sought on that UTC day. */
  readonly #sought = new Map<string, Set<string>>()

  /** Returns whether the lookup is within the budget. A repeated one costs nothing. */
  spend(clinician: string, sought: string, nowMs: number): boolean {
    const day = Math.floor(nowMs / DAY_MS)
    if (day > this.#day) {
      this.#day = day
      this.#sought.clear()
    }
    const own = this.#sought.get(clinician) ?? new Set()
    this.#sought.set(clinician, own)
    if (own.size < LOOKUPS_PER_DAY) own.add(sought)
    return own.has(sought)
  }
}
