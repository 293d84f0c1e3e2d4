/** Sorts records into the summary's lists, apart from medicines and results, and builds those lists. */
import { isOperation, type EmergencyKind } from '../emergency-kind.ts'
import type { RecordFacts } from '../facts.ts'
import { compare } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { NO_ALLERGEN } from '../terminology/state-names.ts'
import { extractTerms, isAbout } from '../terminology/topics.ts'
import { summarizeAllergies } from './allergies.ts'
import { summarizeCodeStatus } from './code-status.ts'
import { summarizeEvents } from './events.ts'
import { isUpkeep, summarizeImplants } from './implants.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import { withBothNames } from './medicines/medicine-doubts.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import { isPregnancyOnly, summarizePregnancy } from './pregnancy.ts'
import { isGrave, summarizeProblems } from './problems.ts'
import { disputes, buildItemLine, reconcile } from './reconcile.ts'
import { groupSameConcept } from './same.ts'
import { withDateAndEnd, isMarkedEnded, isVisitDiagnosis, isType, whenStated } from './stated.ts'

interface ListedRecord extends RecordFacts {
  readonly list: EmergencyKind | undefined
}

function chooseList(record: RecordFacts): ListedRecord['list'] {
  if (record.kind === 'allergies') return 'allergy'
  const kind = summaryKindOf(record.json!)
  const isCodedAllergy = kind === 'allergy' && isVisitDiagnosis(record)
  if (isCodedAllergy && isAbout(NO_ALLERGEN, extractTerms(record.title))) return undefined
  // That an anaphylaxis is over does not say that the allergy is, so it is not a past allergy.
  const isPastGraveReaction = kind === 'allergy' && isMarkedEnded(record) && isGrave(record)
  return isPastGraveReaction ? 'past-illness' : kind
}

/** Whether a record goes on the problem list. One such as an infected pacemaker is in two lists. */
function isProblem(each: ListedRecord): boolean {
  const { kind, list } = each
  if (kind !== 'conditions' || list === 'allergy' || list === 'code-status') return false
  if (list === 'pregnancy') return !isPregnancyOnly(each)
  if (list === 'operation') return !isVisitDiagnosis(each)
  return true
}

/** Whether a record goes on the list of operations, as a Procedure of another list may too. */
function isOperated(each: ListedRecord): boolean {
  if (each.list === 'operation') return true
  if (!isType(each, 'Procedure')) return false
  return each.list === 'implant' ? !isUpkeep(each) : isOperation(each.json!)
}

function summarizeAlerts(records: readonly RecordFacts[], nowMs: number): SummaryPart {
  const { items, rest } = reconcile(records, nowMs, { group: groupSameConcept, disputes })
  const alerts = items.map((item) => buildItemLine(item, '', [whenStated(item.lead)]))
  return mergeParts([rest, { alerts }])
}

/** Builds the lists. `remaining` has the records from which medicines and results are taken. */
export function summarizeLists(
  records: readonly RecordFacts[],
  links: Links<Entry>,
  nowMs: number,
): { part: SummaryPart; remaining: RecordFacts[] } {
  const listedRecords = records
    .flatMap((each): ListedRecord[] => {
      const list = chooseList(each)
      if (list === undefined && each.kind !== 'conditions') return []
      return [{ ...withDateAndEnd(each, nowMs), list }]
    })
    .sort((a, b) => compare(b.ms, a.ms))
  const byList = Map.groupBy(listedRecords, ({ list }) => list)
  const inList = (list: EmergencyKind): ListedRecord[] => byList.get(list) ?? []
  const allergies = inList('allergy').map((each) => ({ ...each, kind: 'allergies' as const }))
  const part = mergeParts([
    summarizeCodeStatus(inList('code-status')),
    summarizeAllergies(allergies.map(withBothNames), nowMs),
    summarizeAlerts(inList('alert'), nowMs),
    summarizeImplants(inList('implant'), links, nowMs),
    summarizePregnancy(inList('pregnancy'), nowMs),
    summarizeProblems(listedRecords.filter(isProblem), listedRecords.filter(isOperated), nowMs),
    summarizeEvents('vaccinations', inList('vaccination')),
    summarizeEvents('operations', listedRecords.filter(isOperated)),
  ])
  const codeStatusResources = new Set(inList('code-status').map(({ json }) => json))
  return { part, remaining: records.filter(({ json }) => !codeStatusResources.has(json)) }
}
