/**
 * Finds the grant that covers entries of a chart, by the rule of `coversSection`. Each grant is one
 * bit, so the work follows the size of the chart and not the number of grants.
 */
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { Basis } from '../consent/basis.ts'

/** A grant requires up to four groups of tags. Each group has a lane of one bit per grant. */
const GROUPS = 4

/** The order of `bestBasis`: the grant that ends last, then the lowest id. */
export function byPreference(
  { terms: a, id: first }: Basis,
  { terms: b, id: second }: Basis,
): number {
  if (a.until === b.until) return compareBytes(first, second)
  return a.until > b.until ? -1 : 1
}

/** Returns a function that gives the first of `consents` that covers all its items. */
export function entryMatcher(
  consents: readonly Basis[],
): (items: readonly Labelled[]) => Basis | undefined {
  const laneBits = BigInt(consents.length)
  const bitsByTag = new Map<string, bigint>()
  let withoutGroup = 0n
  const hasTags = consents.some(({ terms }) => terms.requires.length > 0)
  consents.forEach(({ terms }, number) => {
    for (let group = 0; hasTags && group < GROUPS; group++) {
      const bit = 1n << (BigInt(group) * laneBits + BigInt(number))
      const tags = terms.requires[group]
      if (tags === undefined) withoutGroup |= bit
      for (const tag of (tags ?? []).map(bytesToText)) {
        bitsByTag.set(tag, (bitsByTag.get(tag) ?? 0n) | bit)
      }
    }
  })

  const byFlags = memoize((flags: number): bigint => {
    const { class: coarse, confidentiality } = decodeFlags(flags)
    return consents.reduce((bits, { terms }, number) => {
      const fits =
        (terms.classes.length === 0 || terms.classes.includes(coarse)) &&
        isWithinConfidentiality(confidentiality, terms.confidentialityMax)
      return fits ? bits | (1n << BigInt(number)) : bits
    }, 0n)
  })
  const byIndex = memoize(({ tags }: PackLabels) =>
    tags.map((tag) => bitsByTag.get(bytesToText(tag))),
  )
  const firstOf = memoize((bits: bigint) =>
    consents.find((_, n) => ((bits >> BigInt(n)) & 1n) === 1n),
  )

  const covering = ({ labels, at }: Labelled): bigint => {
    let bits = byFlags(labels.flags[at]!)
    if (!hasTags || bits === 0n) return bits
    const tagBits = byIndex(labels)
    let met = withoutGroup
    for (const index of labels.indexes[at]!) {
      const found = tagBits[index]
      if (found !== undefined) met |= found
    }
    for (let group = 0; group < GROUPS; group++, met >>= laneBits) bits &= met
    return bits
  }

  return (items) => {
    const all = items.reduce((bits, item) => bits & covering(item), -1n)
    // The lowest bit alone, so that there is one key to remember for each grant.
    return firstOf(all & -all)
  }
}
