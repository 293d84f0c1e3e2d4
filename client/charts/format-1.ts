/**
 * Lists and reads the "older" records of a chart: those in format 1, which are not in packs. Each
 * needs its own access decision, and a key from the custodian of its institution.
 */
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { readRecord } from '../actions/read-record.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidResponse } from '../invalid.ts'
import { bytesOf } from '../hex.ts'
import { parseDescriptor } from '../packs/descriptor.ts'
import { CHART_READ_DEFAULTS } from './types.ts'
import type { ChartInput, ChartOptions, ChartResource, ChartSource } from './types.ts'
import type { MissingRecord } from './types.ts'
import type { UnappliedMessages } from './types.ts'
import { unappliedOf } from './unapplied.ts'

const AT_ONCE = 6
const RECORDS_MAX = 100_000

export interface OlderRecord {
  readonly record: Uint8Array
  readonly version: number
  /** The permitted sections, or those to read. */
  readonly sections: readonly number[]
  readonly member: number
}

/** Narrows a reading to section 0, which holds a record's descriptor. */
export const descriptorsOf = (records: readonly OlderRecord[]): OlderRecord[] =>
  records.filter(({ sections }) => sections.includes(0)).map((each) => ({ ...each, sections: [0] }))

/** Gets what a node says of a chart beside its format 1 records. */
interface ListingNotes {
  readonly onSecondStep?: (() => void) | undefined
  readonly onUnapplied?: (warning: UnappliedMessages) => void
}

/** The format 1 records that the reader of a chart permit may open, as its node lists them. */
export async function listOlderRecords(
  client: Client,
  request: Uint8Array,
  signed: SignedOptions,
  { onSecondStep, onUnapplied }: ListingNotes = {},
): Promise<OlderRecord[]> {
  const records: OlderRecord[] = []
  for (let after: string | null = null; ;) {
    const params: { request: string; after?: string } = {
      request: toHex(request),
      ...(after !== null && { after }),
    }
    const page = await client.callSigned('chart_records', params, signed)
    const { items, next, atSecondStep, unapplied } = page
    if (unapplied) onUnapplied?.(unappliedOf(unapplied))
    // A node of an earlier release does not say whether any records wait for the second step of an
    // emergency access, so some are assumed.
    if (atSecondStep !== false) onSecondStep?.()
    for (const item of items) records.push({ ...item, record: bytesOf('record', item.record, 32) })
    if (next === null) return records
    if (items.length === 0 || records.length > RECORDS_MAX) {
      throw invalidResponse('next', `must end within ${RECORDS_MAX} records`)
    }
    after = next
  }
}

export interface OlderReading {
  readonly input: ChartInput
  readonly options: ChartOptions
  readonly sourceOf: (member: number) => Promise<ChartSource>
  /** Counts content against the limit, and throws beyond it. */
  readonly spend: (bytes: number) => void
}

/**
 * Reads format 1 records, and lists those that fail as missing. It tries one record of each
 * institution first. If that custodian does not answer, the others are not requested: each would
 * cost the same wait, and an entry in the patient's audit trail.
 */
export async function readOlderRecords(
  client: Client,
  records: readonly OlderRecord[],
  { input, options, sourceOf, spend }: OlderReading,
): Promise<{ readonly resources: ChartResource[]; readonly missing: MissingRecord[] }> {
  const { subject, purpose, details, action = 'read', auditors = [] } = input
  const { keyWaitMs = CHART_READ_DEFAULTS.custodianWaitMs, signal, onProgress } = options
  const resources: ChartResource[] = []
  const missing: MissingRecord[] = []
  let done = 0

  const readMember = async (member: number, list: readonly OlderRecord[]): Promise<void> => {
    const source = await sourceOf(member)
    // The error code, once this institution's custodian has failed to release a key.
    let outageCode: string | undefined
    const read = async ({ record, version, sections }: OlderRecord): Promise<void> => {
      const location = { subject, record, format: 1, source } as const
      if (outageCode !== undefined) {
        missing.push({ ...location, code: outageCode })
        return
      }
      const asked = { subject, record, version, sections, action, purpose, details, auditors }
      const result = await readRecord(client, asked, { ...options, keyWaitMs }).catch(
        (error: unknown) => {
          if (signal?.aborted === true || !(error instanceof SteleError)) throw error
          if (error.code === 'CLIENT_KEY_NOT_RELEASED') outageCode = error.code
          missing.push({ ...location, code: error.code })
        },
      )
      done++
      onProgress?.(done, records.length)
      // A failed read gives undefined, and is listed in `missing` already.
      if (result === undefined) return
      const descriptorSection = result.sections.find(({ section }) => section === 0)
      const descriptor = descriptorSection
        ? parseDescriptor(descriptorSection.plaintext)
        : { codes: [] }
      const bodies = result.sections.filter(({ section }) => section > 0)
      if (bodies.length === 0) resources.push({ ...location, version, section: 0, descriptor })
      for (const { section, plaintext: bytes } of bodies) {
        spend(bytes.length)
        resources.push({ ...location, version, section, descriptor, bytes })
      }
    }
    await read(list[0]!)
    await forEachBounded(list.slice(1), AT_ONCE, read)
  }

  const byMember = Map.groupBy(records, ({ member }) => member)
  await Promise.all([...byMember].map(([member, list]) => readMember(member, list)))
  return { resources, missing }
}
