/**
 * Stores records as packs. For the institution that keeps the chart.
 *
 * The entries of one call become visible together, with the last pack, and only if the chart is
 * still at the revision from which their versions were worked out. Each pack takes these steps:
 *
 * 1. Its entries are encrypted, and the custodian stores their keys. No ciphertext or share leaves
 *    before that, so the custodian can deal the keys of any registered pack again.
 * 2. The nodes store the ciphertext and the key shares, and sign receipts.
 * 3. `charts.registerPack` puts the pack and the receipts on the ledger.
 *
 * Packs are registered in order, and the next is staged meanwhile. A retry of step 3 sends the same
 * transaction, so it cannot register a pack twice. After a failure, registered packs stay pending,
 * and the caller can resume with `id` and `pending`. The custodian and the nodes later delete the
 * keys and shares of a pack that was never registered.
 */
import { PACK_RECEIPT_VERSION } from '../../primitives/calls/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts.ts'
import type { LabelKind } from '../../primitives/calls/pack-labels.ts'
import { GROUP_LIMITS } from '../../primitives/group-limits.ts'
import { memorySpool } from '../cipher-spool.ts'
import type { CipherSpool } from '../cipher-spool.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { dealKeys } from '../packs/deal-keys.ts'
import type { PackKeys } from '../packs/deal-keys.ts'
import { groupOf } from '../packs/group-commit.ts'
import { planPacks } from '../packs/plan-packs.ts'
import type { EntryInput } from '../packs/plan-packs.ts'
import { preparePack } from '../packs/prepare-pack.ts'
import { buildTransaction } from '../transaction.ts'
import { uploadRecord } from './register-record.ts'

/** Where the custodian keeps entry keys. No pack is registered before its keys are kept. */
export interface PackKeyStore {
  /** `entries` run parallel to `keys.entries`. */
  keepPack(keys: PackKeys, entries: readonly EntryInput[]): Promise<void>
  /** Ciphertext and shares may leave while `keepPack` runs. By default they wait for it. */
  readonly isConcurrent?: boolean
}

export interface ImportInput {
  readonly subject: Uint8Array
  /** The member number of the client's institution. */
  readonly custodian: number
  /** The revision of the chart from which the entries' versions were worked out. */
  readonly revision: number
  /** The kinds of label that were looked for in every entry. */
  readonly kinds: readonly LabelKind[]
  /** Versions of one record must be in ascending order. */
  readonly entries: readonly EntryInput[]
  /** 16 bytes that name the import. Default: random. */
  readonly id?: Uint8Array
  /** How many packs of these same entries are already pending under `id`. They are left out. */
  readonly pending?: number
}

export interface StoreOptions extends SignedOptions {
  /** Makes the spool for one pack's ciphertext. Default: in memory. */
  readonly spool?: () => CipherSpool
  /** Called after each pack, with the entries sent so far. They become visible with the last. */
  readonly onProgress?: (sent: number, total: number) => void
  /** Runs each step that is safe to repeat, so that the caller can retry it. Default: once. */
  readonly attempt?: <T>(step: () => Promise<T>) => Promise<T>
}

export interface StoredPack {
  readonly pack: Uint8Array
  readonly entries: readonly EntryInput[]
  readonly transaction: Uint8Array
  readonly height: number
}

/**
 * Stores entries as packs, which become visible together. Throws `CLIENT_TX_FAILED` with the result
 * `CHART_CHANGED` if the chart is no longer at `revision`, `CLIENT_HOLDERS_TOO_FEW`,
 * `CLIENT_STORAGE_TOO_FEW`, `CLIENT_BUSY` and `UPGRADE_VOTE_MISSING`. Calls that run at the same time
 * on one client share their requests, and succeed or fail separately.
 */
export async function storeEntries(
  client: Client,
  input: ImportInput,
  keyStore: PackKeyStore,
  {
    spool: newSpool = memorySpool,
    onProgress,
    attempt = (step) => step(),
    ...signed
  }: StoreOptions = {},
): Promise<StoredPack[]> {
  const plan = planPacks(input.entries)
  const { id = client.random.bytes(16), pending: first = 0, revision } = input
  if (first >= plan.length) return []
  const group = groupOf(client, signed)
  const findHolders = () => attempt(() => group.holders(signed.signal))

  /** Everything before the transaction. The keys are on the custodian's disk first. */
  const stage = async (part: number): Promise<RegisterPackArgs> => {
    const holders = await findHolders()
    const spool = newSpool()
    const prepared = await preparePack(input, plan[part]!, spool, client.random)
    const { args, keys, chunkRoots } = prepared
    await attempt(() => keyStore.keepPack(keys, prepared.entries))
    const register = {
      record: args.pack,
      version: PACK_RECEIPT_VERSION,
      sections: [args, ...args.files],
      custodians: [input.custodian],
    }
    const upload = () =>
      attempt(() => uploadRecord(client, { register, chunkRoots }, spool, signed))
    const isSmall = args.files.length === 0 && args.size <= GROUP_LIMITS.blobBytesMax
    const deal = async () => {
      const blob = isSmall ? await spool.get(0, 0) : undefined
      const done = await attempt(() => group.stage(keys, holders, blob, signed.signal))
      const dealing = done.dealing ?? (await dealKeys(client, keys, 1, await findHolders(), signed))
      return { dealing, copies: done.receipts }
    }
    const [{ dealing, copies }, uploaded] = await both(
      deal(),
      isSmall ? Promise.resolve(undefined) : upload(),
    )
    const receipts = uploaded ?? copies ?? (await upload())
    const last = part === plan.length - 1
    return { ...args, revision, import: { id, part, last }, receipts, dealing }
  }

  const stored: StoredPack[] = []
  let sent = plan.slice(0, first).flat().length
  const commit = async (args: RegisterPackArgs): Promise<void> => {
    const entries = plan[args.import.part]!
    const from = { chain: client.chain.id, account: client.signer(signed.account) }
    // Built once, so that a repetition cannot register twice.
    const transaction = buildTransaction(
      { ...from, contract: 'charts', call: 'registerPack', args },
      client,
    )
    const height = await attempt(() => group.commit(transaction, signed.signal))
    stored.push({ pack: args.pack, entries, transaction: transaction.id, height })
    sent += entries.length
    onProgress?.(sent, input.entries.length)
  }

  let staged = await stage(first)
  for (let part = first + 1; part < plan.length; part++) {
    staged = (await both(commit(staged), stage(part)))[1]
  }
  await commit(staged)
  return stored
}

/** As `Promise.all`, but nothing is still running when it throws. */
async function both<A, B>(a: Promise<A>, b: Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([a, b])
  return [await a, await b]
}
