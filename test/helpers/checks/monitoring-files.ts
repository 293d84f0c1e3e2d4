// The alert rules and dashboard queries in ops/.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'

export const OPS = join(import.meta.dirname, '../../../ops')
export const readOps = (path) => parse(readFileSync(join(OPS, path), 'utf8'))

export const rules = readOps('alerts.yaml').groups.flatMap((group) => group.rules)
export const dashboards = readdirSync(join(OPS, 'grafana')).map((name) =>
  readOps(`grafana/${name}`),
)
export const queries = dashboards.flatMap(({ panels }) =>
  panels.flatMap(({ title, targets }) =>
    targets.map(({ expr, legendFormat = '' }) => ({
      title,
      expr: expr.replaceAll('$__rate_interval', '5m'),
      legendFormat,
    })),
  ),
)
