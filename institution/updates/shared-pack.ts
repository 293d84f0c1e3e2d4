/**
 * Decides which consecutive messages of one patient may share a pack. They may if the chart, its
 * history and each sender's answer are then the same as after storing them one by one.
 *
 * A draft is a record version that a message has made and that is not stored yet. An original is
 * the stored message itself. store-update.ts lists the whole path of a message.
 */
import { textAt } from '../../clinical/json.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { isClosed, packLevel } from '../../interop/fhir/import/spread.ts'
import { msOf } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { mayHaveRemovedRecords } from '../charts/log-index.ts'
import { hasErasedChart } from '../tombstones/consult.ts'
import { collectionRule } from '../writes/collection.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import type { Drafted, DraftedMessage } from './drafts.ts'
import type { SentConversion } from './messages.ts'
import { nameOf, type WorkingView } from './working-view.ts'

/** The labels of this many versions fit in one pack. */
const VERSIONS_MAX = 128

/** The time by which a rereading orders the originals of one pack. */
export const sentTimeMs = (original: Resource): number =>
  msOf(textAt(original, 'date', 'content.attachment.creation')) ?? 0

/**
 * Whether an input may share a pack at all. Other inputs are compared with stored originals, or
 * change a second chart.
 */
export const isOrdinaryMessage = ({ type, fullBundle, moves }: SentConversion): boolean =>
  type !== 'CDA' && fullBundle === undefined && !moves?.length

/**
 * Whether every draft will be stored in this one chart. Otherwise a message could build on a draft
 * that a refusal or a tombstone then keeps out.
 */
export async function willStoreEveryDraft({
  charts,
  receivingChart,
}: WorkingView): Promise<boolean> {
  const { stored, scope } = receivingChart
  const { log, parts } = stored
  // A draft may go elsewhere or stay out if the patient has merged charts, format 1 records, lost,
  // withdrawn or erased records, a limit on collection, or an erased chart.
  if (charts.length > 1 || log.originals > 0 || log.lost?.size || mayHaveRemovedRecords(log))
    return false
  if ((await collectionRule(parts, scope.subject)).length > 0) return false
  return !(await hasErasedChart(stored, scope))
}

/**
 * Whether a message has restricted content. Such a message is stored alone, because its level may
 * raise the records of the others.
 */
export const isRestricted = ({ planned, changed }: Drafted): boolean =>
  [...planned, ...changed.map(({ draft }) => draft)].some((each) => isClosed(packLevel(each)))

/** Whether `next` may go into the pack of the messages before it. */
export function mayJoin(earlier: readonly DraftedMessage[], next: DraftedMessage): boolean {
  const all = [...earlier, next]
  if (all.reduce((sum, { changed }) => sum + changed.length, 0) > VERSIONS_MAX) return false
  if (isRestricted(next)) return false
  return earlier.every((each) => mayFollowInPack(each, next))
}

/** Whether the history stays the same if `next` is stored in one pack with an earlier message. */
function mayFollowInPack(earlier: DraftedMessage, next: DraftedMessage): boolean {
  // An original is linked with the versions that its records have in its pack. So `next` must not
  // change those records, or the earlier original would be linked with what it never said.
  if (changesRecordOf(next, earlier)) return false
  // A rereading orders a pack's originals by the time of sending, so that must be their order here.
  // Equal times give no order, which is safe only if `next` does not build on the earlier message.
  const laterByMs = sentTimeMs(next.original) - sentTimeMs(earlier.original)
  if (laterByMs === 0) return !changesRecordOf(earlier, next)
  return laterByMs > 0
}

/** Whether one message makes a version of a record that the other changes or repeats. */
function changesRecordOf(one: Drafted, other: Drafted): boolean {
  // Every message repeats the Patient, and no original is linked with it, so that repeat is
  // ignored.
  const repeated = other.planned.filter(({ resourceType }) => resourceType !== 'Patient')
  const others: PlannedResource[] = [...repeated, ...other.changed.map(({ draft }) => draft)]
  const names = new Set(others.map(({ resourceType, id }) => `${resourceType}/${id}`))
  return one.changed.some(({ resource, draft, record }) => {
    if (!names.has(nameOf(resource))) return false
    // A provider without a record in this chart goes to the institution chart, so it does not
    // count.
    const goesToInstitutionChart = record === undefined && isForInstitutionChart(draft)
    return !goesToInstitutionChart
  })
}
