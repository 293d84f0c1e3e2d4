// Home's short summary hides nothing, and a held message is described in plain words.
import t from 'tap'
import { summarize } from '../../client/summary/index.ts'
import { warningLabel } from '../../portal/chart/warning-label.ts'
import { findDifferences } from '../../portal/feed/differences.ts'
import { shortenSummary } from '../../portal/home/short-summary.ts'
import { issuerName } from '../../portal/text/staff/clinician.ts'
import { messageName } from '../../portal/text/staff/feed.ts'

const EMPTY = summarize([], { nowMs: 0 })
const facts = (...names) => names.map((name) => ({ name, flags: [] }))
const shorten = (lists) => Object.fromEntries(shortenSummary({ ...EMPTY, ...lists }))

t.test('the short summary names every allergy, and counts what it leaves out', async (t) => {
  const five = facts('A', 'B', 'C', 'D', 'E')
  const doubted = { name: 'Asthma', flags: [{ tone: 'warning', words: 'Unconfirmed' }] }
  const results = [{ isAbnormal: true }, { isAbnormal: false }]
  t.same(shorten({ allergies: five, medicines: five, problems: [doubted], results }), {
    Allergies: 'A; B; C; D; E',
    'Current medicines': 'A; B; C; and 2 more',
    'Health problems': 'Asthma (Unconfirmed)',
    'Also in the full summary': 'Latest test results (2, with 1 marked as unusual)',
  })
  t.match(shorten({}).Allergies, 'does not rule one out')
  t.match(shortenSummary(EMPTY, true)[0][1], 'Still loading')
  // Conflicts have a warning of their own.
  const { patient: _patient, past: _past, conflicts: _conflicts, ...lists } = EMPTY
  for (const list of Object.keys(lists))
    t.notSame(shorten({ [list]: facts('A') }), shorten({}), list)
})

t.test('only the fields that contradict each other differ', async (t) => {
  const number = (system, value) => ({ system, value })
  const ida = {
    names: ['Ida Marlowe'],
    birthDates: ['1961-02-03'],
    identifiers: [number('a', '1'), number('b', '2')],
  }
  const differing = (change) =>
    Object.entries(findDifferences(ida, { ...ida, ...change })).flatMap(([field, differs]) =>
      differs ? [field] : [],
    )
  t.same(differing({ names: ['IDA MARLOWE'], birthDates: [], identifiers: [number('c', '3')] }), [])
  t.same(differing({ names: ['Ada Marlowe'] }), ['names'])
  t.same(differing({ identifiers: [number('a', '1'), number('b', '9')] }), ['identifiers'])
})

t.test('a message is named by its event, or else by its type', async (t) => {
  t.same(['ADT^A03^ADT_A03', 'ADT^A31', 'ZZZ^Z01'].map(messageName), [
    'Discharge',
    'Patient or visit update',
    'Message (ZZZ^Z01)',
  ])
})

t.test("a number's issuer is named without its address", async (t) => {
  t.equal(issuerName('https://fhir.nhs.uk/Id/nhs-number'), 'NHS number')
  t.equal(issuerName('urn:stele:hl7v2:authority:North%20Lab'), 'North Lab')
})

t.test('the heading does not read "Pregnancy: Pregnancy"', async (t) => {
  const line = (...names) => warningLabel(facts(...names), 'Pregnancy') + names.join(', ')
  t.equal(line('Pregnancy'), 'Pregnancy')
  t.equal(line('Twins'), 'Pregnancy: Twins')
})
