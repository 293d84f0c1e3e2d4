import { existsSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { syncDirectory } from '../../host/durable-file.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { CachedFiles } from '../lookup/cached-files.ts'
import { KeyStore, SECTION_FILES, versionAt } from '../keys/key-store.ts'
import { ENROLMENT_FILES } from '../patients/enrolments.ts'
import { foundBy, IndexedFiles, type Flags, type Folder } from '../lookup/indexed-files.ts'
import { PACK_FILES, PackKeyStore } from '../keys/pack-key-store.ts'
import { PatientStore } from '../patients/patient-store.ts'
import { ReviewStore } from '../patients/review-store.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import type { KdfParameters } from '../../keystore/format.ts'
import { ownMasterPassphrase, type MasterPassphraseSettings } from '../../keystore/key-passphrase.ts'
import { TombstoneStore } from '../patients/tombstone-store.ts'
import { openMasterKey } from '../../keystore/master-key-file.ts'

export * from '../../keystore/master-key-file.ts'

/**
 * The master key of a configured custodian; the first time it is made together with the key store, so that one without the other is a fault: a volume that is not mounted would be taken for an empty
 * store. The key file has its name only once the store stands; a first start that broke off before is gone on with under the same key. The operator's passphrase, which importers know, opens it only where the
 * configuration names no other. A recovery passes `mayBeEmpty`, which creates a missing store. Throws `CUSTODIAN_KEYS_GONE`, KEYSTORE_*, KEY_STORE_*, PASSPHRASE_*.
 */
export async function masterKeyOf({ keystore, dataDir, mayBeEmpty = false, ...settings }: Pick<CustodianConfig, 'keystore' | 'dataDir'> & MasterPassphraseSettings & { readonly mayBeEmpty?: boolean }, operatorPassphrase: string, cost?: KdfParameters): Promise<Uint8Array> {
  const isNew = !existsSync(keystore)
  const path = isNew ? `${keystore}.new` : keystore
  const isGone = !isNew && !existsSync(join(dataDir, 'keys', 'check'))
  if (isGone && !mayBeEmpty) throw new SteleError({ code: 'CUSTODIAN_KEYS_GONE', message: 'the master key is there, its key store is not', details: { dataDir, keystore } })
  const master = await openMasterKey(path, await ownMasterPassphrase(settings) ?? operatorPassphrase, cost)
  if (isNew || isGone) {
    const keys = new CustodianKeys({ directory: dataDir }, master)
    await keys.start().finally(() => keys.stop())
  }
  if (isNew) {
    await rename(path, keystore)
    await syncDirectory(dirname(keystore))
  }
  return master
}

/**
 * Everything a custodian keeps secret: section keys of records, tag keys of relations, patient files and which card became which account, each in an encrypted file of its own that can be destroyed alone.
 * The one copy: whoever backs this folder up can no longer forget (DESIGN §5.12).
 */
export class CustodianKeys {
  readonly sections: KeyStore
  readonly packs: PackKeyStore
  /** Card → signed enrolment. */
  readonly enrolments: IndexedFiles
  readonly gatewayMarks: EncryptedFiles
  readonly patients: PatientStore
  readonly reviews: ReviewStore
  readonly tombstones: TombstoneStore
  /** Account → what the tags of its refusals mean. It outlasts an erasure. */
  readonly meanings: EncryptedFiles
  /** Subject → digest of a backup by release 0.2.0. Nothing reads it, but an erasure destroys it. */
  readonly backedUp: EncryptedFiles
  /** An account is flagged while its backup may be out of date. */
  readonly unsaved: Flags
  /** All that have a lookup. */
  readonly stores: readonly IndexedFiles<unknown>[]
  readonly #sections: IndexedFiles
  readonly #relations: IndexedFiles
  /** The accounts of which everything was erased. The values are empty. */
  readonly #erased: EncryptedFiles
  readonly #relationLocks = new KeyedLock()
  readonly directory: string

  constructor(options: Folder, masterKey: Uint8Array) {
    this.directory = options.directory
    this.#sections = new IndexedFiles(options, SECTION_FILES, masterKey)
    this.sections = new KeyStore(this.#sections)
    const packs = new IndexedFiles(options, PACK_FILES, masterKey)
    this.packs = new PackKeyStore(packs)
    this.enrolments = new IndexedFiles(options, ENROLMENT_FILES, masterKey)
    this.gatewayMarks = new EncryptedFiles({ directory: join(options.directory, 'gateway-marks') }, masterKey)
    this.patients = new PatientStore(options, masterKey, (account) => this.unsaved.flag(account), (account) => this.requireNotErased(account))
    this.reviews = new ReviewStore(options, masterKey)
    this.tombstones = new TombstoneStore(options.directory, masterKey)
    this.meanings = new EncryptedFiles({ directory: join(options.directory, 'meanings') }, masterKey)
    this.backedUp = new EncryptedFiles({ directory: join(options.directory, 'backed-up') }, masterKey)
    this.unsaved = this.#relations = new IndexedFiles(options, { name: 'relations', cached: true, describe: () => foundBy([]) }, masterKey)
    this.stores = [...this.patients.stores, ...this.reviews.stores, packs, this.#sections, this.enrolments, this.#relations]
    this.#erased = new CachedFiles({ directory: join(options.directory, 'erased') }, masterKey)
  }

  /** `KEY_STORE_WRONG_KEY` when the folder was made under another master key. */
  async start(): Promise<void> {
    await mkdir(this.directory, { recursive: true, mode: 0o700 })
    await this.sections.start()
    await this.packs.start()
    await this.#relations.start()
    await this.#erased.start()
    await this.patients.start()
    await this.reviews.start()
    await this.tombstones.start()
    await this.meanings.start()
    await this.enrolments.start()
    await this.backedUp.start()
    await this.gatewayMarks.start()
  }

  stop(): void {
    for (const store of this.stores) store.stop()
  }

  /** Destroys all format 1 keys of an account. */
  async eraseSections(subject: Uint8Array, onDamaged: (error: unknown) => void): Promise<void> {
    for await (const { id } of this.#sections.find([toHex(subject)], onDamaged)) await this.sections.erase({ subject, ...versionAt(id) })
  }

  /** Every tag key, with its account. Reads all their files. */
  async *tagKeys(onDamaged: (error: unknown) => void): AsyncGenerator<{ readonly subject: Uint8Array; readonly tagKey: Uint8Array }> {
    for await (const { id, value } of this.#relations.entries(onDamaged)) yield { subject: id, tagKey: value }
  }

  /** The tag key of a relation, known by the patient's account. Undefined when it was never told or is erased. */
  tagKey(subject: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#relations.get(subject)
  }

  /** Every account whose tag key is kept. */
  async *subjects(): AsyncGenerator<Uint8Array> {
    for await (const { id } of this.#relations.entries()) yield id
  }

  async deleteTagKey(subject: Uint8Array): Promise<void> {
    await this.backedUp.delete(subject)
    await this.#relations.delete(subject)
  }

  markErased(subject: Uint8Array): Promise<void> {
    return this.#erased.put(subject, new Uint8Array(0))
  }

  async *erasedAccounts(onDamaged: (error: unknown) => void): AsyncGenerator<Uint8Array> {
    for await (const { id } of this.#erased.entries(onDamaged)) yield id
  }

  /** Throws `CHART_ERASED` for an account under which nothing may be kept any more. */
  async requireNotErased(subject: Uint8Array): Promise<void> {
    if ((await this.#erased.get(subject)) !== undefined) throw new SteleError({ code: 'CHART_ERASED', message: 'everything of this account was erased; enrol the person with a new card to store new records', details: { subject: toHex(subject) } })
  }

  /** On disk when this returns. A relation keeps its tag key for life: another one is refused with `KEY_STORE_CONFLICT`. */
  async putTagKey(subject: Uint8Array, tagKey: Uint8Array): Promise<void> {
    await this.#relationLocks.run(toHex(subject), async () => {
      const kept = await this.#relations.get(subject)
      if (kept !== undefined && !equalBytes(kept, tagKey)) throw new SteleError({ code: 'KEY_STORE_CONFLICT', message: 'the relation has another tag key', details: { subject: toHex(subject) } })
      if (kept === undefined) await this.#relations.put(subject, tagKey)
    })
  }
}
