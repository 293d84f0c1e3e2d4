/** Divides an allele into its single changes, so that joined and separate calls can be compared. */
import { trimAllele, type Allele } from '../../../interop/genomes/alleles.ts'

/** A longer allele is a structural variant, and is only compared as a whole. */
const DIVIDED_BASES_MAX = 1_000

export interface Changes {
  /** SNPs, and at most one insertion or deletion. Empty if the allele is a single change. */
  readonly parts: readonly Allele[]
  /** False if the alignment is ambiguous. The parts are then those that every alignment has. */
  readonly isComplete: boolean
}

const UNDIVIDED: Changes = { parts: [], isComplete: false }

/** Aligns a trimmed allele's bases with at most one gap, and with the fewest substitutions. */
export function changesOf({ start, ref, alt, type }: Allele): Changes {
  if (type !== 'MNP' && type !== 'INDEL') return UNDIVIDED
  if (Math.max(ref.length, alt.length) > DIVIDED_BASES_MAX) return UNDIVIDED
  const shorter = Math.min(ref.length, alt.length)
  const refGap = ref.length - shorter
  const altGap = alt.length - shorter
  const pairs = (refShift: number, altShift: number): (Allele | undefined)[] =>
    Array.from({ length: shorter }, (_, at) => {
      const from = ref[at + refShift]!
      const to = alt[at + altShift]!
      return from === to ? undefined : trimAllele(start + at + refShift, from, to)
    })
  const beforeGap = pairs(0, 0)
  if (type === 'MNP') return { parts: present(beforeGap), isComplete: true }

  // The number of substitutions for each place of the gap.
  const afterGap = pairs(refGap, altGap)
  const costs = [present(afterGap).length]
  for (let at = 0; at < shorter; at++)
    costs.push(costs[at]! + (beforeGap[at] ? 1 : 0) - (afterGap[at] ? 1 : 0))
  const least = Math.min(...costs)
  // Bases that mostly differ are one replacement.
  if (2 * least > shorter + 1) return UNDIVIDED
  const first = costs.indexOf(least)
  const last = costs.lastIndexOf(least)
  const snps = present([...beforeGap.slice(0, first), ...afterGap.slice(last)])
  if (snps.length < least) return { parts: snps, isComplete: false }
  const gap = trimAllele(
    start + first,
    ref.slice(first, last + refGap),
    alt.slice(first, last + altGap),
  )
  return { parts: [...snps, gap], isComplete: true }
}

const present = (list: readonly (Allele | undefined)[]): Allele[] =>
  list.filter((each) => each !== undefined)

/** Whether `other` is this allele, or the same insertion or deletion further right in its repeat. */
export function isSameChange(
  allele: Allele,
  other: Pick<Allele, 'start' | 'ref' | 'alt'>,
): boolean {
  const shift = other.start - allele.start
  if (shift < 0 || shift > allele.slack) return false
  const rotated = (bases: string): string =>
    bases && bases.slice(shift % bases.length) + bases.slice(0, shift % bases.length)
  return rotated(allele.ref) === other.ref && rotated(allele.alt) === other.alt
}
