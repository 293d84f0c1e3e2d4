/** Every patient's names and numbers, kept in memory from the first search on. */
import { setImmediate as pause } from 'node:timers/promises'
import { fromHex, toHex } from '../primitives/bytes.ts'
import type { EncryptedFiles } from '../vault/disk/encrypted-files.ts'
import { KeyedLock } from '../vault/disk/keyed-lock.ts'
import { decodePatientFile } from './patient-file.ts'
import { hasName } from './patient-identity.ts'
import { HOLDERS_MAX } from './patient-keys.ts'

const ROWS_PER_PAUSE = 4096

interface Row {
  readonly names: readonly string[]
  /** In lower case. */
  readonly numbers: readonly string[]
  readonly birthDate: string
}

interface Match {
  readonly account: Uint8Array
  readonly name: string
  readonly birthDate: string
}

function rowOf(file: Uint8Array): Row {
  const { names, identifiers, birthDates } = decodePatientFile(file).identity
  const numbers = identifiers.map(({ value }) => value.toLowerCase())
  return { names, numbers, birthDate: birthDates[0] ?? '' }
}

export class PatientList {
  readonly #files: EncryptedFiles
  readonly #lock = new KeyedLock()
  #rows: Map<string, Row> | undefined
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
    this.#rows?.delete(toHex(account))
    this.noteChange(account)
  }

  /** The first patients with this identifier value, name or account id prefix, or `NAME born DATE`. */
  async search(wanted: string): Promise<Match[]> {
    const rows = await this.#lock.run('rows', () => this.#currentRows())
    const lower = wanted.toLowerCase()
    const [, words = wanted, born] = /^(.+) born (\d{4}-\d\d-\d\d)$/.exec(wanted) ?? []
    const matches: Match[] = []
    let seen = 0
    for (const [id, { names, numbers, birthDate }] of rows) {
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

  async #currentRows(): Promise<Map<string, Row>> {
    const changed = (this.#changed ??= new Set())
    const rows = this.#rows ?? new Map<string, Row>()
    if (this.#rows === undefined)
      for await (const { id, value } of this.#files.entries()) rows.set(toHex(id), rowOf(value))
    // If a read fails, the next search starts again.
    this.#rows = undefined
    for (const id of changed) {
      changed.delete(id)
      const file = await this.#files.get(fromHex(id))
      if (file === undefined) rows.delete(id)
      else rows.set(id, rowOf(file))
    }
    return (this.#rows = rows)
  }
}
