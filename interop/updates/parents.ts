/** Points a susceptibility at its organism, and any other child result at its parent, whose fate it shares. */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
import { citedIds, codeOf, idOf, isEqual, typeOf, wordsOf } from './elements.ts'
import type { Item } from './item.ts'
import { childrenKey, numberKeys } from './keys.ts'
import { lastWriterStamp } from './merge.ts'
import { digestOf, stateOf } from './state.ts'
import { RANK, rankOf } from './versions.ts'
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
  const { identifier, code, subId, setId } = child.hints.source!
  const keys = numberKeys({ ...child.resource, identifier })
  const stored = await draft.find('DiagnosticReport', keys, REPORTS_MAX)
  const sent = incoming('DiagnosticReport').filter((each) =>
    numberKeys(each).some((key) => keys.includes(key)),
  )
  const groupsOf = (reports: Resource[]): string[] => reports.map((each) => digestOf(idOf(each)))
  const groups = new Set([...groupsOf([...stored, ...sent]), child.state.group])
  // Organism 2, or 2.1, has the susceptibilities 2.2 and 2.3.
  const subIds = (code ? [subId] : [subId, `${subId}.1`]).map((each) => each && digestOf(each))
  const mayBeParent = (each: Resource): boolean => {
    const isNamed = code ? codeOf(each) === code : namesOrganism(each)
    if (each['derivedFrom'] || !isNamed) return false
    const state = stateOf(each)
    return (
      groups.has(state?.group) &&
      (setId === undefined || setId === state?.setId) &&
      (subId === undefined || subIds.includes(state?.subId ?? '')) &&
      each['status'] !== 'entered-in-error'
    )
  }
  const charted = await draft.find('Observation', groupsOf(stored), CANDIDATES_MAX)
  const fitting = distinctById([...charted, ...incoming('Observation')]).filter(mayBeParent)
  return fitting.length === 1 ? fitting[0] : undefined
}

const isVoid = (result: Resource): boolean => rankOf(result) === RANK.void

/** Withdraws what follows from a withdrawn result, and the child reports that have nothing else. */
export async function withdrawChildren(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const changed = draft.withNewStatus()
  const keys = changed.filter(isVoid).map((each) => childrenKey(idOf(each)))
  const sent = items.flatMap(({ resource, hints }) => (hints.source ? [resource] : []))
  const children = distinctById([
    ...(await draft.find('Observation', keys, CANDIDATES_MAX)),
    ...sent,
  ])
  const families = groupBy(children, (each) => citedIds(draft.current(each), 'derivedFrom').join())
  for (const parent of await draft.getCurrent('Observation', [...families.keys()])) {
    const stamp = lastWriterStamp(parent, 'status')
    if (stamp?.rank !== RANK.void) continue
    const family = families.get(idOf(parent)) ?? []
    draft.withdraw(family, textAt(parent, 'status'), stamp)
    const ids = family.flatMap((each) => stateOf(draft.current(each))?.report ?? [])
    const reports = [
      ...(await draft.getCurrent('DiagnosticReport', ids)),
      // The results of an earlier release do not name their report.
      ...(await draft.find('DiagnosticReport', changed.flatMap(numberKeys), REPORTS_MAX)),
    ]
    const isChild = (report: Resource): boolean =>
      Boolean(stateOf(report)?.subId) ||
      (ids.includes(idOf(report)) && !citedIds(report, 'result').includes(idOf(parent)))
    for (const report of distinctById(reports).filter(isChild)) {
      const results = await draft.getCurrent(
        'Observation',
        citedIds(draft.current(report), 'result'),
      )
      if (results.length > 0 && results.every(isVoid)) draft.withdraw([report], 'cancelled', stamp)
    }
  }
}

function link(draft: ChartDraft, child: Resource, parent: Resource): void {
  // Merged accounts keep their own consents, so no name is copied from one to the other.
  const isOwn = isEqual(citedIds(child, 'subject'), citedIds(parent, 'subject'))
  const name = wordsOf(parent).slice(0, 200)
  const display = isOwn && name !== '' ? name : undefined
  const derivedFrom = [{ reference: `urn:uuid:${idOf(parent)}`, display }]
  draft.put({ ...draft.current(child), derivedFrom }, child)
}
