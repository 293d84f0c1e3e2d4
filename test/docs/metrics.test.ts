/** Goal: docs/reference/metrics.md lists every metric. Method: literals in the sources against what the factories register. */
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { parse } from 'yaml'
import { ALERTS, readMetrics } from '../../docs/generate/metrics.ts'
import { ROOT, readSources } from '../../docs/generate/sources.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { METHODS } from '../../rpc/methods/index.ts'
import { createRpcMetrics } from '../../rpc/metrics.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'

const metrics = await readMetrics()
const names = new Set(metrics.map(({ name }) => name))

t.test('every name of a metric in the sources is registered by a factory, so that the page has it', async (t) => {
  const literals = (await readSources()).flatMap(({ path, code }) => [...code.matchAll(/'(stele_[a-z0-9_]+)'/g)].map(([, name]) => [name!, path] as const))
  t.ok(names.size > 30, `${names.size} metrics`)
  t.strictSame(literals.filter(([name]) => !names.has(name)).map(([name, path]) => `${name} in ${path}`), [])
})

t.test('every file that registers metrics is on the page', async (t) => {
  const registering = (await readSources()).filter(({ path, code }) => !path.endsWith('metrics-register.ts') && /\b(?:metrics|register)\??\.(?:counter|gauge|histogram)\(/.test(code))
  const shown = new Set(metrics.map(({ path }) => path))
  t.strictSame(registering.map(({ path }) => path).filter((path) => !shown.has(path)), [])
})

t.test('no name is registered by two folders, and names follow Prometheus', async (t) => {
  t.equal(names.size, metrics.length)
  for (const { name, type } of metrics) {
    t.equal(type === 'counter', name.endsWith('_total'), `${name} is a ${type}`)
    t.notMatch(name, /_(?:ms|milliseconds|kb|mib)$/, `${name} counts in base units`)
  }
})

t.test('every alert is about a metric that exists', async (t) => {
  t.strictSame(Object.keys(ALERTS).filter((name) => !names.has(name)), [])
})

const { groups } = parse(await readFile(new URL('ops/alerts.yaml', ROOT), 'utf8')) as { groups: { rules: { alert: string; expr: string }[] }[] }
const rules = groups.flatMap(({ rules: own }) => own)

t.test('the rules for Prometheus name only metrics that exist', async (t) => {
  t.ok(rules.length >= 10)
  const ofProcess = await new PrometheusRegister({ processMetrics: true }).text()
  for (const { alert, expr } of rules) for (const [name] of expr.matchAll(/\b(?:stele|process|nodejs)_[a-z0-9_]+/g)) t.ok(names.has(name.replace(/_bucket$/, '')) || ofProcess.includes(`# TYPE ${name} `), `${alert} uses ${name}`)
})

t.test('every metric of which the page says that it warns or pages has a rule', async (t) => {
  const alarming = Object.entries(ALERTS).filter(([, text]) => /: (?:warn|page)\b/.test(text)).map(([name]) => name)
  t.ok(alarming.length > 15)
  t.strictSame(alarming.filter((name) => !rules.some(({ expr }) => expr.includes(name))), [])
})

t.test('a node that is started again and again is told, though it answers in between', async (t) => {
  t.ok(rules.some(({ expr }) => expr.startsWith('changes(process_start_time_seconds{job=~"stele.*"}[')))
})

t.test('it pages as soon as too few members answer for a key to be released', (t) => {
  const [, reachable, voters] = rules.map(({ expr }) => /^stele_raft_voters_reachable \* (\d) <= stele_raft_voters \* (\d) /.exec(expr)).find((found) => found !== null)!
  for (let n = 1; n <= 64; n++) for (let up = 1; up <= n; up++) if ((up * Number(reachable) <= n * Number(voters)) !== (up < releaseQuorum(n))) t.fail(`${up} of ${n}`)
  t.end()
})

t.test('a custodian that never came up is told too: what its rule counts is there from the start of its node on', async (t) => {
  const { expr } = rules.find(({ alert }) => alert === 'SteleCustodianSilent')!
  const [, method, codes] = /method="(\w+)",code=~"([^"]+)"/.exec(expr)!
  const register = new PrometheusRegister({ processMetrics: false })
  createRpcMetrics(register).serves(Object.keys(METHODS))
  t.match(await register.text(), new RegExp(`^stele_rpc_requests_total\\{method="${method!}",code="(?:${codes!})"\\} 0$`, 'm'))
})
