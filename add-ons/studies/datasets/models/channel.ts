/**
 * What the sites of a model say to each other. The researcher's gateway carries the messages, and
 * can neither read nor change them.
 *
 * - Each site begins with a fresh key that exists only in memory. Masks depend on these keys and on
 *   all earlier messages, so no mask is used twice, even after a restart.
 * - Each message is signed for the hash of all earlier ones. A message that was changed, replayed
 *   or left out ends the session, as does a site that tells its peers different things.
 * - A message is encrypted for the other sites, so only they can add up the masked shares.
 */
import { equalBytes, u32Bytes } from '../../../../primitives/bytes.ts'
import {
  array,
  bytes,
  decode,
  encode,
  fixedBytes,
  struct,
  u64,
} from '../../../../primitives/codec.ts'
import type { Schema } from '../../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../../primitives/error.ts'
import { hash, sha256 } from '../../../../primitives/hash.ts'
import type { Random } from '../../../../primitives/ports.ts'
import type { Signer } from '../../../../primitives/signature.ts'
import { fromFixedPoint, toFixedPoint } from '../../../../privacy/dp/fixed-point.ts'
import { maskCells, sumShares, type MaskParties } from '../../../../privacy/dp/masks.ts'
import { sharedSecret, veilBytes } from '../../../../privacy/masks.ts'
import { createSealKeyPair } from '../../../../privacy/seal.ts'
import {
  openMessage,
  sealMessage,
  type JointPlace,
} from '../../../../datasets/federated/joint-messages.ts'

/** A body, and its hash as a signed message of a joint session. */
export interface Message {
  readonly body: Uint8Array
  readonly signed: Uint8Array
}

/** Yields this site's message, and is resumed with those of all sites, in their order. */
export type Exchange<T> = Generator<Message, T, readonly Message[]>

export interface Party {
  readonly chain: Uint8Array
  readonly request: Uint8Array
  readonly member: number
  readonly signer: Signer
  /** All sites, ascending, with the signing keys that the ledger has for them. */
  readonly sites: readonly { readonly member: number; readonly keys: readonly Uint8Array[] }[]
  readonly random: Random
}

const BYTES_MAX = 32 * 1024 * 1024
const bytes32 = fixedBytes(32)
const share = array(u64, { max: BYTES_MAX / 8 })
/** `keys` has the key of `content` once for each site. */
const box = struct({ keys: array(bytes32, { max: 64 }), content: bytes({ max: BYTES_MAX }) })

const forged = (cause?: unknown): SteleError =>
  new SteleError({
    code: 'JOINT_FORGED',
    message: "a site's message is missing, malformed or not signed for this round",
    cause,
  })

function read<T>(schema: Schema<T>, source: Uint8Array): T {
  try {
    return decode(schema, source, { maxBytes: BYTES_MAX })
  } catch (error) {
    throw errorCode(error)?.startsWith('CODEC_') === true ? forged(error) : error
  }
}

export class Channel {
  readonly #party: Party
  readonly #position: number
  #transcript: Uint8Array
  #sequence = 0
  #masks!: MaskParties
  #secrets: Uint8Array[] = []

  private constructor(party: Party) {
    this.#party = party
    this.#position = party.sites.findIndex(({ member }) => member === party.member)
    this.#transcript = hash('joint-session', party.request)
  }

  /** This site's number. */
  get member(): number {
    return this.#party.member
  }

  static *open(party: Party): Exchange<Channel> {
    const channel = new Channel(party)
    const { secretKey, publicKey } = createSealKeyPair(party.random)
    const keys = yield* channel.#publish(new Uint8Array(publicKey))
    const others = party.sites.map(({ member }, at) => ({ member, publicKey: keys[at]! }))
    channel.#masks = { member: party.member, secretKey, others }
    channel.#secrets = keys.map((key) => sharedSecret(secretKey, key))
    return channel
  }

  /** Adds up the values of all sites. A site learns the totals, and no other site's values. */
  *sum(values: readonly number[]): Exchange<number[]> {
    const context = { chain: this.#party.chain, answer: this.#transcript }
    const own = maskCells(toFixedPoint(values), this.#masks, context)
    const shares = yield* this.tell(share, own)
    if (shares.some(({ length }) => length !== own.length)) throw forged()
    return fromFixedPoint(sumShares(shares))
  }

  /** Tells the other sites a value, and returns what each site told. */
  *tell<T>(schema: Schema<T>, value: T): Exchange<T[]> {
    const session = this.#transcript
    const key = this.#party.random.bytes(32)
    // The sender's position gives the two directions of a pair different key streams.
    const keys = this.#secrets.map((secret) => veilBytes(secret, session, this.#position, key))
    const content = veilBytes(key, session, 0, encode(schema, value))
    const bodies = yield* this.#publish(encode(box, { keys, content }))
    return bodies.map((body, sender) => {
      const sent = read(box, body)
      if (sent.keys.length !== keys.length) throw forged()
      const sendersKey = veilBytes(
        this.#secrets[sender]!,
        session,
        sender,
        sent.keys[this.#position]!,
      )
      return read(schema, veilBytes(sendersKey, session, 0, sent.content))
    })
  }

  *#publish(body: Uint8Array): Exchange<Uint8Array[]> {
    const { chain, member, signer, sites } = this.#party
    const sequence = this.#sequence++
    const placeOf = (sender: number): JointPlace => ({
      chain,
      request: this.#transcript,
      member: sender,
      sequence,
    })
    const messages = yield {
      body,
      signed: sealMessage(placeOf(member), sha256(body), signer, bytes32),
    }
    // This site's key of an earlier session is signed too, and must not replace the fresh one.
    if (messages.length !== sites.length || !equalBytes(messages[this.#position]!.body, body))
      throw forged()
    const digests = sites.map((site, at) => {
      const digest = openMessage(placeOf(site.member), messages[at]!.signed, site.keys, bytes32)
      if (digest === undefined || !equalBytes(digest, sha256(messages[at]!.body))) throw forged()
      return digest
    })
    this.#transcript = hash('joint-session', this.#transcript, u32Bytes(sequence), ...digests)
    return messages.map((message) => message.body)
  }
}
