// The policy judge on hand-made state: the default policy, certified facts, caching and cost.
import * as fc from 'fast-check'
import t from 'tap'
import { policyAllows } from '../../contracts/access/policy.ts'
import { accounts, attributes } from '../../contracts/identity/accounts.ts'
import { members } from '../../contracts/membership/tables.ts'
import { policyJudge } from '../../contracts/policy/judge.ts'
import { certified, current } from '../../contracts/policy/tables.ts'
import { toHex } from '../../primitives/bytes.ts'
import { LICENCES, ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import { ACTIONS } from '../../primitives/calls/labels.ts'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'

const NOW = BigInt(Date.parse('2030-05-01T10:30:45Z'))
const requester = new Uint8Array(32).fill(1)
const institution = new Uint8Array(32).fill(2)

function scene({ text, declared = [], held, values = {}, until = NOW + 1n, left = false, table }) {
  const rows = new Map()
  const put = (from, key, value) => rows.set(toHex(from.keyOf(...key)), value)
  put(accounts, [requester], { member: 2, suspended: false })
  put(accounts, [institution], { member: 2, suspended: left })
  put(members, [2], { account: institution })
  for (const [name, value] of Object.entries(values)) {
    if (value !== undefined) put(attributes, [requester, name, 2], { value, until })
  }
  if (held) put(certified, [requester], held)
  if (text !== undefined) {
    put(current, [], { version: 3, policy: { text, implicit: 'all-normal', attributes: declared } })
  }
  const reader = { get: (from, ...key) => rows.get(toHex(from.keyOf(...key))) }
  const parameters = { policy: table ?? DEFAULT_PARAMETERS.policy }
  return (use = {}, sources = {}) =>
    policyJudge(
      { reader, timeMs: NOW, parameters, ...sources },
      { requester, action: 'read', purpose: 'TREAT', emergency: false, custodian: 1, ...use },
    )
}
const when = (condition) => `permit (principal, action, resource) when { ${condition} };`
const allows = (judge) => judge.on('clinical', 'N').allowed

t.test(
  'the default policy means what the purpose table means, but for lapsed licences',
  async (t) => {
    const roles = ['physician', 'nurse', 'clerk']
    const nested = ['TREAT', 'ETREAT', 'BTG', 'COC', 'HOPERAT', 'SYSDEV', 'HTEST', 'HRESCH']
    const row = fc.record({
      purpose: fc.constantFrom(...nested),
      roles: fc.subarray(roles),
      licence: fc.boolean(),
    })
    const request = fc.record({
      purpose: fc.oneof(fc.constantFrom(...nested), fc.constantFrom(...PURPOSES)),
      action: fc.constantFrom(...ACTIONS),
      role: fc.constantFrom(undefined, ...roles.map((role) => ROLES[role])),
      licence: fc.constantFrom(undefined, ...Object.values(LICENCES)),
    })
    const outcomes = new Set()
    const tables = fc.uniqueArray(row, { selector: ({ purpose }) => purpose })
    const property = fc.property(tables, fc.array(request, { minLength: 15 }), (table, requests) =>
      requests.every(({ purpose, action, role, licence }) => {
        const expected =
          policyAllows(table, purpose, { role, licence }) && licence !== LICENCES.lapsed
        outcomes.add(expected)
        return allows(scene({ table, values: { role, licence } })({ purpose, action })) === expected
      }),
    )
    await fc.assert(property, { seed: 23, numRuns: 80 })
    t.equal(outcomes.size, 2)
  },
)

t.test('the largest purpose table gives a policy within the limits', async (t) => {
  const deepFirst = ['HOPERAT', ...PURPOSES.filter((each) => each !== 'HOPERAT')].slice(0, 32)
  const roles = Array(16).fill('public-health-officer')
  const table = deepFirst.map((purpose) => ({ purpose, roles, licence: true }))
  const values = { role: ROLES['public-health-officer'], licence: LICENCES.active }
  t.ok(allows(scene({ table, values })({ purpose: 'HOPERAT' })))
})

t.test('a licence whose certification has expired is lapsed', async (t) => {
  const values = { licence: LICENCES.active }
  const text = when('principal.licence == Licence::"lapsed"')
  t.notOk(allows(scene({ text, values })()))
  t.ok(allows(scene({ text, values, until: NOW })()))
  const lapsed = scene({ values: { role: ROLES.physician, licence: LICENCES.lapsed } })()
  t.strictSame(lapsed.onAny(), { allowed: false, rules: ['lapsed-licence'] })
  t.match(lapsed, { version: 0, implicit: 'deny' })
})

t.test(
  'by default clerks do not search, and identifiers are searched only for treatment',
  async (t) => {
    const search = (role, purpose, field) =>
      allows(scene({ values: { role: ROLES[role] } })({ action: 'search', purpose, field }))
    t.ok(search('physician', 'BTG', 'identifier'))
    t.ok(search('researcher', 'HRESCH', 'code'))
    t.notOk(search('researcher', 'HRESCH', 'identifier'))
    t.notOk(search('researcher', 'TREAT', 'code'))
    t.notOk(search('clerk', 'PATRQT', 'type'))
    t.notOk(search('physician', 'TREAT', undefined), 'a search without a field is denied')
  },
)

t.test(
  'every fact reaches the policy, and a cached answer is not given for other facts',
  async (t) => {
    const values = { specialty: SPECIALTIES.psychiatry, organisation: 4 }
    const ask = (condition, use, sources) =>
      allows(scene({ text: when(condition), values, until: NOW * 2n })(use, sources))
    t.ok(ask('principal.specialty == Specialty::"psychiatry" && principal.role == Role::"none"'))
    t.ok(ask('principal.institution == 2 && principal.organisation == 4'))
    t.ok(allows(scene({ text: when('principal.organisation == 2') })()))
    const minute = 'context.time == datetime("2030-05-01T10:30:00Z")'
    t.ok(ask(minute))
    t.notOk(ask(minute, {}, { timeMs: NOW + 15_000n }))
    for (const [condition, use] of [
      ['context["emergency"]', { emergency: true }],
      ['resource.custodian == 3', { custodian: 3 }],
      ['action == Action::"export"', { action: 'export' }],
      ['context.purpose in Purpose::"HOPERAT"', { purpose: 'HTEST' }],
      ['context has field', { action: 'search', field: 'date' }],
    ]) {
      t.strictSame(
        [ask(condition), ask(condition, use), ask(condition)],
        [false, true, false],
        condition,
      )
    }
  },
)

t.test('a declared attribute counts while it is unexpired and its value is declared', async (t) => {
  const text = when('principal.ward != Ward::"none"')
  const declared = [{ name: 'ward', values: ['icu'] }]
  const ask = (value, until) =>
    allows(scene({ text, declared, held: [{ name: 'ward', value, until }] })())
  t.strictSame([ask('icu', NOW + 1n), ask('icu', NOW), ask('old', NOW + 1n)], [true, false, false])
})

t.test('no policy admits an unknown account or the staff of a former member', async (t) => {
  const text = when('true')
  t.ok(allows(scene({ text })()))
  t.notOk(scene({ text, left: true })().onAny().allowed)
  t.notOk(allows(scene({ text })({ requester: new Uint8Array(32) })))
})

t.test('an error denies in a forbid rule, and grants nothing in a permit rule', async (t) => {
  const overflow = '9223372036854775807 + resource.custodian > 0'
  const verdict = (text) => scene({ text })().on('clinical', 'N')
  t.strictSame(
    verdict(
      `${when('true')} @id("broken") forbid (principal, action, resource) when { ${overflow} };`,
    ),
    { allowed: false, rules: ['broken'] },
  )
  t.strictSame(verdict(when(overflow)), { allowed: false, rules: [] })
  t.strictSame(verdict(when(overflow) + when('true')), { allowed: true, rules: ['rule-2'] })
})

t.test('a verdict cites the first eight deciding rules in sorted order', async (t) => {
  const ids = [...'zyxwvutsrqponm', '__proto__']
  const text = ids.map((id) => `@id("${id}") ${when('true')}`).join('\n')
  t.strictSame(scene({ text })().onAny().rules, ids.toSorted().slice(0, 8))
})

t.test('onAny finds the one class and level that is allowed', async (t) => {
  const text = when('resource.class == Class::"genomic" && resource.level == Level::"V"')
  const judge = scene({ text })()
  t.strictSame([allows(judge), judge.onAny().allowed], [false, true])
})

t.test(
  'cost follows distinct evaluations, never the cache, and stays within a million',
  async (t) => {
    const costOf = (text) => {
      const charges = []
      const judge = scene({ text })({}, { charge: (units) => charges.push(units) })
      judge.onAny()
      judge.onAny()
      return charges
    }
    t.equal(costOf(when('false')).length, 1)
    t.equal(costOf(when('resource.level == Level::"none"')).length, 6)
    const largest = when(`[${'1,'.repeat(2988)}resource.class].contains(resource.level)`)
    const cold = costOf(largest)
    t.equal(cold.length, 42)
    t.strictSame(costOf(largest), cold)
    t.equal(cold[0], 5000 + 3 * 6000)
    t.ok(cold[0] * 42 < 1_000_000)
  },
)
