/** Lets a record and a consent match when they spell one code system differently. */
import { codeSystemUri } from '../primitives/terminology/code-systems.ts'
import type { TagMeaning } from '../privacy/tags.ts'

/**
 * The meanings as written, followed by their codes under the system's FHIR URI, up to `max` in all.
 * The written spelling stays because records and consents from 0.1.0 have only that tag.
 */
export function withCanonicalCodes(meanings: readonly TagMeaning[], max: number): TagMeaning[] {
  const all = [...meanings]
  for (const { kind, system: written, value } of meanings) {
    const system = kind === 'code' ? codeSystemUri(written) : undefined
    if (system === undefined || all.length >= max) continue
    const isThere = all.some((m) => m.kind === kind && m.system === system && m.value === value)
    if (!isThere) all.push({ kind, system, value })
  }
  return all
}
