/** Maps a PPR message: a Condition of the problem list for each PRB. */
import type { Chart } from './chart.ts'
import { concept, conceptKey, standardConcept } from './codes.ts'
import { entityIdentifier, identifierKey } from './datatypes.ts'
import { table } from './json.ts'
import { cutBefore, type Segment } from './message.ts'
import { addObservations, notesAfter, notesCleared } from './observations.ts'

/** HL7 leaves the codes of PRB-13 and PRB-14 to each site. These are the usual ones, and SNOMED's. */
const verification = table({
  confirmed: 'C CONFIRMED VERIFIED 410605003',
  provisional: 'P PROVISIONAL PROBABLE WORKING',
  differential: 'DIFFERENTIAL RULE-OUT R/O',
  unconfirmed: 'U UNCONFIRMED POSSIBLE SUSPECTED 415684004',
  refuted: 'REFUTED RULED-OUT EXCLUDED',
})
const lifeCycle = table({
  active: 'A ACTIVE CHRONIC ACTIVE-IMPROVING ACTIVE-STABLE ACTIVE-WORSENING 55561003',
  inactive: 'I INACTIVE 73425007',
  remission: 'REMISSION 277022003',
  resolved: 'R RES RESOLVED 413322009',
  deleted: 'DELETED CANCELED CANCELLED ERROR ENTERED-IN-ERROR',
})
/** The action that an event implies if PRB-1 is empty. */
const actionByEvent: Readonly<Record<string, string>> = { PC1: 'AD', PC3: 'DE' }

export function mapProblems(chart: Chart): void {
  const [, ...problems] = cutBefore(chart.segments, ({ name }) => name === 'PRB')
  for (const group of problems) addProblem(chart, group)
  addObservations(chart, chart.segments, {})
}

function addProblem(chart: Chart, group: readonly Segment[]): void {
  const { times, event } = chart
  const prb = group[0]!
  const code = concept(prb.first(3))
  const number = entityIdentifier(prb.first(4), chart.facility, 'problem')
  if (!code && !number) return chart.omit('PRB', 'a PRB without a problem was left out')
  // HL7 table 0287. UC, LI and UN name a problem without changing it.
  const action = prb.get(1).toUpperCase() || actionByEvent[event] || 'UP'
  const ended = times.dateTime(prb, 9)
  const stated = chart.lookUp(prb, 14, lifeCycle) ?? (ended ? 'resolved' : undefined)
  const verificationCode = chart.lookUp(prb, 13, verification)
  const isDeleted = action === 'DE' || stated === 'deleted'
  const status = stated ?? 'active'
  const mayHaveAbated = !isDeleted && status !== 'active'
  const onset = times.dateTime(prb, 16)
  const onsetWords = prb.first(17).text()
  // FHIR has one onset, so words beside a date go into the note.
  const text = [onset && onsetWords, notesAfter(group, 'PRB')].filter(Boolean).join('\n')
  const condition = {
    identifier: [number],
    clinicalStatus: isDeleted ? undefined : standardConcept('condition-clinical', status),
    verificationStatus: standardConcept(
      'condition-ver-status',
      isDeleted ? 'entered-in-error' : verificationCode,
    ),
    category: [standardConcept('condition-category', 'problem-list-item')],
    severity: prb.cleared(26) ?? concept(prb.first(26)),
    code,
    subject: chart.subject,
    ...(onset ? { onsetDateTime: onset } : { onsetString: onsetWords || prb.cleared(16) }),
    abatementDateTime: mayHaveAbated ? ended : prb.cleared(9),
    recordedDate: times.dateTime(prb, 7) ?? (action === 'AD' ? times.dateTime(prb, 2) : undefined),
    note: text ? [{ text }] : notesCleared(group, 'PRB'),
  }
  // Only a new problem is active by implication. In a change, that default must replace no status.
  const statesStatus = stated !== undefined || action === 'AD'
  const unstated = statesStatus ? [] : ['clinicalStatus']
  const onlyNamesProblem = /^(?:UC|LI|UN)$/.test(action)
  const key = ['problem', identifierKey(number) ?? conceptKey(prb.first(3))]
  chart.add('Condition', key, condition, [], {
    recorded: times.instant(prb, 2),
    isChange: action !== 'AD',
    isPartial: true,
    defaults: onlyNamesProblem ? Object.keys(condition) : unstated,
  })
}
