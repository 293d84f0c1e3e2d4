// The engine wrapper: its pinned version, Cedar's own suites, lazy loading and engine failures.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { authorize, ENGINE_VERSION, withEngine } from '../../cedar/engine.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const root = join(import.meta.dirname, '../..')
const request = {
  principal: { type: 'A', id: 'a' },
  action: { type: 'Action', id: 'read' },
  resource: { type: 'B', id: 'b' },
  context: {},
  entities: [],
}
const only = (id, effect = 'permit', condition = 'true') => [
  { id, effect, text: `${effect} (principal, action, resource) when { ${condition} };` },
]

t.test('the installed engine is the one that protocol 2 is defined by', async (t) => {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const installed = withEngine(({ cedar }) => cedar.getCedarVersion())
  t.strictSame(
    [ENGINE_VERSION, installed, dependencies['@cedar-policy/cedar-wasm']],
    Array(3).fill('4.13.0'),
  )
})

t.test('importing the contracts and the checker does not load the engine', async (t) => {
  const script = `
    let instances = 0
    WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
      construct(target, args) {
        const instance = new target(...args)
        if ('isAuthorized' in instance.exports) instances++
        return instance
      },
    })
    await import('./contracts/index.ts')
    const { checkPolicy } = await import('./cedar/check.ts')
    const before = instances
    checkPolicy('permit (principal, action, resource);')
    console.log(before, instances)`
  const options = { cwd: root, env: { ...process.env, NODE_OPTIONS: '' }, encoding: 'utf8' }
  t.equal(execFileSync(process.execPath, ['--input-type=module', '-e', script], options), '0 1\n')
})

t.test('more policy sets than slots keep their own rules', async (t) => {
  const sets = Array.from({ length: 11 }, (_, i) => only(`set-${i}`))
  const order = [...sets, ...sets.toReversed(), ...sets]
  t.strictSame(
    order.map((set) => authorize(set, request).rules[0]),
    order.map(([{ id }]) => id),
  )
})

t.test('a failure of the engine is thrown, never a denial, and the next call works', async (t) => {
  const good = only('good')
  t.ok(authorize(good, request).allowed)
  const tooDeep = only('deep', 'permit', `${'('.repeat(20_000)}true${')'.repeat(20_000)}`)
  for (const broken of [tooDeep, only('syntax', 'permit', '&&')]) {
    t.throws(() => authorize(broken, request), { code: 'POLICY_ENGINE_FAILED' })
    t.ok(authorize(good, request).allowed)
  }
})

const corpus = corpusPath('cedar')

t.test(
  "Cedar's integration suites give their decisions",
  { skip: !corpus && CORPUS_ABSENT },
  async (t) => {
    const read = (path) => readFileSync(join(corpus, path), 'utf8')
    const suites = readdirSync(join(corpus, 'tests'), { recursive: true }).filter((name) =>
      name.endsWith('.json'),
    )
    t.ok(suites.length >= 20)
    for (const name of suites) {
      const suite = JSON.parse(read(join('tests', name)))
      const entities = JSON.parse(read(suite.entities))
      // The suites write entity references and extension values in the form that needs a schema.
      withEngine(({ cedar }) => cedar.preparseSchema(name, read(suite.schema)))
      const rules = withEngine(({ cedar }) =>
        cedar.policySetTextToParts(read(suite.policies)).policies.map((text, i) => ({
          id: `policy${i}`,
          effect: cedar.policyToJson(text).json.effect,
          text,
        })),
      )
      for (const {
        description,
        decision,
        reason,
        errors,
        principal,
        action,
        resource,
        context,
      } of suite.requests) {
        t.strictSame(
          authorize(rules, {
            principal,
            action,
            resource,
            context,
            entities,
            preparsedSchemaName: name,
          }),
          { allowed: decision === 'allow', rules: reason.toSorted(), errors: errors.toSorted() },
          `${name}: ${description}`,
        )
      }
    }
  },
)
