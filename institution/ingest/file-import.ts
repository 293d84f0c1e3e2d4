/** Stores one file as a new record in a pack. */
import { encodeDescriptor } from '../../client/packs/descriptor.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import type { Coding } from '../../interop/fhir/codings.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { appendEntries, changeChart } from '../writes/chart-writes.ts'
import { requireCollectable } from '../writes/collection.ts'
import type { StoredRecord } from '../writes/record-import.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { taggerOf, typeAndCodes } from '../charts/resource-entry.ts'
import { retry } from '../core/retry.ts'
import { withScratchSpools } from '../writes/scratch-spool.ts'
import type { PackParts } from '../charts/stored-chart.ts'
import { findFileRemoval } from '../tombstones/consult.ts'
import { fileFingerprints, fingerprintTag } from '../tombstones/fingerprints.ts'

export interface FileInput extends Pick<EntryInput, 'class' | 'confidentiality'> {
  readonly resourceType: string
  readonly codes: readonly Coding[]
  /** Undefined if the content was not labelled. */
  readonly topics?: readonly TagMeaning[] | undefined
  /** A stream is read once for its fingerprints, and again for each attempt. */
  readonly content: EntryInput['content']
}

/**
 * Stores the file, unless the patient has forbidden its collection, or it was withdrawn or erased
 * before.
 */
export async function importFile(
  parts: PackParts & { readonly custodian: Pick<CustodianDoorClient, 'backUp'> },
  scope: RecordScope,
  { resourceType, codes, topics, ...rest }: FileInput,
): Promise<StoredRecord> {
  const { subject, tags, source } = scope
  const record = idInChart(subject, parts.client.random.bytes(16))
  // A file has no id. So a restricted one gets a tag from its record id, by which the patient can
  // share it alone.
  const isRestricted = rest.confidentiality === 'R' || rest.confidentiality === 'V'
  const recordTag = isRestricted ? tags.padding(record).slice(0, 1) : []
  const meanings = [
    ...typeAndCodes(resourceType, codes),
    { kind: 'source', ...source } as const,
    ...(topics ?? []),
  ]
  const labels = [meanings, rest.class, rest.confidentiality]
  const fingerprints = await fileFingerprints(rest.content, labels)
  const fingerprintTags = [fingerprints.content, ...fingerprints.identifiers].map((text) =>
    fingerprintTag(fingerprintKeyOf(tags), text),
  )
  const entry: EntryInput = {
    ...rest,
    record,
    version: 1,
    summary: false,
    internal: false,
    tags: [...meanings.map(taggerOf(tags)), ...recordTag, ...fingerprintTags],
    descriptor: encodeDescriptor({ resourceType, codes, confidentiality: rest.confidentiality }),
  }
  const kinds = topics
    ? (['type', 'code', 'source', 'topic'] as const)
    : (['type', 'code', 'source'] as const)
  await requireCollectable(parts, subject, entry, kinds)
  // The keys are backed up first. If that failed afterwards, a second run would store the file
  // twice.
  await retry(parts.client, () => parts.custodian.backUp(subject))
  return changeChart(parts, subject, async (chart) => {
    const [earlier] = chart.byId(entry.record).packed
    if (earlier !== undefined) {
      // An attempt whose outcome was unknown has been committed, so its result is returned.
      const { transaction, height } = chart.log.rows[earlier.position]!
      return { record: entry.record, version: 1, transaction, height: Number(height) }
    }
    const removalState = await findFileRemoval(chart, scope, fingerprints)
    if (removalState !== undefined) {
      const message = `this file was ${removalState} for this patient, and is not stored again`
      throw new SteleError({ code: 'IMPORT_FILE_CLOSED', message })
    }
    let stored: StoredRecord | undefined
    await withScratchSpools((spool) =>
      appendEntries(parts, chart, {
        kinds,
        entries: [entry],
        spool,
        onStored(_entry, result) {
          stored = result
        },
      }),
    )
    return stored!
  })
}
