/**
 * A backup copy: what the custodian knows about one subject, as an internal entry of its chart.
 * docs/reference/spec/packs.md has the format. A released version never changes; add the next one.
 *
 * A copy holds the tag key and the patient file, which has her identity and labels. A full copy
 * replaces earlier ones, and an increment adds to them. A memo is a note with labels in a record's
 * own entry. A remnant is the label of an erased record, with its names hashed.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { concatBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import {
  COPY_KEY_PREFIX,
  isBackupCopy,
  isCopyRecord,
  recordIdOf,
} from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import {
  array,
  bytes,
  decode,
  encode,
  fixedBytes,
  struct,
  u32,
  variant,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Random } from '../../primitives/ports.ts'
import { itemsOf, labelsOf, textOf, type Item } from '../../custodian-api/labels/items.ts'
import {
  encodeIdentityFile,
  encodePatientFile,
  PATIENT_FILE_BYTES_MAX,
} from '../../custodian-api/patients/patient-file.ts'
import type { PatientFile, RememberedLabels } from '../../custodian-api/patients/patient-file.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { withoutRecords } from '../../custodian-api/labels/remnants.ts'

export const COPY_BYTES_MAX = PATIENT_FILE_BYTES_MAX + 1024 * 1024
/** When a chart has this many replaced copies, one transaction erases them. */
export const OLD_COPIES_MAX = 32

/** The labels in one copy, measured as JSON. More take several copies. */
const PART_BYTES = PATIENT_FILE_BYTES_MAX / 2

const fields = {
  tagKey: fixedBytes(32),
  /** An encoded patient file. */
  file: bytes({ max: PATIENT_FILE_BYTES_MAX }),
  /** The earlier copies whose content the writer had. Others may know more than this one. */
  replaces: array(fixedBytes(32), { max: 16_384 }),
}
const version1 = struct(fields)
/** A copy made after labels were cleared. Memos below the chart position `memosFrom` do not count. */
const version2 = struct({ ...fields, memosFrom: u32 })
export type BackupCopy = Infer<typeof version1> & { readonly memosFrom?: number }
const storedCopy = variant({ version1, version2 })

/** Encodes and compresses a copy. If `memosFrom` is 0, all memos count, and version 1 is used. */
export function encodeCopy({ memosFrom = 0, ...value }: BackupCopy): Uint8Array {
  const plain = encode(
    storedCopy,
    memosFrom === 0
      ? { kind: 'version1', value }
      : { kind: 'version2', value: { ...value, memosFrom } },
  )
  return new Uint8Array(deflateRawSync(plain))
}

/**
 * Encodes a patient file in as many parts as it takes for each to fit in a copy. Every part has the
 * identity.
 */
export function divideFile(
  { identity, labels }: PatientFile,
  partBytes = PART_BYTES,
): Uint8Array[] {
  const parts: Item[][] = [[]]
  let bytesLeft = partBytes
  for (const item of itemsOf(labels)) {
    const size = Buffer.byteLength(textOf(item))
    if (size > bytesLeft) {
      parts.push([])
      bytesLeft = partBytes
    }
    parts.at(-1)!.push(item)
    bytesLeft -= size
  }
  return parts.map((items) => encodePatientFile({ identity, labels: labelsOf(items) }))
}

/** Decompresses and decodes a copy of either version. Throws if it is damaged or too large. */
export function decodeCopy(content: Uint8Array): BackupCopy {
  const plain = new Uint8Array(inflateRawSync(content, { maxOutputLength: COPY_BYTES_MAX }))
  return decode(storedCopy, plain, { maxBytes: COPY_BYTES_MAX }).value
}

/**
 * Hashes a copy's content. A copy that is complete by itself has this hash as its entry's note. The
 * secret tag key is hashed too, so the note cannot confirm a guess of the content.
 */
export function hashCopy({
  tagKey,
  file,
  memosFrom = 0,
}: Omit<BackupCopy, 'replaces'>): Uint8Array {
  const suffix = memosFrom === 0 ? [] : [u32Bytes(memosFrom)]
  return sha256(concatBytes(tagKey, file, ...suffix))
}

/**
 * Hashes a tag key and an identity. The label log keeps this hash of the last backup, to detect a
 * change.
 */
export const identityDigest = (tagKey: Uint8Array, identity: PatientIdentity): string =>
  toHex(hashCopy({ tagKey, file: encodeIdentityFile(identity) }))

/**
 * Draws the record id of a new copy. Each copy is a record of its own, so that an old one can be
 * erased after the next is stored.
 */
export const newCopyId = (subject: Uint8Array, random: Pick<Random, 'bytes'>): Uint8Array =>
  idInChart(subject, concatBytes(COPY_KEY_PREFIX, random.bytes(16 - COPY_KEY_PREFIX.length)))

/** A copy as a new entry of the subject's chart. */
export const copyEntry = (
  subject: Uint8Array,
  copy: BackupCopy,
  { tags, note }: { readonly tags: readonly Uint8Array[]; readonly note: Uint8Array },
  random: Pick<Random, 'bytes'>,
): EntryInput => ({
  record: newCopyId(subject, random),
  version: 1,
  class: 'clinical',
  confidentiality: 'V',
  summary: false,
  internal: true,
  tags,
  descriptor: new Uint8Array(0),
  content: encodeCopy(copy),
  note,
})

/** The copies that are not erased, oldest first. */
export const listCopies = (chart: Chart): ChartEntry[] =>
  chart.entries.filter((entry) => entry.state !== 'erased' && isBackupCopy(entry))

/** The copies that no later one replaces, oldest first. Usually one, with any increments. */
export function copiesToApply(chart: Chart, opened: ReadonlyMap<string, BackupCopy>): BackupCopy[] {
  const replaced = new Set([...opened.values()].flatMap(({ replaces }) => replaces.map(toHex)))
  return listCopies(chart).flatMap((entry) => {
    const record = toHex(recordIdOf(chart, entry))
    // A copy that did not open is left out too.
    return replaced.has(record) ? [] : (opened.get(record) ?? [])
  })
}

/** The records of the subject that were erased one by one. */
export const erasedRecords = ({ chart, rows }: ChartLog): Uint8Array[] =>
  rows.flatMap(({ change }) =>
    change.kind === 'erasure' ? change.value.records.filter((id) => !isCopyRecord(chart, id)) : [],
  )

/** Replaces the labels of erased records by remnants, so that no copy brings their names back. */
export function withoutErased(labels: RememberedLabels, log: ChartLog): RememberedLabels {
  // `lastErasure` is negative if no single record of the chart has been erased.
  return log.chart.lastErasure < 0 ? labels : withoutRecords(labels, erasedRecords(log))
}
