/** Continues a blood pressure that an earlier release stored as two records. */
import { textsAt } from '../../clinical/json.ts'
import type { ChartDraft, Item } from './draft.ts'
import { codeOf, idOf, isSameTime } from './elements.ts'
import { halvesOf, PANEL } from './halves.ts'
import { timeKey } from './keys.ts'
import { RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** The keys that a panel's halves have as records of their own. */
export const halfKeys = ({ resource, state }: Item): string[] =>
  halvesOf(codeOf(resource) === PANEL && resource).map(({ code }) =>
    timeKey(state.group!, { ...resource, code }),
  )

/** Joins the halves that an earlier release stored apart, so that the panel can continue them. */
export async function joinHalves(
  draft: ChartDraft,
  item: Item,
  inherited: readonly Resource[],
): Promise<void> {
  const { resource } = item
  if (item.stored || codeOf(resource) !== PANEL) return
  const halves = halvesOf(resource)
  const all = [...inherited, ...(await draft.find('Observation', halfKeys(item)))].filter(
    (each) => draft.isFree(each) && isSameTime(each, resource) && rankOf(each) !== RANK.void,
  )
  const loose = halves.map((half) =>
    all.find((each) => textsAt(half, 'code.coding.code').includes(codeOf(each))),
  )
  const [newer, older] = loose
    .filter((each) => each !== undefined)
    .sort((a, b) => (rankOf(b) ?? 0) - (rankOf(a) ?? 0))
  if (newer === undefined) return
  const component = halves.map((half, at) => {
    const { valueQuantity, interpretation, referenceRange } = loose[at] ?? {}
    return valueQuantity
      ? { code: half['code'], valueQuantity, interpretation, referenceRange }
      : half
  })
  const { valueQuantity: _value, interpretation: _flag, referenceRange: _range, ...rest } = newer
  item.stored = { ...rest, code: resource['code'], component }
  draft.put(item.stored, newer)
  for (const each of [newer, older ?? newer]) draft.taken.add(idOf(each))
  if (older) draft.retire(older)
}
