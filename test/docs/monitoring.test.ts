// Alert rules and dashboards use only metrics and labels that exist, and each alert has a runbook.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readMetrics } from '../../docs/generate/metrics.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'
import { OPS, queries, rules } from '../helpers/checks/monitoring-files.ts'

const ofProcess = await new PrometheusRegister({ processMetrics: true }).text()
const labelsOf = new Map([
  ['up', []],
  ...[...ofProcess.matchAll(/^# TYPE (\S+) /gm)].map(([, name]) => [name, []]),
  ...(await readMetrics()).map(({ name, type, labels }) =>
    type === 'histogram' ? [`${name}_bucket`, [...labels, 'le']] : [name, labels],
  ),
])
const OPERATORS = new Set(['and', 'or', 'unless', 'offset', 'sum'])
const GROUPING = /\b(?:by|on|without|ignoring) \(([^)]*)\)/g

/** The metrics and labels that a query and its display text name, but that do not exist. */
function unknownIn(expr, text) {
  const unknown = []
  const seen = []
  const check = (label, known) =>
    ['job', 'instance', ...known].includes(label) || unknown.push(label)
  const selectors = expr
    .replaceAll(GROUPING, '')
    .matchAll(/(?<![\w.[])([a-z_]\w*)\b(?!\()(?:\{([^}]*)\})?/g)
  for (const [, name, matchers = ''] of selectors) {
    if (OPERATORS.has(name)) continue
    const known = labelsOf.get(name) ?? []
    if (!labelsOf.has(name)) unknown.push(name)
    for (const [, label] of matchers.matchAll(/(\w+)(?:=|!=|=~|!~)"/g)) check(label, known)
    seen.push(...known)
  }
  for (const [, list] of expr.matchAll(GROUPING))
    for (const label of list.split(', ')) check(label, seen)
  for (const [, label] of text.matchAll(/\{\{ ?(?:\$labels\.)?(\w+)/g)) check(label, seen)
  return unknown
}

t.test('the check finds a wrong metric, matcher, grouping and display label', async (t) => {
  const expr = 'sum by (a) (rate(stele_gateway_requests_total{b="x"}[5m])) > stele_none'
  t.strictSame(unknownIn(expr, '{{listener}} {{ $labels.c }}'), ['b', 'stele_none', 'a', 'c'])
})

t.test('alert rules', async (t) => {
  const runbooks = readFileSync(join(OPS, '../docs/operators/runbooks.md'), 'utf8')
  const entries = [...runbooks.matchAll(/^#### (\w+)\n\n\S/gm)].map(([, name]) => name)
  t.strictSame(entries.sort(), rules.map(({ alert }) => alert).sort(), 'one runbook entry each')
  for (const { alert, expr, annotations } of rules) {
    t.strictSame(unknownIn(expr, annotations.summary), [], alert)
    t.equal(annotations.runbook_url, `docs/operators/runbooks.md#${alert.toLowerCase()}`)
  }
})

t.test('dashboards', async (t) => {
  t.ok(queries.length > 30)
  for (const { title, expr, legendFormat } of queries)
    t.strictSame(unknownIn(expr, legendFormat), [], title)
})
