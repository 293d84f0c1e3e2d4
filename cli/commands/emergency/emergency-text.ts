/** Emergencies for people: time left, and the summary with what a clinician needs first. */
import { parseResource } from '../../../client/charts/bundle.ts'
import type { ChartResource } from '../../../client/charts/types.ts'
import type { IdentityConflict } from '../../../client/emergency/identity-conflict.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { chartTable } from '../../support/chart-text.ts'
import { bad, plain } from '../../support/output.ts'

const SECTIONS = [
  ['Allergies', /^AllergyIntolerance$/],
  ['Medication', /^Medication/],
  ['Conditions', /^Condition$/],
] as const

export const short = (id: Uint8Array): string => toHex(id).slice(0, 12)

/** "3 h 59 min", rounded down. */
export function spanText(ms: number): string {
  const minutes = Math.max(0, Math.floor(ms / 60_000))
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

/** A card is not signed, so the clinician must see whose record each account holds. */
function patientLine({ bytes, source }: ChartResource): string {
  const { name, birthDate } = (bytes && parseResource(bytes)?.json) ?? { name: [], birthDate: '' }
  const first = (Array.isArray(name) ? name[0] : undefined) ?? {}
  const texts = (parts: readonly unknown[]): string =>
    parts.filter((each) => typeof each === 'string').join(' ')
  const who = texts([first.given, first.family].flat()) || texts([first.text]) || 'no name'
  const born = texts([birthDate]) || 'on an unknown date'
  return plain(`Record of ${who.slice(0, 200)}, born ${born.slice(0, 30)}, at ${source.name}`)
}

/** Accounts that may be of different people each get a summary of their own. */
export function emergencyChartText(
  resources: readonly ChartResource[],
  conflict: IdentityConflict | null = null,
): string {
  if (conflict === null) return summaryText(resources)
  const accounts = [...groupBy(resources, (each) => toHex(each.mergedInto ?? each.subject))].map(
    ([id, own]) =>
      `===== Account ${id} at ${plain(own[0]!.source.name)} =====\n${summaryText(own)}`,
  )
  return [bad(conflict.warning), ...accounts].join('\n\n')
}

/** An empty section says that nothing was opened, and never that there is nothing. */
function summaryText(resources: readonly ChartResource[]): string {
  const typeOf = ({ descriptor }: ChartResource): string => descriptor.resourceType ?? ''
  const patients = resources.filter((each) => typeOf(each) === 'Patient')
  const others = resources.filter(
    (each) => typeOf(each) !== 'Patient' && !SECTIONS.some(([, types]) => types.test(typeOf(each))),
  )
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
  const section = (title: string, items: readonly ChartResource[]): string =>
    items.length === 0
      ? `${title}: unknown (no entry was opened)`
      : `${title}\n${chartTable(items)}`
  return [
    people.join('\n') || 'No personal details were opened to compare.',
    ...SECTIONS.map(([title, types]) =>
      section(
        title,
        resources.filter((each) => types.test(typeOf(each))),
      ),
    ),
    ...(others.length === 0 ? [] : [section('Other records', others)]),
  ].join('\n\n')
}
