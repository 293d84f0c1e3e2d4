/**
 * The reader's side of a release: collects the holders' shares, checks each, and joins the keys.
 *
 * The reader trusts only the permit and the member set. A Byzantine holder or relaying node can
 * withhold shares, but cannot make the reader join a wrong one:
 *
 * - The dealings that the node reports must have the hashes in the permit.
 * - An answer counts only if its holder signed it for this request and this reader key.
 * - A share counts only if it matches that holder's root in the dealing, and each root counts
 *   once. A node and its replacement have the same.
 *
 * A holder is blamed for wrong shares only under its own signature. A refusal is unsigned, so its
 * code in `faults` is only what the relaying node says.
 *
 * Make one `ShareCollection` for each permit. Call `collect`, and repeat it after a failure while
 * `mayGrow` is true; valid shares are kept. Then `keys` joins the keys of each pack that has
 * enough.
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { EntryPart, OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import {
  dealingHash,
  dealing as dealingSchema,
  HOLDERS_MAX,
} from '../../primitives/calls/charts/charts.ts'
import type { Dealing } from '../../primitives/calls/charts/charts.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcSealedShares } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import { areSharesValid, combineKeys } from '../../privacy/packs/key-shares.ts'
import type { ReleasedShares } from '../../privacy/packs/key-shares.ts'
import { openRelease, shareAnswer, shareAnswerBytes } from '../../privacy/packs/share-messages.ts'
import type { ShareAnswer } from '../../privacy/packs/share-messages.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidResponse } from '../invalid.ts'
import { bytesOf } from '../hex.ts'

/** A holder whose shares were wrong or missing. */
export interface ShareFault {
  readonly node: number
  /** One of `SHARE_FAULT_CODES`, `UNREACHABLE`, or why the node refused. */
  readonly code: string
}

export interface Permit {
  readonly opened: OpenedEvent
  readonly part: EntryPart
  readonly readerKeys: SealKeyPair
}

/** Gathers valid shares over several attempts, which may go through different nodes. */
export class ShareCollection {
  readonly #permit: Permit
  /** For each pack, the valid shares by their root. */
  readonly #validShares: Map<string, ReleasedShares>[]
  readonly #faults = new Map<number, string>()
  /** Holders whose answer is final, valid or not. */
  readonly #finalHolders = new Set<number>()
  /** Holders whose answer had no valid signature in this attempt. */
  readonly #unsignedHolders = new Set<number>()
  #dealings: readonly Dealing[] = []

  constructor(permit: Permit) {
    this.#permit = permit
    this.#validShares = permit.opened.packs.map(() => new Map())
  }

  get faults(): ShareFault[] {
    return [...this.#faults].map(([node, code]) => ({ node, code })).sort((a, b) => a.node - b.node)
  }

  /** The positions in the permit of the packs that lack shares. */
  get lacking(): number[] {
    return this.#validShares.flatMap(({ size }, i) => (size < this.#thresholdOf(i) ? i : []))
  }

  /** Whether the holders that have yet to answer could complete a pack that lacks shares. */
  get mayGrow(): boolean {
    return this.lacking.some((i) => {
      const dealing = this.#dealings[i]
      // Before the dealings are known, any holder may still answer.
      if (dealing === undefined) return true
      const awaited = dealing.holders.filter(({ node }) => !this.#finalHolders.has(node))
      return this.#validShares[i]!.size + awaited.length >= this.#thresholdOf(i)
    })
  }

  /** Asks for the shares that are lacking. Throws `CLIENT_SHARES_TOO_FEW`, or what the node throws. */
  async collect(client: Client, signed: SignedOptions): Promise<void> {
    const request = toHex(this.#permit.opened.request)
    this.#unsignedHolders.clear()
    // The node stops at the first answers that seem enough. If one is wrong, it is asked again
    // without the holders that have answered, until a request brings no new answer.
    let answeredBefore: number | undefined
    while (this.lacking.length > 0) {
      const without = [...new Set([...this.#finalHolders, ...this.#unsignedHolders])]
      if (without.length === answeredBefore || without.length > HOLDERS_MAX) break
      answeredBefore = without.length
      await this.#recordResponse(
        client,
        await client.callSigned('chart_shares', { request, without }, signed),
      )
    }
    const [firstLacking] = this.lacking
    if (firstLacking !== undefined) {
      const shortfall = {
        answered: this.#validShares[firstLacking]!.size,
        needed: this.#thresholdOf(firstLacking),
      }
      throw clientError('CLIENT_SHARES_TOO_FEW', {
        retryable: true,
        details: { request, ...shortfall, faults: this.faults },
      })
    }
  }

  /** The keys of each pack, or undefined where shares are lacking. */
  keys(): Promise<(Uint8Array[] | undefined)[]> {
    return Promise.all(
      this.#validShares.map(async (shares, i) =>
        shares.size < this.#thresholdOf(i)
          ? undefined
          : combineKeys([...shares.values()].slice(0, this.#thresholdOf(i))),
      ),
    )
  }

  /**
   * How many shares give a pack's keys. It is 1 until the dealings are known, so that all packs
   * lack some.
   */
  #thresholdOf(pack: number): number {
    return this.#dealings[pack]?.threshold ?? 1
  }

  /** Checks a node's dealings against the permit, then records its refusals and answers. */
  async #recordResponse(
    client: Client,
    { dealings, answers, refusals }: RpcSealedShares,
  ): Promise<void> {
    const { packs } = this.#permit.opened
    const reported = dealings.map((hex) => decode(dealingSchema, bytesOf('dealings', hex)))
    const matchesPermit =
      reported.length === packs.length &&
      reported.every((each, i) => equalBytes(dealingHash(each), packs[i]!.dealing))
    if (!matchesPermit) throw invalidResponse('dealings', 'must be those of the decision')
    this.#dealings = reported
    for (const { node, code } of refusals)
      if (!this.#finalHolders.has(node)) this.#faults.set(node, code)
    await Promise.all(
      answers.map((hex) =>
        this.#recordAnswer(client, decode(shareAnswer, bytesOf('answers', hex))),
      ),
    )
  }

  /** Verifies one holder's answer, and keeps its valid shares or records its fault. */
  async #recordAnswer({ chain }: Client, { node, sealed, signature }: ShareAnswer): Promise<void> {
    const { opened, part, readerKeys } = this.#permit
    const releaseContext = {
      chain: chain.id,
      request: opened.request,
      readerKey: readerKeys.publicKey,
      node,
    }
    const voter = chain.periods
      .flatMap(({ set }) => set.voters)
      .findLast((each) => each.node === node)
    // Without the holder's signature, a fault may be that of the node that passed the answer on.
    const isSigned =
      voter !== undefined &&
      verify(voter.attestationKey, shareAnswerBytes(releaseContext, sealed), signature)
    if (!isSigned) {
      this.#faults.set(node, 'SHARE_UNSIGNED')
      this.#unsignedHolders.add(node)
      return
    }
    this.#finalHolders.add(node)
    this.#faults.delete(node)
    const released = await openRelease(readerKeys.secretKey, releaseContext, sealed).catch(
      (error: unknown) => {
        if (errorCode(error) === undefined) throw error
        this.#faults.set(node, 'SHARE_WRONG')
      },
    )
    if (released === undefined) return
    opened.packs.forEach((pack, i) => {
      const shares = released[i]
      const dealing = this.#dealings[i]!
      const root = dealing.holders.find((holder) => holder.node === node)?.root
      if (shares === undefined || shares === null) {
        if (root !== undefined && !this.#faults.has(node)) this.#faults.set(node, 'SHARE_MISSING')
      } else if (areSharesValid(pack, dealing, node, part, shares))
        this.#validShares[i]!.set(toHex(root!), shares)
      else this.#faults.set(node, 'SHARE_WRONG')
    })
  }
}
