/** Patients' sealed notes on disk, one file for each consent, with an index beside them. */
import { statSync } from 'node:fs'
import { mkdir, opendir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { patientNote } from '../../privacy/patient-note.ts'
import type { PatientNote } from '../../privacy/patient-note.ts'
import { fileExists } from '../../storage/disk.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { NoteIndex } from './note-index.ts'
import type { NoteHead } from './note-index.ts'

/** Undefined for a note that must not be kept. */
type GranteeOf = (note: PatientNote) => string | undefined

export class NoteStore {
  readonly index: NoteIndex
  readonly #folder: string
  readonly #logger: Logger
  readonly #locks = new KeyedLock()
  #isIndexed = false
  /** Changes that have begun and not succeeded. After a failure, the next start reads the folder. */
  #unfinished = 0

  constructor(options: { readonly folder: string; readonly indexPath: string }, logger: Logger) {
    this.#folder = options.folder
    this.#logger = logger
    this.index = new NoteIndex(options.indexPath)
  }

  async start(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    this.#isIndexed = this.index.stamp === this.#stamp()
  }

  /** Reads the folder if it changed behind the index: by a restore, or by a kill during a write. */
  async completeIndex(granteeOf: GranteeOf, pause: () => Promise<void>): Promise<void> {
    if (this.#isIndexed) return
    for await (const { name } of await opendir(this.#folder)) {
      const remove = () => rm(join(this.#folder, name), { force: true })
      if (/^[0-9a-f]{64}$/.test(name)) await this.get(name, granteeOf)
      else await this.#locks.run(name.slice(0, 64), remove)
      await pause()
    }
    for (const { consent } of this.index.heads()) {
      if (!fileExists(join(this.#folder, toHex(consent)))) await this.get(toHex(consent), granteeOf)
      await pause()
    }
    this.#isIndexed = true
    this.#saveStamp()
  }

  /** A note that is lost, damaged or not to be kept is forgotten, so that a peer's copy replaces it. */
  get(consent: string, granteeOf: GranteeOf): Promise<PatientNote | undefined> {
    return this.#locks.run(consent, async () => {
      const head = this.index.head(consent)
      if (head === undefined && !fileExists(join(this.#folder, consent))) return undefined
      const note = await this.#read(consent)
      const grantee = note && toHex(note.body.consent) === consent ? granteeOf(note) : undefined
      if (note === undefined || grantee === undefined) return void (await this.#remove(consent))
      const found = { ...note.body, signer: note.signer, grantee }
      if (!isSame(head, found)) this.index.set(consent, found)
      return note
    })
  }

  /** Call `get` first. On disk when this returns, unless a note with the same or a higher number is there. */
  put(note: PatientNote, grantee: string): Promise<void> {
    const consent = toHex(note.body.consent)
    return this.#locks.run(consent, async () => {
      if ((this.index.head(consent)?.sequence ?? -1) >= note.body.sequence) return
      await this.#change(consent, { ...note.body, signer: note.signer, grantee }, (path) =>
        replaceFile(path, `${path}.new`, encode(patientNote, note)),
      )
    })
  }

  /** Does nothing if the note has been replaced since. */
  delete(head: NoteHead): Promise<void> {
    const consent = toHex(head.consent)
    return this.#locks.run(consent, async () => {
      if (isSame(this.index.head(consent), head)) await this.#remove(consent)
    })
  }

  #remove(consent: string): Promise<void> {
    return this.#change(consent, undefined, async (path) => {
      await rm(path, { force: true })
      await syncDirectory(this.#folder)
    })
  }

  async #change(
    consent: string,
    head: NoteHead | undefined,
    write: (path: string) => Promise<void>,
  ): Promise<void> {
    this.#unfinished++
    this.index.stamp = ''
    await write(join(this.#folder, consent))
    this.index.set(consent, head)
    this.#unfinished--
    this.#saveStamp()
  }

  #saveStamp(): void {
    if (this.#isIndexed && this.#unfinished === 0) this.index.stamp = this.#stamp()
  }

  /** Changes whenever a file in the folder is added, replaced or removed. */
  #stamp(): string {
    const { ino, ctimeNs } = statSync(this.#folder, { bigint: true })
    return `${ino} ${ctimeNs}`
  }

  async #read(name: string): Promise<PatientNote | undefined> {
    try {
      return decode(patientNote, new Uint8Array(await readFile(join(this.#folder, name))))
    } catch (error) {
      const code = errorCode(error) ?? ''
      if (!['ENOENT', 'EIO'].includes(code) && !code.startsWith('CODEC_')) throw error
      this.#logger.warn(
        { code },
        "a patient's note is damaged; another node's copy will replace it",
      )
      return undefined
    }
  }
}

const isSame = (a: NoteHead | undefined, b: NoteHead): boolean =>
  a?.sequence === b.sequence && a.grantee === b.grantee && equalBytes(a.signer, b.signer)
