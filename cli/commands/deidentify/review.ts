/** Saves the proposed mapping of `stele deidentify`, and tells the steward what to read. */
import { saveProposal } from '../../../datasets/anonymize/proposal-file.ts'
import type { ColumnReview } from '../../../interop/deidentify/column-filter.ts'
import type { Mapping } from '../../../interop/deidentify/mapping.ts'
import {
  describeConcern,
  formatProposedMapping,
  quote,
} from '../../../interop/deidentify/proposed-mapping.ts'
import { SHARED_PEOPLE_MIN } from '../../../interop/deidentify/value-tally.ts'
import { plain } from '../../support/output.ts'

const PRINTED_VALUES_MAX = 100

interface ReviewRequest {
  /** The path of the proposed mapping, if one was written. */
  readonly proposedMapping?: string
  readonly lines: readonly string[]
  readonly warnings: readonly string[]
}

export async function requestReview(
  mapping: Mapping,
  reviews: readonly ColumnReview[],
  tablePath: string,
): Promise<ReviewRequest> {
  if (reviews.length === 0) return { lines: [], warnings: [] }
  const lines = [
    '',
    'Do not release this table yet: the columns below may still hold identifiers.',
    `to review (at least ${SHARED_PEOPLE_MIN} people share each listed value):`,
    ...reviews.flatMap((review) =>
      describeReview(review).map((line) => `  ${review.name}: ${line}`),
    ),
  ]
  const saved = await saveProposal(tablePath, formatProposedMapping(mapping, reviews))
  if (saved.kind === 'failed') return { lines, warnings: [saved.warning] }
  const nextStep = `read the proposed mapping, then run again with a new --out and --mapping ${plain(saved.path)}`
  return { proposedMapping: saved.path, lines: [...lines, nextStep], warnings: [] }
}

function describeReview({ proposed, concern }: ColumnReview): string[] {
  const { values = [], range, unit, system } = proposed
  const lines: string[] = []
  if (system !== undefined) lines.push(`codes of ${system}`)
  if (range !== undefined)
    lines.push(`numbers within ${range.min} to ${range.max}, unit ${quote(unit)}`)
  if (values.length > 0) lines.push(values.slice(0, PRINTED_VALUES_MAX).map(quote).join(', '))
  if (values.length > PRINTED_VALUES_MAX)
    lines.push(`${values.length - PRINTED_VALUES_MAX} more values are in the proposed mapping`)
  if (concern !== undefined) lines.push(`DECIDE: ${describeConcern(concern)}`)
  return lines
}
