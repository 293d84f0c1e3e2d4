/**
 * Encodes one patient's items in one segment of the search index, as the custodian keeps them for
 * later merges. An item is a record or the patient herself, with the terms that find it.
 */
import { bytesToText, equalBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { INDEX_FIELDS } from '../../primitives/calls/search.ts'
import { bytes, fixedBytes, optional, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { PATIENT_KEY } from '../../privacy/search/segment.ts'
import type { IndexedItem, Item } from '../../privacy/search/segment.ts'
import { weightOf } from './item-terms.ts'
import type { ItemTerms } from './item-terms.ts'

export const TERMS_FILE_BYTES_MAX: number = 384 * 1024 * 1024
/** An entry key of 16 bytes, and a version number of 4. */
const VERSION_BYTES = 20

const part = bytes({ max: TERMS_FILE_BYTES_MAX })

export const patientBlock = struct({
  subject: fixedBytes(32),
  /** At this revision of the chart, each record was current. */
  revision: u32,
  /** The items' size in the index: about the number of their terms. */
  weight: u32,
  /** The entry key and the version of each record. */
  versions: part,
  /** The digest of the patient item, if the block has one. */
  identity: optional(fixedBytes(32)),
  /** `StoredItem[]` as JSON. */
  items: part,
})
export type PatientBlock = Infer<typeof patientBlock>

/** An item as it is stored. Each term is the digit of its field, then its value. */
type StoredItem = [key: string, version: number, date: string | null, flag: 0 | 1, terms: string[]]

/** Whether the item stands for the patient herself, and not for one of her records. */
export const isPatientItem = ({ key }: Pick<Item, 'key'>): boolean => equalBytes(key, PATIENT_KEY)

/** Hashes the patient item's terms and flag, so that a change of them can be detected. */
export const identityDigest = ({ terms, flagged }: ItemTerms): Uint8Array =>
  sha256(utf8Bytes(JSON.stringify([terms.map(({ value }) => value), flagged === true])))

/** Names a version of a record, for use as a key in a set. */
export const versionName = ({ key, version }: Omit<Item, 'subject'>): string =>
  `${bytesToText(key)}${version}`

export const countRecords = ({ versions }: Pick<PatientBlock, 'versions'>): number =>
  versions.length / VERSION_BYTES

/** Lists the `versionName` of each record in the block. */
export function versionNames({ versions }: Pick<PatientBlock, 'versions'>): string[] {
  const view = new DataView(versions.buffer, versions.byteOffset, versions.length)
  return Array.from({ length: countRecords({ versions }) }, (_, i) => {
    const at = i * VERSION_BYTES
    return versionName({ key: versions.subarray(at, at + 16), version: view.getUint32(at + 16) })
  })
}

/** Encodes a patient's items, which were read at this revision of her chart. */
export function encodeBlock(
  subject: Uint8Array,
  revision: number,
  items: readonly IndexedItem[],
): PatientBlock {
  const records = items.filter((item) => !isPatientItem(item))
  const versions = new Uint8Array(records.length * VERSION_BYTES)
  const view = new DataView(versions.buffer)
  records.forEach(({ key, version }, i) => {
    versions.set(key, i * VERSION_BYTES)
    view.setUint32(i * VERSION_BYTES + 16, version)
  })
  const patient = items.find(isPatientItem)
  const stored = items.map(({ key, version, date, flagged, terms }): StoredItem => [
    toHex(key),
    version,
    date ?? null,
    flagged === true ? 1 : 0,
    terms.map(({ field, value }) => `${INDEX_FIELDS.indexOf(field)}${value}`),
  ])
  return {
    subject,
    revision,
    weight: items.reduce((sum, item) => sum + weightOf(item), 0),
    versions,
    identity: patient === undefined ? null : identityDigest(patient),
    items: utf8Bytes(JSON.stringify(stored)),
  }
}

/** Returns the items that `encodeBlock` was given. */
export function decodeItems({ subject, items }: PatientBlock): IndexedItem[] {
  const stored = JSON.parse(new TextDecoder().decode(items)) as StoredItem[]
  return stored.map(([key, version, date, flag, terms]) => ({
    subject,
    key: fromHex(key),
    version,
    date: date ?? undefined,
    flagged: flag === 1,
    terms: terms.map((term) => ({ field: INDEX_FIELDS[Number(term[0])]!, value: term.slice(1) })),
  }))
}
