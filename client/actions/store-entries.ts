/**
 * Stores records as packs. For the institution that keeps the chart.
 *
 * The entries of one call become visible together, with the last pack, and only if the chart is
 * still at the revision from which their versions were worked out. Each pack takes these steps:
 *
 * 1. Its entries are encrypted, and the custodian stores their keys. That ends before step 3, so
 *    the custodian can deal the keys of any registered pack again.
 * 2. The nodes store the ciphertext and the key shares, and sign receipts.
 * 3. A transaction puts the pack and the receipts on the ledger.
 *
 * An import of one small pack takes steps 2 and 3 as an item of a round (`send-round.ts`).
 *
 * Packs are registered in order, and the next is staged meanwhile. A retry of step 3 sends the same
 * transaction, so it cannot register a pack twice. After a failure, registered packs stay pending,
 * and the caller can resume with `id` and `pending`. The custodian and the nodes later delete the
 * keys and shares of a pack that was never registered.
 */
import { PACK_RECEIPT_VERSION } from '../../primitives/calls/charts/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import { newcomerOf } from '../../primitives/calls/charts/newcomers.ts'
import type { LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { memorySpool } from '../cipher-spool.ts'
import type { CipherSpool } from '../cipher-spool.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { dealKeys } from '../packs/deal-keys.ts'
import type { Holders, PackKeys } from '../packs/deal-keys.ts'
import { groupOf, type Registered } from '../packs/group-commit.ts'
import { planPacks } from '../packs/plan-packs.ts'
import type { EntryInput } from '../packs/plan-packs.ts'
import { preparePack, type PreparedPack } from '../packs/prepare-pack.ts'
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
  /** The `identity.enrollUnclaimed` that makes `subject`. It joins the round, or else is sent first. */
  readonly enrolment?: Transaction
}

export interface StoreOptions extends SignedOptions {
  /** Makes the spool for one pack's ciphertext. Default: in memory. */
  readonly spool?: () => CipherSpool
  /** Called after each pack, with the entries sent so far. They become visible with the last. */
  readonly onProgress?: (sent: number, total: number) => void
  /** Runs each step that is safe to repeat, so that the caller can retry it. Default: once. */
  readonly attempt?: <T>(step: () => Promise<T>) => Promise<T>
}

interface EncryptedPack extends PreparedPack {
  readonly part: number
  readonly spool: CipherSpool
  /** All its ciphertext, if that is small enough to travel with the shares. */
  readonly blob: Uint8Array | undefined
  /** Resolves once the key store has the keys. */
  readonly kept: Promise<void>
  readonly holders: Holders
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
  const { id = client.random.bytes(16), pending: first = 0, revision, enrolment } = input
  if (first >= plan.length) return []
  const group = groupOf(client, signed)
  const findHolders = () => attempt(() => group.holders(signed.signal))

  const encrypt = async (part: number): Promise<EncryptedPack> => {
    const holders = await findHolders()
    const spool = newSpool()
    const prepared = await preparePack(input, plan[part]!, spool, client.random)
    const { args, keys, entries } = prepared
    const isSmall = args.files.length === 0 && args.size <= GROUP_LIMITS.blobBytesMax
    const blob = isSmall ? await spool.get(0, 0) : undefined
    const kept = attempt(() => keyStore.keepPack(keys, entries))
    if (keyStore.isConcurrent !== true) await kept
    return { ...prepared, part, spool, blob, kept, holders }
  }

  const inRound = async (pack: EncryptedPack): Promise<Registered | undefined> => {
    const { args, keys, blob, kept, holders } = pack
    if (plan.length > 1 || blob === undefined || args.originals.length > 0) return undefined
    if (enrolment && holders.nodes.length < holders.voters.length) return undefined
    const newcomer = enrolment && newcomerOf(enrolment.body)
    const item = { ...args, revision, importId: id, newcomer }
    const registration = { item, keys, blob, kept, signal: signed.signal }
    return (await both(kept, group.register(registration, holders, attempt)))[1]
  }

  /** Everything before the pack's own transaction. */
  const stage = async (pack: EncryptedPack): Promise<RegisterPackArgs> => {
    const { part, args, keys, chunkRoots, spool, blob, kept, holders } = pack
    const register = {
      record: args.pack,
      version: PACK_RECEIPT_VERSION,
      sections: [args, ...args.files],
      custodians: [input.custodian],
    }
    const upload = () =>
      attempt(() => uploadRecord(client, { register, chunkRoots }, spool, signed))
    const deal = async () => {
      const done = await attempt(() => group.stage(keys, holders, blob, signed.signal))
      const dealing = done.dealing ?? (await dealKeys(client, keys, 1, await findHolders(), signed))
      return { dealing, copies: done.receipts }
    }
    const sending = both(deal(), blob ? Promise.resolve(undefined) : upload())
    const [, [{ dealing, copies }, uploaded]] = await both(kept, sending)
    const receipts = uploaded ?? copies ?? (await upload())
    const last = part === plan.length - 1
    return { ...args, revision, import: { id, part, last }, receipts, dealing }
  }

  const stored: StoredPack[] = []
  let sent = plan.slice(0, first).flat().length
  const report = (pack: Uint8Array, part: number, registered: Registered): void => {
    const entries = plan[part]!
    stored.push({ pack, entries, ...registered })
    sent += entries.length
    onProgress?.(sent, input.entries.length)
  }
  const commit = async (args: RegisterPackArgs): Promise<void> => {
    const from = { chain: client.chain.id, account: client.signer(signed.account) }
    // Built once, so that a repetition cannot register twice.
    const transaction = buildTransaction(
      { ...from, contract: 'charts', call: 'registerPack', args },
      client,
    )
    const height = await attempt(() => group.commit(transaction, signed.signal))
    report(args.pack, args.import.part, { transaction: transaction.id, height })
  }

  const firstPack = await encrypt(first)
  const registered = await inRound(firstPack)
  if (registered !== undefined) {
    report(firstPack.args.pack, first, registered)
    return stored
  }
  if (enrolment)
    await both(
      firstPack.kept,
      attempt(() => group.commit(enrolment, signed.signal)),
    )
  let staged = await stage(firstPack)
  for (let part = first + 1; part < plan.length; part++) {
    staged = (await both(commit(staged), encrypt(part).then(stage)))[1]
  }
  await commit(staged)
  return stored
}

/** As `Promise.all`, but nothing is still running when it throws. */
async function both<A, B>(a: Promise<A>, b: Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([a, b])
  return [await a, await b]
}
