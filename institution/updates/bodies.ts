/** Gets stored resources from the custodian, and keeps those last read or written in memory. */
import { LRUCache } from 'lru-cache'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { RESOURCES_PER_REQUEST } from '../../custodian/read-resources.ts'
import { toHex } from '../../primitives/bytes.ts'
import { recordIdOf, type ChartEntry } from '../../primitives/calls/chart-log.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Institution } from '../institution.ts'
import type { StoredRecord } from '../record-import.ts'
import { retry } from '../retry.ts'

export interface Body {
  readonly text: string
  readonly fullUrl: string | undefined
}

type Version = Omit<StoredRecord, 'height'>

/** The time limit is how long an erased resource can stay in memory, unused. */
const cache = new LRUCache<string, Body>({
  maxSize: 32 * 1024 * 1024,
  sizeCalculation: ({ text }) => text.length + 512,
  ttl: 5 * 60_000,
  ttlAutopurge: true,
})

/** A ledger that was recovered may give a version's number to other content. */
const keyOf = ({ record, version, transaction }: Version): string =>
  `${toHex(transaction)} ${toHex(record)} ${version}`

export const keepBody = (version: Version, body: Body): void => void cache.set(keyOf(version), body)

/**
 * Leaves out what is closed, what has lost its key, and all that a custodian of an earlier release
 * holds. Throws `IMPORT_UPDATE_PENDING` if a blob is out of reach: a merge without it would lose data.
 */
export async function readBodies(
  { client, door }: Pick<Institution, 'client' | 'door'>,
  { chart, rows }: ChartLog,
  entries: readonly ChartEntry[],
): Promise<Map<ChartEntry, Body>> {
  const versionOf = (entry: ChartEntry): Version => ({
    record: recordIdOf(chart, entry),
    version: entry.version,
    transaction: rows[entry.position]!.transaction,
  })
  const bodies = new Map<ChartEntry, Body>()
  const missing: ChartEntry[] = []
  for (const entry of new Set(entries.filter(({ state }) => state === 'live'))) {
    const body = cache.get(keyOf(versionOf(entry)), { updateAgeOnGet: true })
    if (body === undefined) missing.push(entry)
    else bodies.set(entry, body)
  }
  while (missing.length > 0) {
    const page = missing.splice(0, RESOURCES_PER_REQUEST)
    const versions = page.map(versionOf).map(({ record, version }) => ({ record, version }))
    const asked = { subject: chart.subject, versions }
    const answer = await retry(client, () => door.readResources(asked))
    if (answer?.every(({ kind }) => kind === 'later')) throw pending('a record is out of reach')
    answer?.forEach(({ kind, value }, at) => {
      if (kind === 'later') missing.push(page[at]!)
      if (kind !== 'resource') return
      const text = Buffer.from(value.content).toString()
      const body = { text, fullUrl: Buffer.from(value.fullUrl).toString() || undefined }
      bodies.set(page[at]!, body)
      keepBody(versionOf(page[at]!), body)
    })
  }
  return bodies
}

export function pending(reason: string): SteleError {
  const message = `the update was not applied, because ${reason}; try again`
  return new SteleError({ code: 'IMPORT_UPDATE_PENDING', message, retryable: true })
}
