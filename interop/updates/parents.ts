/**
 * Points a child result at its parent, such as a susceptibility at its organism, and withdraws the
 * child with the parent. A child's `hints.source` describes the parent, and a family is the
 * children of one parent. A result's `group` is a digest of its report's id.
 */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import type { Hints } from '../conversion.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
import { citedIds, codeOf, idOf, isEqual, typeOf, wordsOf } from './elements.ts'
import type { Item } from './item.ts'
import { childrenKey, numberKeys } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { digestOf, stateOf } from './state.ts'
import { isVoid, RANK } from './versions.ts'
import type { Resource } from './view.ts'

const REPORTS_MAX = 16
const PARENTS_MAX = 32

function namesOrganism(result: Resource): boolean {
  const name = `${codeOf(result)} ${textAt(result, 'code.text')}`
  const isOrganism = /\borg|organism|isolate|bacteria|fungus|cult|identif/i.test(name)
  return isOrganism && !/count|comment|status|suscept/i.test(name) && wordsOf(result) !== ''
}

/**
 * Links the child results of one message to their parents, which may be in the message or stored.
 * It also updates the stored children of a parent whose value the message changes.
 */
export async function linkParents(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const children = items.filter(({ hints }) => hints.source)
  const families = [...groupBy(children, ({ hints }) => JSON.stringify(hints.source)).values()]
  for (const family of families.slice(0, PARENTS_MAX)) {
    const parent = await findParent(draft, family[0]!, items)
    if (parent) for (const { resource } of family) link(draft, resource, parent)
  }
  // A child repeats its parent's value, so a corrected organism is copied again.
  for (const { stored } of items) {
    if (!stored || wordsOf(stored) === wordsOf(draft.current(stored))) continue
    const linked = await draft.find('Observation', [childrenKey(idOf(stored))], CANDIDATES_MAX)
    for (const child of linked) link(draft, child, draft.current(stored))
  }
}

/** Finds the result that a child names as its source. Undefined unless exactly one fits. */
async function findParent(
  draft: ChartDraft,
  child: Item,
  items: readonly Item[],
): Promise<Resource | undefined> {
  const incoming = (type: string): Resource[] =>
    items.flatMap(({ resource }) => (typeOf(resource) === type ? [draft.current(resource)] : []))
  const source = child.hints.source!
  const keys = numberKeys({ ...child.resource, identifier: source.identifier })
  const storedReports = await draft.find('DiagnosticReport', keys, REPORTS_MAX)
  const sentReports = incoming('DiagnosticReport').filter((each) =>
    numberKeys(each).some((key) => keys.includes(key)),
  )
  // The parent is in a report of the order that the child names, or in the child's own report.
  const groupsOf = (reports: Resource[]): string[] => reports.map((each) => digestOf(idOf(each)))
  const groups = new Set([...groupsOf([...storedReports, ...sentReports]), child.state.group])
  const storedResults = await draft.find('Observation', groupsOf(storedReports), CANDIDATES_MAX)
  const possibleParents = distinctById([...storedResults, ...incoming('Observation')])
    .filter(createParentTest(source))
    .filter((each) => groups.has(stateOf(each)?.group))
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
}: NonNullable<Hints['source']>): (result: Resource) => boolean {
  // Organism 2, or 2.1, has the susceptibilities 2.2 and 2.3. A state has OBX-4 as a digest.
  const parentSubIds = code ? [subId] : [subId, `${subId}.1`]
  const subIdDigests = parentSubIds.map((each) => (each ? digestOf(each) : each))
  return (result) => {
    if (result['derivedFrom'] || result['status'] === 'entered-in-error') return false
    const isNamed = code ? codeOf(result) === code : namesOrganism(result)
    if (!isNamed) return false
    const state = stateOf(result)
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
  const families = groupBy(children, (each) => citedIds(draft.current(each), 'derivedFrom').join())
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

/** Makes a child cite its parent in `derivedFrom`, with the parent's value as the display. */
function link(draft: ChartDraft, child: Resource, parent: Resource): void {
  // Merged accounts keep their own consents, so no name is copied from one to the other.
  const isSameAccount = isEqual(citedIds(child, 'subject'), citedIds(parent, 'subject'))
  const name = wordsOf(parent).slice(0, 200)
  const display = isSameAccount && name !== '' ? name : undefined
  const derivedFrom = [{ reference: `urn:uuid:${idOf(parent)}`, display }]
  draft.put({ ...draft.current(child), derivedFrom }, child)
}
