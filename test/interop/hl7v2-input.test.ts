// Goal: HL7 v2 is read in every usual form, bad input gets a typed error, and every message an ACK.
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { buildAck, readHeader } from '../../interop/hl7v2/ack.ts'
import { convertFile, convertMessage } from '../../interop/hl7v2/convert.ts'
import { HL7V2_ERRORS } from '../../interop/hl7v2/errors.ts'
import { fileOf, readAll } from '../helpers/inputs/fhir-files.ts'
import { convert, EDGE_CASES, message, msh, PID } from '../helpers/inputs/hl7v2.ts'

const ONE = message('ADT^A04').replace('Aldous', 'Åldous')
const TWO = ONE.replace('Nora', 'Emil').replace('B-100', 'B-200')

t.test('every form of file gives the same patients', async (t) => {
  const both = `${ONE}\r${TWO}\r`
  const forms = {
    LF: both.replaceAll('\r', '\n'),
    'CRLF and blank lines': `\r\n${both.replaceAll('\r', '\r\n\r\n')}`,
    MLLP: `\x0b${ONE}\r\x1c\r\x0b${TWO}\x1c\r`,
    batch: `FHS|^~\\&\rBHS|^~\\&|EHR\r${both}BTS|2\rFTS|1`,
    'concatenated with byte order marks': `\ufeff${ONE}\ufeff${TWO}`,
    'with an ACK': `${both}${msh('ACK')}\rMSA|AA|c1`,
    gzip: gzipSync(both),
    'UTF-16': Buffer.from(`\ufeff${both}`, 'utf16le'),
    'Latin-1': Buffer.from(both.replaceAll('2.5.1', '2.5.1||||||8859/1'), 'latin1'),
    'undeclared Latin-1': Buffer.from(both, 'latin1'),
    'other delimiters': both.replaceAll('|', '!').replaceAll('^', '*').replaceAll('&', '$'),
  }
  for (const [form, content] of Object.entries(forms)) {
    const { resources } = await readAll(fileOf(content, 'a', 7))
    const names = resources.flatMap(({ json }) => json.name ?? [])
    t.same(
      names.map(({ given, family }) => `${given} ${family}`),
      ['Nora Åldous', 'Emil Åldous'],
      form,
    )
  }
  const polish = ONE.replace('2.5.1', '2.5.1||||||8859/2').replace('Å', '\xa3')
  t.equal(convert(Buffer.from(polish, 'latin1')).one('Patient').name[0].family, 'Łldous')
})

t.test('a bad message refuses its file, with the line and without its text', async (t) => {
  const cases = [
    [`${ONE}\r${msh('ADT^A01')}\rPID|1||||Aldous`, 'HL7_NO_PATIENT', 3],
    [msh('ADT^A01'), 'HL7_NO_PATIENT', 1],
    [`${msh('ADT^A01')}\r${PID}\rAldous`, 'HL7_MALFORMED', 1],
    [`BHS|^~\\&\r${ONE}\rBTS|2`, 'HL7_MALFORMED', 4],
    [ONE.replace('Nora', 'a'.repeat(20_000)), 'HL7_TOO_LARGE', 1],
    [ONE + '\rNTE|1'.repeat(20_000), 'HL7_TOO_LARGE', 1],
  ]
  for (const [content, code, line] of cases) {
    const error = await readAll(fileOf(content)).catch((thrown) => thrown)
    t.match(error, { code, details: { file: 'a.json', line } })
    t.notMatch(`${error.message}${JSON.stringify(error)}`, /ldous/)
  }
  t.throws(() => convertMessage(Buffer.from(`${ONE}\r${TWO}`)), { code: 'HL7_MALFORMED' })
})

t.test('an ACK answers the sender, and escapes what it repeats', async (t) => {
  const ack = (text, options) =>
    Buffer.from(
      buildAck(readHeader(Buffer.from(text)), { now: new Date(0), controlId: 'a1', ...options }),
    ).toString()
  t.equal(
    ack(ONE, { code: 'AA' }),
    'MSH|^~\\&|Stele|Hub|EHR|Birchfield|19700101000000+0000||ACK^A04^ACK|a1|P|2.5.1\rMSA|AA|c1\r',
  )
  const error = { code: 'HL7_MALFORMED', message: 'a|b\r' }
  t.match(
    ack('nonsense', { code: 'AR', error }),
    '\rMSA|AR|\rERR|||100^Segment sequence error^HL70357|E|HL7_MALFORMED|||a\\F\\b\\X0D\\\r',
  )
  const old = ONE.replaceAll('|', '!').replace('c1', 'c|1').replace('2.5.1', '2.3')
  t.match(ack(old, { code: 'CE', error }), '\rMSA|CE|c\\F\\1|a\\F\\b\\X0D\\\rERR|^^^100&')
})

t.test('a mutated message gives clean JSON or a typed error, and always an ACK', async (t) => {
  const piece = fc.oneof(
    fc.constantFrom(
      ...'|^~\\&\r\n\x0b\x1c\xff\x00" 09',
      '',
      '\rPID|',
      '\rOBR|',
      '\rORC',
      '\rMSH|',
      '\\X',
    ),
    fc.string({ maxLength: 4 }),
  )
  const edits = fc.array(fc.tuple(fc.nat(9999), fc.nat(9), piece), { minLength: 1, maxLength: 6 })
  const outcomes = new Set()
  const property = fc.property(
    fc.constantFrom(...Object.values(EDGE_CASES)),
    edits,
    (text, list) => {
      for (const [at, length, added] of list) {
        const start = at % text.length
        text = text.slice(0, start) + added + text.slice(start + length)
      }
      const bytes = Buffer.from(text, 'latin1')
      const ack = Buffer.from(buildAck(readHeader(bytes), { code: 'AE' })).toString()
      try {
        const bundles = [...convertFile(bytes)].map(({ bundle }) => Buffer.from(bundle).toString())
        for (const json of bundles) {
          JSON.parse(json, (key, value) => {
            if (value === null || /^(?:""|\[]|{})$/.test(JSON.stringify(value)))
              throw new Error(`empty ${key}`)
            return value
          })
        }
        outcomes.add('converted')
      } catch (error) {
        if (!Object.hasOwn(HL7V2_ERRORS, error.code)) throw error
        outcomes.add(error.code)
      }
      return /^MSH[^\r]+\rMSA\|AE\|[^|\r]*\r$/.test(ack)
    },
  )
  await fc.assert(property, { seed: 26, numRuns: 600 })
  t.same([...outcomes].sort(), [
    'HL7_MALFORMED',
    'HL7_NO_PATIENT',
    'HL7_PROCESSING_ID',
    'converted',
  ])
})
