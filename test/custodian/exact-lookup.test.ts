// The lookup of an outage finds whom the search index would list under a term, and nobody else.
import t from 'tap'
import { nameTerms } from '../../client/search/name-term.ts'
import { wordsOf } from '../../clinical/names.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { findByNameAndBirth, findByNumber } from '../../custodian/search/exact-lookup.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { patientTerms } from '../../custodian/search/patient-terms.ts'
import { identifierTerms, OWN_NUMBER_SYSTEM } from '../../privacy/search/terms.ts'
import { testDirectory } from '../helpers/directory.ts'

const MRN = 'urn:example:mrn'
const LAB = 'urn:example:lab'
const account = (n) => new Uint8Array(32).fill(n)
const PEOPLE = [
  ['Ida María Reyes', '1981-03-04', MRN, 'AB-1001'],
  ['Ida Reyes', '1981-03-04', LAB, 'ab 1001'],
  ['Ida Reyes', '1982-03-04', MRN, 'AB-10012'],
  ['Dr Tom O’Brien', '1981-03-04', '', 'X-77'],
  ['山田 太郎', '1950-12-31', MRN, '4711'],
  ['Eve Lund', '1981', MRN, '4712'],
].map(([name, birthDate, system, value]) =>
  toIdentity({ names: [name], birthDates: [birthDate], identifiers: [{ system, value }] }),
)

const store = new PatientStore({ directory: testDirectory(t) }, account(99))
await store.start()
for (const [n, identity] of PEOPLE.entries()) await store.claim(account(n), identity, 'add')

const numbersOf = (accounts) => accounts.map(([n]) => n).sort()
const indexedUnder = ([term]) =>
  [...PEOPLE.keys()].filter((n) =>
    patientTerms(PEOPLE[n], true).terms.some(
      ({ field, value }) => field === term?.field && value === term.value,
    ),
  )

t.test('a number finds whom the index lists', async (t) => {
  const find = async (system, value) => numbersOf(await findByNumber(store, { system, value }))
  t.strictSame(await find(OWN_NUMBER_SYSTEM, 'ab1001'), [0, 1], 'in any spelling and system')
  t.strictSame(await find(MRN, 'ab1001'), [0])
  t.strictSame(await find(OWN_NUMBER_SYSTEM, 'x-77'), [3], 'also without a system')
  const values = ['AB-1001', ' ab 10 01 ', 'AB-100', 'AB-10012', 'X-77', '471', 'Reyes', '0000', '']
  for (const system of [OWN_NUMBER_SYSTEM, MRN, LAB, 'urn:other', ''])
    for (const value of values)
      t.strictSame(
        await find(system, value),
        indexedUnder(identifierTerms(system, value)),
        `${system}|${value}`,
      )
})

t.test('a name with a birth date finds whom the index lists', async (t) => {
  const find = async (name, birthDate) =>
    numbersOf(await findByNameAndBirth(store, { name, birthDate }))
  t.strictSame(await find('REYES, Ida', '1981-03-04'), [0, 1])
  t.strictSame(await find('Reyes', '1981-03-04'), [], 'a part of a name finds nobody')
  const names = ['ida maria reyes', 'Ida Rey', 'Tom OBrien', '山田太郎', 'Eve Lund', '', '?']
  for (const birthDate of ['1981-03-04', '1982-03-04', '1950-12-31', '1981', '1981-13-01', ''])
    for (const name of names)
      t.strictSame(
        await find(name, birthDate),
        indexedUnder(nameTerms(wordsOf(name), birthDate)),
        `${name}, ${birthDate}`,
      )
})
