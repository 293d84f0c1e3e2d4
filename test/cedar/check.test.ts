// Policy files: what is refused and where, what reaches the ledger, and the engine at the limits.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { checkPolicy } from '../../cedar/check.ts'
import { authorize, parses } from '../../cedar/engine.ts'
import { PRODUCTION_PARAMETERS } from '../../primitives/genesis.ts'
import { POLICY_LIMITS } from '../../primitives/policy/policy.ts'
import { defaultPolicy } from '../../primitives/policy/policy-default.ts'
import { formatPolicyFile, parsePolicyFile } from '../../primitives/policy/policy-file.ts'
import { splitRules } from '../../primitives/policy/policy-rules.ts'
import { schemaText } from '../../primitives/policy/policy-schema.ts'
import { bySize } from '../helpers/runner/size.ts'

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const example = read('examples/policy/psychiatry.cedar')
const ALL = 'permit (principal, action, resource);'
const when = (condition) => `permit (principal, action, resource) when { ${condition} };`
const chain = (item, count, operator) => Array(count).fill(item).join(operator)
const nest = (open, inner, close, depth) => open.repeat(depth) + inner + close.repeat(depth)

t.test('the published schema is the one that policies are checked against', async (t) => {
  t.equal(read('docs/policy.cedarschema'), schemaText(), 'run `stele policy schema` to renew it')
})

t.test(
  'the default policy and the example pass without warnings, and survive printing',
  async (t) => {
    const standard = defaultPolicy(PRODUCTION_PARAMETERS.policy)
    t.strictSame(checkPolicy(formatPolicyFile(standard)).policy, standard)
    for (const source of [example, formatPolicyFile(standard)]) {
      const { policy, warnings } = checkPolicy(source)
      t.strictSame(warnings, [])
      t.strictSame(parsePolicyFile(formatPolicyFile(policy)).policy, policy)
    }
  },
)

t.test('comments stay off the ledger, and settings are read from them', async (t) => {
  const source = `// Asked for by Ana Lima\n//stele:implicit all-normal\n// Stele: attribute ward=icu,3a\n// @id("old")\n${ALL} // née Rao`
  t.strictSame(parsePolicyFile(source).policy, {
    text: `${ALL}\n`,
    implicit: 'all-normal',
    attributes: [{ name: 'ward', values: ['icu', '3a'] }],
  })
})

t.test('line ends and other kinds of space make no difference', async (t) => {
  const { policy } = parsePolicyFile(example)
  for (const [from, to] of [
    ['\n', '\r\n'],
    ['\n', '\r'],
    ['\n', ' \t\n'],
    [' ', '\u00a0'],
    [' ', '\t'],
  ]) {
    t.strictSame(parsePolicyFile(example.replaceAll(from, to)).policy, policy)
  }
})

t.test('a bad rule is refused with its line and id', async (t) => {
  for (const [condition, message] of [
    ['principal.role ==', /unexpected token/],
    ['principal.rank == 1', /attribute `rank`.*not found/],
    ['principal.role == "nurse"', /as in Role::"nurse"/],
    ['principal.role == Role::"nurze"', /did you mean "nurse"/],
    ['context.purpose in Purpose::"TREATT"', /did you mean "TREAT"/],
    ['principal.ward == Ward::"icu"', /Ward|ward/],
    ['principal == Requester::"ab12"', /cannot name one requester/],
    ['context.field == Field::"code"', /only a rule for action == Action::"search"/],
    ['context.time < datetime("tomorrow")', /datetime/],
    ['"Ana Lima" == "x"', /no spaces/],
    [`"${'x'.repeat(65)}" == "x"`, /more than 64 characters/],
    ['principal.role == Role::“nurse”', /U\+201C/],
    ['principal.role = Role::"nurse"', /compare with ==/],
    ['principal == ?principal', /templates/],
    ['{a: 1}.a == 1', /records are not supported/],
    ['principal is Requester in principal', /only supported in the scope/],
    ['context has a.b', /not a path/],
    ['(true', /unexpected \}/],
    [nest('(', 'true', ')', 12), /nested more than 12/],
    [chain('true', 65, '&&'), /more than 64 operators/],
    [`(${chain('1', 40, '+')})+${chain('1', 40, '+')} > 0`, /more than 64 operators/],
    [`context${'["a"]'.repeat(65)}`, /more than 64 operators/],
    [`${'if true then true else '.repeat(65)}true`, /more than 64 operators/],
    [`true${' } when { true'.repeat(64)}`, /more than 64 operators/],
  ]) {
    const source = `// é\n${ALL}\n\n\n// why\n@id("bad")\nforbid (principal, action, resource)\nwhen { ${condition} };\n`
    const expected = { code: 'POLICY_INVALID', details: { line: 8, rule: 'bad' }, message }
    t.throws(() => checkPolicy(source), expected, condition.slice(0, 40))
  }
})

t.test('so is a file that is malformed or too large as a whole', async (t) => {
  const list = when(`[${chain('1', 1600, ',')}].isEmpty()`)
  for (const [source, details, message] of [
    ['// nothing', { line: 1 }, /no rules/],
    [`${ALL}\n${ALL.slice(0, -1)}`, { line: 2, rule: 'rule-2' }, /must end with ;/],
    [`${ALL.slice(0, -1)}\n${ALL}`, { line: 2, rule: 'rule-1' }, /unexpected token/],
    [`@id("a") ${ALL}\n@id("a") ${ALL}`, { line: 2, rule: 'a' }, /same id/],
    [`@note("a") ${ALL}`, { line: 1, rule: 'rule-1' }, /starts with permit or forbid/],
    [chain(ALL, 129, '\n'), { line: 129, rule: 'rule-129' }, /more than 128 rules/],
    [`${list}\n${list}`, { line: 2, rule: 'rule-2' }, /more than 6000 tokens/],
    [`${ALL}\n${' '.repeat(33_000)}${ALL}`, { line: 2 }, /more than 32768 characters/],
    ['/'.repeat(2 ** 20 + 1), { line: 1 }, /more than 1048576/],
    [`${ALL}\n// stele:implict deny`, { line: 2 }, /a setting is/],
    ['// stele:implicit allow', { line: 1 }, /one of deny/],
    ['// stele:implicit deny\n// stele:implicit deny', { line: 2 }, /twice/],
    ['// stele:attribute ward', { line: 1 }, /NAME = VALUE/],
    ['// stele:attribute role = a', { line: 1 }, /reserved/],
    ['// stele:attribute ward = none', { line: 1 }, /reserved/],
    ['// stele:attribute ward = Ana Lima', { line: 1 }, /lower-case/],
    ['// stele:attribute ward = a, a', { line: 1 }, /twice/],
  ]) {
    t.throws(
      () => checkPolicy(source),
      { code: /^POLICY_INVALID$/, details, message },
      String(message),
    )
  }
})

t.test('likely mistakes give warnings', async (t) => {
  t.match(checkPolicy(ALL).warnings, [/licence has lapsed/])
  t.match(checkPolicy(ALL.replace('permit', 'forbid')).warnings, [/no permit rule/])
  t.match(checkPolicy(when('principal.role == Licence::"active"')).warnings, [
    /^line 1, rule rule-1: .*impossible/,
  ])
})

t.test('every attribute name that can be declared works in a rule', async (t) => {
  for (const name of [
    'constructor',
    'toString',
    'type',
    'enum',
    'namespace',
    'tags',
    'datetime',
    'id',
    'a1',
  ]) {
    const type = name[0].toUpperCase() + name.slice(1)
    const source = `// stele:attribute ${name} = x\n${when(`principal.${name} == ${type}::"x"`)}`
    t.equal(checkPolicy(source).policy.attributes[0].name, name)
  }
})

const request = {
  principal: { type: 'Requester', id: '' },
  action: { type: 'Action', id: 'read' },
  resource: { type: 'Data', id: '' },
  context: {},
  entities: [],
}

/** Takes a text as far as a node and a voter would. A failure of the engine throws. */
function exercise(text) {
  const { rules } = splitRules(text)
  if (rules === undefined) return 'refused'
  try {
    checkPolicy(text)
  } catch (error) {
    if (error.code !== 'POLICY_INVALID') throw error
  }
  if (!parses(rules)) return 'unparsable'
  authorize(rules, request)
  return 'evaluated'
}

const WRAPPERS = [
  (e) => `(${e})`,
  (e) => `[${e}]`,
  (e) => `!(${e})`,
  (e) => `-(${e})`,
  (e) => `(${e}) != 1`,
  (e) => `(${e}) > 1`,
  (e) => `(${e}) has a`,
  (e) => `(${e}) in principal`,
  (e) => `[1].contains(${e})`,
  (e) => `datetime(${e})`,
  (e) => `if true then ${e} else 1`,
  (e) => `if ${e} then 1 else 1`,
  (e) => `if true then 1 else ${e}`,
  ...[' && true', ' || false', ' + 1', ' * 1', '.a', '["a"]', '.isEmpty()', '.toDate()'].map(
    (tail) => (e) => e + tail,
  ),
]

t.test('the engine survives the deepest expressions that the limits admit', async (t) => {
  /** Wraps for as long as the limits allow. */
  const deepest = (wrappers) =>
    wrappers.reduce((e, wrap) => ('rules' in splitRules(when(wrap(e))) ? wrap(e) : e), 'context')
  for (const wrap of WRAPPERS) {
    const text = when(deepest(Array(2 * POLICY_LIMITS.operators).fill(wrap)))
    t.equal(exercise(text), 'evaluated', wrap('e'))
  }
  const outcomes = new Set()
  const mixes = fc.array(fc.constantFrom(...WRAPPERS), { minLength: 90, maxLength: 90 })
  const property = fc.property(
    mixes,
    (wrappers) => void outcomes.add(exercise(when(deepest(wrappers)))),
  )
  await fc.assert(property, { seed: 23, numRuns: Number(process.env.STELE_FUZZ_RUNS ?? 40) })
  t.ok(outcomes.has('evaluated'))
})

t.test('the engine survives any sequence of tokens that the limits admit', async (t) => {
  const words = fc.constantFrom(
    ...'principal action resource context true if then else in has like is when unless permit __cedar'.split(
      ' ',
    ),
    ...'&& || == != < + - * ! . , :: @ 0 9223372036854775808 "a" "1ms" Role::"a" ip decimal duration offset a'.split(
      ' ',
    ),
  )
  const { soup } = fc.letrec((tie) => ({
    item: fc.oneof(
      { maxDepth: 4 },
      { arbitrary: words, weight: 5 },
      fc
        .tuple(fc.constantFrom('()', '[]', '{}'), tie('soup'))
        .map(([[a, b], inner]) => a + inner + b),
    ),
    soup: fc.array(tie('item'), { maxLength: 5 }).map((items) => items.join(' ')),
  }))
  const places = fc.constantFrom(
    when,
    (s) => `permit (${s});`,
    (s) => `permit (principal ${s}, action, resource);`,
  )
  const outcomes = new Set()
  const property = fc.property(
    soup,
    places,
    (text, place) => void outcomes.add(exercise(place(text))),
  )
  await fc.assert(property, { seed: 23, numRuns: 15 * Number(process.env.STELE_FUZZ_RUNS ?? 40) })
  t.strictSame([...outcomes].sort(), ['evaluated', 'refused', 'unparsable'])
  for (const [item, joint] of [
    ['a', ' '],
    ['a', '::'],
    ['a', ','],
    ['a b', ','],
    ['()', ''],
    ['@', ' '],
    ['else', ' '],
  ]) {
    t.not(
      exercise(when(`[${chain(item, 1990, joint)}]`)),
      'refused',
      `a long run of ${item}${joint}`,
    )
  }
})

t.test('any text is either read or refused with a line that exists', async (t) => {
  const edit = fc.tuple(
    fc.nat(example.length),
    fc.nat(30),
    fc.string({ unit: 'binary', maxLength: 3 }),
  )
  let refused = 0
  const property = fc.property(edit, ([at, cut, inserted]) => {
    const source = example.slice(0, at) + inserted + example.slice(at + cut)
    try {
      return 'rules' in splitRules(parsePolicyFile(source).policy.text)
    } catch (error) {
      refused++
      return (
        error.code === 'POLICY_INVALID' &&
        source.split(/\r\n?|\n/)[error.details.line - 1] !== undefined
      )
    }
  })
  await fc.assert(property, { seed: 23, numRuns: bySize({ usual: 100, full: 300 }) })
  t.ok(refused > 50)
})
