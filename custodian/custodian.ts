import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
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
import { Changes } from '../host/changes.ts'
import { takeLock } from '../host/lock.ts'
import { Tasks, type Task } from '../host/tasks.ts'
import { announceTask } from './server/announcer.ts'
import { Backups } from './backup/backups.ts'
import { Compactor } from './compaction/compactor.ts'
import type { CustodianConfig } from '../custodian-api/config/config.ts'
import { CustodianCursor } from './release/cursor.ts'
import { dueErasuresTask } from './erasure/due-erasures.ts'
import { withoutMergedDuplicates } from './patients/duplicates.ts'
import { ErasureFollower } from './erasure/erasure-follower.ts'
import { PATIENTS_LOST } from '../custodian-api/errors.ts'
import { foreignDealingsTask } from './repair/foreign-dealings.ts'
import { Genomes } from './genomics/genomes.ts'
import { checkNode, checkStorage, PROBE_MS } from '../institution/core/health-checks.ts'
import type { HealthCheck } from '../institution/core/health-checks.ts'
import { KeyCheck } from './health/key-check.ts'
import { PatientGuard } from './health/lost-patients.ts'
import { createCustodianMetrics } from './health/metrics.ts'
import { Linker } from './links/linker.ts'
import { builtPart, lookupsTask } from './lookup/build.ts'
import { dispatcher } from './server/dispatch.ts'
import { HANDLERS } from './server/handlers.ts'
import { CustodianDoor } from './server/socket-server.ts'
import { CustodianFollower } from './release/permit-follower.ts'
import { nodeTransports } from '../institution/core/node-transports.ts'
import { CustodianDoorClient } from '../custodian-api/socket-client.ts'
import { Updates } from './updates/updates.ts'
import { PackRepair } from './repair/pack-repair.ts'
import { Indexer } from './search/indexer.ts'
import { requireNoOther } from './server/standby.ts'
import { tagKeysTask } from './release/tag-key-giver.ts'
import { Tombstones } from './tombstones/tombstones.ts'
import { watchNodeTask } from './server/watch-node.ts'
import { provenVerdict } from './release/permit-proof.ts'
import { CustodianKeys } from './stores/master-key.ts'
import type { ReleaseNode } from './release/key-release.ts'
import type { OperatorKeys } from '../keystore/keys.ts'

/** Time for one call to the node, beyond the waiting that the call itself asks for; ms. */
const CALL_MS = 10_000
const ERASURE_POLL_MS = 1_000
/** The pause between two waits for the node. It is no longer than the interval of any work that it wakes. */
const WATCH_PAUSE_MS = 1_000
/** How long a request waits for the erasures after a start; less than the importer waits for the response. */
const ERASURE_WAIT_MS = 5_000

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
  /** Await `applied()` before any key leaves. */
  readonly #erasures: ErasureFollower
  readonly #tombstones: Tombstones
  readonly #indexer: Indexer
  readonly #repair: PackRepair
  readonly #compactor: Compactor
  readonly #linker: Linker
  readonly #updates: Updates
  readonly #door: CustodianDoor
  readonly #follower: CustodianFollower
  readonly #transport: Transport
  readonly #client: Client
  readonly #keyCheck: KeyCheck
  readonly #patients: PatientGuard
  readonly #show: ReturnType<typeof createCustodianMetrics>
  readonly #tasks: Tasks
  readonly #background: readonly Task[]
  #unlock: (() => Promise<void>) | undefined

  constructor(settings: CustodianSettings, { logger, metrics = noMetrics, transport = nodeTransports([settings.config.rpc], settings.config)[0]! }: { readonly logger: Logger; readonly metrics?: MetricsRegister; readonly transport?: Transport }) {
    const { config, genesis, operator, masterKey } = settings
    const chain = chainFromGenesis(genesis)
    const account = institutionAccount(chain.id, config.member, operator.sign, operator.seal)
    const client = createClient({ transport, chain, account })
    const changes = new Changes()
    const { signal } = this.#tasks = new Tasks(logger)
    this.#settings = settings
    this.#logger = logger
    this.#transport = transport
    this.#keys = new CustodianKeys({ directory: config.dataDir, signal }, masterKey)
    this.#client = client
    this.#keyCheck = new KeyCheck({ directory: config.dataDir, client, packs: this.#keys.packs, logger, signal })
    this.#patients = new PatientGuard({ directory: config.dataDir, member: config.member, client, packs: this.#keys.packs }, { logger, signal })
    this.#show = createCustodianMetrics(metrics)
    const backups = new Backups({ member: config.member }, { client, keys: this.#keys, logger, signal })
    this.#keys.patients.restoreFile = (account, isListed) => backups.restoreFile(account, isListed)
    const genomes = new Genomes({ member: config.member }, { client, packs: this.#keys.packs, logger, signal })
    this.#erasures = new ErasureFollower({ directory: config.dataDir, member: config.member, pollMs: ERASURE_POLL_MS }, { client, keys: this.#keys, logger, signal, changes, alsoErase: (erasures) => this.#indexer.erase(erasures), eraseLinked: (subject) => this.#linker.eraseLinked(subject), onApplied: (subject) => { backups.changed(subject); genomes.forget(subject); this.#tombstones.changes.notify() } })
    const erasuresApplied = (): Promise<void> => this.#erasures.applied(ERASURE_WAIT_MS)
    const mayAnswer = async (): Promise<void> => void await Promise.all([erasuresApplied(), this.#patients.requireAll(ERASURE_WAIT_MS)])
    const tombstones = this.#tombstones = new Tombstones({ client, keys: this.#keys, member: config.member, backups, mayAnswer, logger, signal })
    const indexer = this.#indexer = new Indexer({ directory: config.dataDir, member: config.member, masterKey }, { client, keys: this.#keys, erasuresApplied, logger, signal })
    const door = new CustodianDoorClient({ socket: config.socket }, async (request) => {
      this.#updates.requireRunning()
      return this.#door.respond(request)
    })
    this.#updates = new Updates({ client, door, member: config.member, packs: this.#keys.packs }, signal)
    this.#repair = new PackRepair({ directory: config.dataDir, member: config.member, packsPerSecond: config.repairPacksPerSecond }, { client, changes, packs: this.#keys.packs, erasuresApplied, logger, signal })
    this.#compactor = new Compactor({ directory: config.dataDir, member: config.member, masterKey }, { client, packs: this.#keys.packs, erasuresApplied, logger, signal })
    this.#linker = new Linker({ directory: config.dataDir, masterKey }, { client, changes, keys: this.#keys, erasuresApplied, logger, signal })
    this.#background = [
      lookupsTask(this.#keys.stores, logger),
      watchNodeTask(WATCH_PAUSE_MS, { client, changes, logger, signal }),
      ...[this.#erasures, this.#patients, backups, tombstones, this.#repair, this.#compactor, indexer, this.#linker].flatMap(({ background }) => background),
      dueErasuresTask(config, { client, changes, signal, onUndone: () => { backups.rescan(); indexer.rescan(); this.#keys.patients.labels.unsettle() } }),
      foreignDealingsTask({ directory: config.dataDir, member: config.member }, { client, repair: this.#repair, changes, logger, signal }),
      tagKeysTask(config, { client, changes, keys: this.#keys, erasuresApplied, logger, signal }),
      announceTask(config, { client, logger, signal }),
    ]
    const dispatch = dispatcher(HANDLERS, {
      config, client, keys: this.#keys, mayAnswer, logger,
      backups, tombstones, genomes, indexer, updates: this.#updates, repair: this.#repair,
      isRegistered: (record, version) => isRegistered(client, record, version),
      distinct: (accounts) => withoutMergedDuplicates(client, this.#keys.patients, accounts),
    })
    this.#door = new CustodianDoor({ socket: config.socket, access: config.socketAccess, listen: config.listen }, { dispatch, logger })
    this.#follower = new CustodianFollower({ waitMs: config.waitMs, retryMs: config.retryMs }, {
      chain, logger, followMembers: () => followMembers(client), cursor: new CustodianCursor(join(config.dataDir, 'cursor')),
      feed: (after, limit, waitMs, signal) => client.callSigned('access_permits', { afterHeight: after.height, afterPosition: after.position, limit, waitMs }, { signal, timeoutMs: waitMs + CALL_MS, retries: 0 }).catch((cause: unknown) => {
        // Genesis cannot tell: the institution may have joined later, or have other keys since.
        if (errorCode(cause) !== 'RPC_UNAUTHENTICATED') throw cause
        throw new SteleError({ code: 'CUSTODIAN_NOT_OPERATOR', message: 'the ledger does not name this operator key for this member', details: { member: config.member }, cause })
      }),
      release: { chain, node: releaseNode(client), keys: { get: (of, section) => erasuresApplied().then(() => this.#keys.sections.get(of, section)) }, random: { bytes: (length) => new Uint8Array(randomBytes(length)) }, nowMs: () => Date.now() },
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
      await this.#repair.journal.load()
      await this.#indexer.open()
      await this.#linker.open()
      await this.#erasures.open()
      await this.#door.start()
      await this.#follower.start()
      this.#tasks.repeat(...this.#background)
    } catch (error) {
      await this.stop() // An open door would keep the process alive, which then looks sound and releases nothing.
      throw error
    }
    this.#logger.info({ rpc: config.rpc, socket: config.socket }, 'custodian started')
    return { socket: config.socket }
  }

  /** The checks of /readyz; it also updates the metrics. The first call starts the comparison of the keys with the ledger. */
  async health(): Promise<HealthCheck[]> {
    this.#tasks.repeat(...this.#keyCheck.background)
    const node = await checkNode(this.#client)
    // Just after a start, both are about to complete.
    const waitMs = node.ok ? PROBE_MS : 0
    const [isLacking, isApplied] = await Promise.all([this.#patients.isLacking(waitMs), this.#erasures.applied(waitMs).then(() => true, () => false), Promise.race([this.#keyCheck.compared, sleep(waitMs, undefined, { ref: false })])])
    const hasFolder = existsSync(join(this.#settings.config.dataDir, 'keys', 'check'))
    this.#show({ repair: this.#repair.progress, unlinked: this.#linker.unlinked, lookupsBuilt: builtPart(this.#keys.stores), counts: this.#follower.counts, foreignCompactions: this.#compactor.foreign, keysMissing: isLacking === true || this.#keyCheck.isMissing === true })
    return [
      node,
      await checkStorage(this.#settings.config.dataDir),
      { name: 'erasures', ok: isApplied, text: isApplied ? 'applied' : 'not applied yet; no key is released until they are' },
      { name: 'patients', ok: isLacking === false, text: isLacking === undefined ? 'not compared with the ledger yet' : isLacking ? PATIENTS_LOST : 'none found missing' },
      hasFolder ? this.#keyCheck.result : { name: 'keys', ok: false, text: 'CUSTODIAN_KEYS_GONE: `dataDir` has lost its key store; mount its volume and restart, or run stele custody recover' },
    ]
  }

  async stop(): Promise<void> {
    await this.#tasks.stop()
    await this.#door.stop()
    await this.#follower.stop()
    await this.#transport.close()
    await this.#indexer.close()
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
