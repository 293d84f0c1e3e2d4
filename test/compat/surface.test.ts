/** Checks that today's code still offers every public name of the release. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { RELEASE, RELEASE_FOLDER, THIS_CHECKOUT } from './release.ts'
import { breakingChanges, collectSurface } from './surface.ts'
import type { Surface } from './surface.ts'

const released = JSON.parse(readFileSync(join(RELEASE_FOLDER, 'surface.json'), 'utf8')) as Surface

t.setTimeout(290_000)

t.test(`commands, RPC, exports, configuration and metrics of ${RELEASE} remain`, async (t) => {
  t.strictSame(breakingChanges(released, await collectSurface(THIS_CHECKOUT)), [])
})

t.test('removals and new requirements are breaking changes', async (t) => {
  const { 'command > status > --cluster': _removed, ...rest } = released
  const changes = breakingChanges(released, {
    ...rest,
    'command > status > --rpc': 'required',
    'config > node > region': 'required',
    'rpc > chain_head > result > committed': 'sometimes',
  })
  t.strictSame(changes, [
    'removed: command > status > --cluster',
    'now required: command > status > --rpc',
    'may be missing: rpc > chain_head > result > committed',
    'new and required: config > node > region',
  ])
})

t.test('additions and relaxed requirements are not breaking changes', async (t) => {
  const changes = breakingChanges(released, {
    ...released,
    'command > start > --config': 'optional',
    'command > status > --verbose': 'optional',
    'command > migrate': 'present',
    'command > migrate > --to': 'required',
  })
  t.strictSame(changes, [])
})
