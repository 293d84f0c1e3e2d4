import { compareBytes } from '../../primitives/bytes.ts'
import type { ConsentTerms } from '../../primitives/calls/consent.ts'
import type { Reader } from '../runtime/table.ts'
import { coversSection, coversUse } from './coverage.ts'
import type { SectionLabels, Use } from './coverage.ts'
import { consents, pairKey, pairs } from './tables.ts'

/** A live consent that a decision may rest on. */
export interface Basis { readonly id: Uint8Array; readonly terms: ConsentTerms }

/** All live consents that `patient` has given to the account itself, to the member that enrolled it, or to `lenders`, other accounts of the same person. At most `LIVE_CONSENTS_MAX` point reads for each. */
export function liveConsents(reader: Reader, patient: Uint8Array, account: Uint8Array, member: number, lenders: readonly Uint8Array[] = []): Basis[] {
  const found: Basis[] = []
  for (const grantee of [{ kind: 'account', value: account }, { kind: 'member', value: member }, ...lenders.map((value) => ({ kind: 'account', value }) as const)] as const) {
    for (const id of reader.get(pairs, ...pairKey(patient, grantee)) ?? []) {
      const consent = reader.get(consents, id)
      if (consent?.state === 'live') found.push({ id, terms: consent.terms })
    }
  }
  return found
}

/** What holding a consent against a section takes besides its tags, in comparisons of a tag. */
const LABELS = 3

/**
 * The consent that covers the use of every section, or undefined. One consent must cover all: a permit has one basis, whose end is the
 * permit's end. Of several the one that ends last is taken, then the lowest id, so that every node chooses alike.
 * `compared` is told how many comparisons that takes at most: a million for 64 sections and as many large consents.
 */
export function bestBasis(live: readonly Basis[], use: Use, sections: readonly SectionLabels[], compared: (count: number) => void = () => {}): Basis | undefined {
  let best: Basis | undefined
  for (const basis of live) {
    if (!coversUse(basis.terms, use)) continue
    const uncovered = sections.findIndex((section) => !coversSection(basis.terms, section))
    compared((uncovered === -1 ? sections.length : uncovered + 1) * basis.terms.requires.reduce((sum, group) => sum + group.length, LABELS))
    if (uncovered !== -1) continue
    if (best === undefined || basis.terms.until > best.terms.until || (basis.terms.until === best.terms.until && compareBytes(basis.id, best.id) < 0)) best = basis
  }
  return best
}
