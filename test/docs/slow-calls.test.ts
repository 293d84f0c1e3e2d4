// The alert and the dashboard of slow calls leave out the calls that wait on purpose.
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { METHODS } from '../../rpc/methods/index.ts'

const longPolls = Object.values(METHODS)
  .filter(({ params }) => 'waitMs' in (params.properties ?? params))
  .map(({ name }) => name)

for (const path of ['ops/alerts.yaml', 'ops/grafana/node.json']) {
  t.test(path, async (t) => {
    const text = await readFile(new URL(`../../${path}`, import.meta.url), 'utf8')
    const leftOut = /stele_rpc_request_duration_seconds_bucket\{method!~\\?"([\w|]+)/.exec(text)[1]
    t.ok(longPolls.includes('custody_wait'))
    t.strictSame(
      [...longPolls, 'keeper_ask'].filter((name) => !leftOut.split('|').includes(name)),
      [],
    )
  })
}
