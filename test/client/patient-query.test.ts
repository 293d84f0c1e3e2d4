// What the clinician's one box makes of her text, and how its hits are joined into people.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { hitsOf } from '../../client/portal/finding/hits.ts'
import { isLikelyNumber, numbersOf, parsePatientQuery } from '../../client/portal/finding/query.ts'
import { FINDING_LIMITS } from '../../client/portal/finding/terms.ts'
import { parseNameTerm } from '../../client/search/name-term.ts'

const NOW = Date.UTC(2027, 0, 8)
const RUNS = { seed: 222, numRuns: 1_000 }
const parse = (text) => parsePatientQuery(text, NOW)

const GIVEN = ['Ana', 'José María', 'May', 'June', 'Jan', 'Zoë', 'Anne-Marie', 'Abdul218', 'Иван']
const FAMILY = ['Silva', 'Müller', "O'Brien", 'de la Cruz', 'March', 'Nguyễn', 'Ng', 'Harris789']
const two = (number) => String(number).padStart(2, '0')
const monthIn = (locale, month) => (date) => date.toLocaleString(locale, { month, timeZone: 'UTC' })

/** Each takes the year, the month, the day and the whole date. */
const CLEAR_FORMS = [
  (y, m, d) => `${y}-${two(m)}-${two(d)}`,
  (y, m, d) => `${y}/${m}/${d}`,
  (y, _, d, date) => `${d} ${monthIn('en', 'long')(date)} ${y}`,
  (y, _, d, date) => `${monthIn('en', 'short')(date)} ${d}, ${y}`,
  (y, _, d, date) => `${two(d)}-${monthIn('en', 'short')(date).toUpperCase()}-${y}`,
  (y, _, d, date) => `${d} de ${monthIn('es', 'long')(date)} de ${y}`,
]
const UNCLEAR_FORMS = [
  (y, m, d) => `${d}/${m}/${y}`,
  (y, m, d) => `${two(m)}/${two(d)}/${y}`,
  (y, m, d) => `${two(d)}.${two(m)}.${two(y % 100)}`,
  (y, m, d) => `${d}. ${m}. ${y}`,
  (y, m, d) => `${m}-${d}-${y}`,
  (y, m, d) => `${d} ${m} ${y}`,
  (y, m, d) => `${y}${two(m)}${two(d)}`,
  (y, m, d) => `${two(d)}${two(m)}${y}`,
]
const LAYOUTS = [
  (given, family, date) => `${given} ${family} ${date}`,
  (given, family, date) => `Mrs. ${given} ${family} ${date}`,
  (given, family, date) => `${date} ${given} ${family}`,
  (given, family, date) => `${family}, ${given}, ${date}`,
  (given, family, date) => `  ${family},${given}\t(DOB: ${date}) `,
  (given, family, date) => `${given} ${family} born ${date}`.normalize('NFD'),
]

const typedPatient = (forms) =>
  fc
    .record({
      given: fc.constantFrom(...GIVEN),
      family: fc.constantFrom(...FAMILY),
      day: fc.integer({ min: -19_000, max: 20_800 }),
      form: fc.constantFrom(...forms),
      layout: fc.constantFrom(...LAYOUTS),
    })
    .map(({ given, family, day, form, layout }) => {
      const date = new Date(day * 86_400_000)
      const written = form(date.getUTCFullYear(), date.getUTCMonth() + 1, date.getUTCDate(), date)
      const birthDate = date.toISOString().slice(0, 10)
      return { text: layout(given, family, written), name: `${given} ${family}`, birthDate }
    })

/** Asserts that the text is sought under the term that the hospitals have indexed. */
function findsHer({ text, name, birthDate }) {
  const query = parse(text)
  assert.equal(query.isWholeName, true, text)
  assert.equal(query.number, undefined)
  assert.ok(query.birthDates.includes(birthDate), text)
  assert.deepEqual(parseNameTerm({ ...query, birthDate }), parseNameTerm({ name, birthDate }))
  return query
}

t.test('a name and a birth date are understood however they are typed', async (t) => {
  const hasOneReading = (patient) => findsHer(patient).birthDates.length === 1
  await t.resolves(fc.assert(fc.property(typedPatient(CLEAR_FORMS), hasOneReading), RUNS))
  const keepsHers = (patient) => void findsHer(patient)
  await t.resolves(fc.assert(fc.property(typedPatient(UNCLEAR_FORMS), keepsHers), RUNS))
})

t.test('any text gives a fault, or terms that the gateway and the ledger accept', async (t) => {
  const piece = fc.constantFrom(...GIVEN, ...' ,./-|:(', '3', '04', '1970', '20', 'born', '\ud800')
  const text = fc.oneof(
    fc.string({ unit: 'binary', maxLength: 220 }),
    fc.array(piece, { maxLength: 12 }).map((pieces) => pieces.join('')),
  )
  const isUsable = (typed) => {
    const query = parse(typed)
    if (typeof query === 'string') return
    const { name, number, birthDates, isWholeName } = query
    assert.ok(name || number)
    for (const term of [name, number].filter((each) => each !== undefined))
      assert.ok(term !== '' && term.length <= FINDING_LIMITS.charactersMax && term.isWellFormed())
    assert.ok(birthDates.length <= FINDING_LIMITS.birthDatesMax)
    if (isWholeName) for (const birthDate of birthDates) parseNameTerm({ name, birthDate })
  }
  await t.resolves(fc.assert(fc.property(text, isUsable), { ...RUNS, numRuns: 5_000 }))
})

t.test('an ambiguous date keeps every reading', async (t) => {
  const readings = (date) => parse(`Ana Silva ${date}`).birthDates
  t.same(readings('03/04/1970'), ['1970-03-04', '1970-04-03'])
  t.same(readings('13/04/1970'), ['1970-04-13'])
  t.same(readings('3.4.25'), ['1925-03-04', '1925-04-03', '2025-03-04', '2025-04-03'])
  t.same(readings('4 March 27'), ['1927-03-04'], 'nobody is born in the future')
})

t.test('numbers stay numbers, and a mistake is named', async (t) => {
  const numbers = ['MRN-1001', 'mrn 1001', '943 476 5919', '123-45-6789', '19840602', '7']
  numbers.push('1EG4-TE5-MK73', 'QQ 12 34 56 C', 'urn:oid:1.2.3|03/04/70', '756.1234.5678.97')
  numbers.push('A/1234/70', '030470-1234', 'MRN 12.345', '12-34-56')
  for (const number of numbers)
    t.same(parse(number), { number, birthDates: [], isWholeName: false })
  t.has(parse('AB 19840602'), { number: 'AB 19840602', name: 'AB', isWholeName: false })
  t.has(parse('silva'), { name: 'silva', isWholeName: false })
  t.has(parse('Ana Silva 1984'), { name: 'Ana Silva', birthDates: ['1984'], isWholeName: false })
  t.has(parse('Max Born 1982-12-11'), { name: 'Max Born', isWholeName: true })
  t.has(parse('王小明 1982-12-11'), { isWholeName: true })
  const faults = {
    ' ': 'too-short',
    a: 'too-short',
    'urn:x|': 'too-short',
    ['a'.repeat(201)]: 'too-long',
    '2 June 1984': 'date-alone',
    'Ana Silva 31/02/1984': 'bad-date',
    'Ana Silva 2/6': 'bad-date',
    'Ana Silva 2 Juni 1984': 'bad-date',
    'Ana Silva 2090-01-01': 'bad-date',
  }
  for (const [text, fault] of Object.entries(faults)) t.equal(parse(text), fault, text)
})

t.test('a number is sought with and without its label', async (t) => {
  const labels = ['MRN ', 'mrn: ', '#', '# ', 'MRN #', 'NHS number ', 'Patient ID: ', 'record no. ']
  for (const label of labels)
    for (const number of ['106', '10010867', '19840602', '1984', 'F-100', '943 476 5919']) {
      const query = parse(label + number)
      t.same(numbersOf(query), [label + number, number])
      t.ok(isLikelyNumber(query))
    }
  for (const text of ['MRN-1001', 'QQ 12 34 56 C', 'urn:x|#106'])
    t.same(numbersOf(parse(text)), [text])
  t.has(parse('Id Berg 21 May 1970'), { name: 'Id Berg', isWholeName: true })
})

t.test('an initial is a part of a name', async (t) => {
  const isWhole = (name) => parse(`${name} 4/7/1947`).isWholeName
  for (const name of ['S Williamson', 'Williamson, A.', 'Mr S.J. Williamson'])
    t.equal(isWhole(name), false, name)
  for (const name of ['Steve J Williamson', 'Sandra O']) t.equal(isWhole(name), true, name)
})

t.test('a word with a year or a date spends no lookup as a number', async (t) => {
  for (const text of ['Smith', 'Smith 1970', 'Smith 1970-05-21', 'Smith 21-05-1970'])
    t.notOk(isLikelyNumber(parse(text)), text)
  for (const text of ['mrn1001', 'Ab123456', 'mrn 1001', 'MRN 19840602', 'MRN-1984', 'urn:x|ab'])
    t.ok(isLikelyNumber(parse(text)), text)
})

t.test('accounts are joined by evidence, and never by a name and birth date', async (t) => {
  let count = 0
  const account = (member, name, ...identifierHashes) => ({
    subject: Uint8Array.of(++count),
    source: { member, name: `Hospital ${member}` },
    card: name && { name, birthDate: '1970-03-04', number: '', identifierHashes },
  })
  const groups = (found, linked = []) =>
    hitsOf(found, linked).map(({ accounts }) => accounts.map(({ source }) => source.member))
  const ida = account(1, 'Ida Berg', 'a')
  const namesake = account(2, 'Ida Berg', 'b')
  t.same(groups([ida, namesake]), [[1], [2]])
  t.ok(hitsOf([ida, namesake], []).every(({ hasNamesake }) => hasNamesake))
  t.same(groups([ida, account(2, 'Ida Maria Berg', 'b', 'a')]), [[1, 2]], 'a common identifier')
  t.same(groups([ida, account(2, 'Max Roth', 'a')]), [[1], [2]], 'but not under another name')
  t.same(groups([ida, account(1, 'Ida Berg', 'a')]), [[1], [1]], 'nor within a hospital')
  const doubtful = [account(2, 'Ida Berg', 'a'), account(2, 'Ida Berg', 'a')]
  t.same(groups([ida, ...doubtful]), [[1], [2], [2]], 'nor if two accounts fit')
  t.same(groups([ida, account(2, undefined)]), [[2], [1]], 'nor without a name')
  const linked = [{ accounts: [ida, namesake] }]
  t.same(groups([ida, namesake], linked), [[1, 2]], 'her own note joins them')
  t.same(groups([ida], linked), [[1, 2]], 'and adds what a local number cannot find')
})
