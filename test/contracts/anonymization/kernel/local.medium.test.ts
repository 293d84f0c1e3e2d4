// Local recoding: small tables worked out by hand, seeded random tables, and UCI Adult.
import { deepStrictEqual, ok } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import { adultLoss, adultDefinition, readArxAdult } from '../../../../bench/recoding/adult.ts'
import {
  definitionForm,
  definitionOfForm,
} from '../../../../contracts/anonymization/definition-forms.ts'
import { definitionHash } from '../../../../contracts/anonymization/document.ts'
import {
  anonymize,
  checkRelease,
  classesOfRows,
  codedDefinition,
  isComparable,
  parseHierarchy,
  releaseHash,
  releaseRows,
  tableFromColumns,
} from '../../../../contracts/anonymization/kernel/index.ts'
import {
  definitionSchema,
  releaseSchema,
} from '../../../../contracts/anonymization/release-format.ts'
import { releaseForm, releaseOfForm } from '../../../../contracts/anonymization/release-forms.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { decode, encode } from '../../../../primitives/codec.ts'
import { CORPUS_ABSENT, corpusPath } from '../../../helpers/corpus.ts'

// On a busy machine, loading the modules alone can take most of the default time limit.
t.setTimeout(600_000)

const CITIES = ['Bern;BE;W', 'Biel;BE;W', 'Sion;VS;W', 'Zug;ZG;E', 'Baar;ZG;E', 'Chur;GR;E'].map(
  (line) => `${line};*`,
)
const CITY = parseHierarchy('city', CITIES.join('\n'))
const JOB = parseHierarchy('job', 'a;ab;*\nb;ab;*\nc;cd;*\nd;cd;*')
const AGES = Array.from({ length: 60 }, (_, age) => `${age};d${Math.floor(age / 10)};*`)
const AGE = parseHierarchy('age', AGES.join('\n'))
const NAMES = ['age', 'city', 'job', 'illness']

const tableOf = (rows) =>
  tableFromColumns(NAMES.map((name, at) => ({ name, cells: rows.map((row) => row[at]) })))
const rowsOf = (text) => text.split(/,\s*/).map((row) => row.split(' '))
const define = (policy, { age = {}, city = {}, job = {} } = {}) => ({
  attributes: [
    { name: 'age', role: 'quasi-identifier', type: 'integer', ...age },
    { name: 'city', role: 'quasi-identifier', type: 'categorical', ...city },
    { name: 'job', role: 'quasi-identifier', type: 'categorical', ...job },
    { name: 'illness', role: 'sensitive', type: 'categorical' },
  ],
  policy,
  algorithm: { name: 'local' },
})
const cells = (text, definition) => [
  ...new Set(
    [...releaseRows(anonymize(tableOf(rowsOf(text)), definition))].map((row) =>
      row.slice(0, 3).join(' '),
    ),
  ),
]

t.test('rare values share a set or a label, and frequent ones stay exact', async (t) => {
  const rows = '30 Biel a A, 30 Biel a A, 30 Bern a A, 30 Zug a A'
  t.same(cells(rows, define({ k: 2 })), ['30 Bern | Zug a', '30 Biel a'])
  t.same(cells(rows, define({ k: 2 }, { city: { hierarchy: CITY } })), ['30 * a', '30 Biel a'])
})

t.test('a weight decides which column keeps its values', async (t) => {
  const rows = '20 Bern a A, 20 Zug a A, 50 Bern a A, 50 Zug a A'
  for (const city of [{}, { hierarchy: CITY }]) {
    t.same(cells(rows, define({ k: 2 }, { age: { weight: 3 }, city })), ['20 * a', '50 * a'])
    t.same(cells(rows, define({ k: 2 }, { city: { ...city, weight: 3 } })), [
      '20..50 Bern a',
      '20..50 Zug a',
    ])
  }
})

t.test('a limit suppresses what it must, or is refused with the number of rows', async (t) => {
  const rows = '1 Bern a A, 20 Bern a A, 22 Bern a A, 25 Bern a A, 29 Bern a A, 59 Bern a A'
  const age = { maxWidth: '4' }
  t.same(cells(rows, define({ k: 2, suppressionLimit: '1/3' }, { age })), [
    '20..22 Bern a',
    '25..29 Bern a',
  ])
  t.throws(() => cells(rows, define({ k: 2, suppressionLimit: '0.3' }, { age })), {
    code: 'ANONYMIZATION_LIMIT_UNMET',
    details: { columns: 'age', rows: 2, suppressible: 1 },
  })
})

t.test('settings that would have no effect are refused', async (t) => {
  const wrong = [
    [define({ k: 1 }, { age: { weight: 0 } }), /from 1 to 100/],
    [define({ k: 1 }, { age: { maxLevel: 1 } }), /needs a hierarchy/],
    [define({ k: 1 }, { age: { hierarchy: AGE, maxWidth: '5' } }), /highest level instead/],
    [define({ k: 1 }, { city: { maxWidth: '5' } }), /numbers and dates/],
    [{ ...define({ k: 1 }, { age: { weight: 2 } }), algorithm: { name: 'datafly' } }, /local/],
    [
      codedDefinition(define({ k: 1 }, { city: { hierarchy: CITY, coded: 2, maxLevel: 1 } })),
      /coded/,
    ],
  ]
  for (const [definition, rule] of wrong) {
    t.throws(() => cells('1 Bern a A', definition), {
      code: 'ANONYMIZATION_POLICY_INVALID',
      details: { rule },
    })
  }
})

t.test('the check finds a broken limit and a missing or false precedence', async (t) => {
  const city = { hierarchy: CITY }
  const table = tableOf(rowsOf('20 Bern a A, 25 Sion a A, 50 Zug a A, 50 Zug a A'))
  const release = anonymize(table, define({ k: 2 }, { city }))
  const found = (made, settings) =>
    checkRelease(made, define({ k: 2 }, { city, ...settings })).findings.map(({ code }) => code)
  t.same(found(release, { age: { maxWidth: '5' }, city: { ...city, maxLevel: 2 } }), [])
  t.same(found(release, { age: { maxWidth: '4' } }), ['RELEASE_LIMIT'])
  t.same(found(release, { city: { ...city, maxLevel: 1 } }), ['RELEASE_LIMIT'])
  for (const precedence of [undefined, [0], [1, 1], [0, 2]])
    t.same(found({ ...release, precedence }), ['RELEASE_SHAPE'])
  const reversed = { ...release, precedence: release.precedence.toReversed() }
  t.not(releaseHash(reversed), releaseHash(release))
})

t.test('each weight and limit is part of the stored definition and its hash', async (t) => {
  const ages = [
    {},
    { weight: 2 },
    { maxWidth: '9' },
    { hierarchy: AGE },
    { hierarchy: AGE, maxLevel: 0 },
  ]
  const definitions = ages.map((age) => define({ k: 2 }, { age }))
  t.equal(new Set(definitions.map((each) => toHex(definitionHash(each)))).size, ages.length)
  for (const [at, definition] of definitions.entries()) {
    const bytes = encode(definitionSchema, definitionForm(definition))
    const stored = definitionOfForm(decode(definitionSchema, bytes))
    t.has(stored.attributes[0], ages[at])
    t.same(definitionHash(stored), definitionHash(definition))
    t.ok(isComparable(stored))
  }
})

const skewed = (values) =>
  fc
    .tuple(fc.nat(values.length - 1), fc.nat(values.length - 1))
    .map((at) => values[Math.min(...at)])
const anyRows = fc.array(
  fc.tuple(skewed(AGE.leaves), skewed(CITY.leaves), skewed(JOB.leaves), skewed(['A', 'B', 'C'])),
  { minLength: 6, maxLength: 150, size: 'max' },
)
const anySettings = fc.record({
  age: fc.constantFrom(
    {},
    { ranges: 'rounded' },
    { maxWidth: '15' },
    { maxWidth: '20', ranges: 'rounded' },
    { hierarchy: AGE },
    { hierarchy: AGE, weight: 7 },
  ),
  city: fc.constantFrom({}, { hierarchy: CITY }, { hierarchy: CITY, maxLevel: 2 }),
  job: fc.constantFrom({ weight: 100 }, { hierarchy: JOB }, { hierarchy: JOB, maxLevel: 0 }),
})
const anyPolicy = fc
  .tuple(
    fc.integer({ min: 1, max: 6 }),
    fc.constantFrom('0', '0.2', '1'),
    fc.constantFrom(
      {},
      { diversity: [{ attribute: 'illness', kind: 'distinct', l: '2' }] },
      { diversity: [{ attribute: 'illness', kind: 'entropy', l: '1.5' }] },
      { closeness: [{ attribute: 'illness', distance: 'equal', t: '0.2' }] },
      { likeness: [{ attribute: 'illness', kind: 'basic', beta: '1' }] },
    ),
  )
  .map(([k, suppressionLimit, models]) => ({ k, suppressionLimit, ...models }))

/** Whether a published cell stands for a value and keeps its column's limit, from the text alone. */
function fits(cell, value, { hierarchy, maxLevel = Infinity, maxWidth = Infinity }) {
  if (hierarchy !== undefined) {
    const leaf = hierarchy.leafOf.get(value)
    const path = hierarchy.levels.map(({ labels }, level) => labels[hierarchy.nodeOf[level][leaf]])
    return path.slice(0, maxLevel + 1).includes(cell)
  }
  if (!cell.includes('..')) return cell === '*' || cell.split(' | ').includes(value)
  const [low, high] = cell.split('..').map(Number)
  return low <= Number(value) && Number(value) <= high && high - low <= Number(maxWidth)
}

t.test('policy and limits hold, each row is in its class, and order changes nothing', async (t) => {
  const seen = { made: 0, refused: 0, suppressing: 0 }
  await fc.assert(
    fc.property(anyRows, anySettings, anyPolicy, (rows, settings, policy) => {
      const definition = define(policy, settings)
      let release
      let places
      try {
        release = anonymize(tableOf(rows), definition, { onPlaced: (all) => (places = all) })
      } catch (error) {
        seen.refused++
        if (error.code === 'ANONYMIZATION_UNSATISFIABLE') return policy.diversity !== undefined
        if (error.code !== 'ANONYMIZATION_LIMIT_UNMET') throw error
        return error.details.rows > error.details.suppressible || error.details.rows === rows.length
      }
      seen.made++
      if (release.suppressedCount > 0) seen.suppressing++
      const sent = releaseOfForm(decode(releaseSchema, encode(releaseSchema, releaseForm(release))))
      const expected = { rowCount: rows.length, hash: releaseHash(release) }
      deepStrictEqual(checkRelease(sent, definition, expected).findings, [])
      const published = [...releaseRows(release)]
      const classAt = [...release.classSizes].flatMap((size, index) => Array(size).fill(index))
      deepStrictEqual(
        [...classesOfRows(sent, definition, NAMES, rows)],
        [...places].map((place) => classAt[place - 1] ?? -1),
      )
      for (const [at, row] of rows.entries()) {
        const found = published[places[at] - 1]
        if (found === undefined) continue
        ok(
          found[3] === row[3] && [0, 1, 2].every((q) => fits(found[q], row[q], settings[NAMES[q]])),
        )
      }
      const shuffled = rows.toSorted((a, b) => a[3].localeCompare(b[3]) || b[0] - a[0])
      return releaseHash(anonymize(tableOf(shuffled), definition)) === expected.hash
    }),
    { numRuns: 300, seed: 27 },
  )
  t.ok(seen.made > 150 && seen.refused > 10 && seen.suppressing > 20, JSON.stringify(seen))
})

t.test('a research subset keeps k, k-map and δ-presence', async (t) => {
  await fc.assert(
    fc.property(anyRows, fc.constantFrom({}, { hierarchy: CITY }), (rows, city) => {
      const subset = Uint8Array.from(rows, (_, at) => at % 2)
      const definition = define({ k: 2, kMap: 4, presence: { min: '0.2', max: '0.8' } }, { city })
      return checkRelease(anonymize(tableOf(rows), definition, { subset }), definition).ok
    }),
    { numRuns: 40, seed: 27 },
  )
  t.pass()
})

const adult = corpusPath('adult')
t.test(
  'Adult at k = 10 loses less than ARX and anonypy',
  { skip: !adult && CORPUS_ABSENT },
  async (t) => {
    const data = readArxAdult(adult)
    for (const [hasLabels, target] of [
      [true, 0.085],
      [false, 0.059],
    ]) {
      const definition = adultDefinition(data, { name: 'local' }, hasLabels)
      const release = anonymize(data.table, definition)
      t.ok(checkRelease(release, definition).ok)
      const loss = adultLoss(data, release, hasLabels)
      t.ok(loss > 0 && loss < target, `loss ${loss}`)
    }
  },
)

t.test('a definition gives the same release in every version', async (t) => {
  const pick = (values, i) => values[((i * i) % 101) % values.length]
  const rows = Array.from({ length: 400 }, (_, i) => [
    pick(AGE.leaves, 3 * i),
    pick(CITY.leaves, i % 53),
    pick(JOB.leaves, i % 37),
    pick(['A', 'B', 'C'], i % 11),
  ])
  const labels = { age: { hierarchy: AGE }, city: { hierarchy: CITY }, job: { hierarchy: JOB } }
  const hashes = [{}, labels, { ...labels, age: { maxWidth: '30', weight: 2 } }].map((settings) =>
    releaseHash(anonymize(tableOf(rows), define({ k: 5 }, settings))).slice(0, 16),
  )
  t.same(hashes, ['5b9dc3dc4f3e1c28', 'e164d9df1fe791e9', 'c84fa0016f249912'])
})
