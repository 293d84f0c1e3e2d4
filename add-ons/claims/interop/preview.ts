/** Prices the claims of one file together, without a chart. */
import { adjudicate, asksForPayment, lineKeys, reversed } from './adjudicate.ts'
import { isCorrection, originalsOf } from './corrections.ts'
import type { Adjudication, Claim, LineKey } from './model.ts'
import { comparable, type Plan } from './plan.ts'

const ASSUMED_VISIT = { reference: 'Encounter/assumed' }

/** Claims are named by their places in the file, from 1. */
export interface Previewed extends Adjudication {
  readonly replaces?: number
  readonly replacedBy?: number
}

export interface Preview {
  /** In the order of the claims. One that asks for no payment and corrects none has no entry. */
  readonly adjudications: (Previewed | undefined)[]
  readonly warnings: string[]
}

interface Entry {
  readonly claim: Claim
  readonly place: number
  replaces?: Entry
  replacedBy?: Entry
}

const newestOf = (entry: Entry): Entry => (entry.replacedBy ? newestOf(entry.replacedBy) : entry)
const isLive = ({ claim }: Entry): boolean => asksForPayment(claim)

/** A correction may change the member id or a name, but not both. */
const isSamePatient = (a: Claim, b: Claim): boolean =>
  (comparable(a.memberId) === comparable(b.memberId) &&
    !a.patient.dependent &&
    !b.patient.dependent) ||
  comparable(a.patient.family + a.patient.given) === comparable(b.patient.family + b.patient.given)

/** Links each correction to the newest version of the claim that it names, if there is one such. */
function link(entries: readonly Entry[]): void {
  for (const entry of entries.filter(({ claim }) => isCorrection(claim))) {
    const { claim, place } = entry
    const originalsAmong = (isWanted: (each: Entry) => boolean): Entry[] => {
      const own = entries.filter(
        (each) =>
          isWanted(each) &&
          each.claim.provider.id === claim.provider.id &&
          isSamePatient(each.claim, claim),
      )
      return originalsOf(claim, own, { newestOf, isLive })
    }
    let found = originalsAmong((each) => each.place < place)
    // A claim after a void bills anew, but one after its replacement has only arrived late.
    if (!found.some(isLive) && claim.use === 'replacement')
      found = originalsAmong((each) => each.place > place && each.claim.use === 'claim')
    if (found.length !== 1 || !isLive(found[0]!)) continue
    entry.replaces = found[0]!
    found[0]!.replacedBy = entry
  }
}

/** Throws `CLAIM_NOT_PAYABLE`. */
export function preview(claims: readonly Claim[], plan: Plan): Preview {
  const entries = claims.map((claim, at): Entry => ({ claim, place: at + 1 }))
  link(entries)
  const isBatch = claims.some(({ use }) => use !== 'information')
  const paidByMember = new Map<string, LineKey[]>()
  const warnings: string[] = []

  function decide({ claim, place, replaces, replacedBy }: Entry): Previewed | undefined {
    const warn = (rule: string): void => void warnings.push(`claim ${place} of the file ${rule}`)
    const links = {
      ...(replaces && { replaces: replaces.place }),
      ...(replacedBy && { replacedBy: replacedBy.place }),
    }
    if (replacedBy || (replaces && claim.use === 'void')) return { ...reversed(claim), ...links }
    if (isBatch && !asksForPayment(claim)) {
      const voided = claim.use === 'void' ? '; it voids no single claim of this file' : ''
      warn(`asks for no payment, and was not priced${voided}`)
      return undefined
    }
    if (claim.use === 'replacement' && !replaces)
      warn('replaces no single claim of this file; what its original was paid will be deducted')
    const member = comparable(claim.memberId)
    const paidLines = paidByMember.get(member) ?? []
    const lines = claim.lines.map((line) => ({ ...line, records: [ASSUMED_VISIT.reference] }))
    const facts = { records: [ASSUMED_VISIT], paidLines }
    const adjudication = adjudicate({ ...claim, lines }, plan, facts)
    paidByMember.set(member, [...paidLines, ...lineKeys(claim, adjudication)])
    for (const { number, question } of adjudication.lines)
      if (question) warn(`waits for review at line ${number}: ${question.text}`)
    return { ...adjudication, ...links }
  }
  return { adjudications: entries.map(decide), warnings }
}
