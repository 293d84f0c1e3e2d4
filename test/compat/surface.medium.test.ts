/** Checks that today's code still offers the public names of release 0.6.0. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stillPromised } from './leaving-names.ts'
import { folderOf, NAMED_RELEASE, THIS_CHECKOUT } from './release.ts'
import { SEPARATOR, type Surface } from './surface-items.ts'
import { breakingChanges, collectSurface } from './surface.ts'

const read = (file: string) => JSON.parse(readFileSync(join(folderOf(NAMED_RELEASE), file), 'utf8'))
const released: Surface = read('surface.json')
const undocumented: string[] = read('undocumented.json')

t.setTimeout(290_000)

t.test('commands, methods, routes, exports, configuration and metrics remain', async (t) => {
  const current = await collectSurface(THIS_CHECKOUT)
  const changelog = readFileSync(join(THIS_CHECKOUT, 'CHANGELOG.md'), 'utf8')
  t.strictSame(
    breakingChanges(stillPromised(released, current, { undocumented, changelog }), current),
    [],
    'a documented name may go only with its upgrade step, as test/compat/README.md describes',
  )
})

/** Removes an item with all below it, and returns the breaking changes under this changelog. */
function remove(gone: string, changelog = ''): string[] {
  const near = gone.split(SEPARATOR, 2).join(SEPARATOR)
  const entries = Object.entries(released).filter(([item]) => item.startsWith(near))
  const kept = entries.filter(([item]) => item !== gone && !item.startsWith(gone + SEPARATOR))
  assert.ok(kept.length < entries.length, `the release lacks ${gone}`)
  const current = Object.fromEntries(kept)
  const promised = stillPromised(Object.fromEntries(entries), current, { undocumented, changelog })
  return breakingChanges(promised, current)
}

t.test('a name that no user doc shows may leave', async (t) => {
  t.strictSame(remove('package > stele > CipherSpool'), [])
  t.strictSame(remove('export > node/keys.ts'), [], 'a module, with its documented exports')
  t.match(remove('rpc > chain_head'), ['removed: rpc > chain_head'])
})

t.test('a documented name leaves only with an upgrade step that names it in full', async (t) => {
  const flag = 'command > status > --cluster'
  const entry = (text: string, heading = 'Before you upgrade', release = 'Unreleased') =>
    `# Changelog\n\n## ${release}\n\n### ${heading}\n\n${text}\n\n## 0.5.0\n`
  const step = '- Replace `stele status\n  --cluster` with `stele health`.'
  t.strictSame(remove(flag, entry(step)), [])
  t.strictSame(remove(flag, entry(step, undefined, '0.7.0')), [])
  t.strictSame(remove('command > status', entry('- Replace `stele status`.')), [], 'with its flags')

  for (const [why, changelog] of Object.entries({
    'no step': entry('- Run `stele outage on`.'),
    'only its command, which stays': entry('- Run `stele status`.'),
    'a longer flag': entry('- Run `stele status --cluster-wide`.'),
    'two steps': entry('- Run `stele status`.\n- Replace `stele doctor --cluster`.'),
    'words outside code': entry('- Replace status --cluster.'),
    'another section': entry(step, 'New'),
    'the entry of 0.6.0': entry(step, undefined, '0.6.0'),
  }))
    t.strictSame(remove(flag, changelog), [`removed: ${flag}`], why)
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
