/**
 * Shows the lists of a large chart while it is read whole, as when its keeper does not answer.
 * This takes no further decision on the ledger.
 */
import { toHex, type ChartResource } from 'stele'
import type { ShownChart } from './gaps.tsx'

/** A smaller chart is shown only when it is whole. */
const LARGE = 500
/** Each part is summarized anew, which must not hold up the reading. */
const PAUSE_MS = 1000
/** No results: the report that withdrew one, or a later value, may be on a later page. */
const LISTED =
  /^(?:Patient|AllergyIntolerance|Condition|Medication\w*|Flag|Consent|CarePlan|ServiceRequest|Device\w*|Encounter|Procedure|Immunization)$/

/** Runs `read`, and calls `onPart` between its pages. It is never called after `read` has ended. */
export async function withFirstPart<T>(
  read: (options: { partial: true; keep(resource: ChartResource): ChartResource }) => Promise<T>,
  onPart: (chart: ShownChart) => void,
): Promise<T> {
  const listed = new Map<string, ChartResource>()
  /** The same array until a listed record comes, so that a new count costs no new summary. */
  let resources: ChartResource[] | undefined
  let readCount = 0
  let nextMs = 0
  let isOver = false
  let timer: ReturnType<typeof setTimeout> | undefined
  function show(): void {
    timer = undefined
    nextMs = Date.now() + PAUSE_MS
    resources ??= [...listed.values()]
    if (!isOver)
      onPart({
        resources,
        missing: [],
        failed: [],
        loadedMs: Date.now(),
        isLoading: true,
        readCount,
      })
  }
  function keep(resource: ChartResource): ChartResource {
    const isListed = LISTED.test(resource.descriptor.resourceType ?? '')
    if (isListed) {
      listed.set(`${toHex(resource.record)} ${resource.section}`, resource)
      resources = undefined
    }
    readCount++
    if (readCount >= LARGE) timer ??= setTimeout(show, Math.max(0, nextMs - Date.now()))
    return resource
  }
  return read({ partial: true, keep }).finally(() => (isOver = true))
}
