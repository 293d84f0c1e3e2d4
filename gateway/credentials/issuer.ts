/**
 * The institution's keys for credentials and attestations.
 *
 * They are derived from the gateway's key and a stored generation, so a new generation replaces
 * them.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { getSettings, provenRow } from '../../client/features/index.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { credentialKeys, issuerRow } from '../../primitives/calls/credentials.ts'
import { issuerKeys, type IssuerKeys } from '../../privacy/credentials/keys.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'

const LOCK = 'issuer keys'
const GENERATION = 'generation'

export class Issuer {
  readonly #context: GatewayContext
  #keys: IssuerKeys | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Returns the issuer's keys, and publishes them unless the ledger has them. Throws `FEATURE_OFF`.
   */
  async keys(): Promise<IssuerKeys> {
    await getSettings(this.#context.institution.client, 'credentials')
    return this.#context.locks.run(LOCK, async () => {
      this.#keys ??= await this.#deriveAndPublish()
      return this.#keys
    })
  }

  /** Ends every credential and attestation that the institution has issued. */
  async replaceKeys(): Promise<void> {
    await this.#context.locks.run(LOCK, async () => {
      // A time, not a count: a gateway that is restored from a backup must not reuse a number.
      const store = await this.#context.store<number>('issuer', NO_PATIENTS)
      await store.put(GENERATION, Date.now())
      this.#keys = undefined
    })
    await this.keys()
  }

  async #deriveAndPublish(): Promise<IssuerKeys> {
    const { client, member } = this.#context.institution
    const store = await this.#context.store<number>('issuer', NO_PATIENTS)
    const storedKeys = async () =>
      issuerKeys(this.#context.secret(`issuer ${(await store.get(GENERATION)) ?? 0}`))
    let keys = await storedKeys()
    const row = await provenRow(client, credentialKeys.issuers(member), issuerRow)
    if (row !== undefined) {
      if (equalBytes(row.credentialKey, keys.credential.publicKey)) return keys
      // After a restore the stored keys may be replaced ones, whose credentials must stay ended, so
      // we publish new keys instead.
      await store.put(GENERATION, Date.now())
      keys = await storedKeys()
    }
    const args = {
      credentialKey: keys.credential.publicKey,
      attestationKey: keys.attestation.publicKey,
    }
    await sendAndWait(client, { contract: 'credentials', call: 'publish', args })
    return keys
  }
}
