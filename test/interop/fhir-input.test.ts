// Goal: FHIR files are read in every usual form, byte for byte, and nothing is dropped silently.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { listInputFiles } from '../../host/input-files.ts'
import { BUNDLE_LIMITS, readBundle } from '../../interop/fhir/bundle.ts'
import { readValues } from '../../interop/fhir/import/json-values.ts'
import { about, bundle, fileOf, ndjson, nora, readAll } from '../helpers/inputs/fhir-files.ts'

const PARTS = [
  '{"resourceType":"Patient","id":"nora","name":[{"family":"Åldous 𠮷 \\"}\\\\"}]}',
  '{"resourceType":"Observation","id":"o","valueQuantity":{"value":1.10}}',
]
const inBundle = (type: string, parts = PARTS) =>
  `{"resourceType":"Bundle","type":"${type}","entry":[${parts.map((part) => `{"resource":${part}}`)}]}`
const textsOf = ({ resources }: Awaited<ReturnType<typeof readAll>>) =>
  resources.map(({ bytes }) => Buffer.from(bytes).toString())
const utf16 = (text: string) => Buffer.from(text, 'utf16le')
const outcome = (severity: string) => ({
  resourceType: 'OperationOutcome',
  issue: [{ severity, code: 'timeout', diagnostics: 'Nora Aldous' }],
})

t.test('every form of file gives the same resources, byte for byte', async (t) => {
  const lines = `${PARTS.join('\n')}\n`
  const forms = {
    ndjson: lines,
    'CRLF and blank lines': `\r\n${PARTS.join('\r\n\r\n')}`,
    'concatenated files with byte order marks': PARTS.map((part) => `\ufeff${part}\n`).join(''),
    array: `[\n${PARTS.join(',\n')}\n]\n`,
    gzip: gzipSync(lines),
    'concatenated gzip': Buffer.concat(PARTS.map((part) => gzipSync(`${part}\n`))),
    'UTF-16LE': utf16(`\ufeff${lines}`),
    'UTF-16BE': utf16(`\ufeff${lines}`).swap16(),
    'UTF-16 without a mark, gzipped': gzipSync(utf16(inBundle('collection'))),
    'nested bundles': inBundle(
      'batch-response',
      PARTS.map((part) => inBundle('searchset', [part])),
    ),
    'a bundle on each line': PARTS.map((part) => inBundle('message', [part])).join('\n'),
  }
  for (const [form, content] of Object.entries(forms)) {
    for (const chunkLength of [1, Infinity]) {
      t.same(textsOf(await readAll(fileOf(content, 'a', chunkLength))), PARTS, form)
    }
  }
  for (const bytes of [Buffer.from(forms['nested bundles']), utf16(`\ufeff${inBundle('batch')}`)]) {
    t.same(
      readBundle(bytes).map((each) => Buffer.from(each.bytes).toString()),
      PARTS,
      'readBundle',
    )
  }
})

t.test('the result does not depend on where chunks end', async (t) => {
  const resource = fc.jsonValue({ maxDepth: 3, stringUnit: 'grapheme' }).map((value) => ({
    resourceType: 'Basic',
    value,
    text: '\\"\\\\{[',
  }))
  const property = fc.property(
    fc.array(resource, { minLength: 1, maxLength: 5 }),
    fc.integer({ min: 1, max: 9 }),
    fc.constantFrom(0, 2),
    async (resources, chunkLength, indent) => {
      const texts = resources.map((each) => JSON.stringify(each, null, indent))
      const file = fileOf(texts.join('\n'), 'a', chunkLength)
      async function* open() {
        // The reader gathers the first 4 KiB, to recognize the format.
        yield Buffer.alloc(4096, ' ')
        yield* file.open()
      }
      return textsOf(await readAll({ ...file, open })).join('\0') === texts.join('\0')
    },
  )
  await t.resolves(fc.assert(property, { seed: 7, numRuns: 60 }))
})

t.test('a resource comes with its place, its request and the labels of its bundles', async (t) => {
  const request = { method: 'PUT', url: 'Patient/nora' }
  const inner = bundle([about('Basic', 'b'), { fullUrl: 'urn:x', request, resource: nora() }], {
    meta: { security: [{ code: 'R' }] },
  })
  const outer = bundle([inner], { meta: { security: [{ code: 'V' }] } })
  const { resources } = await readAll(fileOf(`\n\n${ndjson(outer)}`))
  t.match(resources[1], { file: 'a.json', line: 3, entry: 1, fullUrl: 'urn:x', request })
  t.same(resources[1]?.bundle?.security, [{ code: 'V' }, { code: 'R' }])
})

t.test('what cannot be read is refused by name, with its line and without its text', async (t) => {
  const good = ndjson(nora())
  const cases = [
    ['<?xml version="1.0"?><Patient xmlns="http://hl7.org/fhir"/>', 'FHIR_NOT_JSON', /FHIR XML/],
    [utf16('\ufeff<Bundle xmlns="http://hl7.org/fhir"/>'), 'FHIR_NOT_JSON', /is FHIR XML/],
    ['MSH|^~\\&|LAB', 'HL7_MALFORMED', /MSH-9/, 1],
    ['MSH|LAB', 'FHIR_NOT_JSON', /HL7 v2/],
    ['PK\x03\x04', 'FHIR_NOT_JSON', /ZIP/],
    [gzipSync(good).subarray(0, 40), 'FHIR_NOT_JSON', /gzip/],
    [Buffer.from(ndjson(nora({ id: 'é' })), 'latin1'), 'FHIR_NOT_JSON', /UTF-8/],
    [`${good}{"resourceType":"Basic","id":"Aldous"\n${good}`, 'FHIR_NOT_JSON', /JSON/, 2],
    [`${good}${good}{"resourceType":"Basic","id":"Aldous\n${good}`, 'FHIR_NOT_JSON', /JSON/, 3],
    [`${good}{"id": Aldous}\n`, 'FHIR_NOT_JSON', /JSON/, 2],
    [`[${good}`, 'FHIR_NOT_JSON', /ends in the middle/],
    [`${good}{"name":"Aldous"}\n`, 'FHIR_NOT_A_BUNDLE', /not a FHIR resource/, 2],
    [{ ...bundle([nora()]), resourceType: 'BUNDLE' }, 'FHIR_NOT_A_BUNDLE', /not a FHIR resource/],
    ['[]', 'FHIR_NOT_A_BUNDLE', /no FHIR resource/],
    [{ transactionTime: '2025', output: [] }, 'FHIR_NOT_A_BUNDLE', /manifest/],
    [about('MedicationRequest', 'm', { medication: { concept: {} } }), 'FHIR_NOT_R4', /R5/],
    [bundle([about('Encounter', 'e', { actualPeriod: {} })]), 'FHIR_NOT_R4', /R5/],
    [bundle([outcome('error')]), 'FHIR_EXPORT_FAILED', /OperationOutcome/],
    [`{"a":${'['.repeat(100)}`, 'FHIR_TOO_LARGE', /deeper/],
  ] as const
  for (const [content, code, message, line] of cases) {
    const error = await readAll(fileOf(content)).catch((thrown) => thrown)
    t.match(error, { code, message, details: { ...(line && { line }) } }, `${code} ${message}`)
    t.notMatch(`${JSON.stringify(error)} ${error.cause}`, /Aldous/)
  }
  const slips = [
    [`// export\n${good}`, /comments/],
    ['```json\n{}\n```', /Markdown/],
    ['{"resourceType":"Basic",\n}', /trailing comma/],
    [good.replace('\n', ',\n'), /end with a comma/],
  ] as const
  for (const [content, rule] of slips) {
    await t.rejects(readAll(fileOf(content)), { code: 'FHIR_NOT_JSON', details: { rule } })
  }
  const limits = { ...BUNDLE_LIMITS, bundleBytesMax: 20 }
  await t.rejects(readValues(fileOf(good).open(), 'a', limits).next(), { code: 'FHIR_TOO_LARGE' })
})

t.test('entries with nothing to store are reported, and the rest is read', async (t) => {
  const deletion = { request: { method: 'DELETE', url: 'Observation/9' } }
  const entries = [
    deletion,
    { response: { status: '404 Not Found' } },
    { request: { method: 'PATCH', url: 'Patient/nora' }, resource: { resourceType: 'Parameters' } },
    outcome('information'),
    nora(),
  ]
  const page = bundle(entries, { link: [{ relation: 'next', url: 'https://a.example/2' }] })
  const { resources, warnings } = await readAll(fileOf(page))
  t.same(
    resources.map(({ json }) => json['id']),
    ['nora'],
  )
  t.same(
    warnings.map(({ kind }) => kind),
    ['more-pages', 'deleted', 'source-error', 'no-resource', 'source-notice'],
  )
  t.equal(warnings[1]?.reference, 'Observation/9')
  t.notMatch(JSON.stringify(warnings), /Aldous/)

  const bytes = Buffer.from(JSON.stringify(bundle([nora(), deletion])))
  t.throws(() => readBundle(bytes), { code: 'FHIR_BAD_ENTRY', details: { entry: 1 } })
  const kinds: string[] = []
  t.equal(readBundle(bytes, BUNDLE_LIMITS, ({ kind }) => kinds.push(kind)).length, 1)
  t.same(kinds, ['deleted'])
})

t.test('a folder is read as it is, and each skipped file is named', async (t) => {
  const dir = t.testdir({
    '10.Observation.ndjson': ndjson(about('Observation', 'late')),
    '2.Observation.ndjson.gz': gzipSync(ndjson(about('Observation', 'early'))),
    'Device.ndjson': '',
    'README.txt': 'Exported on Monday',
    'log.ndjson': ndjson({ exportId: 'x', eventId: 'kickoff' }),
    'manifest.json': JSON.stringify({
      transactionTime: '2025-01-01',
      output: [{ type: 'Observation', count: 3 }, { type: 'Patient' }],
    }),
    '.hidden.json': 'x',
    error: { 'OperationOutcome.ndjson': ndjson(outcome('error')) },
    more: { patients: ndjson(nora()) },
  })
  symlinkSync(dir, join(dir, 'more', 'loop'))
  const read = async (...paths: string[]) => readAll(...(await listInputFiles(paths)))
  const { resources, warnings } = await read(dir, join(dir, 'more', 'patients'))
  t.same(
    resources.map(({ json }) => json['id']),
    ['early', 'late', 'nora'],
  )
  t.same(warnings.map(({ kind, file }) => `${kind} ${file?.slice(dir.length + 1)}`).sort(), [
    'incomplete manifest.json',
    'skipped-file Device.ndjson',
    'skipped-file README.txt',
    'skipped-file log.ndjson',
    'skipped-file manifest.json',
    'source-error error/OperationOutcome.ndjson',
  ])

  const bad = [
    ['cut.ndjson', '{"resourceType":"Patient"', 'FHIR_NOT_JSON'],
    ['a.xml', '<Patient xmlns="http://hl7.org/fhir"/>', 'FHIR_NOT_JSON'],
    ['upper.json', '{"resourceType":"PATIENT"}', 'FHIR_NOT_A_BUNDLE'],
    ['header.ndjson', ndjson({ rows: 1 }, nora()), 'FHIR_BAD_ENTRY'],
    ['header-number.ndjson', `1\n${ndjson(nora())}`, 'FHIR_NOT_A_BUNDLE'],
  ] as const
  for (const [name, content, code] of bad) {
    const folder = join(dir, `.with-${name}`)
    mkdirSync(folder)
    writeFileSync(join(folder, name), content)
    writeFileSync(join(folder, 'good.ndjson'), ndjson(nora()))
    await t.rejects(read(folder), { code, details: { file: join(folder, name) } }, name)
  }
  await t.rejects(read(join(dir, 'README.txt')), { code: 'FHIR_NOT_JSON' })
  await t.rejects(read(join(dir, 'Device.ndjson')), { details: { reason: 'empty' } })
  await t.rejects(read(join(dir, 'absent')), { details: { reason: 'ENOENT' } })
})
