// Who is too young for keys of their own, also if the birth date on file is only a year or a month.
import * as fc from 'fast-check'
import t from 'tap'
import { mayBeYoungerThan } from '../../gateway/portal/invitations/privacy-age.ts'

const SEED = Number(process.env.STELE_TEST_SEED ?? 1)

t.test(
  'a child is old enough from her birthday, and a partial date counts from its end',
  async (t) => {
    const isYoung = (birthDate, now) => mayBeYoungerThan(12, birthDate, Date.parse(now))
    for (const [birthDate, lastYoung, firstOld] of [
      ['2015-03-04', '2027-03-03T23:59:59Z', '2027-03-04'],
      ['2015-02', '2027-02-27', '2027-02-28'],
      ['2015', '2027-12-30', '2027-12-31'],
    ])
      t.same(
        [isYoung(birthDate, lastYoung), isYoung(birthDate, firstOld)],
        [true, false],
        birthDate,
      )
  },
)

t.test('leaving out the day or the month never makes a child older', async (t) => {
  const dates = fc.date({
    min: new Date('2000-01-01'),
    max: new Date('2030-01-01'),
    noInvalidDate: true,
  })
  const property = fc.property(
    dates,
    fc.integer({ min: 1, max: 18 }),
    fc.integer({ min: -400, max: 400 }),
    (born, age, days) => {
      const birthDate = born.toISOString().slice(0, 10)
      const nowMs = born.getTime() + (age * 365 + days) * 86_400_000
      const [byDay, byMonth, byYear] = [10, 7, 4].map((length) =>
        mayBeYoungerThan(age, birthDate.slice(0, length), nowMs),
      )
      return (!byDay || byMonth) && (!byMonth || byYear)
    },
  )
  await t.resolves(fc.assert(property, { seed: SEED, numRuns: 1000 }))
})
