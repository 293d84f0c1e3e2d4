/** Drafts the records of a visit for their new chart. They keep their ids, which corrections find. */
import { textAt } from '../../clinical/json.ts'
import { latestVersion } from '../charts/stored-chart.ts'
import { atLeast, keyTagsOf } from '../charts/tagged-chart.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { codeOf, idOf, isSameTime, typeOf } from '../../interop/updates/elements.ts'
import { identityKeys, isFixed, originOf, timeKey } from '../../interop/updates/keys.ts'
import { inferState, mergeVersion, stampOf } from '../../interop/updates/merge.ts'
import { digestOf, stateOf, withState } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { uuidOf } from '../../interop/uuid.ts'
import { toHex } from '../../primitives/bytes.ts'
import { plan, type Drafted } from './drafts.ts'
import { linkDrafts } from './link-drafts.ts'
import { nameOf, type WorkingView } from './working-view.ts'
import { visitsNamedIn, type Stored, type VisitRecords } from './visit-records.ts'

/** What to store for each record that moves, and the moved records that its content repeats. */
export type Copies = ReadonlyMap<
  Stored,
  { readonly resource: Resource; readonly repeats: readonly Stored[] }
>

/** A record gives the same name each time, so a repeated move copies nothing twice. */
const copyName = ({ record, resource }: Stored): string =>
  `${typeOf(resource)}/moved-${uuidOf(toHex(record))}`

/** Any other id may be taken, or name the old account. Its layout must not be a converter's. */
export const copyId = ({ record, resource }: Pick<Stored, 'record' | 'resource'>): string =>
  originOf(resource) ? idOf(resource) : uuidOf(toHex(record)).replace(/(?<=^.{14})5/, '4')

export async function draftCopies(
  { visit, copies }: { readonly visit: VisitRecords; readonly copies: Copies },
  view: WorkingView,
  labeller: Labeller,
): Promise<Drafted> {
  const { home } = view
  const patients = await view.all('Patient')
  const referenceOf = (each: Resource): string => {
    const known = view.known.get(nameOf(each))
    return known ? (known.fullUrl ?? nameOf(each)) : `urn:uuid:${idOf(each)}`
  }
  const patient = patients.map(referenceOf).at(-1) ?? `Patient/${toHex(home.scope.subject)}`
  const ids = new Map([...copies.keys()].map((each) => [each, copyId(each)]))
  const groups = new Map<string | undefined, string>()
  const rewrite = (source: Stored): Resource => {
    const copy = relinked(copies.get(source)!.resource, visit, ids, patient)
    const group = groups.get(stateOf(copy)?.group)
    return { ...(group ? withState(copy, { ...stateOf(copy), group }) : copy), id: ids.get(source) }
  }

  // A result is found through its report, so the reports come first.
  const isResult = ({ resource }: Stored): number => Number(stateOf(resource)?.group !== undefined)
  const due = [...copies.keys()]
    .filter((each) => latestVersion(home.stored.byName(home.scope, copyName(each))) === 0)
    .sort((a, b) => isResult(a) - isResult(b))
  const taken = new Set(ids.values())
  for (const source of due) {
    const twin = await findTwin(rewrite(source), view, visit, taken)
    if (twin === undefined) continue
    taken.add(idOf(twin))
    ids.set(source, idOf(twin))
    groups.set(digestOf(String(source.resource['id'])), digestOf(idOf(twin)))
  }
  const resources = due
    .map(rewrite)
    .map((copy) => joined(view.known.get(nameOf(copy))?.resource, copy))
  const planned = plan([...resources, ...patients], referenceOf, patient, labeller)

  const changed = due.map((source, at) => {
    const resource = resources[at]!
    const twin = view.known.get(nameOf(resource))
    const { former: _former, ...own } = planned[at]!
    const floor = source.chart.levelOf(source.entry) | (twin ? twin.chart.levelOf(twin.entry!) : 0)
    const draft = {
      ...atLeast(own, floor),
      name: twin ? `${own.resourceType}/${toHex(twin.record!)}` : copyName(source),
      moreTags: keyTagsOf(resource),
      isCurrent: true,
      isMoved: true,
      isChange: twin !== undefined,
    }
    const madeInto = copies
      .get(source)!
      .repeats.map((each) => `${typeOf(each.resource)}/${ids.get(each)}`)
    return {
      chart: home,
      ...twin,
      resource,
      draft: madeInto.length > 0 ? { ...draft, madeInto } : draft,
    }
  })
  for (const each of changed) view.put(each)
  linkDrafts(changed, planned, view)
  return { changed, planned, fresh: [], warnings: [] }
}

/** Points references at the copies. One to the patient is replaced whole, since it may have her name. */
function relinked(
  resource: Resource,
  visit: VisitRecords,
  ids: ReadonlyMap<Stored, string>,
  patient: string,
): Resource {
  const replace = (key: string, value: unknown): unknown => {
    if (typeof value === 'string') {
      const id = (key === 'reference' || key === 'url') && ids.get(visit.find(value)!)
      return id ? `urn:uuid:${id}` : value
    }
    const reference = Array.isArray(value) ? '' : textAt(value, 'reference')
    const isPatient =
      reference.startsWith('Patient/') ||
      typeOf(visit.find(reference)?.resource ?? {}) === 'Patient'
    const isSubject = value === resource['subject'] || value === resource['patient']
    return value && (isPatient || isSubject) ? { reference: patient } : value
  }
  return parseWithDecimals(JSON.stringify(resource, replace)) as Resource
}

/** The same record, from a department that learnt of the move before we did. */
async function findTwin(
  copy: Resource,
  view: WorkingView,
  visit: VisitRecords,
  taken: ReadonlySet<string>,
): Promise<Resource | undefined> {
  const named = await view.get(nameOf(copy))
  if (named || isFixed(copy) || originOf(copy) !== 'message') return named
  const type = typeOf(copy)
  const { group, subId } = stateOf(copy) ?? {}
  const isSame = (other: Resource): boolean =>
    codeOf(other) === codeOf(copy) &&
    isSameTime(other, copy) &&
    stateOf(other)?.subId === subId &&
    (visitsNamedIn(other).length === 0 || visit.isOwn(other))
  for (const key of group ? [timeKey(group, copy)] : identityKeys(copy)) {
    const free = (await view.find(type, key)).filter((each) => !taken.has(idOf(each)))
    const twin = type === 'Encounter' ? free[0] : free.find(isSame)
    if (twin) return twin
  }
  return undefined
}

/** The copy counts as one more message about its twin, with the time at which it was written. */
function joined(twin: Resource | undefined, copy: Resource): Resource {
  if (twin === undefined || isFixed(copy)) return copy
  const { written, facts, claims = [] } = inferState(copy)
  const stamp = stampOf(copy, 'value') ?? stampOf(copy, 'status') ?? written?.[0]?.[0] ?? {}
  const hints = facts ? { facts: facts as Record<string, boolean> } : {}
  const state = inferState(twin)
  const informed =
    claims.length > 0
      ? withState(twin, { ...state, claims: [...(state.claims ?? []), ...claims] })
      : twin
  const merged = mergeVersion(informed, { resource: copy, stamp, hints })
  const results = new Set([twin, copy].flatMap((each) => valuesAt(each, 'result.reference')))
  return results.size === 0
    ? merged
    : { ...merged, result: [...results].map((reference) => ({ reference })) }
}
