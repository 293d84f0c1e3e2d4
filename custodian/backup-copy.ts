/**
 * A backup copy: what the custodian knows about one subject, as an internal entry of its chart.
 * docs/reference/spec/packs.md has the format. A released version never changes; add the next one.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { ChartLog } from '../client/actions/get-chart-log.ts'
import { concatBytes } from '../primitives/bytes.ts'
import { COPY_KEY_PREFIX, isBackupCopy, isCopyRecord } from '../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../primitives/calls/chart-log.ts'
import { idInChart } from '../primitives/calls/pack-labels.ts'
import { array, bytes, decode, encode, fixedBytes, struct, variant } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { sha256 } from '../primitives/hash.ts'
import type { Random } from '../primitives/ports.ts'
import { PATIENT_FILE_BYTES_MAX, withoutRecords } from './patient-file.ts'
import type { PatientFile } from './patient-file.ts'

export const COPY_BYTES_MAX = PATIENT_FILE_BYTES_MAX + 1024 * 1024
/** When a chart has this many replaced copies, one transaction erases them. */
export const OLD_COPIES_MAX = 32

const version1 = struct({
  tagKey: fixedBytes(32),
  /** An encoded patient file. */
  file: bytes({ max: PATIENT_FILE_BYTES_MAX }),
  /** The earlier copies whose content the writer had. Others may know more than this one. */
  replaces: array(fixedBytes(32), { max: 16_384 }),
})
export type BackupCopy = Infer<typeof version1>
const stored = variant({ version1 })

export function encodeCopy(copy: BackupCopy): Uint8Array {
  return new Uint8Array(deflateRawSync(encode(stored, { kind: 'version1', value: copy })))
}

export function decodeCopy(content: Uint8Array): BackupCopy {
  const plain = new Uint8Array(inflateRawSync(content, { maxOutputLength: COPY_BYTES_MAX }))
  return decode(stored, plain, { maxBytes: COPY_BYTES_MAX }).value
}

/** The note of a copy's entry. The secret tag key goes in, so it confirms no guess. */
export const digestOf = ({ tagKey, file }: Omit<BackupCopy, 'replaces'>): Uint8Array =>
  sha256(concatBytes(tagKey, file))

/** Each copy is a record of its own, so that an old one can be erased after the next is stored. */
export const newCopyId = (subject: Uint8Array, random: Pick<Random, 'bytes'>): Uint8Array =>
  idInChart(subject, concatBytes(COPY_KEY_PREFIX, random.bytes(16 - COPY_KEY_PREFIX.length)))

/** The copies that are not erased, oldest first. */
export const copiesOf = (chart: Chart): ChartEntry[] =>
  chart.entries.filter((entry) => entry.state !== 'erased' && isBackupCopy(entry))

/** The records of the subject that were erased one by one. */
export const erasedRecords = ({ chart, rows }: ChartLog): Uint8Array[] =>
  rows.flatMap(({ change }) =>
    change.kind === 'erasure' ? change.value.records.filter((id) => !isCopyRecord(chart, id)) : [],
  )

/** The file without what it knows of erased records. No copy brings that back. */
export function withoutErased(file: PatientFile, log: ChartLog): PatientFile {
  return { ...file, labels: withoutRecords(file.labels, erasedRecords(log)) }
}
