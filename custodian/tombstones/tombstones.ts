/**
 * Recognizes a person whose account was erased, or whose tag key is lost (ADR 0108). Importers ask
 * here so that a resend does not bring erased records back. A new account of that person also gets
 * the former account's refusals.
 *
 * A tombstone is a set of blocks: short hashes of the person's identity, and the key of the erased
 * records' fingerprints. They come from the tags of the backup copies on the ledger, and from the
 * patient file at the moment of the erasure. Either is enough to recognize the person, but only the
 * second has the key.
 *
 * 1. An erasure writes the tombstone's file before it destroys the patient file
 *    (`destroy-keys.ts`).
 * 2. `answer` first indexes every former account in the folder. If it cannot read the ledger for
 *    one, it throws and gives no partial answer.
 * 3. Blocks that only the folder has are put on the ledger in the background, so that an erasure
 *    never waits for a transaction. Until then, they would be lost with the folder.
 *
 * A file that is found damaged at the start is rebuilt if the ledger has all of it. Otherwise `answer`
 * throws until the operator has restored or deleted the file.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/create-client.ts'
import { Changes } from '../../host/changes.ts'
import { TOMBSTONES_DAMAGED } from '../../custodian-api/errors.ts'
import { writeDurably } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import type { Task } from '../../host/tasks.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import type { Logger } from '../../primitives/ports.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { CARRYING_PROTOCOL } from '../../primitives/protocol.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { Backups } from '../backup/backups.ts'
import {
  readInstitutionTagKey,
  isInstitutionChart,
} from '../../institution/charts/institution-tag-key.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import {
  fingerprintKeyIn,
  fitsClaim,
  inStoringOrder,
  openBlocks,
  sealBlocks,
  searchBlocks,
} from '../../custodian-api/patients/tombstone-blocks.ts'
import { isKeyBlock, type Block } from '../../custodian-api/patients/tombstone-blocks.ts'
import { readTombstone, storeSupplement } from './sealed-blocks.ts'
import type { TombstoneAnswer, TombstoneRequest } from '../../custodian-api/messages/tombstones.ts'
import { carryRefusals } from './carry.ts'
import type { AccountRemains } from './former-refusals.ts'
import { describeDamagedFiles, findMissing, rebuildDamaged } from './repair.ts'
import type { LedgerPart } from '../patients/tombstone-store.ts'
import { levelsInBlocks } from '../../custodian-api/labels/level-blocks.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 5_000 }
const VOTE_SCHEDULE = { firstMs: 1_000, intervalMs: 5_000, retryMs: 30_000 }

interface TombstoneServices {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly member: number
  readonly backups: Pick<Backups, 'backUp' | 'changed' | 'isCurrent'>
  /** Throws while the folder is behind the ledger or needs a recovery. */
  readonly mayAnswer: () => Promise<void>
  readonly logger: Logger
  readonly signal: AbortSignal
}

interface Tombstone {
  readonly account: Uint8Array
  /** Null if the account is not erased, but its tag key is lost. */
  readonly erasedMs: bigint | null
  readonly blocks: ReadonlySet<Block>
}

export class Tombstones {
  readonly background: readonly Task[]
  /** Notify it after an erasure. */
  readonly changes = new Changes()
  readonly #services: TombstoneServices
  readonly #byAccount = new Map<string, Tombstone>()
  readonly #accountsByBlock = new Map<Block, string[]>()
  /** Account → the blocks that the ledger lacks. */
  readonly #notOnLedger = new Map<string, Block[]>()
  /** The finished transfers of refusals, each named by the new account and its former ones. */
  readonly #finishedTransfers = new Set<string>()
  /** By the same names, the accounts whose refusals wait for the vote on a protocol. */
  readonly #awaitingVote = new Map<
    string,
    { subject: Uint8Array; formerAccounts: readonly Tombstone[] }
  >()
  readonly #locks = new KeyedLock()
  /** Whether all tombstones in the folder have been queued for the index. */
  #isListed = false
  /** Why the files cannot be used, for the operator. */
  #fault: string | undefined
  /** The accounts whose damaged files the ledger cannot replace. Undefined until it has been asked. */
  #beyondRepair: readonly Uint8Array[] | undefined
  /**
   * The network's protocol when the waiting refusals were last tried, or 0 before the first time.
   */
  #lastTriedProtocol = 0
  #hasCarriedAll = false
  /** Whether the key of the blocks is known to be in the folder, and backed up. */
  #isKeyKept = false

  constructor(services: TombstoneServices) {
    this.#services = services
    const failure = 'the tombstones of erased patients could not be backed up'
    this.background = [
      { schedule: SCHEDULE, failure, pass: () => this.#pass(), changes: this.changes },
      {
        schedule: VOTE_SCHEDULE,
        failure: 'the refusals of patients who have returned could not be carried over',
        pass: () => this.#carryAfterVote(),
        isDone: () => this.#hasCarriedAll,
      },
    ]
  }

  #pass(): Promise<void> {
    return this.#locks.run('secure', () => this.#backUpToLedger())
  }

  /**
   * Says why nobody can be enrolled, if the files are the cause. It first reads them again for up
   * to `waitMs`, in case the operator has repaired them.
   */
  async fault(waitMs: number): Promise<string | undefined> {
    if (this.#isListed || waitMs === 0) return this.#fault
    // The background task logs each failure, and /readyz checks the node, so one is ignored here.
    await Promise.race([
      Promise.allSettled([this.#indexNewTombstones()]),
      sleep(waitMs, undefined, { ref: false }),
    ])
    return this.#fault
  }

  /**
   * Gives their refusals to the patients who returned before the vote on protocol 5. After the vote
   * it goes through all accounts once, and the file `carried` then shows that this is done.
   */
  async #carryAfterVote(): Promise<void> {
    const { client, keys, mayAnswer, signal } = this.#services
    // Before the vote, and without a tombstone, there is nothing to ask the node about.
    const isBeforeVote = this.#lastTriedProtocol > 0 && this.#lastTriedProtocol < CARRYING_PROTOCOL
    if (isBeforeVote && this.#byAccount.size === 0) return
    const { protocol = 1 } = await client.call('node_info', {}, { signal })
    await this.#indexNewTombstones()
    if (protocol > this.#lastTriedProtocol)
      for (const { subject, formerAccounts } of this.#awaitingVote.values())
        await this.#carry(subject, formerAccounts)
    this.#lastTriedProtocol = protocol
    if (protocol < CARRYING_PROTOCOL) return
    const doneFile = join(keys.tombstones.directory, 'carried')
    if (this.#byAccount.size > 0 && !exists(doneFile)) {
      await mayAnswer()
      await this.#carryForAllAccounts()
      await writeDurably(doneFile, '')
    }
    this.#hasCarriedAll = true
  }

  /** Carries refusals to every patient's account. A failure is thrown only after all were tried. */
  async #carryForAllAccounts(): Promise<void> {
    const { client, keys, signal } = this.#services
    const failures: unknown[] = []
    const onFailure = (error: unknown): void => {
      failures.push(error)
    }
    for await (const { subject } of keys.tagKeys(onFailure)) {
      signal.throwIfAborted()
      if (!isInstitutionChart(client, subject))
        await this.#findFormersAndCarryRefusals([subject]).catch(onFailure)
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Stores all that a successor needs to recognize those who are erased, now or later. */
  async prepareHandover(): Promise<void> {
    await this.#keepInstitutionKey()
    await this.#locks.run('secure', () => this.#backUpToLedger())
  }

  /** Opens every tombstone again, because the tag key of a predecessor has arrived. */
  reopen(): Promise<void> {
    return this.#locks.run('index', async () => {
      this.#isListed = false
    })
  }

  /**
   * Lists the erased accounts that fit a person's identity, or that came before a group of merged
   * accounts.
   */
  async answer({ kind, value }: TombstoneRequest): Promise<TombstoneAnswer> {
    await this.#indexNewTombstones()
    if (this.#byAccount.size === 0) return []
    const tombstones =
      kind === 'person'
        ? this.#findByIdentity({ ...value.identity, notes: value.notes })
        : await this.#findFormersAndCarryRefusals(value)
    return tombstones.flatMap(({ account, erasedMs, blocks }) => {
      // An account that has only lost its tag key is not listed.
      if (erasedMs === null) return []
      return [{ account, erasedMs, fingerprintKey: fingerprintKeyIn(blocks) ?? null }]
    })
  }

  /** The packed level that an erased account's records pass on under each name, or 0. */
  async levels(account: Uint8Array, names: readonly string[]): Promise<number[]> {
    await this.#indexNewTombstones()
    const blocks = this.#byAccount.get(toHex(account))?.blocks ?? []
    const key = fingerprintKeyIn(blocks)
    return key === undefined ? names.map(() => 0) : levelsInBlocks(key, blocks, names)
  }

  /** The erased or lost accounts of the patient who has these merged accounts. */
  async findFormerAccounts(group: readonly Uint8Array[]): Promise<Uint8Array[]> {
    await this.#indexNewTombstones()
    if (this.#byAccount.size === 0) return []
    return (await this.#findFormersAndCarryRefusals(group)).map(({ account }) => account)
  }

  #findByIdentity(claim: PatientIdentity): Tombstone[] {
    const accounts = searchBlocks(claim).flatMap((block) => this.#accountsByBlock.get(block) ?? [])
    return [...new Set(accounts)]
      .map((account) => this.#byAccount.get(account)!)
      .filter(({ blocks }) => fitsClaim(blocks, claim))
  }

  /** Finds the former accounts of a merged group, and gives each account the refusals of its own. */
  async #findFormersAndCarryRefusals(group: readonly Uint8Array[]): Promise<Tombstone[]> {
    const subject = group[0]!
    const identities = await Promise.all(
      group.map((id) => this.#services.keys.patients.identity(id)),
    )
    const isOther = ({ account }: Tombstone): boolean => !equalBytes(account, subject)
    const formersByAccount = identities.map((identity) =>
      this.#findByIdentity(identity).filter(isOther),
    )
    for (const [at, formerAccounts] of formersByAccount.entries())
      await this.#carry(group[at]!, formerAccounts)
    const merged = group.slice(1).flatMap((id) => this.#byAccount.get(toHex(id)) ?? [])
    return [...new Set([...formersByAccount.flat(), ...merged])]
  }

  /**
   * Copies the former accounts' refusals to this account once, or notes that they wait for a vote.
   */
  async #carry(subject: Uint8Array, formerAccounts: readonly Tombstone[]): Promise<void> {
    if (formerAccounts.length === 0) return
    const { logger } = this.#services
    const name = [subject, ...formerAccounts.map(({ account }) => account)].map(toHex).join()
    await this.#locks.run(name, async () => {
      if (this.#finishedTransfers.has(name)) return
      const services = {
        ...this.#services,
        remainsOf: (account: Uint8Array) => this.#readRemains(account),
      }
      const accounts = formerAccounts.map(({ account }) => account)
      const isFinished = await carryRefusals(services, subject, accounts)
      if (isFinished) {
        this.#finishedTransfers.add(name)
        this.#awaitingVote.delete(name)
        return
      }
      if (this.#awaitingVote.has(name)) return
      this.#awaitingVote.set(name, { subject, formerAccounts })
      const message =
        'refusals need protocol 5 to hold for a new account, and an opt-out protocol 4'
      logger.warn({ account: toHex(subject) }, message)
    })
  }

  /**
   * Reads what is left of an account. Without its tag key, its tombstone may have the other key.
   */
  async #readRemains(account: Uint8Array): Promise<AccountRemains> {
    const { erasedMs = null, blocks = [] } = this.#byAccount.get(toHex(account)) ?? {}
    const tagKey = await this.#services.keys.tagKey(account)
    if (tagKey === undefined)
      return { erasedMs, tags: undefined, fingerprintKey: fingerprintKeyIn(blocks) }
    const tags = createTagDictionary(tagKey)
    return { erasedMs, tags, fingerprintKey: fingerprintKeyOf(tags) }
  }

  /** Queues every former account for the index. Throws while a file is damaged. */
  async #listAll(): Promise<void> {
    const { keys } = this.#services
    let accounts = await this.#listFilesAndSetFault()
    const needsRebuild = accounts === undefined && this.#beyondRepair === undefined
    if (needsRebuild) {
      this.#beyondRepair = await rebuildDamaged(this.#services, (account) =>
        this.#isOnLedger(account),
      )
      accounts = await this.#listFilesAndSetFault()
    }
    if (accounts === undefined) {
      const details = { fault: this.#fault }
      throw new SteleError({
        code: 'CUSTODIAN_CATCHING_UP',
        message: TOMBSTONES_DAMAGED,
        details,
        retryable: true,
      })
    }
    const missing = [
      ...(await findMissing(this.#services, accounts)),
      ...(this.#beyondRepair ?? []),
    ]
    for (const name of [...accounts, ...missing.map(toHex)]) keys.tombstones.added.add(name)
    this.#beyondRepair = undefined
  }

  /** The accounts that have files, or undefined if any file is damaged. It keeps `#fault` up to date. */
  async #listFilesAndSetFault(): Promise<Set<string> | undefined> {
    const { tombstones } = this.#services.keys
    const { accounts, damaged } = await tombstones.list().catch((error: unknown) => {
      this.#fault = `${errorCode(error)}: make every file below ${tombstones.directory} readable, or delete it`
      throw error
    })
    this.#fault = damaged.length > 0 ? describeDamagedFiles(damaged) : undefined
    return damaged.length > 0 ? undefined : accounts
  }

  /** Whether the ledger has all of a tombstone. Its fingerprint key goes there last. */
  async #isOnLedger(account: Uint8Array): Promise<boolean> {
    const { client, signal } = this.#services
    const ledger = await readTombstone(client, account, { signal })
    // Only the file of an erased account has blocks of its own.
    if (ledger === undefined || ledger.erasedMs === null) return true
    return (await this.#unsealBlocks(account, ledger)).some(isKeyBlock)
  }

  /** Indexes the tombstones that were added since the last call, or all of them the first time. */
  #indexNewTombstones(): Promise<void> {
    const { added } = this.#services.keys.tombstones
    return this.#locks.run('index', async () => {
      if (!this.#isListed) await this.#listAll()
      this.#isListed = true
      for (const name of added) {
        // First, so that an account that is added again meanwhile is read again.
        added.delete(name)
        await this.#index(fromHex(name)).catch((error: unknown) => {
          added.add(name)
          throw error
        })
      }
    })
  }

  /** Reads an account's tombstone from its file and the ledger, and indexes it by its blocks. */
  async #index(account: Uint8Array): Promise<void> {
    const { client, keys } = this.#services
    const file = await keys.tombstones.change(account, async (before) => {
      if (before.ledger !== null) return before
      const ledger = await readTombstone(client, account, { signal: this.#services.signal })
      return ledger === undefined ? undefined : { ...before, ledger }
    })
    // There is no file if another institution keeps the account's chart, and nothing is indexed.
    if (!file?.ledger) return
    const name = toHex(account)
    const onLedger = new Set(await this.#unsealBlocks(account, file.ledger))
    const blocksToStore = file.blocks.map(toHex).filter((block) => !onLedger.has(block))
    // The file's own key is certain, so it comes first.
    const blocks = new Set([...file.blocks.map(toHex), ...onLedger])
    this.#byAccount.set(name, { account, erasedMs: file.ledger.erasedMs, blocks })
    for (const block of blocks)
      this.#accountsByBlock.set(block, [...(this.#accountsByBlock.get(block) ?? []), name])
    if (blocksToStore.length > 0) this.#notOnLedger.set(name, blocksToStore)
  }

  /** Decrypts the ledger's blocks of a tombstone with the tag keys of its keepers that are here. */
  async #unsealBlocks(account: Uint8Array, { keepers, sealed }: LedgerPart): Promise<Block[]> {
    const { client, keys } = this.#services
    const institutionKeys = await Promise.all([
      readInstitutionTagKey(keys, client.signer()),
      ...keepers.slice(1).map((predecessor) => keys.tagKey(predecessor)),
    ])
    return openBlocks(
      institutionKeys.filter((key) => key !== undefined),
      account,
      sealed,
    )
  }

  /** Returns the key of the blocks, and has it backed up: a successor cannot derive it. */
  async #keepInstitutionKey(): Promise<Uint8Array> {
    const { client, keys, backups, mayAnswer } = this.#services
    const institution = client.signer()
    await mayAnswer()
    const key = await readInstitutionTagKey(keys, institution)
    if ((await keys.tagKey(institution.id)) === undefined) {
      await keys.putTagKey(institution.id, key)
      backups.changed(institution.id)
    }
    return key
  }

  /** Makes each tombstone survive the loss of this folder. */
  async #backUpToLedger(): Promise<void> {
    const { client, keys, member, backups, signal } = this.#services
    await this.#indexNewTombstones()
    if (this.#byAccount.size === 0 || (this.#isKeyKept && this.#notOnLedger.size === 0)) return
    // Until it is kept, the key follows from the operator key, which may be lost with the folder.
    const key = await this.#keepInstitutionKey()
    // Under a steady feed, the background backup would wait a quarter of an hour.
    const { id } = client.signer()
    if (!(await backups.isCurrent(id, () => true))) await backups.backUp(id)
    this.#isKeyKept = true
    for (const [name, blocksToStore] of this.#notOnLedger) {
      const account = fromHex(name)
      const tags = sealBlocks(key, account, inStoringOrder(blocksToStore))
      await storeSupplement({ client, packs: keys.packs, member }, account, tags, signal)
      await keys.tombstones.add(account)
      this.#notOnLedger.delete(name)
    }
  }
}
