/**
 * Reports a client's new key, secret or key address to the ledger, for trails and alerts.
 *
 * It compares what authenticates a client now with what did when it last looked, so it does not
 * matter how the change came: by an administrator, the configuration, a key file or a key server.
 * Every authentication waits for the report, so no new key is used before the ledger knows of it.
 */
import type { KeyObject } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { CLIENT_KEYS_PROTOCOL } from '../../primitives/protocol.ts'
import { Clients, profileIdOf, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { callersOf, enrolCaller, wasEnrolled } from './enrolled.ts'
import { fingerprintOf, fingerprintCredentials, hasKeysAtUrl } from './key-fingerprints.ts'

interface KnownCredentials {
  /** The fingerprints of the client's settings and files. */
  readonly stated: readonly string[]
  /** The keys at its URL that have signed an assertion, oldest first. */
  readonly used: readonly string[]
  /** A change has yet to reach the ledger. */
  readonly isUnreported: boolean
}

const USED_MAX = 16
const SEEN_BYTES_MAX = 1024 * 1024
const LOOK_MS = 60_000

/**
 * Updates what was seen of a client, and flags a new credential for reporting. A client's first
 * keys are not new, and neither is the first key that its URL serves.
 */
function mergeCredentials(
  before: KnownCredentials | undefined,
  stated: string[],
  keyFromUrl: string | undefined,
): KnownCredentials {
  const isChanged = before !== undefined && stated.some((each) => !before.stated.includes(each))
  // New settings may name another URL, so the list of its keys starts again.
  const used = before === undefined || isChanged ? [] : before.used
  const isUnknown = keyFromUrl !== undefined && !used.includes(keyFromUrl)
  const isFurtherKeyAtUrl = isUnknown && used.length > 0
  return {
    stated,
    used: isUnknown ? [...used, keyFromUrl].slice(-USED_MAX) : used,
    isUnreported: before?.isUnreported === true || isChanged || isFurtherKeyAtUrl,
  }
}

export class NewKeys {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Finds the changes that nobody has used yet, and repeats the reports that failed. */
  start(): void {
    this.#context.every("looking for clients' new keys", LOOK_MS, async () => {
      for (const { id } of this.#context.service(Clients).all()) await this.tryToReport(id)
    })
  }

  /**
   * Reports a client's new keys. A failure is only logged, as its next authentication tries again.
   */
  async tryToReport(id: string): Promise<void> {
    const { logger, signal } = this.#context
    const client = this.#context.service(Clients).get(id)
    if (client === undefined || signal.aborted) return
    await this.report(client).catch((error: unknown) =>
      logger.warn({ client: id, code: errorCode(error) }, "a client's keys could not be reported"),
    )
  }

  /**
   * Reports a client's credentials if any is new, and throws if that fails. `key` is the one that
   * has just verified an assertion.
   */
  async report(client: ClientConfig, key?: KeyObject): Promise<void> {
    const { config, logger } = this.#context
    const store = await this.#context.store<KnownCredentials>('client-keys', {
      ...NO_PATIENTS,
      bytesMax: SEEN_BYTES_MAX,
    })
    await store.exclusive(client.id, async () => {
      const stated = fingerprintCredentials(config, client)
      const signingFingerprint = key && fingerprintOf(key)
      const usesKeyUrl = hasKeysAtUrl(client)
      // A key file may have been changed back since it verified the assertion, so the key that
      // signed is counted too.
      if (signingFingerprint && !usesKeyUrl && !stated.includes(signingFingerprint))
        stated.push(signingFingerprint)
      const before = await store.get(client.id)
      const credentials = mergeCredentials(
        before,
        stated,
        usesKeyUrl ? signingFingerprint : undefined,
      )
      if (!isDeepStrictEqual(credentials, before)) {
        await store.put(client.id, credentials)
        if (credentials.isUnreported) logger.info({ client: client.id }, 'a client has a new key')
      }
      if (!credentials.isUnreported) return
      const isReported = await this.#send(client)
      if (isReported) await store.put(client.id, { ...credentials, isUnreported: false })
    })
  }

  /**
   * Sends the report. Returns false if it must wait until the members vote for a newer protocol.
   */
  async #send(client: ClientConfig): Promise<boolean> {
    const { institution, signal } = this.#context
    const accounts = await this.#findAccounts(client)
    if (accounts.length === 0) return true
    const { protocol = 1 } = await institution.client.call('node_info', {}, { signal })
    if (protocol < CLIENT_KEYS_PROTOCOL) return false
    for (const account of accounts) {
      const call = { contract: 'identity', call: 'reportClientKey', args: { account } } as const
      await sendAndWait(institution.client, call, { signal })
    }
    return true
  }

  /**
   * Finds the client's own account, and the one that patients' approvals name. A client without an
   * account holds no consent, and so needs no report.
   */
  async #findAccounts({ id: client, name, role, readBack }: ClientConfig): Promise<Uint8Array[]> {
    const context = this.#context
    const callers = await callersOf(context)
    const ids = [profileIdOf(client), `application ${client}`]
    const stored = await Promise.all(ids.map((id) => callers.get(id)))
    const accounts = stored.flatMap((each) => (each?.account ? [fromHex(each.account)] : []))
    if (accounts.length > 0) return accounts
    // A restored backup can lack an account that the custodian or the network remembers.
    for (const id of ids) {
      if (!(await wasEnrolled(context, id))) continue
      const profile = { id, kind: 'service', name, role, readBack } as const
      accounts.push((await enrolCaller(context, profile)).account)
    }
    return accounts
  }
}
