// The cases of `stele policy test`.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { runCases } from '../../cli/commands/policy/policy-cases.ts'
import { parsePolicyFile } from '../../primitives/policy/policy-file.ts'

const example = (name) =>
  readFileSync(new URL(`../../examples/policy/psychiatry.${name}`, import.meta.url), 'utf8')
const run = (source, cases) => runCases(parsePolicyFile(source).policy, cases, 'cases.yaml')
const one = (fields) => `cases:\n  - name: x\n    expect: allow\n    ${fields}\n`
const when = (condition) => `permit (principal, action, resource) when { ${condition} };`

t.test('the example passes its cases, and fails them without its psychiatry rule', async (t) => {
  const failures = (source) => run(source, example('cases.yaml')).filter(({ passed }) => !passed)
  t.strictSame(failures(example('cedar')), [])
  const [failed, ...others] = failures(example('cedar').replace('[Level::"R", ', '['))
  t.match(failed, { name: 'a cardiologist does not', expected: 'deny', decision: 'allow' })
  t.strictSame(others, [])
})

t.test('the right decision by the wrong rule fails', async (t) => {
  t.notOk(run(when('true'), one('rules: [other]'))[0].passed)
  t.ok(run(when('true'), one('rules: [rule-1]'))[0].passed)
})

t.test('times, unquoted values and JSON are read', async (t) => {
  const timed = when('context.time == datetime("2030-05-01T06:30:00Z")')
  t.ok(run(timed, one('context: { time: "2030-05-01T08:30:59+02:00" }'))[0].passed)
  t.notOk(run(timed, one('context: { time: 2030-05-01 }'))[0].passed)
  const onCall = `// stele:attribute onCall = true, false\n${when('principal.onCall == OnCall::"true"')}`
  t.ok(run(onCall, one('principal: { onCall: true }'))[0].passed)
  t.ok(run(onCall, '{"cases": [{"name": "x", "expect": "deny"}]}')[0].passed)
})

t.test('a malformed case is refused with its place', async (t) => {
  const timed = when('context.time > datetime("2030-01-01")')
  for (const [source, cases, details] of [
    [when('true'), one('principal: { role: nurze }'), { line: 4, rule: /one of none, physician/ }],
    [when('true'), one('principal: { rol: nurse }'), { line: 4, didYouMean: 'role' }],
    [when('true'), one('resource: { custodian: 0 }'), { line: 4 }],
    [when('true'), one('action: search'), { key: 'cases.0.context.field' }],
    [when('true'), one('rules: ['), { reason: String }],
    [when('true'), 'cases: []', { key: 'cases' }],
    [timed, one(''), { rule: /is required/ }],
    [timed, one('context: { time: 2030-02-30 }'), { rule: /must be like/ }],
    [timed, one('context: { time: "2030-02-03T10:00" }'), { rule: /must be like/ }],
  ]) {
    t.throws(() => run(source, cases), { code: 'POLICY_CASES_INVALID', details })
  }
})
