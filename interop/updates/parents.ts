/** Points a susceptibility at its organism, and any other child result at its parent. */
import { groupBy } from '../../primitives/group-by.ts'
import { CANDIDATES_MAX, distinct, type ChartDraft, type Item } from './draft.ts'
import { citedIds, codeOf, idOf, isEqual, textAt, typeOf, wordsOf } from './elements.ts'
import { childrenKey, numberKeys } from './keys.ts'
import { digestOf, stateOf } from './state.ts'
import type { Resource } from './view.ts'

const REPORTS_MAX = 16
const PARENTS_MAX = 32

function namesOrganism(result: Resource): boolean {
  const name = `${codeOf(result)} ${textAt(result, 'code.text')}`
  const isOrganism = /\borg|organism|isolate|bacteria|fungus|cult|identif/i.test(name)
  return isOrganism && !/count|comment|status|suscept/i.test(name) && wordsOf(result) !== ''
}

/** For the merged items of one message. The parent may be among them, or stored. */
export async function linkParents(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const children = items.filter(({ hints }) => hints.source)
  const families = [...groupBy(children, ({ hints }) => JSON.stringify(hints.source)).values()]
  const incoming = (type: string): Resource[] =>
    items.flatMap(({ resource }) => (typeOf(resource) === type ? [draft.current(resource)] : []))
  for (const family of families.slice(0, PARENTS_MAX)) {
    const { identifier, code, subId } = family[0]!.hints.source!
    const keys = numberKeys({ ...family[0]!.resource, identifier })
    const stored = await draft.find('DiagnosticReport', keys, REPORTS_MAX)
    const sent = incoming('DiagnosticReport').filter((each) =>
      numberKeys(each).some((key) => keys.includes(key)),
    )
    const groupsOf = (reports: Resource[]): string[] => reports.map((each) => digestOf(idOf(each)))
    const groups = new Set([...groupsOf([...stored, ...sent]), family[0]!.state.group])
    // Organism 2, or 2.1, has the susceptibilities 2.2 and 2.3.
    const subIds = (code ? [subId] : [subId, `${subId}.1`]).map((each) => each && digestOf(each))
    const [parent, second] = distinct([
      ...(await draft.find('Observation', groupsOf(stored), CANDIDATES_MAX)),
      ...incoming('Observation'),
    ]).filter((each) => {
      if (each['derivedFrom'] || !(code ? codeOf(each) === code : namesOrganism(each))) return false
      const state = stateOf(each)
      return (
        groups.has(state?.group) &&
        subIds.includes(state?.subId ?? '') &&
        each['status'] !== 'entered-in-error'
      )
    })
    if (parent && !second) for (const { resource } of family) link(draft, resource, parent)
  }
  for (const { stored } of items) {
    if (!stored || wordsOf(stored) === wordsOf(draft.current(stored))) continue
    for (const child of await draft.find(
      'Observation',
      [childrenKey(idOf(stored))],
      CANDIDATES_MAX,
    ))
      link(draft, child, draft.current(stored))
  }
}

function link(draft: ChartDraft, child: Resource, parent: Resource): void {
  // Merged accounts keep their own consents, so no name is copied from one to the other.
  const isOwn = isEqual(citedIds(child, 'subject'), citedIds(parent, 'subject'))
  const display = (isOwn && wordsOf(parent).slice(0, 200)) || undefined
  const derivedFrom = [{ reference: `urn:uuid:${idOf(parent)}`, display }]
  draft.put({ ...draft.current(child), derivedFrom }, child)
}
