/**
 * Picks the lines that each chart stores from one part of a bulk import.
 *
 * A part is wider than a chart: it joins Patients who share a number, and includes lines that only
 * pass on their level. Each Patient is written by herself, so that her refusal stops nobody else.
 *
 * A line is `own` if this part is responsible for it, and `shared` if it is about nobody. It
 * offers the names by which it can be cited, and needs those that it cites. Its `owner` is the
 * number of its patient in the planner, or a negative value of `OWNER`. Its `floor` is its least
 * level of confidentiality, with 0 for none. The stage tells what the part has: providers
 * (`directory`), patients, or the `rest`.
 */
import type { IndexedPart } from '../../../institution/load/sort-thread.ts'
import { OWNER } from '../../../interop/fhir/import/planner.ts'
import { hasSeveralPatients, type JudgedLine } from './judge-lines.ts'
import { indexLines } from './lines.ts'

export interface PartCharts {
  /**
   * The lines of each chart, in the order of storing. Each list starts with a line that no other
   * chart of the import owns.
   */
  readonly charts: readonly (readonly JudgedLine[])[]
  /** The lines that name no patient, and whose links do not lead to exactly one. */
  readonly unclear: readonly JudgedLine[]
}

/**
 * Makes a line that is about nobody a shared one. The sort gives a device or a file to one part,
 * even if several patients cite it.
 */
const withFinalRole = (line: JudgedLine): JudgedLine =>
  line.kind === 'clinical' && line.owner === OWNER.nobody ? { ...line, role: 'shared' } : line

/** Groups a part's lines by chart, each with the shared lines that it cites. */
export function chartsOf(stage: IndexedPart['stage'], judged: readonly JudgedLine[]): PartCharts {
  const lines = judged.map(withFinalRole)
  const ownLines = lines.filter(({ role }) => role === 'own')
  // An open practitioner is stored once, in the institution chart. Each chart copies other shared
  // lines.
  const shared = lines.filter(({ role, kind, floor }) => {
    if (role !== 'shared') return false
    const isUnrestrictedProvider = kind === 'directory' && floor === 0
    return stage === 'directory' ? isUnrestrictedProvider : !isUnrestrictedProvider
  })
  const findCitedLines = indexLines(shared, 'offers')
  const withShared = (startLines: readonly JudgedLine[]): JudgedLine[] => {
    const all = new Set(startLines)
    // The iteration also visits what it adds, so it follows chains of citations.
    for (const { needs } of all) for (const cited of findCitedLines(needs)) all.add(cited)
    return [...all]
  }
  if (stage === 'directory') return { charts: [withShared(ownLines)], unclear: [] }
  // These lines cite patients' records, so they must not go to the catalogue, which no consent guards.
  if (stage === 'rest' && hasSeveralPatients(lines)) return { charts: [], unclear: ownLines }
  if (stage === 'rest') return { charts: [ownLines], unclear: [] }

  const chartOf = assignCharts(ownLines, hasSeveralPatients(lines))
  // Patients go first: a reference that fits several must find them all stored, so that it is
  // refused.
  const rank = ({ kind }: JudgedLine): number => (kind === 'patient' ? 0 : 1)
  const orderedLines = [...chartOf.keys()].sort((a, b) => rank(a) - rank(b) || a.number - b.number)
  return {
    charts: [...Map.groupBy(orderedLines, (line) => chartOf.get(line)).values()].map(withShared),
    unclear: withShared(ownLines.filter((line) => !chartOf.has(line))),
  }
}

/**
 * Names the chart of each line that has one: by its Patient's name in the import, or else by what
 * the line calls her. `hasSeveral` says that the part has more than one patient.
 */
function assignCharts(
  ownLines: readonly JudgedLine[],
  hasSeveral: boolean,
): Map<JudgedLine, string> {
  const patients = ownLines.filter(({ kind }) => kind === 'patient')
  const sentPatients = new Set(patients.map(({ patient }) => patient))
  const byOwner = new Map(patients.map(({ owner, patient }) => [owner, patient]))
  const chartOf = new Map<JudgedLine, string>()
  for (const line of ownLines) {
    const { patient, owner } = line
    if (patient === undefined) continue
    const patientByOwner = sentPatients.has(patient) ? undefined : byOwner.get(owner)
    chartOf.set(line, patientByOwner ?? patient)
  }
  if (chartOf.size === ownLines.length) return chartOf

  // A line that names no patient takes the chart of a line that it cites or that cites it. So a
  // Binary goes with its document, and a Provenance with its targets.
  const findCitingLines = indexLines(ownLines, 'needs')
  const findCitedLines = indexLines(ownLines, 'offers')
  const linesToVisit = [...ownLines]
  for (const line of linesToVisit) {
    const { owner, offers, needs } = line
    const hasOwner = owner >= 0
    const isAmbiguous = owner === OWNER.several || (hasSeveral && !hasOwner)
    if (chartOf.has(line) || isAmbiguous) continue
    const neighbours = [...findCitingLines(offers), ...findCitedLines(needs)]
    const neighbour = neighbours.find(
      (each) => chartOf.has(each) && (!hasOwner || each.owner === owner),
    )
    if (neighbour === undefined) continue
    chartOf.set(line, chartOf.get(neighbour)!)
    // An earlier line may reach its patient only through this one, so the loop visits them again.
    for (const each of neighbours) linesToVisit.push(each)
  }
  return chartOf
}
