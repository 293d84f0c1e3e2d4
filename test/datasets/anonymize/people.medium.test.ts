// k counts people: in every algorithm, in the check of a release, in its report and in a contribution.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import * as fc from 'fast-check'
import t from 'tap'
import { register } from '../../../cli/commands/anonymize.ts'
import { anonymize, checkRelease } from '../../../contracts/anonymization/kernel/index.ts'
import { latestStarts } from '../../../contracts/anonymization/kernel/people.ts'
import { prepareRelease } from '../../../datasets/anonymize/make-release.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { compareWithOriginal } from '../../../datasets/anonymize/report/comparison.ts'
import { readPeople } from '../../../datasets/federated/people.ts'
import '../../helpers/home.ts'

const ALGORITHMS = ['local', 'hierarchy', 'strict', 'relaxed', 'datafly', 'full-domain']
const root = t.testdir()
const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const newPath = (name) => join(mkdtempSync(join(root, 'run-')), name)

function saveTable(rows) {
  const path = newPath('in.csv')
  const lines = [Object.keys(rows[0]), ...rows.map((row) => Object.values(row))]
  writeFileSync(path, lines.map((cells) => `${cells.join(',')}\n`).join(''))
  return path
}

/** Thirty people with `each` visits. `named` gives the cells that say whose visit it is. */
function visits(named, each = 6) {
  return times(30 * each, (row) => {
    const who = Math.floor(row / each)
    const born = new Date(Date.UTC(1940 + ((who * 7) % 60), who % 12, 1 + ((who * 11) % 28)))
    return {
      ...named(who, row),
      born: born.toISOString().slice(0, 10),
      sex: 'FM'[who % 2],
      reason: ['flu', 'gout', 'burn', 'cough'][row % 4],
    }
  })
}

async function run(input, ...options) {
  const program = new Command()
  register(program)
  const stdout = t.capture(process.stdout, 'write', () => true)
  try {
    const roles = ['--qi', 'born,sex', '--keep', 'reason', '--k', '5', '--json']
    await program.parseAsync(['anonymize', input, ...roles, ...options], { from: 'user' })
  } finally {
    stdout.restore()
    process.exitCode = undefined
  }
  return JSON.parse(stdout()[0].args[0])
}

const make = (rows, ...options) => run(saveTable(rows), '--out', newPath('out.csv'), ...options)
const warned = ({ warnings }) =>
  warnings
    .filter(({ code }) => /^(?:rows-repeat|person-missing)$/.test(code))
    .map(({ code, column }) => `${code} ${column}`)

async function prepare(rows, options) {
  const source = { input: saveTable(rows), spec: specFrom(undefined, options), base: '-' }
  const { loaded, plan } = await prepareRelease({ ...source, onProgress: () => undefined })
  return { table: loaded.table, definition: plan.definition }
}

const person = fc.record({
  age: fc.integer({ min: 18, max: 95 }),
  town: fc.constantFrom('Ash', 'Elm', 'Oak', 'Yew'),
  visits: fc.array(
    fc.record({
      day: fc.integer({ min: 1, max: 300 }),
      reason: fc.constantFrom('flu', 'gout', 'burn'),
      isNamed: fc.integer({ min: 0, max: 19 }).map(Boolean),
    }),
    { minLength: 2, maxLength: 8 },
  ),
})
const settings = fc.record({
  k: fc.integer({ min: 2, max: 5 }),
  qi: fc.constantFrom(['age'], ['age', 'town'], ['age', 'town', 'day']),
  more: fc.constantFrom({}, { l: '2' }, { suppression: '0.2' }, { missing: 'keep' }),
  hasLimit: fc.boolean(),
})

t.test('every class has k people, and no range ends at the age of fewer', async (t) => {
  const cases = fc.tuple(fc.array(person, { minLength: 12, maxLength: 40, size: 'max' }), settings)
  const faults = []
  for (const [people, { k, qi, more, hasLimit }] of await fc.sample(cases, {
    seed: 99,
    numRuns: 25,
  })) {
    const rows = people.flatMap(({ age, town, visits: own }, who) =>
      own.map(({ isNamed, ...visit }) => ({
        patient_id: isNamed ? `P${who}` : '',
        age: more.missing === 'keep' && who % 7 === 0 ? '' : age,
        town,
        ...visit,
      })),
    )
    const peopleIn = (some) => new Set(some.map((row) => row.patient_id).filter(Boolean)).size
    for (const algorithm of ALGORITHMS) {
      const isLimited = hasLimit && algorithm === 'local' && more.l === undefined
      const limit = isLimited && { maxWidth: [['age', '60']], suppression: '0.9' }
      const options = { k, qi, sensitive: ['reason'], algorithm, ...more, ...limit }
      const { table, definition } = await prepare(rows, options)
      let places
      const release = anonymize(table, definition, { onPlaced: (placed) => (places = placed) })
      faults.push(...checkRelease(release, definition).findings)
      if (new Set(places.filter(Boolean)).size !== release.rowCount) faults.push(['rows', options])
      let start = 0
      for (const size of release.classSizes) {
        const inClass = rows.filter((_, row) => places[row] > start && places[row] <= start + size)
        if (peopleIn(inClass) < k) faults.push(['small class', options])
        start += size
      }
      const ages = rows.map(({ age }) => age).filter(Boolean)
      const isRounded = definition.attributes.some(
        ({ name, ranges }) => name === 'age' && ranges === 'rounded',
      )
      const oldest = Math.max(...ages)
      const isRare = peopleIn(rows.filter(({ age }) => age === oldest)) < k
      const isShown = release.quasi[0].values.some(
        ({ high, text }) => Number(high ?? text) === oldest,
      )
      if (isRounded && isRare && isShown) faults.push(['oldest age', options])
      const towns = compareWithOriginal(release, definition, table).distributions[1]?.bins ?? []
      for (const { label } of towns.filter((bin) => !bin.label.startsWith('all')))
        if (peopleIn(rows.filter(({ town }) => town === label)) < k)
          faults.push(['rare bin', options])
    }
  }
  t.strictSame(faults, [])
})

t.test('the latest start of k people is what a plain search finds', async (t) => {
  const persons = fc.array(fc.integer({ min: -1, max: 5 }), { maxLength: 20 })
  const agrees = (list, k) =>
    latestStarts(Int32Array.from(list), k).every((found, end) => {
      const hasEnough = (start) =>
        new Set(list.slice(start, end).filter((each) => each >= 0)).size >= k
      return found === times(end, hasEnough).lastIndexOf(true)
    })
  await t.resolves(
    fc.assert(fc.property(persons, fc.integer({ min: 1, max: 4 }), agrees), { seed: 1 }),
  )
})

t.test(
  'the column is found by its heading, and the report names it and counts people',
  async (t) => {
    for (const heading of ['patient_id', 'Patient No', 'MRN', 'USUBJID', 'id', 'hospital_no']) {
      const summary = await make(visits((who) => ({ [heading]: 100 + who })))
      t.strictSame([summary.input.person, warned(summary)], [{ column: heading, people: 30 }, []])
    }
    const report = newPath('report.html')
    const rows = visits((who, row) => ({
      id: row,
      hospital_id: row % 3,
      mrn: `${'0'.repeat(row % 2)}${who}`,
    }))
    const { input, counts, risk, riskBefore, rules } = await make(
      rows,
      '--algorithm',
      'local',
      '--report',
      report,
    )
    t.strictSame([input.person.column, input.leftOut], ['mrn', ['id', 'hospital_id', 'mrn']])
    t.strictSame(
      [counts.fewestPeople, risk.prosecutorMax, riskBefore.unique],
      [5, '0.2000', '1.0000'],
    )
    t.strictSame(rules[0], {
      rule: 'people in a class (k)',
      required: '≥ 5',
      measured: '5',
      ok: true,
    })
    t.match(readFileSync(report, 'utf8'), /the column mrn names 30/)
    await t.rejects(make(rows, '--k', '31'), {
      code: 'ANONYMIZATION_K_ABOVE_PEOPLE',
      details: { people: 30, personColumn: 'mrn' },
    })
  },
)

t.test('several visits cost no more detail than one', async (t) => {
  // Classic Mondrian is left out: whether it can cut depends on the side to which a median falls.
  for (const algorithm of ['local', 'hierarchy', 'datafly', 'full-domain']) {
    const lossWith = async (each) => {
      const rows = visits((who) => ({ patient_id: who }), each)
      return Number((await make(rows, '--algorithm', algorithm)).metrics.loss)
    }
    t.equal(await lossWith(6), await lossWith(1), algorithm)
  }
})

t.test('a flag names other columns, or none', async (t) => {
  const rows = visits((who, row) => ({ patient_id: row, Akte: who, card: Math.floor(who / 2) }))
  t.strictSame((await make(rows, '--person', 'Akte')).input.person, { column: 'Akte', people: 30 })
  t.equal((await make(rows, '--person', 'Akte', '--person', 'card')).input.person.people, 15)
  const byRows = await make(
    visits((who) => ({ patient_id: who })),
    '--no-person',
  )
  t.strictSame(
    [byRows.input.person.column, byRows.counts.classes > 6, warned(byRows)],
    [null, true, []],
  )
})

t.test('rows that repeat cause a warning if no column names the person', async (t) => {
  t.strictSame(warned(await make(visits((who) => ({ Akte: who })))), ['rows-repeat Akte'])
  t.strictSame(warned(await make(visits(() => ({})))), ['rows-repeat born'])
  t.strictSame(warned(await make(visits((_, row) => ({ id: row })))), ['rows-repeat born'])
})

t.test('a number that repeats counts before one that is new for each stay', async (t) => {
  const { input } = await make(visits((who, row) => ({ patient_no: row, mrn: who })))
  t.strictSame(input.person, { column: 'mrn', people: 30 })
})

t.test("a visit's number is not taken for the person's without a warning", async (t) => {
  const stay = (row) => 1000 + Math.floor(row / 2)
  for (const named of [
    (who, row) => ({ patient_no: stay(row), mrn: who }),
    (who, row) => ({ patient_no: row, id: who }),
  ])
    t.equal((await make(visits(named))).input.person.people, 30)
  const moving = visits((who, row) => ({ patient_no: row, mrn: who })).map((cells, row) => ({
    ...cells,
    born: `${1900 + (row % 97)}-01-01`,
    sex: 'FM'[row % 2],
  }))
  t.equal((await make(moving)).input.person.column, 'mrn', 'although her rows differ')

  for (const [named, column] of [
    [(_, row) => ({ id: stay(row) }), 'born'],
    [(_, row) => ({ patient_no: row }), 'born'],
    [(who, row) => ({ patient_no: stay(row), Akte: who }), 'Akte'],
  ])
    t.strictSame(warned(await make(visits(named))), [`rows-repeat ${column}`])
  const oneComesOften = visits((_, row) => ({ id: row })).filter(({ id }) => id < 6 || id % 6 === 0)
  const { warnings } = await make(oneComesOften)
  t.match(warnings.find(({ code }) => code === 'rows-repeat')?.message, 'id may number visits')
})

t.test('different people who share values by chance cause no warning', async (t) => {
  const resident = fc.record({ day: fc.nat(20_000), sex: fc.constantFrom('F', 'M') })
  const rows = (await fc.sample(fc.noBias(resident), { seed: 1, numRuns: 2_000 })).map(
    ({ day, sex }) => {
      const born = new Date(day * 86_400_000).toISOString().slice(0, 10)
      return { born, sex, year: born.slice(0, 4), reason: 'flu' }
    },
  )
  t.strictSame(warned(await make(rows)), [])
  t.strictSame(warned(await make(rows, '--qi', 'year')), [])
})

t.test(
  'a number that stands only in the first row of each person still counts her once',
  async (t) => {
    const summary = await make(visits((who, row) => ({ patient_id: row % 6 === 0 ? who : '' })))
    t.strictSame(
      [summary.counts.fewestPeople >= 5, warned(summary)],
      [true, ['person-missing patient_id']],
    )
  },
)

t.test('a table of one row for each person gives the same release as before', async (t) => {
  for (const named of [
    (who) => ({ patient_id: who }),
    (who) => ({ mrn: who % 10 === 3 ? 'NA' : who }),
    (who) => ({ patient: who % 2, subject: ['maths', 'art'][who % 2], hospital_id: who % 3 }),
  ]) {
    for (const algorithm of ALGORITHMS) {
      const rows = visits(named, 1)
      const found = await make(rows, '--algorithm', algorithm)
      const byRows = await make(rows, '--algorithm', algorithm, '--no-person')
      t.equal(found.output.releaseHash, byRows.output.releaseHash)
      t.notMatch(warned(found).join(), /rows-repeat/)
    }
  }
})

t.test('the check of a release counts people too', async (t) => {
  const input = saveTable(visits((who) => ({ patient_id: who })))
  for (const algorithm of ALGORITHMS) {
    const check = async (...options) => {
      const out = newPath('out.csv')
      await run(input, '--algorithm', algorithm, '--out', out, ...options)
      return run(input, '--algorithm', algorithm, '--check', out)
    }
    t.strictSame((await check()).findings, [], algorithm)
    const { ok, findings } = await check('--no-person')
    t.strictSame([ok, findings[0].rule], [false, 'k different people'], algorithm)
  }
})

t.test("a site cannot contribute a person's rows, under one account or several", async (t) => {
  const account = (number) => number.toString(16).padStart(64, '0')
  const read = (named) => readPeople(saveTable(visits(named, 2)), ['sex'], 'account')
  await t.rejects(
    read((who) => ({ account: account(who) })),
    { code: 'DATASET_PERSON_TWICE' },
  )
  await t.rejects(
    read((who, row) => ({ account: account(row), MRN: who })),
    {
      code: 'DATASET_PERSON_TWICE',
      details: { row: 2, column: 'MRN' },
    },
  )
  const { people } = await read((who, row) => ({
    account: account(row),
    mrn: '',
    hospital_id: who,
  }))
  t.equal(people.length, 60)
})
