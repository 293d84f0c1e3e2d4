/** Continues a blood pressure that an earlier release stored as two records. */
import { textsAt } from '../../clinical/json.ts'
import type { ChartDraft } from './draft.ts'
import { codeOf, isSameTime } from './elements.ts'
import { halvesOf, PANEL } from './halves.ts'
import type { Item } from './item.ts'
import { timeKey } from './keys.ts'
import { RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** Lists the keys that a panel's components have as records of their own. */
export function splitPressureKeys({ resource, state }: Item): string[] {
  if (codeOf(resource) !== PANEL) return []
  return halvesOf(resource).map(({ code }) => timeKey(state.group!, { ...resource, code }))
}

/**
 * Joins the separate systolic and diastolic records of an unmatched panel. The one with the higher
 * status becomes a panel, which is returned, and the other is withdrawn. `legacy` are the report's
 * results that no key finds.
 */
export async function mergeSplitBloodPressure(
  draft: ChartDraft,
  item: Item,
  legacy: readonly Resource[],
): Promise<Resource | undefined> {
  const { resource } = item
  if (codeOf(resource) !== PANEL) return undefined
  const components = halvesOf(resource)
  const found = await draft.find('Observation', splitPressureKeys(item))
  const candidates = [...legacy, ...found].filter(
    (each) => draft.isMatchable(each) && isSameTime(each, resource) && rankOf(each) !== RANK.void,
  )
  const records = components.map((sent) =>
    candidates.find((each) => textsAt(sent, 'code.coding.code').includes(codeOf(each))),
  )
  const [kept, replaced] = records
    .filter((each) => each !== undefined)
    .sort((a, b) => (rankOf(b) ?? 0) - (rankOf(a) ?? 0))
  if (kept === undefined) return undefined

  const component = components.map((sent, at) => {
    const { valueQuantity, interpretation, referenceRange } = records[at] ?? {}
    if (!valueQuantity) return sent
    return { code: sent['code'], valueQuantity, interpretation, referenceRange }
  })
  const { valueQuantity: _value, interpretation: _flag, referenceRange: _range, ...rest } = kept
  const panel = { ...rest, code: resource['code'], component }
  draft.put(panel, kept)
  draft.reserve(kept)
  if (replaced) {
    draft.reserve(replaced)
    draft.retire(replaced)
  }
  return panel
}
