// A researcher requests overlapping studies, and solves their results for one patient's HbA1c.
import * as fc from 'fast-check'
import t from 'tap'
import { findIsolatedGroup } from '../../../add-ons/studies/datasets/models/guard/isolated-group.ts'
import { modelValues } from '../../../add-ons/studies/gateway/stores.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { hospitals, idOf, withCells } from './hospitals.ts'
import { flag, isRounded, measurement, patientsOf, studyOf } from './patients.ts'

t.setTimeout(600_000)

const columns = [{ name: 'sex', kind: 'sex' }, measurement('hba1c')]
const bySex = (sites, more) => studyOf('linear', { sites, columns, ...more })
const isNonZero = (value) => Math.abs(value) > 1e-9

/** Gauss–Jordan elimination on the first `unknowns` entries. It returns the independent rows. */
function reduce(rows, unknowns) {
  const without = (row, { pivot, values }) =>
    row.map((value, at) => value - row[pivot] * values[at])
  let basis = []
  for (const row of rows) {
    const rest = basis.reduce(without, row)
    const pivot = rest.slice(0, unknowns).findIndex(isNonZero)
    if (pivot < 0) continue
    const added = { pivot, values: rest.map((value) => value / rest[pivot]) }
    basis = [...basis.map((each) => ({ ...each, values: without(each.values, added) })), added]
  }
  return basis
}

/** The sums of HbA1c over women, over men and over all, each with the bound of its rounding error. */
function releasedSums({ fit, used }) {
  if (fit === undefined) return []
  const [intercept, male] = fit.terms
  const described = fit.table.columns.filter(({ column }) => column === 'hba1c')
  const bySexes = Object.groupBy(used, ({ sex }) => sex)
  const sum = (group, mean, step) => ({
    group,
    total: mean * group.length,
    error: (step * group.length) / 2,
  })
  return [
    sum(bySexes.female, intercept.estimate, intercept.roundedTo),
    sum(bySexes.male, intercept.estimate + male.estimate, intercept.roundedTo + male.roundedTo),
    ...described.map(({ mean, roundedTo }) => sum(used, mean, roundedTo)),
  ]
}

/** Solves for single patients. The researcher knows everyone's sex, and even who was withheld. */
function solve(patients, results) {
  const sums = results.flatMap(releasedSums)
  const equations = sums.map((sum) => [
    ...patients.map((patient) => Number(sum.group.includes(patient))),
    ...sums.map((other) => Number(other === sum)),
  ])
  return reduce(equations, patients.length)
    .filter(({ values }) => values.slice(0, patients.length).filter(isNonZero).length === 1)
    .map(({ pivot, values }) => {
      const weights = values.slice(patients.length)
      const value = weights.reduce((all, weight, at) => all + weight * sums[at].total, 0)
      const error = weights.reduce((all, weight, at) => all + Math.abs(weight) * sums[at].error, 0)
      return { patient: patients[pivot], value, error }
    })
}

/** Each attack has cohorts of which any two differ by at least k patients. */
const ATTACKS = {
  'two parts and their union': (target, [a, b]) => [[a], [b], [a, b, target]],
  'four overlapping cohorts': (target, [a, b, c, d]) => [
    [a, b],
    [c, d],
    [a, c],
    [b, d, target],
  ],
  'a half of three sums': (target, [a, b, c]) => [
    [a, b],
    [b, c],
    [a, c],
    [a, target],
  ],
  'the only man among those who differ': (target, [a, b]) => [
    [a],
    [a, target, b.filter(({ male }) => !male)],
  ],
  'a ring of ten': (target, blocks) =>
    blocks.map((block, at) => [block, blocks.at(at - 1), at === 0 ? target : []]),
}

const shuffled = (items, seed) =>
  items
    .map((item, at) => ({ item, rank: idOf(`${seed} ${at}`) }))
    .toSorted((a, b) => a.rank.localeCompare(b.rank))
    .map(({ item }) => item)

for (const [index, [name, cohortsFor]] of Object.entries(ATTACKS).entries()) {
  t.test(`no patient is solved from ${name}`, async (t) => {
    for (let seed = index; seed < index + bySize({ usual: 1, full: 20 }); seed++) {
      const sites = seed % 2 === 0 ? [1] : [1, 2, 3]
      const made = patientsOf(seed, 121).map((each, at) => ({
        ...each,
        site: sites[at % sites.length],
        male: at % 2,
      }))
      const patients = withCells(made)
      const blocks = Array.from({ length: 10 }, (_, at) => patients.slice(36 * at, 36 * (at + 1)))
      const target = patients[361]
      const guarded = hospitals(t)
      const withGuard = []
      const withoutGuard = []
      for (const parts of shuffled(cohortsFor([target], blocks), seed)) {
        withGuard.push(...(await guarded.run(bySex(sites), parts.flat())))
        // Hospitals that remember no result have nothing to guard against.
        withoutGuard.push(...(await hospitals(t).run(bySex(sites), parts.flat())))
      }
      t.strictSame(solve(patients, withGuard), [], `seed ${seed}`)
      t.ok(
        withGuard.slice(0, -1).every(({ fit }) => fit),
        'the harmless studies are released',
      )
      const [{ patient, value, error }] = solve(patients, withoutGuard)
      t.equal(patient, target, 'without the guard, the same solver finds him')
      t.ok(Math.abs(value - target.hba1c) <= error, 'and his value, up to the rounding')
      const { estimate, standardError, roundedTo } = withGuard[0].fit.terms[1]
      t.ok(roundedTo > standardError / 32 && isRounded(estimate, estimate, roundedTo))
    }
  })
}

t.test('three models of ages 18 to 49, 51 to 89 and 18 to 89 keep the patient of 50', async (t) => {
  const ageAt = (at) => (at === 0 ? 50 : [30, 70][at % 2])
  const patients = withCells(
    patientsOf(7, 27).map((each, at) => ({ ...each, site: 1, age: ageAt(at) })),
  )
  const { run, review } = hospitals(t)
  await run(
    bySex([1]),
    patients.filter(({ age }) => age < 50),
  )
  await run(
    bySex([1]),
    patients.filter(({ age }) => age > 50),
  )
  const refused = [{ refusal: { code: 'STUDY_MODEL_OVERLAP', message: /sums and differences/ } }]
  t.match(await review(bySex([1]), patients), refused)
  t.match(await run(bySex([1]), patients), refused)
  t.match(
    await run(bySex([1], { privacy: { k: 2 } }), patients.slice(3)),
    refused,
    'with a lower k',
  )

  const sensitivity = [
    { name: 'young', where: [{ column: 'age', max: 49 }] },
    { name: 'old', where: [{ column: 'age', min: 51 }] },
  ]
  const model = { kind: 'linear', outcome: 'hba1c', covariates: ['sex'], sensitivity }
  const results = await hospitals(t).run(studyOf('linear', { sites: [1], model }), patients)
  t.equal(results.filter(({ fit }) => fit).length, 3, 'one study gives all three')
  t.strictSame(solve(patients, results), [])
})

const yes = (holds) => (holds ? 'yes' : 'no')
/** Patients of one site. The first is a man, and the next eleven are women. */
const WARD = withCells(
  patientsOf(8, 40).map((each, at) => ({
    ...each,
    site: 1,
    male: Number(at === 0 || (at > 11 && at % 2 === 1)),
  })),
)

t.test(
  'neither an erasure nor being the only event of a difference ends the protection',
  async (t) => {
    const patients = WARD.map((each, at) => (at < 12 ? { ...each, ill: yes(at === 0) } : each))
    const logistic = bySex([1], {
      columns: [{ name: 'age', kind: 'age' }, flag('ill')],
      model: { kind: 'logistic', outcome: 'ill' },
    })
    for (const hasErased of [false, true]) {
      const { run, contexts } = hospitals(t)
      const both = async (study) => [
        ...(await run(study, patients)),
        ...(await run(study, patients.slice(12))),
      ]
      await both(logistic)
      if (hasErased) {
        const store = await modelValues(contexts[1])
        const values = await store.get(idOf(1))
        delete values.rows[patients[0].account]
        await store.put(idOf(1), values)
      }
      // After an erasure the same patients are refused, so the later models have others.
      const later = patients.slice(0, -20)
      const results = [
        ...(await run(bySex([1]), later)),
        ...(await run(bySex([1]), later.slice(12))),
      ]
      t.ok(results.every(({ fit }) => fit))
      t.strictSame(solve(patients, results), [])
    }
  },
)

t.test(
  'outcomes that differ for one man, or add up but for him, are fitted without him',
  async (t) => {
    const [man] = WARD
    const { run } = hospitals(t)
    await run(bySex([1]), WARD)
    const [clamped] = await run(
      bySex([1]),
      WARD.map((each, at) => (at < 12 ? { ...each, hba1c: 5 } : each)),
    )
    t.ok(clamped.fit && !clamped.used.some(({ account }) => account === man.account))

    const study = bySex([1], {
      columns: [columns[0], flag('ill')],
      model: { kind: 'logistic', outcome: 'ill' },
    })
    const other = hospitals(t)
    const fitWith = (isIll) =>
      other.run(
        study,
        WARD.map((each, at) => ({ ...each, ill: yes(isIll(at)) })),
      )
    await fitWith((at) => at % 3 === 1)
    await fitWith((at) => at % 3 === 2)
    const [union] = await fitWith((at) => at % 3 !== 0 || at === 0)
    t.ok(union.fit && !union.used.some(({ account }) => account === man.account))
  },
)

t.test("a site's only man is left out only together with men of other sites", async (t) => {
  const patients = WARD.map((each, at) => ({
    ...each,
    site: at === 0 || (at < 60 && !each.male) ? 1 : 2,
  }))
  const { run, review } = hospitals(t)
  await run(bySex([1, 2]), patients)
  const overlap = { code: 'STUDY_MODEL_OVERLAP' }
  t.match(await review(bySex([1, 2]), patients.slice(12)), [{ possibleRefusal: overlap }])
  t.match(await run(bySex([1, 2]), patients.slice(12)), [{ refusal: overlap }])
  t.match(await run(bySex([1, 2]), patients.slice(12, -12)), [{ fit: { patients: 96 } }])
})

t.test("being his site's only smoker does not expose a man through other columns", async (t) => {
  const patients = withCells(patientsOf(2, 20)).map((each, at) => ({
    ...each,
    smoker: yes(at === 0 || (at >= 20 && at % 4 === 0)),
    ...(at === 0 && { sex: 'male', age: 99 }),
  }))
  const where = [
    { column: 'sex', values: ['male'] },
    { column: 'age', max: 98 },
  ]
  const study = bySex([1, 2, 3], {
    columns: [{ name: 'age', kind: 'age' }, flag('smoker'), ...columns],
    model: {
      kind: 'linear',
      outcome: 'hba1c',
      covariates: ['sex', 'smoker'],
      sensitivity: [{ name: 'other-men', covariates: ['age'], where }],
    },
  })
  const [main, otherMen] = await hospitals(t).run(study, patients)
  t.ok(main.used.includes(patients[0]) && otherMen.fit)
  const leftOver = main.used.filter((each) => each.sex === 'male' && !otherMen.used.includes(each))
  t.ok(leftOver.length > 1, 'the sums over men do not differ by his value alone')
})

t.test('the only patient of unknown sex is not left over among the women', async (t) => {
  const patients = withCells(patientsOf(1, 16))
  const [unknown] = patients
  unknown.sex = 'other'
  const { run } = hospitals(t)
  const women = patients.filter(({ sex }) => sex === 'female')
  await run(bySex([1, 2, 3], { columns: [{ name: 'age', kind: 'age' }, columns[1]] }), women)
  const [{ fit, used }] = await run(bySex([1, 2, 3]), patients)
  t.notOk(used.includes(unknown))
  t.hasStrict(fit.table.columns[0].levels[0], { level: 'female', patients: women.length })
})

t.test("a small site's intercept does not show the one outcome that has changed", async (t) => {
  const patients = WARD.map((each, at) => ({ ...each, site: at < 8 ? 1 : 2 }))
  const model = { kind: 'linear', outcome: 'hba1c', siteIntercepts: true }
  const study = bySex([1, 2], { model })
  const { run } = hospitals(t)
  await run(study, patients)
  // One patient of the small site changes, and twelve of the other.
  const clamped = patients.map((each, at) => (at >= 7 && at < 20 ? { ...each, hba1c: 5 } : each))
  t.match(await run(study, clamped), [{ refusal: { code: 'STUDY_MODEL_OVERLAP' } }])
  t.match(await run(bySex([1, 2]), clamped), [{ fit: { patients: 120 } }], 'totals hide her')
  t.match(
    await run(
      study,
      patients.map((each) => ({ ...each, hba1c: 4 + each.age / 10 })),
    ),
    [{ fit: { patients: 120 } }],
  )
})

t.test('the search for an isolated group agrees with trying every group', async (t) => {
  const everyone = [...'abcdefgh']
  const groups = Array.from({ length: 256 }, (_, bits) =>
    everyone.filter((_, at) => bits & (1 << at)),
  )
  const someSet = fc.nat(255).map((bits) => new Set(groups[bits]))
  const cases = [someSet, fc.array(someSet, { maxLength: 6 }), fc.integer({ min: 2, max: 4 })]
  const holds = fc.property(...cases, (present, earlier, k) => {
    const cancelsAllBut = (group) => {
      const others = everyone.filter((patient) => !group.includes(patient))
      const toRow = (set) => others.map((patient) => Number(set.has(patient)))
      const rank = (sets) => reduce(sets.map(toRow), others.length).length
      return rank([...earlier, present]) === rank(earlier)
    }
    const isolates = (group) => group.length < k && cancelsAllBut(group) && !cancelsAllBut([])
    const found = findIsolatedGroup(present, earlier, k)
    return found.kind === 'none' ? !groups.some(isolates) : isolates(found.patients)
  })
  await t.resolves(fc.assert(holds, { seed: 1, numRuns: bySize({ usual: 300, full: 10_000 }) }))
})
