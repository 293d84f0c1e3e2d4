/**
 * Stores each account's identity and label log, and an index from identifiers to accounts. A claim
 * is the identity that a sender states for a patient. An index key is made from one of her numbers,
 * from a sender's resource id, or from a decision by staff. Its holders are the accounts that have
 * it. A shared number is one that several patients carry, and so identifies none of them.
 *
 * The index holds nothing that the files do not. It is written first and checked against the file
 * on every lookup, so a crash between the two writes leaves no wrong answer.
 */
import { join } from 'node:path'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { LabelStore } from '../labels/label-store.ts'
import { foundBy, IndexedFiles, type Flags, type Folder } from '../lookup/indexed-files.ts'
import {
  decodePatientFile,
  EMPTY_PATIENT_FILE,
  encodeIdentityFile,
  encodePatientFile,
  hasLabels,
} from '../../custodian-api/patients/patient-file.ts'
import type { PatientFile, RememberedLabels } from '../../custodian-api/patients/patient-file.ts'
import {
  compareIdentities,
  correctIdentity,
  identifying,
  isEmptyIdentity,
  mergeIdentities,
  NO_IDENTITY,
  notesOf,
  storedForm,
  withNotes,
} from '../../custodian-api/patients/patient-identity.ts'
import { listUnder, readIndex, writeIndex } from './identifier-index.ts'
import { joinedHolders, withSplitNumbers } from './joined-numbers.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { distinctAccounts } from '../../custodian-api/patients/patient-keys.ts'
import {
  decisionKeys,
  identifierKeys,
  idKeys,
  indexKeys,
  termKey,
  termKeys,
} from '../../custodian-api/patients/patient-keys.ts'
import { PATIENT_FILES, PatientList, type PatientNote } from './patient-list.ts'
import {
  differences,
  holds,
  isAmong,
  mainNumber,
  narrow,
  type Candidate,
} from '../../custodian-api/patients/patient-matching.ts'
import {
  accountList,
  type PatientMatches,
  type ClaimMode,
  type ClaimResult,
  isContradiction,
} from '../../custodian-api/patients/identity-claims.ts'

export class PatientStore {
  /** The label store takes this store's lock on an account, so never call it while holding one. */
  readonly labels: LabelStore
  readonly everyone: PatientList
  readonly stores: readonly IndexedFiles<unknown>[]
  /** An account is flagged until its identifiers are known to have been looked up elsewhere. */
  readonly unchecked: Flags
  /**
   * Awaited outside all locks before a lookup or claim, for an account that may have lost its file.
   * `isListed`: the index still has it. Throws if the file is lost and cannot be restored.
   */
  restoreFile: ((account: Uint8Array, isListed: boolean) => Promise<void>) | undefined
  /** Awaited before `restoreFile`, to end a pending enrolment whose keys another account claims. */
  settleEnrolment: ((account: Uint8Array) => Promise<void>) | undefined
  readonly #files: IndexedFiles<PatientNote>
  readonly #index: IndexedFiles
  readonly #locks = new KeyedLock()
  /** Index key → the end of the enrolment that is taking it. */
  readonly #reserved = new Map<string, Promise<void>>()
  readonly #beforeChange: (account: Uint8Array) => Promise<void>

  /** `beforeChange` is awaited before anything is written that a backup must hold. */
  constructor(
    folder: Folder,
    masterKey: Uint8Array,
    beforeChange: (account: Uint8Array) => Promise<void> = async () => {},
    requireNotErased: (account: Uint8Array) => Promise<void> = async () => {},
  ) {
    this.#beforeChange = beforeChange
    this.#files = new IndexedFiles(folder, PATIENT_FILES, masterKey)
    this.unchecked = this.#files
    this.everyone = new PatientList(this.#files)
    const describe = (value: Uint8Array) => foundBy(decode(accountList, value))
    this.#index = new IndexedFiles(
      folder,
      { name: 'patient-index', appended: true, cached: true, describe },
      masterKey,
    )
    this.stores = [this.#files, this.#index]
    this.labels = new LabelStore(join(folder.directory, 'labels'), masterKey, {
      beforeChange,
      requireNotErased,
      labels: async (account) => (await this.#readFile(account)).labels,
      dropLabels: (account) =>
        this.#locks.run(toHex(account), async () => {
          const file = await this.#readFile(account)
          if (hasLabels(file)) await this.#files.put(account, encodeIdentityFile(file.identity))
        }),
    })
  }

  async start(): Promise<void> {
    await this.#files.start()
    await this.#index.start()
    await this.labels.start()
  }

  /** Reads an account's identity, which is empty if the custodian knows nothing about it. */
  async identity(account: Uint8Array): Promise<PatientIdentity> {
    return withSplitNumbers((await this.#readFile(account)).identity)
  }

  /** False if the custodian never knew anything about the owner, or has lost the file. */
  async hasFile(account: Uint8Array): Promise<boolean> {
    return (await this.#files.get(account)) !== undefined
  }

  /** Reads an account's identity, once any change that is under way has ended. */
  settledIdentity(account: Uint8Array): Promise<PatientIdentity> {
    return this.#locks.run(toHex(account), () => this.identity(account))
  }

  /** The identity and every label. */
  async read(account: Uint8Array): Promise<PatientFile> {
    return { identity: await this.identity(account), labels: await this.labels.all(account) }
  }

  async #readFile(account: Uint8Array): Promise<PatientFile> {
    const bytes = await this.#files.get(account)
    return bytes === undefined ? EMPTY_PATIENT_FILE : decodePatientFile(bytes)
  }

  /**
   * The accounts that a patient's identifiers lead to or, for a patient without identifiers, the
   * resource ids. A value that several accounts share counts only if none is unique.
   */
  async find(claim: PatientIdentity): Promise<Uint8Array[]> {
    await this.#awaitAndRestoreFiles(claim)
    const byIdentifier = identifierKeys(claim)
    const linkedIdKeys = idKeys({ ...NO_IDENTITY, linkedIds: claim.linkedIds })
    const keys = byIdentifier.length > 0 ? byIdentifier : idKeys(claim)
    // The ids of linked Patient resources count only if nothing else leads to an account.
    let holders = await this.#holdersOf(keys)
    if (holders.flat().length === 0) holders = await this.#holdersOf(linkedIdKeys)
    const unique = holders.filter((accounts) => accounts.length === 1)
    return distinctAccounts((unique.length > 0 ? unique : holders).flat())
  }

  /** The accounts that have one of these identifiers, which are spelled as in the search index. */
  async holdersOfTerms(terms: readonly Term[]): Promise<Uint8Array[]> {
    return (await this.#holdersOf(terms.map(({ value }) => termKey(value)))).flat()
  }

  /** The accounts that have a claim's numbers, or to which staff have assigned its details. */
  async match(claim: PatientIdentity): Promise<Candidate[]> {
    await this.#awaitAndRestoreFiles(claim)
    return this.#match(claim)
  }

  /** Awaits pending enrolments and restores lost files, so that no patient is enrolled twice. */
  async #awaitAndRestoreFiles(claim: PatientIdentity, claimant?: Uint8Array): Promise<void> {
    await Promise.all(this.#pendingEnrolments(claim))
    if (this.restoreFile === undefined) return
    const listed = await Promise.all(indexKeys(claim).map((key) => readIndex(this.#index, key)))
    for (const account of distinctAccounts(listed.flat())) {
      if (claimant && !equalBytes(account, claimant)) await this.settleEnrolment?.(account)
      await this.restoreFile(account, true)
    }
  }

  /**
   * Looks a claim up by staff's decisions and its numbers. Resource ids count only if it has no
   * main number, which is the one by which the sender knows the patient.
   */
  #match(claim: PatientIdentity): Promise<Candidate[]> {
    const main = mainNumber(claim)
    const keys = main
      ? identifierKeys({ ...claim, identifiers: [main, ...identifying(claim)] })
      : [...idKeys(claim), ...identifierKeys(claim)]
    return this.#candidates([...decisionKeys(claim), ...new Set(keys)])
  }

  async #candidates(keys: readonly string[]): Promise<Candidate[]> {
    const accounts = distinctAccounts((await this.#holdersOf(keys)).flat())
    return Promise.all(
      accounts.map(async (account) => ({ account, identity: await this.identity(account) })),
    )
  }

  /**
   * Notes this account's shared numbers as shared in the other accounts that have them too, except
   * where one is the account's main number. Returns the accounts that changed.
   */
  async spreadShared(account: Uint8Array): Promise<Uint8Array[]> {
    const { shared: numbers } = notesOf(await this.identity(account))
    const changed: Uint8Array[] = []
    const keys = identifierKeys({ ...NO_IDENTITY, identifiers: numbers })
    for (const other of await this.#candidates(keys)) {
      const main = mainNumber(other.identity)
      const isMain = isAmong(main ? [main] : [])
      const shared = numbers.filter((each) => holds(other.identity, each) && !isMain(each))
      if (shared.length === 0) continue
      await this.#claim(other.account, withNotes(NO_IDENTITY, { shared }), 'add')
      changed.push(other.account)
    }
    return changed
  }

  /** Finds patients by identifier value, name, account id prefix, or `system|value`. */
  async search(wanted: string): Promise<PatientMatches> {
    const [, system, value] = /^([^|]+)\|(.+)$/.exec(wanted) ?? []
    if (system === undefined || value === undefined) return this.everyone.search(wanted)
    const accounts = await this.find({ ...NO_IDENTITY, identifiers: [{ system, value }] })
    return Promise.all(
      accounts.map(async (account) => {
        const { names, birthDates } = await this.identity(account)
        return { account, name: names[0] ?? '', birthDate: birthDates[0] ?? '' }
      }),
    )
  }

  /** Compares a claim with what is known and, as `mode` says, remembers it in the same step. */
  async claim(account: Uint8Array, claim: PatientIdentity, mode: ClaimMode): Promise<ClaimResult> {
    await this.#awaitAndRestoreFiles(claim, account)
    await this.restoreFile?.(account, false).catch((error: unknown) => {
      // With `replace`, the operator says who she is, so a backup that does not open is no
      // obstacle.
      if (mode !== 'replace' || errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    })
    const removesDetails = mode === 'replace' || mode === 'alive' || mode === 'correct'
    // An incremental backup cannot take anything back, so the next must be a full one. That is
    // noted before the change, in case of a crash, and after it, in case a backup ran in between.
    if (removesDetails) await this.labels.outdateCopies(account)
    const result = await this.#claim(account, claim, mode)
    if (removesDetails) await this.labels.outdateCopies(account)
    return result
  }

  /**
   * Stores a claim that contradicts nothing. `confirm` and `correct` store any, and `check` none.
   */
  #claim(account: Uint8Array, sent: PatientIdentity, mode: ClaimMode): Promise<ClaimResult> {
    return this.#withClaimLock(account, sent, async () => {
      const file = await this.#readFile(account)
      const storedIdentity = mode === 'replace' ? NO_IDENTITY : file.identity
      const { claim, result } = await this.#assessClaim(account, storedIdentity, sent)
      const isForced = mode === 'confirm' || mode === 'correct'
      if (isForced || (mode !== 'check' && !isContradiction(result))) {
        const combine = mode === 'correct' ? correctIdentity : mergeIdentities
        const merged = combine(storedIdentity, claim)
        const deceased = merged.deceased && mode !== 'alive'
        await this.#writeIdentity(account, file, storedForm({ ...merged, deceased }))
      }
      return result
    })
  }

  /**
   * Lists a new account in the index, and runs `enrol` with the identity that a claim would store.
   * Lookups and claims of its keys wait until that ends. Does nothing if it has a file, or the
   * claim would fail.
   */
  async reserve<T>(
    account: Uint8Array,
    sent: PatientIdentity,
    enrol: (identity: PatientIdentity) => Promise<T>,
  ): Promise<T | undefined> {
    await this.#awaitAndRestoreFiles(sent, account)
    let end = (): void => {}
    const ended = new Promise<void>((resolve) => (end = resolve))
    let keys: readonly string[] = []
    try {
      const identity = await this.#withClaimLock(account, sent, async () => {
        const { claim, result } = await this.#assessClaim(account, NO_IDENTITY, sent)
        if (isContradiction(result) || (await this.hasFile(account))) return undefined
        const stored = storedForm(mergeIdentities(NO_IDENTITY, claim))
        keys = [...new Set(indexKeys(stored))]
        for (const key of keys) this.#reserved.set(key, ended)
        await listUnder(this.#index, keys, account)
        return stored
      })
      return identity === undefined ? undefined : await enrol(identity)
    } finally {
      for (const key of keys) this.#reserved.delete(key)
      end()
    }
  }

  #pendingEnrolments(claim: PatientIdentity): Promise<void>[] {
    return indexKeys(claim).flatMap((key) => this.#reserved.get(key) ?? [])
  }

  /**
   * Runs one claim at a time across all accounts, because two may claim one identifier. If an
   * enrolment has reserved one of the claim's keys, this waits for it outside the lock, and
   * retries.
   */
  async #withClaimLock<T>(
    account: Uint8Array,
    sent: PatientIdentity,
    work: () => Promise<T>,
  ): Promise<T> {
    for (;;) {
      const done = await this.#locks.run('claims', async () => {
        if (this.#pendingEnrolments(sent).length > 0) return undefined
        return { value: await this.#locks.run(toHex(account), work) }
      })
      if (done !== undefined) return done.value
      await this.#awaitAndRestoreFiles(sent, account)
    }
  }

  /** Returns the claim with notes on the numbers that others share, if it carries notes at all. */
  async #withSharedNoted(account: Uint8Array, sent: PatientIdentity): Promise<PatientIdentity> {
    if (!sent.notes) return sent
    const others = (await this.#match(sent)).filter((each) => !equalBytes(each.account, account))
    return narrow(sent, others).claim
  }

  /** Returns the claim as it would be stored, and how it compares with the stored identity. */
  async #assessClaim(
    account: Uint8Array,
    storedIdentity: PatientIdentity,
    sent: PatientIdentity,
  ): Promise<{ claim: PatientIdentity; result: ClaimResult }> {
    const claim = await this.#withSharedNoted(account, sent)
    const compared = await this.#compare(account, storedIdentity, claim)
    const owners = await Promise.all(compared.owners.map((owner) => this.#readFile(owner)))
    const isOwnerDead = owners.some((each) => each.identity.deceased)
    return { claim, result: { ...compared, isOwnerDead } }
  }

  /** Adds to the labels remembered for an account, and returns them all, as earlier importers ask. */
  async rememberLabels(account: Uint8Array, added: RememberedLabels): Promise<RememberedLabels> {
    await this.labels.add(account, added, 'unsaved')
    return this.labels.all(account)
  }

  /** Adds a recovered identity to what is known, and indexes it. */
  restoreIdentity(account: Uint8Array, recovered: PatientIdentity): Promise<void> {
    return this.#locks.run('claims', () =>
      this.#locks.run(toHex(account), async () => {
        const file = await this.#readFile(account)
        await this.#writeIdentity(account, file, mergeIdentities(recovered, file.identity))
      }),
    )
  }

  /** Writes a missing file, and returns whether it did. `check` runs under an erasure's lock. */
  putIfMissing(
    account: Uint8Array,
    identity: PatientIdentity,
    check: () => Promise<void>,
  ): Promise<boolean> {
    return this.#locks.run('claims', () =>
      this.#locks.run(toHex(account), async () => {
        if (await this.hasFile(account)) return false
        await check()
        await this.#writeIdentity(account, EMPTY_PATIENT_FILE, identity)
        return this.hasFile(account)
      }),
    )
  }

  /** Forgets the names of erased records, but not their levels. Returns as `dropDamaged` does. */
  async forgetRecords(
    account: Uint8Array,
    records: readonly Uint8Array[],
    timeMs = Infinity,
  ): Promise<boolean> {
    const wasDamaged = await this.dropDamaged(account)
    await this.labels.forgetRecords(account, records, timeMs)
    return wasDamaged
  }

  /** Destroys a file or log that does not open, and leaves it to a recovery. Returns whether it did. */
  async dropDamaged(account: Uint8Array): Promise<boolean> {
    let wasDamaged = false
    const destroyIn = (store: IndexedFiles<unknown> | LabelStore) => async (error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      wasDamaged = true
      await store.delete(account)
    }
    await this.#readFile(account).catch(destroyIn(this.#files))
    await this.labels.read(account, () => undefined).catch(destroyIn(this.labels))
    if (wasDamaged) await this.labels.setPartial(account, true)
    return wasDamaged
  }

  /** Destroys the files of accounts, and their entries in the index, also those that a crash left. */
  async erase(accounts: readonly Uint8Array[], onDamaged: (error: unknown) => void): Promise<void> {
    const isSpared = (holder: Uint8Array): boolean =>
      !accounts.some((one) => equalBytes(one, holder))
    for (const account of accounts) {
      await this.#locks.run(toHex(account), () => this.#files.delete(account))
      await this.labels.delete(account)
    }
    for await (const { id } of this.#index.find(accounts.map(toHex), onDamaged)) {
      await this.#locks
        .run('claims', async () => {
          const listed = await this.#index.get(id)
          const sparedHolders =
            listed === undefined ? [] : decode(accountList, listed).filter(isSpared)
          if (sparedHolders.length === 0) await this.#index.delete(id)
          else await this.#index.put(id, encode(accountList, sparedHolders))
        })
        .catch((error: unknown) => {
          if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
          onDamaged(error)
        })
    }
  }

  /**
   * Compares a claim with the account's stored identity, and finds the other accounts that it
   * points to. `owners` contradict the claim. `namesakes` have its resource id, perhaps by chance.
   */
  async #compare(
    account: Uint8Array,
    storedIdentity: PatientIdentity,
    claim: PatientIdentity,
  ): Promise<Omit<ClaimResult, 'isOwnerDead'>> {
    const comparison = {
      ...compareIdentities(storedIdentity, claim),
      wasKnown: !isEmptyIdentity(storedIdentity),
    }
    // A claim with notes gets a second comparison of names, by the rules for matching patients.
    const needsNameCheck = claim.notes && !comparison.differing.includes('name')
    if (needsNameCheck && differences(storedIdentity, claim).includes('name'))
      comparison.differing.push('name')
    const storedKeys = new Set(indexKeys(storedIdentity))
    const othersWith = async (keys: readonly string[]): Promise<Uint8Array[]> => {
      const holders = await this.#holdersOf(keys.filter((key) => !storedKeys.has(key)))
      return distinctAccounts(holders.flat().filter((holder) => !equalBytes(holder, account)))
    }
    const owners = await othersWith([
      ...identifierKeys({ ...claim, identifiers: identifying(claim) }),
      ...termKeys(claim),
    ])
    // Many systems count patients from 1, so a resource id matters only if there is nothing else.
    const isBareReference = isEmptyIdentity({ ...claim, sourceIds: [], linkedIds: [] })
    if (!isBareReference) return { ...comparison, owners, namesakes: [] }
    const namesakes = await othersWith(idKeys(claim))
    if (isEmptyIdentity(storedIdentity)) return { ...comparison, owners, namesakes }
    // This account is known already, and the id leads to others, so they contradict the claim.
    return { ...comparison, owners: namesakes, namesakes: [] }
  }

  /** Writes the identity. New index keys are listed before that, and old ones removed after. */
  async #writeIdentity(
    account: Uint8Array,
    file: PatientFile,
    identity: PatientIdentity,
  ): Promise<void> {
    const before = new Set(indexKeys(file.identity))
    const after = new Set(indexKeys(identity))
    const others = async (key: string): Promise<Uint8Array[]> =>
      (await readIndex(this.#index, key)).filter((holder) => !equalBytes(holder, account))
    const added = [...after].filter((key) => !before.has(key))
    await listUnder(this.#index, added, account)
    await this.#writeIfChanged(account, file, { ...file, identity })
    for (const key of before)
      if (!after.has(key)) await writeIndex(this.#index, key, await others(key))
  }

  async #writeIfChanged(
    account: Uint8Array,
    before: PatientFile,
    after: PatientFile,
  ): Promise<void> {
    const bytes = encodeIdentityFile(after.identity)
    if (equalBytes(bytes, encodeIdentityFile(before.identity))) return
    await this.#beforeChange(account)
    await this.#files.put(account, hasLabels(after) ? encodePatientFile(after) : bytes)
  }

  /** For each key, the accounts whose files really have it. */
  async #holdersOf(keys: readonly string[]): Promise<Uint8Array[][]> {
    const keysByAccount = new Map<string, readonly string[]>()
    const holders: Uint8Array[][] = []
    for (const key of keys) {
      const listed = distinctAccounts([
        ...(await readIndex(this.#index, key)),
        ...(await joinedHolders(this.#files, key)),
      ])
      for (const account of listed) {
        if (keysByAccount.has(toHex(account))) continue
        keysByAccount.set(toHex(account), indexKeys(await this.identity(account)))
      }
      holders.push(listed.filter((account) => keysByAccount.get(toHex(account))!.includes(key)))
    }
    return holders
  }
}
