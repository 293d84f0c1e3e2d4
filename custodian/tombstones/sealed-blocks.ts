/**
 * Reads a former account's tombstone from the ledger, and adds what the ledger lacks of it. There,
 * the tombstone's blocks are sealed under the institution's key, as tags of internal entries.
 *
 * A tombstone is a set of short hashes, its blocks, by which an erased patient is recognized again.
 * Her backup copies carry most of them. The rest go into a supplement, which is an entry in the own
 * chart of a keeper: an institution that keeps or has kept her chart.
 */
import { getChartLog, type ChartLog } from '../../client/actions/get-chart-log.ts'
import { storeEntries } from '../../client/actions/store-entries.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { withRoom } from '../../client/packs/chart-index.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { successors } from '../../contracts/charts/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { concatBytes, equalBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { historyOf, isBackupCopy, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode } from '../../primitives/error.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import type { LedgerPart } from '../patients/tombstone-store.ts'

/** The record in an institution's own chart that holds what the patient's backup copies lack. */
const supplementRecordId = (keeper: Uint8Array, account: Uint8Array): Uint8Array =>
  idInChart(keeper, concatBytes(utf8Bytes('tomb'), account.subarray(0, 12)))

/**
 * Finds when the whole chart was erased, or returns null if it was not. A delayed erasure counts
 * from the earlier row that announced it.
 */
function findErasureTimeMs({ head, rows }: ChartLog): bigint | null {
  if (!head.erased) return null
  const { transaction } = rows[head.revision - 1]!
  return rows.find((row) => equalBytes(row.transaction, transaction))!.timeMs
}

/**
 * Collects the sealed blocks from her backup copies and from the institutions' supplements.
 * Undefined for an account whose chart another institution keeps.
 */
export async function readTombstone(
  client: Client,
  account: Uint8Array,
  options: SignedOptions = {},
): Promise<LedgerPart | undefined> {
  const log = await getChartLog(client, account, options).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  })
  if (log === undefined) return undefined
  // Each member that has kept the chart may have sealed blocks under its own key.
  const members = await remoteState(client, 'final', options).read((reader) =>
    withSuccessors(reader, reader.get(accounts, account)!.member),
  )
  const institutions = members.map((member) => genesisAccountId(client.chain.id, member))
  const keepers = distinct([client.signer().id, ...institutions])
  const entries = log.chart.entries.filter(isBackupCopy)
  for (const keeper of keepers) {
    const { chart } = await followChartLog(client, keeper, options)
    entries.push(...historyOf(chart, supplementRecordId(keeper, account)))
  }
  return { erasedMs: findErasureTimeMs(log), keepers, sealed: distinct(entries.flatMap(tagsOf)) }
}

function withSuccessors(reader: Reader, member: number): number[] {
  const next = reader.get(successors, member)
  return next === undefined ? [member] : [member, ...withSuccessors(reader, next)]
}

const distinct = (list: readonly Uint8Array[]): Uint8Array[] =>
  [...new Set(list.map(toHex))].map(fromHex)

/** So many tags fit in one entry. */
const TAGS_PER_ENTRY = 1_000

/** Stores sealed blocks of a former account in the institution's own chart. */
export async function storeSupplement(
  parts: { client: Client; packs: PackKeyStore; member: number },
  account: Uint8Array,
  tags: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<void> {
  for (let at = 0; at < tags.length; at += TAGS_PER_ENTRY)
    await storeVersion(parts, account, tags.slice(at, at + TAGS_PER_ENTRY), signal)
}

/** Stores these tags as the next version of the account's supplement. The entry has no content. */
async function storeVersion(
  { client, packs, member }: { client: Client; packs: PackKeyStore; member: number },
  account: Uint8Array,
  tags: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<void> {
  const subject = client.signer().id
  const { head, chart } = await followChartLog(client, subject, { signal })
  const record = supplementRecordId(subject, account)
  const entry: EntryInput = {
    record,
    version: historyOf(chart, record).length + 1,
    class: 'clinical',
    confidentiality: 'V',
    summary: false,
    internal: true,
    tags,
    descriptor: new Uint8Array(0),
    content: new Uint8Array(0),
  }
  await withRoom(client, subject, { signal }, () =>
    storeEntries(
      client,
      { subject, custodian: member, revision: head.revision, kinds: [], entries: [entry] },
      { keepPack: (pack) => packs.put(pack, client.nowMs()) },
      { signal },
    ),
  )
}
