/** The institution's keys for credentials and attestations. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { getSettings, provenRow } from '../../client/features/index.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { credentialKeys, issuerRow } from '../../primitives/calls/credentials.ts'
import { issuerKeys, type IssuerKeys } from '../../privacy/credentials/keys.ts'
import type { GatewayContext } from '../core/context.ts'

const LOCK = 'issuer keys'
const GENERATION = 'generation'

export class Issuer {
  readonly #context: GatewayContext
  #keys: IssuerKeys | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Publishes them unless the ledger has them. Throws `FEATURE_OFF`. */
  async keys(): Promise<IssuerKeys> {
    await getSettings(this.#context.institution.client, 'credentials')
    return this.#context.locks.run(LOCK, async () => (this.#keys ??= await this.#published()))
  }

  /** Ends every credential and attestation that the institution has issued. */
  async replaceKeys(): Promise<void> {
    await this.#context.locks.run(LOCK, async () => {
      // A time, not a count: a gateway that is restored from a backup must not reuse a number.
      await (await this.#context.store<number>('issuer')).put(GENERATION, Date.now())
      this.#keys = undefined
    })
    await this.keys()
  }

  async #published(): Promise<IssuerKeys> {
    const { client, member } = this.#context.institution
    const generation = (await (await this.#context.store<number>('issuer')).get(GENERATION)) ?? 0
    const keys = issuerKeys(this.#context.secret(`issuer ${generation}`))
    const args = {
      credentialKey: keys.credential.publicKey,
      attestationKey: keys.attestation.publicKey,
    }
    const row = await provenRow(client, credentialKeys.issuers(member), issuerRow)
    if (row === undefined || !equalBytes(row.credentialKey, args.credentialKey))
      await sendAndWait(client, { contract: 'credentials', call: 'publish', args })
    return keys
  }
}
