// DUO limits against stated uses, and the sample sheet that brings them.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { allowsUse, duoId, duoTermOf, parseLimits } from '../../../interop/genomes/data-use.ts'
import { readSampleSheet } from '../../../add-ons/genomics/interop/sample-sheet.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const NOW = Date.parse('2030-06-15T12:00Z')
const USE = {
  purpose: 'HMB',
  disease: '',
  client: 'uni',
  commercial: false,
  meets: [],
  regions: [],
}
const allows = (limits, use) => allowsUse(parseLimits(limits), { ...USE, ...use }, NOW)

const terms = corpusPath('genomics/duo/duo.csv')
t.test('every term of the ontology has its id', { skip: !terms && CORPUS_ABSENT }, async (t) => {
  const rows = [...readFileSync(terms, 'utf8').matchAll(/^(DUO:\d+),(\w+),/gm)]
  t.equal(rows.length, 23)
  for (const [, id, name] of rows) t.strictSame([duoTermOf(id), duoId(name)], [name, id])
})

t.test('a permission covers the uses below it', async (t) => {
  const uses = (limits) =>
    ['GRU', 'HMB', 'DS', 'POA']
      .filter((purpose) => allows(limits, { purpose, disease: purpose === 'DS' ? 'MONDO:1' : '' }))
      .join(' ')
  for (const [limits, expected] of [
    ['NRES', 'GRU HMB DS POA'],
    ['GRU CC', 'GRU HMB DS POA'],
    ['GRU NPOA', 'HMB DS'],
    ['HMB', 'HMB DS'],
    ['DS=MONDO:1 DS=MONDO:2', 'DS'],
    ['DS=MONDO:2', ''],
    ['POA DS=MONDO:1', 'DS POA'],
    ['none', ''],
  ])
    t.equal(uses(limits), expected, limits)
})

t.test('a modifier holds unless the use is shown to meet it', async (t) => {
  for (const [modifier, good, bad] of [
    ['NCU', {}, { commercial: true }],
    ['NPU', { meets: ['NPU'], commercial: true }, {}],
    ['NPUNCU', { meets: ['NPU'] }, { meets: ['NPU'], commercial: true }],
    ['NPUNCU', { meets: ['NPU'] }, {}],
    ['IRB', { meets: ['IRB'] }, { meets: ['PUB'] }],
    ['GSO', { meets: ['GSO'] }, {}],
    ['GS=DE GS=FR', { regions: ['EU', 'FR'] }, { regions: ['US'] }],
    ['IS=uni', {}, { client: 'other' }],
  ])
    t.strictSame(
      [good, bad].map((use) => allows(`GRU ${modifier}`, use)),
      [true, false],
      modifier,
    )
  const dated = ['TS=2030-06-15', 'TS=2030-06-14', 'MOR=2030-06-14', 'MOR=2030-06-15', 'RS']
  t.strictSame(
    dated.map((each) => allows(`GRU ${each}`)),
    [true, false, true, false, false],
  )
  const some = (...values) => fc.subarray(values)
  const property = fc.property(
    some('GRU', 'HMB', 'POA', 'NCU', 'IRB'),
    some('NPU', 'NPOA', 'PUB', 'FUTURE'),
    fc.record({
      purpose: fc.constantFrom('GRU', 'HMB', 'POA'),
      commercial: fc.boolean(),
      meets: some('IRB', 'NPU', 'PUB'),
    }),
    (limits, more, use) =>
      allowsUse(limits, { ...USE, ...use }, NOW) ||
      !allowsUse([...limits, ...more], { ...USE, ...use }, NOW),
  )
  await t.resolves(fc.assert(property, { seed: 27 }), 'a further modifier never allows more')
})

t.test('limits have one spelling, and a mistake is refused', async (t) => {
  t.strictSame(parseLimits('ncu; DUO_0000007=mondo:1, NCU'), ['DS=MONDO:1', 'NCU'])
  for (const text of [
    '',
    'NCU',
    'HBM',
    'DS',
    'GRU=1',
    'GRU TS=2030-02-30',
    'GRU TS=12',
    'constructor',
  ])
    t.throws(() => parseLimits(text), { code: 'GENOME_LIMITS_INVALID' }, text)
})

t.test('a sample sheet keeps identifiers as they are written', async (t) => {
  const read = (text) => readSampleSheet([Buffer.from(text)])
  const sheet = await read(
    '\ufeffPatient;Sample;Limits\r\n007;S1;HMB, NCU\r\n;S2;\r\nurn:x|1.50;S3;none\r\n',
  )
  t.strictSame(Object.fromEntries(sheet), {
    S1: { patient: '007', limits: ['HMB', 'NCU'] },
    S2: { patient: '', limits: undefined },
    S3: { patient: 'urn:x|1.50', limits: [] },
  })
  await t.rejects(read('sample,patient\nS1,1\nS1,2\n'), /line 3 .* "S1" again/)
  await t.rejects(read('sample,patient,limit\nS1,1,none\n'), /must have the columns/)
  await t.rejects(read('sample,patient,limits\nS1,1,XYZ\n'), /line 2 .*"XYZ"/)
  await t.rejects(
    read('sample,patient,limits\nS1,1,GRU\nS2,2,GRU,NCU\n'),
    'a term must not be lost',
  )
})
