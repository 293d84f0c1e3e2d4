// GS1 element strings, bracketed codes and Digital Links.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { runInNewContext } from 'node:vm'
import { build } from 'esbuild'
import * as fc from 'fast-check'
import t from 'tap'
import { parseGs1Code } from '../../../add-ons/drugs/interop/gs1/code.ts'
import {
  isLotOrSerial,
  leadingAi,
  predefinedLength,
} from '../../../add-ons/drugs/interop/gs1/elements.ts'
import { errorCode } from '../../../primitives/error.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { keyOf, lotOrSerial, percentEncode, SET_82 } from '../../helpers/inputs/epcis.ts'

const GTIN = '09506000134352'
const GS = '\u001d'
const PACK = { gtin: GTIN, serial: 'S1', lot: 'AB1', expiry: '2027-12-31' }
const parse = (text: string) => parseGs1Code(text, Date.UTC(2026, 5, 1))

t.test('every form of a code gives the same pack', async (t) => {
  const separators = [GS, '<GS>', '{gs}', '[GS]', '<FNC1>', '\\x1d', '\\u001D', '␝', '^', '~', '|']
  for (const text of [
    ...separators.map((gs) => `01${GTIN}1727123110AB1${gs}21S1`),
    `]d2${GS}01${GTIN}${GS}21S1${GS}7101234567${GS}1125010110AB1${GS}17271200\r\n`,
    `(01) 0 9506000 13435 2 (17) 271231\n(10) AB1 (240) X-1 (21) S1`,
    `https://id.gs1.org/01/${GTIN}/22/2A/10/AB1/21/S1?17=271231&linkType=all#top`,
    `]Q1HTTP://shop.example:8080/01/a/01/${GTIN.slice(1)}/21/%53%31/?10=AB1&17=271231`,
    `https://example.com/gtin/${GTIN}/lot/AB1/ser/S1?exp=271231`,
  ])
    t.strictSame(parse(text), PACK, JSON.stringify(text))
  t.strictSame(parse('https://a.example/01/96385074'), { gtin: '00000096385074' })
  t.strictSame(parse('https://a.example/01/036000291452?10=a+b'), {
    gtin: '00036000291452',
    lot: 'a+b',
  })
  t.strictSame(parse('00106141412345678908'), { sscc: '106141412345678908' })
  t.equal(parse(`01${GTIN}10A${GS}21<GS>`).serial, '<GS>')
})

t.test('an expiry date is between 49 years ago and 50 years ahead', async (t) => {
  const expiry = (date: string) => parse(`01${GTIN}17${date}`).expiry
  t.strictSame(['760101', '770101', '280200', '270200'].map(expiry), [
    '2076-01-01',
    '1977-01-01',
    '2028-02-29',
    '2027-02-28',
  ])
  t.equal(parseGs1Code(`01${GTIN}17000200`, Date.UTC(2060, 0)).expiry, '2100-02-28')
})

t.test('a refusal names the application identifier', async (t) => {
  for (const [text, ai, message] of [
    ['010950600013', '01', /14 digits/],
    [`01${GTIN}17271301`, '17', /not a date/],
    [`01${GTIN}17270229`, '17', /not a date/],
    [`01${GTIN}10ABCDEFGH21123456789012`, '10', /separator/],
    [`(01)${GTIN}(21)A#1`, '21', /character/],
    [`(01)${GTIN}(21)`, '21', /no value/],
    [`(01)${GTIN}(21)A(21)B`, '21', /two different/],
    [`(01)${GTIN}(55)1`, '55', /not one/],
    [`01${GTIN}551`, '55', /not one/],
    ['(21)S1', '01', /missing/],
    ['', '01', /missing/],
    ['https://example.com/about/us', '01', /missing/],
    [`https://example.com/01/${GTIN}/21/5%`, '21', /percent/],
    ['aspirin', undefined, /expected/],
    ['9'.repeat(2049), undefined, /at most 2048/],
  ] as const)
    t.throws(() => parse(text), { code: 'GS1_CODE_INVALID', message, details: { ai } })
  t.throws(() => parse('0109506000134353'), { code: 'GS1_CHECK_DIGIT', details: { ai: '01' } })
  t.throws(() => parse('00106141412345678909'), { code: 'GS1_CHECK_DIGIT', details: { ai: '00' } })
})

t.test('any pack survives each form, and one wrong digit is caught', async (t) => {
  const property = fc.property(
    keyOf(14),
    lotOrSerial,
    lotOrSerial,
    fc.nat(13),
    fc.integer({ min: 1, max: 9 }),
    (gtin, lot, serial, at, add) => {
      const inLink = (text: string) => percentEncode(text, /[^\w.-]/g)
      const printed = (text: string) => text.replaceAll('(', '\\(')
      for (const text of [
        `]d221${serial}${GS}01${gtin}10${lot}`,
        `(10)${printed(lot)}(01)${gtin}(21)${printed(serial)}`,
        `https://a.example/p/01/${gtin}/10/${inLink(lot)}/21/${inLink(serial)}`,
      ])
        assert.deepEqual(parse(text), { gtin, lot, serial })
      const wrong = [...gtin].with(at, String((Number(gtin[at]) + add) % 10)).join('')
      assert.throws(() => parse(`01${wrong}`), { code: 'GS1_CHECK_DIGIT' })
    },
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
  const characters = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code))
  t.equal(characters.filter(isLotOrSerial).join(''), SET_82)
})

t.test('any text is read or gets a typed refusal', async (t) => {
  const piece = fc.constantFrom(
    GTIN,
    GS,
    'https://a',
    ...'01 17 21 (01) (17) ( ) / ? & = % 271231 é'.split(' '),
  )
  const property = fc.property(fc.string({ unit: piece }), (text) => {
    try {
      return parse(text).gtin !== undefined
    } catch (error) {
      return errorCode(error)?.startsWith('GS1_') === true
    }
  })
  await t.resolves(fc.assert(property, { seed: 2, numRuns: 2000 }))
})

const dictionary = corpusPath('epcis/gs1-syntax/gs1-syntax-dictionary.txt')
t.test(
  "every identifier of GS1's syntax dictionary is skipped",
  { skip: !dictionary && CORPUS_ABSENT },
  async (t) => {
    const rows = [
      ...readFileSync(dictionary!, 'utf8').matchAll(/^(\d+)(?:-(\d+))? +(\*?)\?? *[NXYZ](\d*)/gm),
    ]
    t.ok(rows.length > 200)
    for (const [, first, last = first, fixed, length] of rows) {
      for (let number = Number(first); number <= Number(last); number++) {
        const ai = String(number).padStart(2, '0')
        assert.equal(leadingAi(`${ai}0000`), ai)
        assert.equal(predefinedLength(ai), fixed ? Number(length) : undefined, ai)
        if (['00', '01', '10', '17', '21'].includes(ai)) continue
        const value = fixed ? '0'.repeat(Number(length)) : `1${GS}`
        assert.deepEqual(parse(`01${GTIN}${ai}${value}21S1`), { gtin: GTIN, serial: 'S1' })
      }
    }
  },
)

t.test('the parser runs without Node', async (t) => {
  const entryPoints = [`${import.meta.dirname}/../../../add-ons/drugs/interop/gs1/code.ts`]
  const { outputFiles } = await build({
    entryPoints,
    bundle: true,
    write: false,
    globalName: 'gs1',
  })
  t.equal(runInNewContext(`${outputFiles[0]!.text}; gs1.parseGs1Code('01${GTIN}').gtin`), GTIN)
})
