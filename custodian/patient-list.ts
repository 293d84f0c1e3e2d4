/** Every patient's names and numbers, kept in memory from the first search on. */
import { setImmediate as pause } from 'node:timers/promises'
import { fromHex, toHex } from '../primitives/bytes.ts'
import type { EncryptedFiles } from '../vault/disk/encrypted-files.ts'
import { KeyedLock } from '../vault/disk/keyed-lock.ts'
import { NameIndex, ROWS_PER_PAUSE } from './names/name-index.ts'
import type { NameQuery } from './names/query.ts'
import { decodePatientFile } from './patient-file.ts'
import { hasName } from './patient-identity.ts'
import { HOLDERS_MAX } from './patient-keys.ts'

interface Match {
  readonly account: Uint8Array
  readonly name: string
  readonly birthDate: string
}

export class PatientList {
  readonly #files: EncryptedFiles
  readonly #lock = new KeyedLock()
  #index: NameIndex | undefined
  /** The accounts whose files changed after the last search began. */
  #changed: Set<string> | undefined

  constructor(files: EncryptedFiles) {
    this.#files = files
  }

  /** Call it after a patient's file was written. */
  noteChange(account: Uint8Array): void {
    this.#changed?.add(toHex(account))
  }

  /** Call it after a patient's file was deleted. */
  forget(account: Uint8Array): void {
    this.#index?.delete(toHex(account))
    this.noteChange(account)
  }

  /** The first patients with this identifier value, name or account id prefix, or `NAME born DATE`. */
  async search(wanted: string): Promise<Match[]> {
    const { rows } = await this.#current()
    const lower = wanted.toLowerCase()
    const [, words = wanted, born] = /^(.+) born (\d{4}-\d\d-\d\d)$/.exec(wanted) ?? []
    const matches: Match[] = []
    let seen = 0
    for (const [id, { names, numbers, birthDates }] of rows) {
      const [birthDate = ''] = birthDates
      const fitsDate = born === undefined || (birthDate !== '' && born.startsWith(birthDate))
      const isMatch =
        (lower.length >= 4 && id.startsWith(lower)) ||
        numbers.includes(lower) ||
        (fitsDate && names.some((name) => hasName(name, words)))
      if (isMatch) matches.push({ account: fromHex(id), name: names[0] ?? '', birthDate })
      if (matches.length === HOLDERS_MAX) break
      if (++seen % ROWS_PER_PAUSE === 0) await pause()
    }
    return matches
  }

  /** Every account that fits under a present or former name, in ascending order. */
  async findByName(query: NameQuery): Promise<Uint8Array[]> {
    const index = await this.#current()
    return [...(await index.find(query))].sort().map(fromHex)
  }

  /** The first accounts with an identifier of this system. */
  async findInSystem(system: string): Promise<Uint8Array[]> {
    return (await this.#current()).inSystem(system, HOLDERS_MAX).map(fromHex)
  }

  /** The groups of accounts that have a number with the same value, in whichever system. */
  async sharingNumbers(): Promise<Uint8Array[][]> {
    const holders = new Map<string, string[]>()
    let seen = 0
    for (const [id, { numbers }] of (await this.#current()).rows) {
      for (const number of new Set(numbers))
        holders.set(number, [id, ...(holders.get(number) ?? []).slice(0, HOLDERS_MAX)])
      if (++seen % ROWS_PER_PAUSE === 0) await pause()
    }
    const shared = [...holders.values()].filter(({ length }) => length > 1 && length <= HOLDERS_MAX)
    return shared.map((ids) => ids.sort().map(fromHex))
  }

  #current(): Promise<NameIndex> {
    return this.#lock.run('index', async () => {
      const changed = (this.#changed ??= new Set())
      const index = this.#index ?? new NameIndex()
      if (this.#index === undefined)
        for await (const { id, value } of this.#files.entries())
          index.set(toHex(id), decodePatientFile(value).identity)
      // If a read fails, the next search starts again.
      this.#index = undefined
      for (const id of changed) {
        changed.delete(id)
        const file = await this.#files.get(fromHex(id))
        if (file === undefined) index.delete(id)
        else index.set(id, decodePatientFile(file).identity)
      }
      return (this.#index = index)
    })
  }
}
