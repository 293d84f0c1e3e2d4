import { concatBytes, equalBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sectionKeySchema } from '../../privacy/section-format.ts'
import type { SectionKey } from '../../privacy/section-format.ts'
import type { EncryptedFiles } from '../../storage/encrypted-files.ts'
import type { VaultErrorCode } from '../../vault/errors.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { foundBy, type StoreLayout } from '../lookup/indexed-files.ts'

type Files = Pick<EncryptedFiles, 'start' | 'get' | 'put' | 'delete' | 'entries'>

/** Keys of one record version at most, those of failed attempts to register it among them. */
const KEYS_MAX = 1_024

const versionKeysSchema = struct({ subject: fixedBytes(32), keys: array(struct({ section: u32, commitment: fixedBytes(32), key: sectionKeySchema, changedMs: optional(u64) }), { max: KEYS_MAX }) })

export const SECTION_FILES: StoreLayout<null> = { name: 'keys', describe: (value) => foundBy([decode(versionKeysSchema, value).subject]) }

/** The key of one section of a record version, and the commitment that the ledger names if this attempt to register the version is the one that counts. */
export interface SectionKeyEntry {
  readonly section: number
  readonly commitment: Uint8Array
  readonly key: SectionKey
  /** When the system that the version was imported from had last changed it, ms; null where that is not told. As personal as the content, and destroyed with its key. */
  readonly changedMs: bigint | null
}

/** A record version and the patient whose it is. */
export interface KeptVersion { readonly subject: Uint8Array; readonly record: Uint8Array; readonly version: number }

/**
 * The custodian's data keys, one encrypted file per record version. No key takes another's place: an attempt to register the version that failed, or seemed to, leaves its keys beside those of the next one,
 * and only the ledger tells which it names. Nor does a version change its patient: the ledger takes a record id from whoever registers it first, for a patient of theirs, and that patient may not open what was kept for ours.
 * Deleting is crypto-shredding: without the key nobody opens the ciphertext, wherever its copies are.
 */
export class KeyStore {
  readonly #files: Files
  readonly #locks = new KeyedLock()

  constructor(files: Files) {
    this.#files = files
  }

  async start(): Promise<void> { await this.#files.start() }

  /**
   * Keeps the keys of a record version, on disk when this returns. Put before `records.register`: a registered section without its key is lost. `isRegistered` is asked when there are too many: as long as
   * the ledger has no such version, the older half, of attempts long given up, makes room. `KEY_STORE_CONFLICT`.
   */
  async put({ subject, record, version }: KeptVersion, entries: readonly SectionKeyEntry[], isRegistered: () => Promise<boolean> = () => Promise.resolve(true)): Promise<void> {
    await this.#exclusive(record, version, async () => {
      const found = await this.#read(record, version)
      if (found !== undefined && !equalBytes(found.subject, subject)) throw problem('KEY_STORE_CONFLICT', 'keys of another patient are kept for this version', record, version)
      let kept = found?.keys ?? []
      const added = entries.filter(({ section, commitment }) => !kept.some((old) => old.section === section && equalBytes(old.commitment, commitment)))
      if (kept.length + added.length > KEYS_MAX && !(await isRegistered())) kept = newerHalf(kept)
      if (kept.length + added.length > KEYS_MAX) throw problem('KEY_STORE_CONFLICT', 'too many attempts to register this version have left their keys', record, version)
      if (added.length > 0) await this.#write(record, version, subject, [...kept, ...added])
    })
  }

  /** The keys of a section, one for each attempt to register the version. `KEY_STORE_NOT_FOUND` when there is none, `KEY_STORE_OTHER_SUBJECT` when it was kept for another patient, `KEY_STORE_DAMAGED`. */
  async get({ subject, record, version }: KeptVersion, section: number): Promise<SectionKeyEntry[]> {
    const kept = await this.#read(record, version)
    const found = kept?.keys.filter((entry) => entry.section === section) ?? []
    if (kept === undefined || found.length === 0) throw problem('KEY_STORE_NOT_FOUND', 'no key is kept for this section', record, version, section)
    if (!equalBytes(kept.subject, subject)) throw problem('KEY_STORE_OTHER_SUBJECT', 'the key was kept for another patient', record, version, section)
    return found
  }

  /** What is kept for one of these commitments; undefined when nothing is. */
  async find(record: Uint8Array, version: number, commitments: readonly Uint8Array[]): Promise<SectionKeyEntry | undefined> {
    const kept = (await this.#read(record, version))?.keys ?? []
    return kept.find((entry) => commitments.some((commitment) => equalBytes(commitment, entry.commitment)))
  }

  /** Destroys the keys of one section, or of all when `section` is left out; false when there was none. Cannot be undone. */
  async delete(record: Uint8Array, version: number, section?: number): Promise<boolean> {
    return this.#exclusive(record, version, async () => {
      const kept = await this.#read(record, version)
      if (kept === undefined) return false
      const rest = section === undefined ? [] : kept.keys.filter((entry) => entry.section !== section)
      if (rest.length === kept.keys.length) return false
      if (rest.length === 0) return this.#files.delete(idOf(record, version))
      await this.#write(record, version, kept.subject, rest)
      return true
    })
  }

  /** Destroys the keys of a version, unless they were kept for another patient. A damaged file goes too, because most of it could still be decrypted by hand. */
  async erase({ subject, record, version }: KeptVersion): Promise<void> {
    await this.#exclusive(record, version, async () => {
      const kept = await this.#read(record, version).catch((error: unknown) => {
        if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
        return { subject }
      })
      if (kept !== undefined && equalBytes(kept.subject, subject)) await this.#files.delete(idOf(record, version))
    })
  }

  /** Every version that has keys here. Reads every file. */
  async *all(onDamaged?: (error: unknown) => void): AsyncGenerator<KeptVersion> {
    for await (const { id, value } of this.#files.entries(onDamaged)) {
      yield { subject: decode(versionKeysSchema, value).subject, ...versionAt(id) }
    }
  }

  async #read(record: Uint8Array, version: number): Promise<Infer<typeof versionKeysSchema> | undefined> {
    const value = await this.#files.get(idOf(record, version))
    return value === undefined ? undefined : decode(versionKeysSchema, value)
  }

  async #write(record: Uint8Array, version: number, subject: Uint8Array, keys: SectionKeyEntry[]): Promise<void> {
    await this.#files.put(idOf(record, version), encode(versionKeysSchema, { subject, keys: keys.sort((a, b) => a.section - b.section) }))
  }

  /** One read-change-write of a version at a time, so that two additions cannot lose one another. */
  async #exclusive<T>(record: Uint8Array, version: number, task: () => Promise<T>): Promise<T> {
    return this.#locks.run(toHex(idOf(record, version)), task)
  }
}

export const versionAt = (id: Uint8Array): Omit<KeptVersion, 'subject'> => ({ record: id.subarray(0, 32), version: Buffer.from(id).readUInt32BE(32) })

function idOf(record: Uint8Array, version: number): Uint8Array { return concatBytes(record, u32Bytes(version)) }

/** Of each section: keys stand by section, and those of one in the order in which they came. */
function newerHalf(keys: readonly SectionKeyEntry[]): SectionKeyEntry[] {
  return [...Map.groupBy(keys, ({ section }) => section).values()].flatMap((attempts) => attempts.slice(Math.ceil(attempts.length / 2)))
}

function problem(code: VaultErrorCode, message: string, record: Uint8Array, version: number, section?: number): SteleError {
  return new SteleError({ code, message, details: { record: toHex(record), version, ...(section !== undefined && { section }) } })
}
