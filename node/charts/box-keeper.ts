/** This node as a keeper of boxes: the sealed shares of holders that were away from a dealing. */
import { isRetired } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { dealings } from '../../contracts/charts/tables.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { eraseFromBox } from '../../privacy/packs/share-box.ts'
import type { BoxOffer, ShareBox } from '../../privacy/packs/share-box.ts'
import type { HeldPack, HeldSet } from '../../vault/shares/held-pack.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { dealingByNumber, refusal, rootIn } from './share-holder.ts'

type KeeperParts = Pick<NodeParts, 'config' | 'executor' | 'rules' | 'world'>

/** A box of a dealing that is on the ledger. */
export interface DueBox {
  readonly pack: Uint8Array
  readonly number: number
  readonly box: ShareBox
}

/** Returns `held` itself if no box goes, so that nothing is written. */
function withoutBoxes(held: HeldPack, goes: (own: HeldSet, box: ShareBox) => boolean): HeldPack {
  if (!held.sets.some((own) => own.boxes?.some((box) => goes(own, box)))) return held
  const sets = held.sets.map((own) => ({
    ...own,
    boxes: (own.boxes ?? []).filter((box) => !goes(own, box)),
  }))
  return { ...held, sets }
}

export class BoxKeeper {
  readonly #parts: KeeperParts
  readonly #store: ShareStore

  constructor(parts: KeeperParts, store: ShareStore) {
    this.#parts = parts
    this.#store = store
  }

  /** Stores a box that the node of `member` sent. On disk when this returns. Throws `SHARES_REFUSED`. */
  keep(member: number, { pack, dealing, box }: BoxOffer): Promise<void> {
    const { config, executor, world } = this.#parts
    const root = rootIn(dealing, config.node)
    return this.#store.update(pack, (held) => {
      const own = root && held?.sets.find(({ roots }) => equalBytes(roots.root, root))
      if (held === undefined || own === undefined)
        throw refusal(pack, 'this node holds no shares of the dealing')
      const reader = readerOf(executor.tip.layer ?? world.view())
      const enroller = readAccount(reader, held.subject)?.member
      if (enroller === undefined || custodianMember(reader, enroller) !== member)
        throw refusal(pack, 'the sender does not keep the chart of this pack')
      if (box.node === config.node || !this.#isForVoter(box))
        throw refusal(pack, "the box is not sealed to another voter's present key")
      const { boxes = [] } = own
      // The first box stays, so that a stolen operator key cannot replace it with a useless one.
      if (boxes.some(({ node }) => node === box.node)) return held
      const keeping = { ...own, boxes: [...boxes, eraseFromBox(box, own.set)] }
      return { ...held, sets: held.sets.map((each) => (each === own ? keeping : each)) }
    })
  }

  /** The boxes of a pack that `node` can take now. Deletes those that nobody will ever take. */
  async due(pack: Uint8Array, node: number): Promise<DueBox[]> {
    let due: DueBox[] = []
    await this.#store.update(pack, (held) => {
      // A crash can leave a row in the index without its box.
      if (!held?.sets.some(({ boxes }) => boxes?.some((box) => box.node === node))) {
        this.#store.index.setBoxes(pack, held?.sets ?? [])
        return held
      }
      const left = withoutBoxes(held, (own, box) => this.#stateOf(own, box) === 'void')
      due = left.sets.flatMap((own) =>
        (own.boxes ?? [])
          .filter((box) => box.node === node && this.#stateOf(own, box) === 'due')
          .map((box) => ({ pack, number: own.set.number, box })),
      )
      return left
    })
    return due
  }

  /** Call it once the holder has the shares on disk. */
  forget({ pack, box: { header } }: DueBox): Promise<void> {
    return this.#store.update(
      pack,
      (held) => held && withoutBoxes(held, (_, box) => equalBytes(box.header, header)),
    )
  }

  /** By the committed state. A dealing that it does not have yet may still come. */
  #stateOf({ set: { pack, number }, roots }: HeldSet, box: ShareBox): 'early' | 'due' | 'void' {
    const reader = readerOf(this.#parts.world.view())
    if (isRetired(reader, pack)) return 'void'
    if ((reader.get(dealings, pack)?.current.number ?? 0) < number) return 'early'
    const dealing = dealingByNumber(reader, pack, number)
    const root = rootIn(dealing, this.#parts.config.node)
    const isNamed = root && equalBytes(root, roots.root) && rootIn(dealing, box.node)
    return isNamed && this.#isForVoter(box) ? 'due' : 'void'
  }

  /** The node that a planned change brings in counts as a voter. */
  #isForVoter({ node, attestationKey }: ShareBox): boolean {
    const { members, plan } = this.#parts.rules
    return [...members.voters, plan?.incoming].some(
      (voter) => voter?.node === node && equalBytes(voter.attestationKey, attestationKey),
    )
  }
}
