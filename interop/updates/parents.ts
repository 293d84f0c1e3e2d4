/**
 * Points a child result at its parent, such as a susceptibility at its organism, and withdraws the
 * child with the parent. A child's `hints.source` describes the parent, and a family is the
 * children of one parent. A result's `group` is a digest of its report's id.
 */
import { textAt } from '../../clinical/json.ts'
import type { Hints } from '../conversion.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
import { citedIds, codeOf, idOf, typeOf, wordsOf } from './elements.ts'
import { replaceItems, type Item } from './item.ts'
import { childrenKey, numberKeys } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { isOrganism, namesOrganism } from './organism-names.ts'
import {
  decidesParent,
  hasSeveralParents,
  sentParentOf,
  noteReportedName,
  parentIdOf,
  settleChild,
  trackName,
} from './organisms.ts'
import { digestOf, stateOf, withState, type State } from './state.ts'
import { isVoid, RANK } from './versions.ts'
import type { Resource } from './view.ts'

const REPORTS_MAX = 16
const PARENTS_MAX = 32

type Source = NonNullable<Hints['source']>
/** A parent's place within its order. */
type Place = Pick<Source, 'code' | 'subId' | 'setId'>

/** Groups the children that name one parent in one report. */
function familiesIn(items: readonly Item[]): Item[][] {
  const children = items.filter(({ hints }) => hints.source)
  return [
    ...Map.groupBy(children, ({ hints }) => JSON.stringify([hints.source, hints.parent])).values(),
  ]
}

/** Lists the keys of the order in which a child looks for its parent. */
const orderKeysOf = ({ resource, hints }: Item): string[] =>
  numberKeys({ ...resource, identifier: hints.source!.identifier })

const isReport = ({ resource }: Item): boolean => typeOf(resource) === 'DiagnosticReport'

/** Returns the items of a message, with each child given those of them that may be its parent. */
export function withSentParents(items: readonly Item[]): Item[] {
  const byReport = Map.groupBy(
    items.filter(({ resource, hints }) => typeOf(resource) === 'Observation' && !hints.source),
    ({ hints }) => hints.parent,
  )
  const reports = items.filter(isReport).map(({ resource }) => resource)
  const children = familiesIn(items)
    .slice(0, PARENTS_MAX)
    .flatMap((family) => {
      const { hints } = family[0]!
      const keys = orderKeysOf(family[0]!)
      const ofOrder = reports.filter((each) => numberKeys(each).some((key) => keys.includes(key)))
      const isParent = createParentTest(hints.source!)
      const found = [...new Set([hints.parent, ...ofOrder.map(idOf)])]
        .flatMap((id) => byReport.get(id) ?? [])
        .filter(({ resource, state }) => isParent(resource, state))
      const inOwnReport = found.filter((each) => each.hints.parent === hints.parent)
      const sentParents = inOwnReport.length > 0 ? inOwnReport : found
      return family.map((child) => ({ ...child, sentParents }))
    })
  return replaceItems(items, children)
}

/**
 * Links the child results of one message to their parents, which may be in the message or stored.
 * It also checks the stored children of each parent that the message changes or brings.
 */
export async function linkParents(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const results = items.filter(({ resource }) => typeOf(resource) === 'Observation')
  for (const item of results) trackName(draft, item)
  for (const [at, family] of familiesIn(results).entries()) {
    const parent = at < PARENTS_MAX ? await findParentOfSent(draft, family[0]!, items) : undefined
    for (const child of family) await linkSent(draft, child, parent)
  }
  for (const { stored, resource } of results) {
    const parent = draft.current(resource)
    const isNamedAnew = stored ? wordsOf(stored) !== wordsOf(parent) : false
    if (stored && (isNamedAnew || isOrganism(parent))) await settleFamily(draft, parent)
  }
  const organisms = results.filter(
    ({ stored, resource }) => isOrganism(resource) && !(stored && wordsOf(stored)),
  )
  for (const organism of organisms.slice(0, PARENTS_MAX)) await linkEarly(draft, organism, items)
}

/** Links an incoming child. If its record keeps another version's value, that keeps its parent. */
async function linkSent(draft: ChartDraft, item: Item, found: Resource | undefined): Promise<void> {
  const { resource, hints, state } = item
  const isDecisive = decidesParent(draft, item)
  if (isDecisive) noteReportedName(draft, item)
  const child = draft.current(resource)
  const [known] = await draft.getCurrent('Observation', [parentIdOf(child)])
  const parent = isDecisive ? (found ?? known) : known
  if (parent) return settleChild(draft, child, parent)
  if (!isDecisive || hasSeveralParents(item)) return
  const awaits = placeKey(orderKeysOf(item)[0] ?? state.group!, hints.source!)
  draft.put(withState(child, { ...stateOf(child), awaits }))
}

/** Checks the stored children of a parent, apart from those that the message has given to another. */
async function settleFamily(draft: ChartDraft, parent: Resource): Promise<void> {
  for (const child of await draft.find('Observation', [childrenKey(idOf(parent))], CANDIDATES_MAX))
    if (parentIdOf(draft.current(child)) === idOf(parent)) settleChild(draft, child, parent)
}

/** The key of the children that wait for a parent in this place of an order or a report. */
const placeKey = (order: string, { code, subId }: Place): string =>
  digestOf(JSON.stringify([order, code, subId]))

/** Links the children that arrived before their organism. */
async function linkEarly(draft: ChartDraft, organism: Item, items: readonly Item[]): Promise<void> {
  const { resource, hints, state } = organism
  const report = items.find(
    (each) => isReport(each) && digestOf(idOf(each.resource)) === state.group,
  )
  if (!report) return
  const subId = hints.subId ?? ''
  const places = [
    { code: codeOf(resource), subId },
    { code: '', subId: subId.replace(/\.1$/, '') },
    { code: '' },
  ]
  const orderKeys = numberKeys(draft.current(report.resource))
  for (const place of places) {
    const keys = [...orderKeys, state.group!].map((order) => placeKey(order, place))
    const early = await draft.find('Observation', keys, CANDIDATES_MAX)
    const unlinked = early.filter((each) => !parentIdOf(draft.current(each)))
    if (unlinked.length === 0) continue
    const parent = await findParent(draft, { place, orderKeys, group: state.group }, items)
    if (parent) for (const child of unlinked) settleChild(draft, child, parent)
  }
}

async function findParentOfSent(
  draft: ChartDraft,
  child: Item,
  items: readonly Item[],
): Promise<Resource | undefined> {
  const { hints, state } = child
  if (hasSeveralParents(child)) return undefined
  const sentParent = sentParentOf(child)
  const id = sentParent && draft.recordIdFor(sentParent.resource)
  if (id) return (await draft.getCurrent('Observation', [id]))[0]
  const search = { place: hints.source!, orderKeys: orderKeysOf(child), group: state.group }
  return findParent(draft, search, items)
}

/** Finds the result in a place of an order, or of the report `group`. Undefined unless exactly one fits. */
async function findParent(
  draft: ChartDraft,
  { place, orderKeys, group }: { place: Place; orderKeys: string[]; group: string | undefined },
  items: readonly Item[],
): Promise<Resource | undefined> {
  const incoming = (type: string): Resource[] =>
    items.flatMap(({ resource }) => (typeOf(resource) === type ? [draft.current(resource)] : []))
  const storedReports = await draft.find('DiagnosticReport', orderKeys, REPORTS_MAX)
  const sentReports = incoming('DiagnosticReport').filter((each) =>
    numberKeys(each).some((key) => orderKeys.includes(key)),
  )
  const groupsOf = (reports: Resource[]): string[] => reports.map((each) => digestOf(idOf(each)))
  const groups = new Set([...groupsOf([...storedReports, ...sentReports]), group])
  const storedGroups = [...groupsOf(storedReports), ...(group ? [group] : [])]
  const storedResults = await draft.find('Observation', storedGroups, CANDIDATES_MAX)
  const isParent = createParentTest(place)
  const possibleParents = distinctById([...storedResults, ...incoming('Observation')])
    .map((each) => draft.current(each))
    .filter((each) => isParent(each, stateOf(each)) && groups.has(stateOf(each)?.group))
  return possibleParents.length === 1 ? possibleParents[0] : undefined
}

/**
 * Returns a test of whether a result has the code, OBX-1 and OBX-4 that a child names, as far as it
 * names them. Without a code, the parent is an organism.
 */
function createParentTest({
  code,
  subId,
  setId,
}: Place): (result: Resource, state: State | undefined) => boolean {
  // Organism 2, or 2.1, has the susceptibilities 2.2 and 2.3. A state has OBX-4 as a digest.
  const parentSubIds = code ? [subId] : [subId, `${subId}.1`]
  const subIdDigests = parentSubIds.map((each) => (each ? digestOf(each) : each))
  return (result, state) => {
    if (result['derivedFrom'] || result['status'] === 'entered-in-error') return false
    const isNamed = code ? codeOf(result) === code : namesOrganism(result)
    if (!isNamed) return false
    if (setId !== undefined && setId !== state?.setId) return false
    if (subId === undefined) return true
    // An empty OBX-4 names a result that has none.
    return subIdDigests.includes(state?.subId ?? '')
  }
}

/** Withdraws what follows from a withdrawn result, and the child reports that have nothing else. */
export async function withdrawChildren(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const withNewStatus = draft.withNewStatus()
  const keys = withNewStatus.filter(isVoid).map((each) => childrenKey(idOf(each)))
  const sentChildren = items.flatMap(({ resource, hints }) => (hints.source ? [resource] : []))
  const children = distinctById([
    ...(await draft.find('Observation', keys, CANDIDATES_MAX)),
    ...sentChildren,
  ])
  const families = Map.groupBy(children, (each) => parentIdOf(draft.current(each)))
  for (const parent of await draft.getCurrent('Observation', [...families.keys()])) {
    const stamp = lastWriterStamp(parent, 'status')
    if (stamp?.rank !== RANK.void) continue
    const family = families.get(idOf(parent)) ?? []
    draft.withdraw(family, textAt(parent, 'status'), stamp)
    for (const report of await findChildReports(draft, parent, family, withNewStatus)) {
      const results = await draft.getCurrent(
        'Observation',
        citedIds(draft.current(report), 'result'),
      )
      if (results.length > 0 && results.every(isVoid)) draft.withdraw([report], 'cancelled', stamp)
    }
  }
}

/**
 * Finds the reports that follow from a parent result: those with an OBR-26, and those that have one
 * of its children but not the parent itself. `withNewStatus` are the records with a new status.
 */
async function findChildReports(
  draft: ChartDraft,
  parent: Resource,
  family: readonly Resource[],
  withNewStatus: readonly Resource[],
): Promise<Resource[]> {
  const reportIdsOfChildren = family.flatMap((each) => stateOf(draft.current(each))?.report ?? [])
  const reports = [
    ...(await draft.getCurrent('DiagnosticReport', reportIdsOfChildren)),
    // The results of an earlier release do not name their report, so it is found by order number.
    ...(await draft.find('DiagnosticReport', withNewStatus.flatMap(numberKeys), REPORTS_MAX)),
  ]
  return distinctById(reports).filter((report) => {
    if (stateOf(report)?.subId) return true
    return (
      reportIdsOfChildren.includes(idOf(report)) &&
      !citedIds(report, 'result').includes(idOf(parent))
    )
  })
}
