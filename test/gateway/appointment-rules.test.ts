// When a child's age changes an appointment, and when two names count as one person.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import t from 'tap'
import { birthdayMs } from '../../client/portal/representatives.ts'
import {
  ageLimits,
  ageSchedule,
  inheritedSchedule,
} from '../../gateway/portal/representatives/age-limits.ts'
import { mayBeSamePerson } from '../../gateway/portal/representatives/refused-people.ts'
import { DAY_MS } from '../../primitives/time.ts'

const seed = Number(process.env.STELE_TEST_SEED ?? 1)
const SECRET = new Uint8Array(32).fill(7)
const FACTS = { birthDates: ['2020-02-29'], relationship: 'parent', invitedMs: 0 }
const limitsWith = ({ patient = 'a', ...changes }, age = 12) =>
  ageLimits(ageSchedule(SECRET, age, patient), { ...FACTS, ...changes })

t.test('both changes come before the birthday, and not much earlier', async (t) => {
  const date = fc.date({ min: new Date('1900'), max: new Date('2100'), noInvalidDate: true })
  const property = fc.property(
    fc.string(),
    date,
    fc.integer({ min: 1, max: 18 }),
    (patient, born, age) => {
      const day = born.toISOString().slice(0, 10)
      const { lowerAtMs, endMs } = limitsWith({ patient, birthDates: [day] }, age)
      const fallDays = (birthdayMs(day, age) - lowerAtMs) / DAY_MS
      const endDays = (birthdayMs(day, 18) - endMs) / DAY_MS
      return fallDays >= 7 && fallDays < 372 && endDays >= 7 && endDays < 187
    },
  )
  await t.resolves(fc.assert(property, { seed }))
  t.equal(birthdayMs('2020-02-29', 1), Date.parse('2021-03-01'))
  t.equal(birthdayMs('2020', 12), Date.parse('2032-01-01'))
})

t.test(
  "a successor keeps the leaver's moments, but no later ones than its own rules allow",
  async (t) => {
    const age = fc.integer({ min: 1, max: 18 })
    const advance = fc.integer({ min: 0, max: 1e12 })
    const keeps = fc.property(fc.string(), age, age, (patient, theirs, own) => {
      const passed = ageSchedule(SECRET, theirs, patient)
      const inherited = ageLimits(inheritedSchedule(passed, own), FACTS)
      return isDeepStrictEqual(inherited, limitsWith({ patient }, Math.min(theirs, own)))
    })
    const bounds = fc.property(age, advance, advance, (limitAge, fallAdvanceMs, endAdvanceMs) => {
      const schedule = inheritedSchedule({ limitAge, fallAdvanceMs, endAdvanceMs }, 12)
      const { lowerAtMs, endMs } = ageLimits(schedule, FACTS)
      const endDays = (birthdayMs('2020-02-29', 18) - endMs) / DAY_MS
      return (
        lowerAtMs <= birthdayMs('2020-02-29', 12) - 7 * DAY_MS && endDays >= 7 && endDays <= 187
      )
    })
    for (const property of [keeps, bounds]) await t.resolves(fc.assert(property, { seed }))
  },
)

t.test('children with one birthday get all months and hours, which need the key', async (t) => {
  const falls = Array.from(
    { length: 500 },
    (_, at) => new Date(limitsWith({ patient: String(at) }).lowerAtMs),
  )
  t.equal(new Set(falls.map((each) => each.getUTCMonth())).size, 12)
  t.equal(new Set(falls.map((each) => each.getUTCHours())).size, 24)
  t.not(
    ageLimits(ageSchedule(new Uint8Array(32), 12, 'a'), FACTS).lowerAtMs,
    limitsWith({}).lowerAtMs,
  )
  t.same(
    limitsWith({ invitedMs: 1e12 }),
    limitsWith({}),
    'a second parent tells the ledger no more',
  )
  t.same(limitsWith({ birthDates: ['2022', '2020-02-29'] }), limitsWith({}))
})

t.test("a legal representative has a parent's limits, unless appointed for an adult", async (t) => {
  const relationship = 'legal'
  const adultMs = birthdayMs('2020-02-29', 18)
  t.same(limitsWith({ relationship, invitedMs: adultMs - 1 }), limitsWith({}))
  t.same(limitsWith({ relationship, invitedMs: adultMs }), { lowerAtMs: Infinity, endMs: Infinity })
})

t.test(
  'an appointment for adulthood outlasts childhood only from 17, and at level N',
  async (t) => {
    const property = fc.property(
      fc.constantFrom('parent', 'legal'),
      fc.boolean(),
      fc.integer({ min: 1, max: 800 }),
      fc.integer({ min: 1, max: 18 }),
      (relationship, forAdulthood, daysToGo, age) => {
        const invitedMs = birthdayMs('2020-02-29', 18) - daysToGo * DAY_MS
        const limits = limitsWith({ relationship, forAdulthood, invitedMs }, age)
        const goesOn = relationship === 'legal' && forAdulthood && daysToGo <= 365
        t.same(limits, goesOn ? { lowerAtMs: 0, endMs: Infinity } : limitsWith({}, age))
      },
    )
    await fc.assert(property, { seed })
  },
)

t.test('a name matches in any order and case, unless the birth dates differ', async (t) => {
  const fits = (name, ...birthDates) =>
    mayBeSamePerson({ names: [name], birthDates }, { name: 'José Lima', birthDate: '1980-01-02' })
  for (const name of ['Dr. Jose Lima', 'LIMA, José', 'José A. Lima, MD']) t.ok(fits(name), name)
  t.ok(fits('José Lima', '1980'))
  t.notOk(fits('José Lima', '1955-01-02'))
  for (const name of ['Ana Lima', '']) t.notOk(fits(name), name)
})
