/**
 * Finds the resources of an import that the chart already has from another source. Each source has
 * its own ids, so storing them would make second records, and leave the first ones in force.
 *
 * It compares tags, and opens no record. Restricted, withdrawn and erased records never count, so
 * that a warning tells nothing about them.
 */
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { isClosed } from '../../interop/fhir/import/spread.ts'
import { newestOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { everTagged } from '../charts/log-index.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { instanceOf, taggerOf, typeAndCodes } from '../charts/resource-entry.ts'
import { latestVersion, type StoredChart } from '../charts/stored-chart.ts'
import { packedLevelOf } from '../charts/tagged-chart.ts'
import {
  computeFingerprints,
  fingerprintTag,
  isReusable,
  parseResource,
} from '../tombstones/fingerprints.ts'

/** An id such as "17" or "order-17". */
const COUNTED_ID = /^\D{0,24}\d{1,5}$/

export interface Importer {
  /** The tag of the versions that this importer has stored. */
  readonly ownTag: TagMeaning
  /**
   * Whether it may read records of this type. If not, only identifiers are compared, so that it
   * cannot test a guess about their content.
   */
  readonly mayRead: (type: string) => boolean
}

/**
 * Returns the resources that would be new records, although another source's record has one of
 * their identifiers, their content, or both their id and whatever codes they have.
 */
export function findDoubled<T extends PlannedResource>(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly T[],
  { ownTag, mayRead }: Importer = {
    ownTag: { kind: 'source', ...scope.source },
    mayRead: () => true,
  },
): T[] {
  const { log } = chart
  if (log.chart.entries.length === 0) return []
  const tagOf = taggerOf(scope.tags)
  const key = fingerprintKeyOf(scope.tags)
  const isOfOtherSource = (entry: ChartEntry): boolean => {
    const newest = newestOf(entry)
    if (newest.state !== 'live' || isClosed(packedLevelOf(newest, undefined))) return false
    return !hasTag(entry, tagOf(ownTag))
  }
  const hasFingerprint = (text: string): boolean =>
    everTagged(log, fingerprintTag(key, text)).some(isOfOtherSource)
  // Two systems may both count from 1, so such an id says nothing without codes.
  const hasIdAndCodes = ({ resourceType, id, codes }: T): boolean =>
    id !== undefined &&
    (codes.length > 0 || !COUNTED_ID.test(id)) &&
    everTagged(log, tagOf(instanceOf(`${resourceType}/${id}`)))
      .filter(isOfOtherSource)
      .some((entry) =>
        typeAndCodes(resourceType, codes).every((each) => hasTag(entry, tagOf(each))),
      )

  return resources.filter((resource) => {
    const { resourceType, codes } = resource
    if (isReusable(resourceType) || latestVersion(chart.find(scope, resource)) > 0) return false
    const { content, identifiers } = computeFingerprints(parseResource(resource), codes)
    if (identifiers.some(hasFingerprint)) return true
    return mayRead(resourceType) && (hasFingerprint(content) || hasIdAndCodes(resource))
  })
}

/** What an import from files says about doubled resources, after it has said which they are. */
export const DOUBLED_ADVICE =
  'would be stored twice, because the chart has them from another source. If they come from the ' +
  'same system, import them by the same route and with the same --source as before. If they come ' +
  'from another system, go on.'
