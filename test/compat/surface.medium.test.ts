/** Checks that today's code still offers every public name of each release. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { folderOf, RELEASES, THIS_CHECKOUT } from './release.ts'
import { SEPARATOR, type Surface } from './surface-items.ts'
import { breakingChanges, collectSurface } from './surface.ts'

const surfaces = RELEASES.map(
  (release) => JSON.parse(readFileSync(join(folderOf(release), 'surface.json'), 'utf8')) as Surface,
)
const released = surfaces[0]!

t.setTimeout(290_000)

t.test('commands, methods, routes, exports, configuration and metrics remain', async (t) => {
  const commands = surfaces
    .flatMap((surface) => Object.keys(surface).map((item) => item.split(SEPARATOR)))
    .filter(([kind, name]) => kind === 'command' && name?.startsWith('-') === false)
    .map(([, name]) => name!)
  const current = await collectSurface(THIS_CHECKOUT, commands)
  for (const [i, release] of RELEASES.entries())
    t.strictSame(breakingChanges(surfaces[i]!, current), [], `those of ${release}`)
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
