/** Hands each record that is no medicine or result to the lists that it belongs in. */
import { groupBy } from '../../primitives/group-by.ts'
import { isOperation, type EmergencyKind } from '../emergency-kind.ts'
import type { RecordFacts } from '../facts.ts'
import { compare } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { addAllergies } from './allergies.ts'
import { addCodeStatus } from './code-status.ts'
import { eventLines } from './events.ts'
import { addImplants, isUpkeep } from './implants.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import { withBothNames } from './medicine-doubts.ts'
import { addPregnancy, isPregnancyOnly } from './pregnancy.ts'
import { addProblems, isGrave } from './problems.ts'
import { disputes, lineOf, reconcile } from './reconcile.ts'
import { sameByProof } from './same.ts'
import { inTime, isLapsed, isOfVisit, isType, whenStated } from './stated.ts'
import type { Summary } from './types.ts'

interface Sorted extends RecordFacts {
  readonly list: EmergencyKind | undefined
}

function listOf(reading: RecordFacts): Sorted['list'] {
  if (reading.kind === 'allergies') return 'allergy'
  const kind = summaryKindOf(reading.json!)
  // That an anaphylaxis is over does not say that the allergy is.
  return kind === 'allergy' && isLapsed(reading) && isGrave(reading) ? 'past-illness' : kind
}

/** An entry of the problem list, such as an infected pacemaker, may be in a second list too. */
function isProblem(each: Sorted): boolean {
  const { kind, list } = each
  if (kind !== 'conditions' || list === 'allergy' || list === 'code-status') return false
  if (list === 'pregnancy') return !isPregnancyOnly(each)
  return list !== 'operation' || !isOfVisit(each)
}

const isOperated = (each: Sorted): boolean =>
  each.list === 'operation' ||
  (isType(each, 'Procedure') &&
    (each.list === 'implant' ? !isUpkeep(each) : isOperation(each.json!)))

/** Returns the records that are left for the medicines and the results. */
export function addLists(
  readings: readonly RecordFacts[],
  links: Links<Entry>,
  nowMs: number,
  summary: Summary,
): RecordFacts[] {
  const sorted = readings
    .flatMap((each): Sorted[] => {
      const list = listOf(each)
      return list || each.kind === 'conditions' ? [{ ...inTime(each, nowMs), list }] : []
    })
    .sort((a, b) => compare(b.ms, a.ms))
  const byList = groupBy(sorted, ({ list }) => list)
  const of = (list: EmergencyKind): Sorted[] => byList.get(list) ?? []
  const allergies = of('allergy').map((each) => ({ ...each, kind: 'allergies' as const }))
  addCodeStatus(of('code-status'), summary)
  addAllergies(allergies.map(withBothNames), nowMs, summary)
  for (const each of reconcile(of('alert'), nowMs, summary, { group: sameByProof, disputes }))
    summary.alerts.push(lineOf(each, '', [whenStated(each.lead)]))
  addImplants(of('implant'), links, nowMs, summary)
  addPregnancy(of('pregnancy'), nowMs, summary)
  addProblems(sorted.filter(isProblem), nowMs, summary)
  summary.vaccinations.push(...eventLines(of('vaccination'), summary))
  summary.operations.push(...eventLines(sorted.filter(isOperated), summary))
  const taken = new Set(of('code-status').map(({ json }) => json))
  return readings.filter(({ json }) => !taken.has(json))
}
