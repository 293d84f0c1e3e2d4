// The table of tests, the spellings of units, and their converter.
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import ucum from '@lhncbc/ucum-lhc'
import * as fc from 'fast-check'
import t from 'tap'
import { parseTests, testOfLoinc } from '../../clinical/terminology/tests.ts'
import { loadUnits } from '../../clinical/units/load.ts'
import { ucumCode } from '../../clinical/units/spellings.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const convert = await loadUnits()
const tests = parseTests()
const loinc = (code) => [`http://loinc.org|${code}`]
const isValid = (code) =>
  ucum.UcumLhcUtils.getInstance().validateUnitString(code).status === 'valid'

t.test('each code is in one row and has its check digit, and each row is complete', async (t) => {
  const codes = tests.flatMap((each) => each.codes)
  const luhn = (code) =>
    [...code.replace('-', '')]
      .reverse()
      .map((digit, at) => Number(digit) * (1 + (at % 2)))
      .reduce((sum, each) => sum + (each > 9 ? each - 9 : each))
  t.equal(new Set(codes).size, codes.length)
  t.same(
    codes.filter((code) => luhn(code) % 10 !== 0),
    [],
  )
  t.ok(
    tests.every(({ name, about, panel }) => [name, about, panel].every(({ en, es }) => en && es)),
  )
  t.same(
    tests.filter(({ unit }) => unit && !isValid(unit)),
    [],
  )
})

const groups = corpusPath('terminology/loinc-groups.tsv.gz')
t.test(
  "the table agrees with NLM's names and masses",
  { skip: !groups && CORPUS_ABSENT },
  async (t) => {
    const lines = gunzipSync(readFileSync(groups)).toString().split('\n')
    const rows = lines
      .map((line) => line.split('\t'))
      .filter(([code]) => testOfLoinc(code)?.category === 'laboratory')
    const analytes = new Map()
    const faults = rows.filter(([code, , name, , , mass]) => {
      const test = testOfLoinc(code)
      const analyte = name
        .replace('Microalbumin', 'Albumin')
        .split(/ \[| (?:in|of|by) (?![LH]DL)/)[0]
      if (!analytes.has(test)) analytes.set(test, analyte)
      // Laboratories count haemoglobin's four chains singly.
      const grams = test.gramsPerMole * (analyte === 'Hemoglobin' ? 4 : 1)
      const marks = [/arterial/i, /venous/i, /urine/i, /fasting/i, /%|\/100/]
      return (
        analytes.get(test) !== analyte ||
        marks.some((mark) => mark.test(name) !== mark.test(test.name.en)) ||
        (Number(mass) > 0 && Math.abs(grams / Number(mass) - 1) > 0.012)
      )
    })
    t.ok(rows.length > 120)
    t.same(faults, [])
  },
)

t.test('a written unit gives valid UCUM, or nothing', async (t) => {
  for (const [code, spellings] of Object.entries({
    'g/dL': 'G/DL,gm/dL,g%,g / dl',
    'mU/L': 'MU/L,mu/l',
    'u[IU]/mL': 'µIU/mL,UIU/ML,mcIU/mL',
    'umol/L': 'UMOLL,μmol/l,uM',
    '10*9/L': 'x10^9/L,10E9/L,×10⁹/L,x 10*9/l,10X9cells/L',
    '10*6/uL': 'M/uL,mill/mm³,x10(6)/mcL',
    '10*3/uL': 'K/CUMM,Thousand/uL,10+3/ul',
    'mm/h': 'mm/hr,MM/HR',
    s: 'sec,Seconds',
    'mg/(24.h)': 'mg/24h,MG/24 HR',
    'mL/min/{1.73_m2}': 'mL/min/1.73m²,ML/MIN/1.73 M2,mL/min/{1.73_m2}',
    '/min': 'bpm,beats per minute',
  })) {
    t.same([...new Set(spellings.split(',').map((each) => ucumCode(each)))], [code])
    t.ok(isValid(code), code)
  }
  for (const unit of ['G/L', 'MU', 'F', '109/L', '10 9/L', 'mg/', '', 'constructor'])
    t.equal(ucumCode(unit), undefined, unit)
})

t.test('what depends on the analyte is never guessed', async (t) => {
  for (const [code, from, to, expected] of [
    ['777-3', 'G/L', 'K/uL', 10],
    ['718-7', 'G/L', 'g/dL', 1],
    ['17861-6', 'mEq/L', 'mmol/L', 5],
    ['1742-6', 'IU/L', 'U/L', 10],
    ['8310-5', 'C', 'F', 50],
    ['2777-1', 'mEq/L', 'mmol/L'],
    ['2951-2', 'mOsm/L', 'mmol/L'],
    ['48065-7', 'ng{FEU}/mL', 'ng{DDU}/mL'],
    ['33914-3', 'mL/min', 'mL/min/1.73m2'],
  ]) {
    t.equal(convert(10, from, to, loinc(code)), expected, `${from} to ${to}`)
    t.equal(convert(10, from, to), undefined)
  }
  t.equal(convert(500, 'mg/24h', 'g/day'), 0.5)
})

t.test('concentrations convert as arithmetic says, in any case of letters', async (t) => {
  const sizes = { '': 1, d: 0.1, m: 1e-3, u: 1e-6, mc: 1e-6, µ: 1e-6 }
  const unit = fc.record({
    prefix: fc.constantFrom('m', 'u', 'µ'),
    amount: fc.constantFrom('g', 'mol', 'Eq', 'IU'),
    volume: fc.constantFrom(...Object.keys(sizes)),
    letters: fc.constantFrom('toString', 'toUpperCase', 'toLowerCase'),
  })
  // The grams in each amount.
  const analyte = fc.constantFrom(
    ['2823-3', { g: 1, mol: 39.1, Eq: 39.1 }],
    ['19123-9', { g: 1, mol: 24.3, Eq: 12.15 }],
    ['2345-7', { g: 1, mol: 180.2 }],
    ['1-8', {}],
  )
  const written = ({ prefix, amount, volume, letters }) =>
    `${prefix}${amount}/${volume}L`[letters]()
  const size = ({ prefix, volume }) => sizes[prefix] / sizes[volume]
  const holds = (from, to, [code, grams], value) => {
    const factor = from.amount === to.amount ? 1 : grams[from.amount] / grams[to.amount]
    const expected = (value * factor * size(from)) / size(to)
    const found = convert(value, written(from), written(to), loinc(code))
    return Number.isNaN(expected) ? found === undefined : Math.abs(found / expected - 1) < 1e-3
  }
  const property = fc.property(unit, unit, analyte, fc.integer({ min: 1, max: 999 }), holds)
  await t.resolves(fc.assert(property, { seed: 60, numRuns: 1000 }))
})

t.test('German spellings', async (t) => {
  t.strictSame([ucumCode('Tsd/µl'), ucumCode('mval/l')], ['10*3/uL', 'meq/L'])
})

t.test("Cerner's units, and the scales of D-dimer", async (t) => {
  t.equal(convert(2, 'mcIntlUnit/mL', 'munit(s)/L', loinc('3016-3')), 2)
  t.equal(convert(1, 'ug/mL FEU', 'ng/mL FEU'), 1000)
  t.equal(convert(1, 'ug/mL FEU', 'ng/mL DDU'), undefined)
})

t.test('different annotations name different quantities', async (t) => {
  for (const [from, to, expected] of [
    ['{Log_copies}/mL', '{copies}/mL'],
    ['{Log_copies}/mL', '{Log_IU}/mL'],
    ['{Log_copies}/mL', '{Log_copies}/L'],
    ['ug{FEU}/mL', 'ng{DDU}/mL'],
    ['{copies}/mL', '{IU}/mL'],
    ['mg/g{creat}', 'mg/g{protein}'],
    ['{log10copies}/mL', '{Log_copies}/mL', 3],
    ['mg/g{Creatinine}', 'ug/mg{creat}', 3],
    ['mg/g{creat}', 'mg/g', 3],
    ['{beats}/min', '{count}/min', 3],
  ])
    t.equal(convert(3, from, to), expected, `${from} to ${to}`)
})
