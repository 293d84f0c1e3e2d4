import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { toHex } from '../primitives/bytes.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import { noMetrics } from '../primitives/ports.ts'
import type { Logger, MetricsRegister } from '../primitives/ports.ts'
import { chainFromGenesis } from '../client/chain.ts'
import { createClient } from '../client/create-client.ts'
import type { Client } from '../client/create-client.ts'
import { institutionAccount } from '../client/account.ts'
import { followMembers } from '../client/actions/follow-members.ts'
import { getStateProof } from '../client/actions/get-state-proof.ts'
import { provenSections } from '../client/actions/read-record.ts'
import type { Transport } from '../client/transports/transport.ts'
import type { Genesis } from '../primitives/genesis.ts'
import { sectionStateKey } from '../primitives/state-key.ts'
import { takeLock } from '../host/lock.ts'
import { systemRandom } from '../host/system.ts'
import { Tasks } from '../host/tasks.ts'
import type { CustodianConfig } from '../custodian-api/config/config.ts'
import { CustodianCursor } from './release/cursor.ts'
import type { HealthCheck } from '../institution/core/health-checks.ts'
import { createCustodianMetrics } from './health/metrics.ts'
import type { CustodianAddOn } from './server/add-on.ts'
import { dispatcher } from './server/dispatch.ts'
import { HANDLERS } from './server/handlers.ts'
import { CustodianDoor } from './server/socket-server.ts'
import { CustodianFollower } from './release/permit-follower.ts'
import { sizeLogCache } from '../client/charts/log-cache.ts'
import { logCacheBytes } from '../institution/charts/log-cache-size.ts'
import { shareRows } from '../institution/charts/row-rounds.ts'
import { nodeTransports } from '../institution/core/node-transports.ts'
import { requireNoOther } from './server/standby.ts'
import { provenVerdict } from './release/permit-proof.ts'
import { CustodianKeys } from './stores/master-key.ts'
import type { ReleaseNode } from './release/key-release.ts'
import type { OperatorKeys } from '../keystore/keys.ts'
import { checkReadiness } from './readiness.ts'
import { createServices, type Services } from './services.ts'

/** Time for one call to the node, beyond the waiting that the call itself asks for; ms. */
const CALL_MS = 10_000

export interface CustodianSettings {
  readonly config: CustodianConfig
  readonly genesis: Genesis
  readonly operator: OperatorKeys
  readonly masterKey: Uint8Array
}

/**
 * The key-holding process of one institution: keeps data keys, follows final permits, releases each key only after the quorum check of DESIGN §5.13.
 * It trusts genesis and its own clock; its node is believed only where proofs and signed heads do not reach.
 */
export class Custodian {
  readonly #settings: CustodianSettings
  readonly #logger: Logger
  readonly #keys: CustodianKeys
  readonly #services: Services
  readonly #door: CustodianDoor
  readonly #follower: CustodianFollower
  readonly #transport: Transport
  readonly #client: Client
  readonly #show: ReturnType<typeof createCustodianMetrics>
  readonly #tasks: Tasks
  #unlock: (() => Promise<void>) | undefined

  constructor(settings: CustodianSettings, { logger, addOns = [], metrics = noMetrics, transport = nodeTransports([settings.config.rpc], settings.config)[0]! }: { readonly logger: Logger; readonly addOns?: readonly CustodianAddOn[]; readonly metrics?: MetricsRegister; readonly transport?: Transport }) {
    const { config, genesis, operator, masterKey } = settings
    const chain = chainFromGenesis(genesis)
    const account = institutionAccount(chain.id, config.member, operator.sign, operator.seal)
    const client = createClient({ transport, chain, account, random: systemRandom })
    shareRows(client)
    sizeLogCache(client, logCacheBytes('custodian'))
    const { signal } = this.#tasks = new Tasks(logger)
    this.#settings = settings
    this.#logger = logger
    this.#transport = transport
    this.#keys = new CustodianKeys({ directory: config.dataDir, signal }, masterKey)
    this.#client = client
    this.#show = createCustodianMetrics(metrics)
    const services = this.#services = createServices({ config, masterKey, client, keys: this.#keys, addOns, logger, signal }, (request) => this.#door.respond(request))
    const dispatch = dispatcher(HANDLERS, { ...services, isRegistered: (record, version) => isRegistered(client, record, version) })
    this.#door = new CustodianDoor({ socket: config.socket, access: config.socketAccess, listen: config.listen }, { dispatch, logger })
    this.#follower = new CustodianFollower({ waitMs: config.waitMs, retryMs: config.retryMs }, {
      chain, logger, followMembers: () => followMembers(client), cursor: new CustodianCursor(join(config.dataDir, 'cursor')),
      feed: (after, limit, waitMs, signal) => client.callSigned('access_permits', { afterHeight: after.height, afterPosition: after.position, limit, waitMs }, { signal, timeoutMs: waitMs + CALL_MS, retries: 0 }).catch((cause: unknown) => {
        // Genesis cannot tell: the institution may have joined later, or have other keys since.
        if (errorCode(cause) !== 'RPC_UNAUTHENTICATED') throw cause
        throw new SteleError({ code: 'CUSTODIAN_NOT_OPERATOR', message: 'the ledger does not name this operator key for this member', details: { member: config.member }, cause })
      }),
      release: { chain, node: releaseNode(client), keys: { get: (of, section) => services.erasuresApplied().then(() => this.#keys.sections.get(of, section)) }, random: { bytes: (length) => new Uint8Array(randomBytes(length)) }, nowMs: () => Date.now() },
    })
  }

  get client(): Client {
    return this.#client
  }

  /** Resolves when the door is open and permits are followed; the node need not be up yet. `LEDGER_LOCKED` when another process uses the folder. */
  async start(): Promise<{ readonly socket: string }> {
    const { config } = this.#settings
    if (this.#unlock !== undefined) return { socket: config.socket }
    await requireNoOther(config)
    await mkdir(config.dataDir, { recursive: true, mode: 0o700 })
    this.#unlock ??= await takeLock(join(config.dataDir, 'lock'))
    try {
      await this.#keys.start()
      this.#tasks.repeat(this.#services.lookups)
      await this.#services.open()
      await this.#door.start()
      await this.#follower.start()
      this.#tasks.repeat(...this.#services.background)
    } catch (error) {
      await this.stop() // An open door would keep the process alive, which then looks sound and releases nothing.
      throw error
    }
    this.#logger.info({ rpc: config.rpc, socket: config.socket }, 'custodian started')
    return { socket: config.socket }
  }

  /** The checks of /readyz; it also updates the metrics. The first call starts the comparison of the keys with the ledger. */
  async health(): Promise<HealthCheck[]> {
    this.#tasks.repeat(...this.#services.keyCheck.background)
    return checkReadiness(this.#services, (readings) => this.#show({ ...readings, counts: this.#follower.counts }))
  }

  async stop(): Promise<void> {
    await this.#tasks.stop()
    await this.#door.stop()
    await this.#follower.stop()
    await this.#transport.close()
    await this.#services.close()
    this.#keys.stop()
    await this.#unlock?.()
    this.#unlock = undefined
  }
}

/** Every version has a first section. */
async function isRegistered(client: Client, record: Uint8Array, version: number): Promise<boolean> {
  return (await getStateProof(client, { key: sectionStateKey(record, version, 0) }, { timeoutMs: CALL_MS, retries: 0 })).value !== undefined
}

function releaseNode(client: Client): ReleaseNode {
  return {
    releaseCheck: (request, nonce) => client.callSigned('access_releaseCheck', { request: toHex(request), nonce: toHex(nonce) }, { timeoutMs: CALL_MS, retries: 1 }),
    provenVerdict: (permit, minHeight) => provenVerdict(client, permit, minHeight, { timeoutMs: CALL_MS, retries: 1 }),
    mailboxPut: async ({ request, section, sealed }) => {
      await client.callSigned('vault_mailbox_put', { request: toHex(request), section, kind: 'key', sealed: toHex(sealed) }, { timeoutMs: CALL_MS, retries: 1 })
    },
    sections: (permit) => provenSections(client, permit, { timeoutMs: CALL_MS, retries: 1 }),
  }
}
