/** Emergencies for people: time left, and the summary with what a clinician needs first. */
import type { ChartResource } from '../../../client/charts/types.ts'
import type { IdentityConflict } from '../../../client/emergency/identity-conflict.ts'
import { peopleIn, summarizeChart } from '../../../client/summary/index.ts'
import { resourceOf, textsAt } from '../../../clinical/json.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chartTable } from '../../support/text/chart-text.ts'
import { bad, plain } from '../../support/output.ts'
import { HISTORY_CAUTION } from '../../../client/emergency/caution.ts'
import type { Medicine, Summary } from '../../../clinical/summary/types.ts'
import { summaryPage } from '../../support/text/summary-page.ts'

const SUMMARIZED = /^(?:Patient$|AllergyIntolerance$|Condition$|Medication)/
const RESULTS_LATER = 'Results open with the full chart (stele emergency extend).'

export const short = (id: Uint8Array): string => toHex(id).slice(0, 12)

/** "3 h 59 min", rounded down. */
export function spanText(ms: number): string {
  const minutes = Math.max(0, Math.floor(ms / 60_000))
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

/** A card is not signed, so the clinician must see whose record each account holds. */
function patientLine(resource: ChartResource): string {
  const { source } = resource
  const [person] = peopleIn([resource])
  const who = person?.name || 'no name'
  const born = person?.birthDate || 'on an unknown date'
  return plain(`Record of ${who.slice(0, 200)}, born ${born.slice(0, 30)}, at ${source.name}`)
}

/** Accounts that may be of different people each get a summary of their own. */
export function emergencyChartText(
  resources: readonly ChartResource[],
  conflict: IdentityConflict | null = null,
  isFirstStep = false,
  isPartial = false,
): string {
  const textOf = (own: readonly ChartResource[]): string => summaryText(own, isFirstStep, isPartial)
  if (conflict === null) return textOf(resources)
  const accounts = [
    ...Map.groupBy(resources, (each) => toHex(each.mergedInto ?? each.subject)),
  ].map(([id, own]) => `===== Account ${id} at ${plain(own[0]!.source.name)} =====\n${textOf(own)}`)
  return [bad(conflict.warning), ...accounts].join('\n\n')
}

/** Keeps only the sources of each medicine, since a part of its history would pass for its newest records. */
function withoutHistory(summary: Summary): Summary {
  const bare = (line: Medicine): Medicine => ({
    ...line,
    records: line.records.map((each) => ({ ...each, text: '' })),
  })
  const { medicines, noLongerListed } = summary
  return { ...summary, medicines: medicines.map(bare), noLongerListed: noLongerListed.map(bare) }
}

function summaryText(
  resources: readonly ChartResource[],
  isFirstStep: boolean,
  isPartial: boolean,
): string {
  const typeOf = ({ descriptor }: ChartResource): string => descriptor.resourceType ?? ''
  const patients = resources.filter((each) => typeOf(each) === 'Patient')
  const summary = summarizeChart(resources, { nowMs: Date.now() })
  // With the full chart, the table also has the earlier values of a test.
  const shown = new Set(textsAt(isFirstStep ? Object.values(summary).flat() : [], 'records.record'))
  const others = resources
    .filter((one) => !SUMMARIZED.test(typeOf(one)) || !resourceOf(one.bytes))
    .filter(({ record }) => !shown.has(toHex(record)))
  const unnamed = new Map(resources.map((each) => [toHex(each.subject), each]))
  for (const { subject } of patients) unnamed.delete(toHex(subject))
  const people = [
    ...patients.filter(({ mergedInto }) => !mergedInto).map(patientLine),
    ...patients
      .filter(({ mergedInto }) => mergedInto)
      .map((each) => `Merged duplicate: ${patientLine(each)}`),
    ...[...unnamed.values()].map(({ subject, source }) =>
      plain(
        `No personal details were opened to compare for account ${short(subject)} at ${source.name}.`,
      ),
    ),
  ]
  return [
    people.join('\n') || 'No personal details were opened to compare.',
    ...(isPartial ? [bad(HISTORY_CAUTION)] : []),
    summaryPage(
      isPartial ? withoutHistory(summary) : summary,
      isFirstStep ? RESULTS_LATER : undefined,
    ),
    ...(others.length === 0 ? [] : [`Other records\n${chartTable(others, resources)}`]),
  ].join('\n\n')
}
