/** Saves the proposed mapping of `stele deidentify`, and tells the steward what to read. */
import { saveProposal } from '../../../datasets/anonymize/proposal-file.ts'
import type { ColumnReview } from '../../../interop/deidentify/column-filter.ts'
import type { Declaration } from '../../../interop/deidentify/declaration.ts'
import type { Mapping } from '../../../interop/deidentify/mapping.ts'
import {
  describeConcern,
  formatProposedMapping,
  quote,
} from '../../../interop/deidentify/proposed-mapping.ts'
import { SHARED_PEOPLE_MIN } from '../../../interop/deidentify/value-tally.ts'
import { plain } from '../../support/output.ts'

const PRINTED_VALUES_MAX = 100
const HOW_TO_CONFIRM =
  'set `confirmed: true` for each column that holds no identifier and delete the others'
const OR_IN_TERMINAL = 'in a terminal, the command asks you instead'

interface ReviewRequest {
  /** The path of the proposed mapping, if one was written. */
  readonly proposedMapping?: string
  readonly lines: readonly string[]
  readonly warnings: readonly string[]
}

export async function requestReview(
  mapping: Mapping,
  reviews: readonly ColumnReview[],
  { tablePath, mappingPath }: { readonly tablePath: string; readonly mappingPath: string },
): Promise<ReviewRequest> {
  const unconfirmed = mapping.columns.filter(({ isConfirmed }) => !isConfirmed)
  if (reviews.length === 0 && unconfirmed.length === 0) return { lines: [], warnings: [] }
  const opening = [
    '',
    'Do not release this table yet: the columns below may still hold identifiers.',
    ...(unconfirmed.length > 0
      ? [`not confirmed: ${unconfirmed.map(({ name }) => name).join(', ')}`]
      : []),
  ]
  if (reviews.length === 0) {
    const nextStep = `${HOW_TO_CONFIRM} in ${plain(mappingPath)}, and run again with a new --out; ${OR_IN_TERMINAL}`
    return { lines: [...opening, nextStep], warnings: [] }
  }
  const lines = [
    ...opening,
    `to review (at least ${SHARED_PEOPLE_MIN} people share each listed value, unless it says yes or no):`,
    ...reviews.flatMap((review) =>
      describeReview(review).map((line) => `  ${review.name}: ${line}`),
    ),
  ]
  const saved = await saveProposal(tablePath, formatProposedMapping(mapping, reviews))
  if (saved.kind === 'failed') return { lines, warnings: [saved.warning] }
  const nextStep = `in the proposed mapping, ${HOW_TO_CONFIRM} (${OR_IN_TERMINAL})\nthen run again with a new --out and --mapping ${plain(saved.path)}`
  return { proposedMapping: saved.path, lines: [...lines, nextStep], warnings: [] }
}

function describeReview({ proposed, concern }: ColumnReview): string[] {
  const lines = describeDeclaration(proposed)
  return concern === undefined ? lines : [...lines, `DECIDE: ${describeConcern(concern)}`]
}

export function describeDeclaration(
  { values = [], range, unit, system }: Declaration,
  valuesMax = PRINTED_VALUES_MAX,
): string[] {
  const lines: string[] = []
  if (system !== undefined) lines.push(`codes of ${system}`)
  if (range !== undefined)
    lines.push(`numbers within ${range.min} to ${range.max}, unit ${quote(unit)}`)
  if (values.length > 0) lines.push(values.slice(0, valuesMax).map(quote).join(', '))
  if (values.length > valuesMax)
    lines.push(`${values.length - valuesMax} more values are in the proposed mapping`)
  return lines
}
