/**
 * Drafts the records of a visit for their new chart. They keep their ids, which corrections find.
 *
 * A counterpart is a record of the new chart that is the same fact as a moved one. A result's
 * `group` is the digest of its report's id. interop/updates/state.ts defines a record's state.
 */
import { textAt } from '../../clinical/json.ts'
import { latestVersion } from '../charts/stored-chart.ts'
import { atLeast, keyTagsOf } from '../charts/tagged-chart.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { codeOf, idOf, isSameTime, typeOf } from '../../interop/updates/elements.ts'
import { identityKeys, isNeverMerged, originOf, timeKey } from '../../interop/updates/keys.ts'
import { inferState, mergeVersion, lastWriterStamp } from '../../interop/updates/merge.ts'
import { digestOf, stateOf, withState } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { uuidOf } from '../../interop/uuid.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Drafted } from './drafts.ts'
import { linkDrafts } from './link-drafts.ts'
import { planResources } from './plan-resources.ts'
import { nameOf, type WorkingView } from './working-view.ts'
import { visitsNamedIn, type RecordInChart, type VisitRecords } from './visit-records.ts'

/** The version digit of a version 5 UUID, which is its 15th character. */
const UUID_VERSION_5 = /(?<=^.{14})5/

/** What to store for each record that moves, and the moved records that its content repeats. */
export type Copies = ReadonlyMap<
  RecordInChart,
  { readonly resource: Resource; readonly repeats: readonly RecordInChart[] }
>

/**
 * Names the copy of a record. A record gives the same name each time, so a repeated move copies
 * nothing twice.
 */
const copyName = ({ record, resource }: RecordInChart): string =>
  `${typeOf(resource)}/moved-${uuidOf(toHex(record))}`

/**
 * Gives a copy its resource id. A converter's id stays. Any other may be taken, or name the old
 * account, so it is replaced by a version 4 UUID, which cannot pass for a converter's.
 */
export const copyId = ({ record, resource }: Pick<RecordInChart, 'record' | 'resource'>): string =>
  originOf(resource) ? idOf(resource) : uuidOf(toHex(record)).replace(UUID_VERSION_5, '4')

/** How the moved records are called in the new chart. */
interface Renaming {
  readonly ids: ReadonlyMap<RecordInChart, string>
  /** From the group of a moved report to that of its counterpart in the new chart. */
  readonly groups: ReadonlyMap<string | undefined, string>
  /** The reference to the new patient. */
  readonly patient: string
}

interface MovedVisit {
  readonly visit: VisitRecords
  readonly copies: Copies
}

/**
 * Drafts the copies that the new chart lacks. A copy is merged into its counterpart, if there is
 * one. The drafts are also put into the view.
 */
export async function draftCopies(
  moved: MovedVisit,
  view: WorkingView,
  labeller: Labeller,
): Promise<Drafted> {
  const { copies } = moved
  const { receivingChart } = view
  const patients = await view.all('Patient')
  const referenceOf = (each: Resource): string => {
    const known = view.known.get(nameOf(each))
    if (known === undefined) return `urn:uuid:${idOf(each)}`
    return known.fullUrl ?? nameOf(each)
  }
  // A chart without a Patient is cited by its account.
  const patient =
    patients.map(referenceOf).at(-1) ?? `Patient/${toHex(receivingChart.scope.subject)}`

  const isUncopied = (each: RecordInChart): boolean =>
    latestVersion(receivingChart.stored.byName(receivingChart.scope, copyName(each))) === 0
  const isResult = ({ resource }: RecordInChart): boolean => stateOf(resource)?.group !== undefined
  const uncopied = [...copies.keys()].filter(isUncopied)
  // A result is found through its report, so the results come last.
  const toCopy = [...uncopied.filter((each) => !isResult(each)), ...uncopied.filter(isResult)]
  const renaming = await matchCounterparts(toCopy, moved, patient, view)
  const resources = toCopy
    .map((source) => rewrite(source, moved, renaming))
    .map((copy) => mergeCopy(view.known.get(nameOf(copy))?.resource, copy))
  const planned = planResources([...resources, ...patients], referenceOf, patient, labeller)

  const changed = toCopy.map((source, at) => {
    const resource = resources[at]!
    const counterpart = view.known.get(nameOf(resource))
    const { former: _former, ...plannedCopy } = planned[at]!
    // A copy is no less restricted than its source or its counterpart. Levels are bit sets.
    let floor = source.chart.levelOf(source.entry)
    if (counterpart) floor |= counterpart.chart.levelOf(counterpart.entry!)
    const draft = {
      ...atLeast(plannedCopy, floor),
      name: counterpart
        ? `${plannedCopy.resourceType}/${toHex(counterpart.record!)}`
        : copyName(source),
      moreTags: keyTagsOf(resource),
      isCurrent: true,
      isMoved: true,
      isChange: counterpart !== undefined,
    }
    const madeInto = copies
      .get(source)!
      .repeats.map((each) => `${typeOf(each.resource)}/${renaming.ids.get(each)}`)
    return {
      chart: receivingChart,
      ...counterpart,
      resource,
      draft: madeInto.length > 0 ? { ...draft, madeInto } : draft,
    }
  })
  for (const each of changed) view.put(each)
  return { changed: linkDrafts(changed, planned, view), planned, fresh: [], warnings: [] }
}

/** Gives each record the id of its counterpart in the new chart, or else its `copyId`. */
async function matchCounterparts(
  toCopy: readonly RecordInChart[],
  moved: MovedVisit,
  patient: string,
  view: WorkingView,
): Promise<Renaming> {
  const ids = new Map([...moved.copies.keys()].map((each) => [each, copyId(each)]))
  const groups = new Map<string | undefined, string>()
  const takenIds = new Set(ids.values())
  for (const source of toCopy) {
    const copy = rewrite(source, moved, { ids, groups, patient })
    const counterpart = await findCounterpart(copy, view, moved.visit, takenIds)
    if (counterpart === undefined) continue
    takenIds.add(idOf(counterpart))
    ids.set(source, idOf(counterpart))
    groups.set(digestOf(String(source.resource['id'])), digestOf(idOf(counterpart)))
  }
  return { ids, groups, patient }
}

/** Makes the copy of a record, with the id, references and group that it has in the new chart. */
function rewrite(
  source: RecordInChart,
  { visit, copies }: MovedVisit,
  { ids, groups, patient }: Renaming,
): Resource {
  const copy = relinked(copies.get(source)!.resource, visit, ids, patient)
  const group = groups.get(stateOf(copy)?.group)
  const regrouped = group ? withState(copy, { ...stateOf(copy), group }) : copy
  return { ...regrouped, id: ids.get(source) }
}

/** Points references at the copies. One to the patient is replaced whole, since it may have her name. */
function relinked(
  resource: Resource,
  visit: VisitRecords,
  ids: ReadonlyMap<RecordInChart, string>,
  patient: string,
): Resource {
  const replace = (key: string, value: unknown): unknown => {
    if (typeof value === 'string') {
      if (key !== 'reference' && key !== 'url') return value
      const id = ids.get(visit.find(value)!)
      return id ? `urn:uuid:${id}` : value
    }
    const reference = Array.isArray(value) ? '' : textAt(value, 'reference')
    const target = visit.find(reference)
    const isPatient =
      reference.startsWith('Patient/') ||
      (target !== undefined && typeOf(target.resource) === 'Patient')
    const isSubject = value === resource['subject'] || value === resource['patient']
    return value && (isPatient || isSubject) ? { reference: patient } : value
  }
  return parseWithDecimals(JSON.stringify(resource, replace)) as Resource
}

/**
 * Finds the same record in the new chart, sent by a department that learnt of the move before we
 * did.
 */
async function findCounterpart(
  copy: Resource,
  view: WorkingView,
  visit: VisitRecords,
  takenIds: ReadonlySet<string>,
): Promise<Resource | undefined> {
  const sameName = await view.get(nameOf(copy))
  if (sameName) return sameName
  // Only what the rules merge from messages can have a counterpart under another id.
  if (isNeverMerged(copy) || originOf(copy) !== 'message') return undefined
  const type = typeOf(copy)
  const { group, subId } = stateOf(copy) ?? {}
  const isSame = (other: Resource): boolean =>
    codeOf(other) === codeOf(copy) &&
    isSameTime(other, copy) &&
    stateOf(other)?.subId === subId &&
    (visitsNamedIn(other).length === 0 || visit.isOwn(other))
  // A result is looked up by its report and time, and any other record by its identity keys.
  const lookupKeys = group ? [timeKey(group, copy)] : identityKeys(copy)
  for (const key of lookupKeys) {
    const unmatched = (await view.find(type, key)).filter((each) => !takenIds.has(idOf(each)))
    const counterpart = type === 'Encounter' ? unmatched[0] : unmatched.find(isSame)
    if (counterpart) return counterpart
  }
  return undefined
}

/**
 * Chooses a copy's stamp, which says which message wrote a field, and when. It is that of its
 * value, or else of its status, or else its first.
 */
function stampOfCopy(copy: Resource): NonNullable<ReturnType<typeof lastWriterStamp>> {
  const fieldStamp = lastWriterStamp(copy, 'value') ?? lastWriterStamp(copy, 'status')
  if (fieldStamp !== undefined) return fieldStamp
  const [firstWrite] = inferState(copy).written ?? []
  return firstWrite?.[0] ?? {}
}

/**
 * Merges a copy into its counterpart like one more message, with the time at which it was written.
 */
function mergeCopy(counterpart: Resource | undefined, copy: Resource): Resource {
  if (counterpart === undefined || isNeverMerged(copy)) return copy
  const { facts, claims = [] } = inferState(copy)
  const stamp = stampOfCopy(copy)
  const hints = facts ? { facts: facts as Record<string, boolean> } : {}
  const state = inferState(counterpart)
  const withCopyClaims =
    claims.length > 0
      ? withState(counterpart, { ...state, claims: [...(state.claims ?? []), ...claims] })
      : counterpart
  const merged = mergeVersion(withCopyClaims, { resource: copy, stamp, hints })
  const results = new Set([counterpart, copy].flatMap((each) => valuesAt(each, 'result.reference')))
  return results.size === 0
    ? merged
    : { ...merged, result: [...results].map((reference) => ({ reference })) }
}
