/** Finds patients by their names and numbers, in the lookup of the patient files. */
import { wordsOf } from '../../clinical/names.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { joinedKeys } from './joined-numbers.ts'
import type { IndexedFiles, StoreLayout } from '../lookup/indexed-files.ts'
import type { Row } from '../lookup/lookup.ts'
import {
  fitsQuery,
  searchable,
  type NameQuery,
  type Searchable,
} from '../../custodian-api/messages/name-query.ts'
import { choicesFor, nameTerms } from './name-terms.ts'
import {
  decodePatientFile,
  PATIENT_FILE_BYTES_MAX,
} from '../../custodian-api/patients/patient-file.ts'
import { hasName } from '../../custodian-api/patients/patient-identity.ts'
import { HOLDERS_MAX } from '../../custodian-api/patients/patient-keys.ts'

const ID_DIGITS_MIN = 4
/** Of two patients with one number, at least the later one has this term. */
const SHARES_NUMBER = 'shares a number'

interface Match {
  readonly account: Uint8Array
  readonly name: string
  readonly birthDate: string
}

/** What the lookup keeps of each patient, so that a search need not open her file. */
export interface PatientNote extends Searchable {
  readonly names: readonly string[]
  /** In lower case. */
  readonly numbers: readonly string[]
}

const numberTerm = (number: string): string => `number ${number}`
const idTerm = (hex: string): string => `account ${hex.slice(0, ID_DIGITS_MIN)}`

/** Says under which terms each patient file is indexed, and what the lookup keeps of it. */
export const PATIENT_FILES: StoreLayout<PatientNote> = {
  name: 'patients',
  valueBytesMax: PATIENT_FILE_BYTES_MAX,
  cached: true,
  describe(value, account, isTaken) {
    const { identity } = decodePatientFile(value)
    const { names, birthDates, identifiers } = identity
    const numbers = identifiers.map((each) => each.value.toLowerCase())
    const note = { ...searchable(names, birthDates), names, numbers }
    const terms = [
      idTerm(toHex(account)),
      ...nameTerms(note),
      ...numbers.map(numberTerm),
      ...(numbers.map(numberTerm).some(isTaken) ? [SHARES_NUMBER] : []),
      ...identifiers.map(({ system }) => `system ${system}`),
      ...joinedKeys(identity),
    ]
    return { terms, note }
  },
}

export class PatientList {
  readonly #files: IndexedFiles<PatientNote>

  constructor(files: IndexedFiles<PatientNote>) {
    this.#files = files
  }

  /**
   * Finds the first patients with this identifier value, name or account id prefix. `NAME born
   * DATE` narrows a name.
   */
  async search(wanted: string): Promise<Match[]> {
    const lowerCase = wanted.toLowerCase()
    const [, words = wanted, born] = /^(.+) born (\d{4}-\d\d-\d\d)$/.exec(wanted) ?? []
    const byName = await this.#files.rarest(
      choicesFor({
        names: [[{ words: wordsOf(words), isInside: false }]],
        born: born === undefined ? [] : [[{ from: born, to: born }]],
      }),
    )
    const terms = [numberTerm(lowerCase), idTerm(lowerCase), ...(byName ?? [])]
    const matches = new Map<number, Match>()
    for await (const { row, id, note } of this.#files.find(terms)) {
      const { names, numbers, birthDates } = note
      const [birthDate = ''] = birthDates
      // A stored date may be only a year or a month, and then fits every day in it.
      const fitsDate = born === undefined || (birthDate !== '' && born.startsWith(birthDate))
      const fitsAccountId = lowerCase.length >= ID_DIGITS_MIN && toHex(id).startsWith(lowerCase)
      const fitsName = (): boolean => fitsDate && names.some((name) => hasName(name, words))
      const isMatch = fitsAccountId || numbers.includes(lowerCase) || fitsName()
      if (isMatch) matches.set(row, { account: id, name: names[0] ?? '', birthDate })
      if (matches.size === HOLDERS_MAX) break
    }
    return [...matches].sort(([a], [b]) => a - b).map(([, match]) => match)
  }

  /** Every account that fits under a present or former name, in ascending order. */
  async findByName(query: NameQuery): Promise<Uint8Array[]> {
    const accounts = new Set<string>()
    const terms = await this.#files.rarest(choicesFor(query))
    for await (const { id, note } of this.#files.find(terms))
      if (fitsQuery(note, query)) accounts.add(toHex(id))
    return [...accounts].sort().map(fromHex)
  }

  all(): AsyncGenerator<Row<PatientNote>> {
    return this.#files.find()
  }

  bornIn(year: number): AsyncGenerator<Row<PatientNote>> {
    return this.#files.find([`year ${year}`])
  }

  /** The first accounts with an identifier of this value, in any letter case and any system. */
  findByNumber(value: string): Promise<Uint8Array[]> {
    return this.#files.first(numberTerm(value.toLowerCase()), HOLDERS_MAX)
  }

  /** The first accounts with an identifier of this system. */
  findInSystem(system: string): Promise<Uint8Array[]> {
    return this.#files.first(`system ${system}`, HOLDERS_MAX)
  }

  /** The groups of accounts that have a number with the same value, in whichever system. */
  async *sharingNumbers(): AsyncGenerator<Uint8Array[]> {
    const reportedNumbers = new Set<string>()
    for await (const { note } of this.#files.find([SHARES_NUMBER])) {
      for (const number of note.numbers.filter((each) => !reportedNumbers.has(each))) {
        const holders = await this.#files.first(numberTerm(number), HOLDERS_MAX + 1)
        if (holders.length < 2) continue
        reportedNumbers.add(number)
        // A number that more accounts have than a lookup returns is left out.
        if (holders.length <= HOLDERS_MAX) yield holders.sort(Buffer.compare)
      }
    }
  }
}
