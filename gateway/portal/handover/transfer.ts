/** Sends a leaving member's parcels to the successor's gateway, in batches that are safe to repeat. */
import { Type } from 'typebox'
import { Value } from 'typebox/value'
import { callPortalSigned } from '../../../client/gateway/call.ts'
import type { HandoverProgress } from '../../../custodian-api/messages/handover-report.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { portalOf } from '../../core/addresses.ts'
import type { GatewayContext } from '../../core/context.ts'
import { erasedAmong } from '../../core/contract-calls.ts'
import { hex32 } from '../../core/schemas.ts'
import { Signatures } from '../../core/signatures.ts'
import { createPacker, listAccounts } from './packing.ts'
import { BATCH, KEY_METHOD, sealBatch, type Parcel } from '../parcels/parcel.ts'

const ACCOUNTS_AT_ONCE = 128
const signedKey = Type.Object({ key: hex32, signature: Type.String({ maxLength: 1024 }) })

export interface Departure {
  /** In hex. */
  readonly proposal: string
  readonly successor: number
}

/** The successor's gateway did not take the data. */
export class SuccessorFault extends Error {
  readonly state: HandoverProgress['state']

  constructor(cause: unknown) {
    super("the successor's gateway did not take the handover", { cause })
    const code = errorCode(cause)
    if (code === 'CLIENT_UNREACHABLE') this.state = 'unreachable'
    else this.state = code === 'GATEWAY_NOT_FOUND' ? 'outdated' : 'refused'
  }
}

export class Transfer {
  readonly departure: Departure
  /** How much has passed, in steps of ten. */
  percent = 0
  readonly #context: GatewayContext
  /** The successor's key. It changes with each start of that gateway, whose data may then be older. */
  #key: string | undefined
  /** The accounts that the holder of `#key` has stored. */
  readonly #sent = new Set<string>()
  /** The key whose holder has stored everything. */
  #completeKey: string | undefined

  constructor(context: GatewayContext, departure: Departure) {
    this.#context = context
    this.departure = departure
  }

  /** Sends what is left. It awaits `freeze` before it reads the data. Throws `SuccessorFault`. */
  async run(freeze: () => Promise<void>): Promise<void> {
    const context = this.#context
    // A successor that cannot take the data must not cost the patients their portal meanwhile.
    // Without any data, the departure does not need the successor's gateway at all.
    let key = (await this.#hasData()) ? await this.#fetchKey() : undefined
    await freeze()
    const accounts = new Set<string>()
    for await (const account of listAccounts(context)) accounts.add(account)
    if (accounts.size === 0) return
    key ??= await this.#fetchKey()
    const unsent = [...accounts].filter((account) => !this.#sent.has(account))
    for await (const parcels of this.#pack(unsent)) {
      const { proposal } = this.departure
      const chain = context.institution.client.chain.id
      const sealed = await sealBatch({ chain, proposal }, fromHex(key), parcels)
      await this.#call('departure_put', { proposal, sealed })
      for (const { account } of parcels) this.#sent.add(account)
      this.percent = 10 * Math.floor((10 * this.#sent.size) / accounts.size)
    }
    this.#completeKey = key
  }

  /** Whether the successor's gateway is known to have everything still. Throws `SuccessorFault`. */
  async isStillHeld(): Promise<boolean> {
    return !(await this.#hasData()) || (await this.#fetchKey()) === this.#completeKey
  }

  async #hasData(): Promise<boolean> {
    for await (const _ of listAccounts(this.#context)) return true
    return false
  }

  /** Yields batches for those of the accounts that are not erased. */
  async *#pack(accounts: readonly string[]): AsyncGenerator<Parcel[]> {
    const pack = await createPacker(this.#context)
    for (let start = 0; start < accounts.length; start += ACCOUNTS_AT_ONCE) {
      const some = accounts.slice(start, start + ACCOUNTS_AT_ONCE)
      const erased = await erasedAmong(this.#context, some)
      let batch: Parcel[] = []
      let bytes = 0
      for (const account of some.filter((each) => !erased.has(each))) {
        const parcel = await pack(account)
        batch.push(parcel)
        bytes += JSON.stringify(parcel).length
        if (bytes < BATCH.bytes) continue
        yield batch
        batch = []
        bytes = 0
      }
      if (batch.length > 0) yield batch
    }
  }

  /** Fetches the key to encrypt to, and requires that the ledger's successor has signed it. */
  async #fetchKey(): Promise<string> {
    const { proposal, successor } = this.departure
    const answer = await this.#call('departure_open', { proposal })
    if (!Value.Check(signedKey, answer)) throw new SuccessorFault(undefined)
    const { key, signature } = answer
    const signer = await this.#context
      .service(Signatures)
      .verify(signature, KEY_METHOD, { proposal, key })
      .catch((error: unknown) => {
        throw errorCode(error) === 'GATEWAY_UNAUTHENTICATED' ? new SuccessorFault(error) : error
      })
    if (signer.kind !== 'institution' || signer.member !== successor)
      throw new SuccessorFault(undefined)
    if (key !== this.#key) {
      this.#sent.clear()
      this.percent = 0
    }
    this.#key = key
    return key
  }

  async #call(method: string, params: object): Promise<unknown> {
    const { institution, signal, term } = this.#context
    term?.require()
    const at = portalOf(this.#context, this.departure.successor)
    try {
      return await callPortalSigned(institution.client, at, method, params, { signal })
    } catch (error) {
      signal.throwIfAborted()
      throw new SuccessorFault(error)
    }
  }
}
