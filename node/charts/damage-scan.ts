/**
 * Finds the packs that cannot be opened, by asking every voter what is on its disk now.
 *
 * The routine checks of shares and blobs may be a day old, which is too old for the decision to give
 * a pack up. A voter that does not answer may still have its part, and is reported as awaited.
 * So is one whose shares still wait in a box.
 */
import { compactions } from '../../contracts/charts/compaction-tables.ts'
import { KeptSlots } from '../../contracts/charts/kept-packs.ts'
import { losses } from '../../contracts/charts/losses.ts'
import { isRetired } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { dealings, packs } from '../../contracts/charts/tables.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { HOLDERS_MAX } from '../../primitives/calls/charts/charts.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, boolean, decode, encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { DamageQuery } from '../../rpc/methods/damage.ts'
import type { DamagedPacks } from '../../rpc/shapes/damage.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import { enrollerOf } from '../records/pack-changes.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { movedTo, nameEntries } from './accepted-losses.ts'

const METHOD = 'pack-holdings'
/** A page checks at most `own` packs, which it looks for among `all` packs of any member. */
const PAGE = { own: 64, all: 1_024 } as const
const ASK_MS = 8_000
/** A voter that did not answer is not asked for this long, or it would delay every page. */
const SILENT_MS = 20_000

const question = array(struct({ pack: fixedBytes(32), dealing: u32 }), { max: PAGE.own })
const holding = struct({
  hasShares: boolean,
  /** The holders for which the node keeps a box of this dealing. */
  boxesFor: array(u32, { max: HOLDERS_MAX }),
  hasBlob: boolean,
  hasFiles: array(boolean, { max: PACK_LIMITS.filesMax }),
})
const answer = array(holding, { max: PAGE.own })
type Question = Infer<typeof question>
type Holding = Infer<typeof holding>

/** Any other error, such as an outage of the bucket, says nothing about what is stored. */
function falseIfGone(error: unknown): false {
  if (/^(?:VAULT_NOT_FOUND|VAULT_DAMAGED|KEY_STORE_DAMAGED)$/.test(errorCode(error) ?? ''))
    return false
  throw error
}

export class DamageScan {
  readonly #parts: Pick<NodeParts, 'config' | 'network' | 'rules'>
  readonly #shares: Pick<ShareStore, 'find'>
  readonly #vault: Pick<VaultService, 'inventory' | 'store'>
  readonly #logger: Logger
  readonly #silentUntil = new Map<number, number>()

  constructor(parts: NodeParts, shares: ShareStore, vault: VaultService, logger: Logger) {
    this.#parts = parts
    this.#shares = shares
    this.#vault = vault
    this.#logger = logger
  }

  start(): void {
    this.#parts.network.sync.handle(METHOD, async (_from, body) =>
      encode(answer, await this.#holdings(decode(question, body))),
    )
  }

  /** One page of the damaged packs that `member` keeps, in the order of their ids. */
  async page(member: number, { after = '', pack }: DamageQuery): Promise<DamagedPacks> {
    const { inventory } = this.#vault
    await inventory.complete(AbortSignal.timeout(ASK_MS))
    if (after === '') this.#silentUntil.clear()
    const { reader, map } = inventory
    const named = pack && toHex(movedTo(reader, fromHex(pack)) ?? fromHex(pack))
    const all = named
      ? [named].filter((id) => map.index.has(id))
      : map.index.packsAfter(after, PAGE.all)
    const own: Uint8Array[] = []
    let next = all[PAGE.all - 1] ?? null
    for (const id of all) {
      if (custodianMember(reader, enrollerOf(reader, fromHex(id))) !== member) continue
      if (own.push(fromHex(id)) < PAGE.own) continue
      next = id
      break
    }
    // The map may still list a pack that a compaction has just replaced.
    const asked = own
      .filter((id) => !isRetired(reader, id))
      .map((id) => ({ pack: id, dealing: reader.get(dealings, id)!.current.number }))
    const { voters } = this.#parts.rules.members
    const answers = await Promise.all(voters.map(({ node }) => this.#ask(node, asked)))
    const items = asked.flatMap((each, at) => {
      const held = answers.flatMap((list) => list?.[at] ?? [])
      const silent = voters.filter((voter, i) => !answers[i]?.[at] && voter.member !== member)
      const boxed = voters.filter(
        ({ node }, i) =>
          answers[i]?.[at]?.hasShares === false &&
          held.some(({ boxesFor }) => boxesFor.includes(node)),
      )
      const awaited = [...silent, ...boxed].map(({ node }) => node)
      return this.#judge(each, held, awaited) ?? []
    })
    return { items, next }
  }

  /** Undefined for a pack that is sound, and that nobody has called lost. */
  #judge(
    { pack, dealing }: Question[number],
    held: readonly Holding[],
    awaited: readonly number[],
  ): DamagedPacks['items'][number] | undefined {
    const { reader } = this.#vault.inventory
    if (isRetired(reader, pack)) return undefined
    const { subject, files } = reader.get(packs, pack)!
    const { number, threshold, holders } = reader.get(dealings, pack)!.current
    const shares = held.filter(({ hasShares }) => hasShares).length
    // If it was dealt again meanwhile, enough holders have just stored their shares.
    const lacksShares = shares < threshold && number === dealing
    const lacksBlob = !held.some(({ hasBlob }) => hasBlob)
    const lostFiles = files.filter((_, at) => !held.some(({ hasFiles }) => hasFiles[at]))
    if (!lacksShares && !lacksBlob && lostFiles.length === 0 && !reader.get(losses, pack)) return
    const slots = new KeptSlots(reader, subject).of(pack)
    const withoutCiphertext = slots.filter(
      (slot) => lacksBlob || lostFiles.some((file) => file.slot === slot),
    )
    const awaitedHolders = awaited.filter((node) => holders.some((each) => each.node === node))
    const wouldSuffice = lacksShares && shares + awaitedHolders.length >= threshold
    const [entries] = nameEntries(reader, subject, [{ pack, slots }])
    return {
      subject: toHex(subject),
      pack: toHex(pack),
      dealing,
      lacksShares,
      withoutCiphertext,
      awaited: withoutCiphertext.length > 0 ? [...awaited] : wouldSuffice ? awaitedHolders : [],
      moved: movedTo(reader, pack) !== undefined,
      undoable: reader.get(compactions, pack)?.state === 'active',
      entries: entries!.map((entry, at) => ({ slot: slots[at]!, ...entry })),
    }
  }

  async #ask(node: number, asked: Question): Promise<readonly Holding[] | undefined> {
    const { config, network } = this.#parts
    if (node === config.node) return this.#holdings(asked)
    if (performance.now() < (this.#silentUntil.get(node) ?? 0)) return undefined
    try {
      const options = { timeoutMs: ASK_MS }
      return decode(
        answer,
        await network.sync.request(node, METHOD, encode(question, asked), options),
      )
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, 'a voter did not say what it holds')
      this.#silentUntil.set(node, performance.now() + SILENT_MS)
      return undefined
    }
  }

  /** The list ends early at a dealing that this node does not know yet. */
  async #holdings(asked: Question): Promise<Holding[]> {
    const { inventory, store } = this.#vault
    const found: Promise<Holding>[] = []
    const look = async (pack: Uint8Array, root: Uint8Array | undefined): Promise<Holding> => {
      const { blob, files } = inventory.reader.get(packs, pack)!
      const own = root && (await this.#shares.find(pack, root).catch(falseIfGone))
      return {
        hasShares: Boolean(own),
        boxesFor: own ? (own.boxes ?? []).map(({ node }) => node) : [],
        hasBlob: await store.verify(blob).then((damaged) => damaged.length === 0, falseIfGone),
        // A file may have gigabytes, so it is not read.
        hasFiles: await Promise.all(files.map((file) => store.has(file.blob).catch(falseIfGone))),
      }
    }
    for (const { pack, dealing } of asked) {
      const current = inventory.reader.get(dealings, pack)?.current
      const isBehind = current === undefined || current.number < dealing
      if (isBehind && !isRetired(inventory.reader, pack)) break
      found.push(
        look(pack, current?.holders.find(({ node }) => node === this.#parts.config.node)?.root),
      )
    }
    return Promise.all(found)
  }
}
