/** Fetches the ciphertext that a permit opened, and checks it against the decision. */
import { maybeFromBase64, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { isPackFault } from '../../primitives/custody/pack-fault.ts'
import { verifyServedPack, type ServedEntry } from '../../privacy/packs/pack-format.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidResponse } from '../invalid.ts'
import { bytesOf } from '../hex.ts'
import type { Permit } from './collect-keys.ts'

/** Gathers packs over several attempts, which may go through different nodes. */
export class CiphertextCollection {
  /** In the order of the permit. Undefined for a pack that no node has served yet. */
  readonly packs: (readonly ServedEntry[] | undefined)[]
  /** Another attempt can always help: a member that has a missing blob may come back at any time. */
  readonly mayGrow = true
  readonly #permit: Permit
  #fault: SteleError | undefined

  constructor(permit: Permit) {
    this.#permit = permit
    this.packs = permit.opened.packs.map(() => undefined)
  }

  /** The positions in the permit of the packs that have not been served. */
  get lacking(): number[] {
    return this.packs.flatMap((each, i) => (each === undefined ? i : []))
  }

  /** Keeps all that the node can serve. Throws its error if a pack is still lacking. */
  async collect(client: Client, signed: SignedOptions): Promise<void> {
    try {
      await this.#fetchAndKeep(client, signed, true)
    } catch (error) {
      // An older node does not know `partial`, so it is asked again without.
      if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
      return this.#fetchAndKeep(client, signed, false)
    }
    if (this.lacking.length === 0) return
    this.#fault ??= await this.#findFault(client, signed)
    if (this.lacking.length > 0) throw this.#fault
  }

  /**
   * Finds out why a pack is lacking, by asking without `partial`, which makes a node name the
   * fault. The error of a node that is down may hide it, so there is a general error to fall back
   * on.
   */
  async #findFault(client: Client, signed: SignedOptions): Promise<SteleError> {
    const cause = await this.#fetchAndKeep(client, { ...signed, retries: 0 }, false).catch(
      (error: unknown) => error,
    )
    if (isPackFault(cause)) return cause
    const message = 'no member that answers has the ciphertext of a pack'
    return new SteleError({ code: 'VAULT_NOT_FOUND', message, retryable: true, cause })
  }

  /**
   * Requests the packs from the first lacking one on, and keeps those that verify. With `partial`,
   * a node sends an empty one for a pack that it cannot serve, in place of an error.
   */
  async #fetchAndKeep(client: Client, signed: SignedOptions, partial: boolean): Promise<void> {
    const { opened, part } = this.#permit
    const asked = { request: toHex(opened.request), ...(partial && { partial }) }
    for (let from = this.packs.indexOf(undefined); from >= 0;) {
      const packs = await fetchPacks(client, { ...asked, from }, signed)
      if (packs.length === 0 || from + packs.length > opened.packs.length) {
        throw invalidResponse('packs', 'must be those of the decision')
      }
      for (const [i, bytes] of packs.entries()) {
        if (partial && bytes.length === 0) continue
        this.packs[from + i] ??= verifyServedPack(opened.packs[from + i]!, part, bytes)
      }
      from = this.packs.indexOf(undefined, from + packs.length)
    }
  }
}

async function fetchPacks(
  client: Client,
  params: { readonly request: string; readonly from: number; readonly partial?: true },
  signed: SignedOptions,
): Promise<Uint8Array[]> {
  try {
    const { packs } = await client.callSigned(
      'chart_entries',
      { ...params, encoding: 'base64' },
      signed,
    )
    return packs.map((text) => {
      const bytes = typeof text === 'string' ? maybeFromBase64(text) : undefined
      if (bytes !== undefined) return bytes
      throw invalidResponse('packs', 'must be base64')
    })
  } catch (error) {
    // An older node knows only hex, so it is asked again without `encoding`.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID' || params.partial) throw error
    const { packs } = await client.callSigned('chart_entries', params, signed)
    return packs.map((hex) => bytesOf('packs', hex))
  }
}
