/** Decides whether an imported resource becomes a new version. The rules hold for both formats. */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { isWithinConfidentiality, type Confidentiality } from '../../primitives/calls/labels.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'

/** A version that this institution has stored, compared with the resource at hand. */
export interface StoredVersion {
  readonly level: Confidentiality
  /** Whether it has the same content as the resource. */
  isSame(): Promise<boolean>
  /**
   * Returns the sender's time of change, which is kept with the keys. Undefined if the custodian
   * has none.
   */
  findKeys(): Promise<{ readonly changedMs?: number } | undefined>
}

/** A version that was withdrawn or erased. */
export interface ClosedVersion extends StoredVersion {
  readonly state: 'withdrawn' | 'erased'
  /** Block time of the withdrawal or erasure. */
  readonly closedMs: number
}

type Resource = Pick<FhirResource, 'confidentiality' | 'changedMs'>

/** The versions of each resource, oldest first. Without times, a history lists the newest first. */
export function versionsByName(resources: readonly KnownResource[]): KnownResource[][] {
  const timeOf = ({ resource }: KnownResource): number => resource.changedMs ?? NaN
  return [...groupBy(resources, ({ name }) => name).values()].map((versions) =>
    versions.toReversed().sort((a, b) => timeOf(a) - timeOf(b) || 0),
  )
}

/**
 * Whether a resource needs no new version, judged by the versions that can still be opened: the
 * newest is of a later time, or has the same content and is no less closed. An earlier version with
 * the same content counts only if the export goes on to a later one (`isLast` is false), or if the
 * newest is more closed than the resource, which without a time may be an old one. Otherwise what
 * was corrected has become true again.
 */
export async function hasPlace(
  { confidentiality, changedMs = Infinity }: Resource,
  own: readonly StoredVersion[],
  isLast: boolean,
): Promise<boolean> {
  let newest: StoredVersion | undefined
  for (const known of own.toReversed()) {
    const isSame = await known.isSame()
    const kept = newest === undefined || isSame ? await known.findKeys() : undefined
    if (kept === undefined) continue
    if (newest === undefined && changedMs < (kept.changedMs ?? 0)) return true
    if (isSame && isWithinConfidentiality(confidentiality, known.level)) return true
    newest ??= known
    if (isLast && isWithinConfidentiality(newest.level, confidentiality)) return false
  }
  return false
}

/**
 * The closed version that keeps a resource out: one with the same content or of a later time. An
 * erasure also destroys what was known of the content, so then the resource must say that it
 * changed afterwards. A time in the future proves nothing.
 */
export async function findBar(
  { changedMs }: Resource,
  closed: readonly ClosedVersion[],
  nowMs: number,
): Promise<ClosedVersion | undefined> {
  for (const known of closed.toReversed()) {
    if (await known.isSame()) return known
    const kept = known.state === 'erased' ? undefined : await known.findKeys()
    const isLater =
      kept === undefined
        ? changedMs !== undefined && changedMs > known.closedMs && changedMs <= nowMs
        : (changedMs ?? Infinity) >= (kept.changedMs ?? 0)
    if (!isLater) return known
  }
  return undefined
}
