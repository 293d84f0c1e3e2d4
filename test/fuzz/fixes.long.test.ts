// Takes each fix of fixes.ts out. The fuzzer must find the bug with its random moves, and shrink it.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { bySize } from '../helpers/size.ts'
import { fuzz } from './command.ts'
import { FIXES } from './fixes.ts'
import { edited } from './instrument.ts'

t.setTimeout(900_000)

// A search takes ten seconds, and others of the same check run at the usual size.
const UNSEARCHED = bySize({
  usual: ['one-reference', 'pool-provider', 'unpaid-table', 'site-share'],
  full: [],
})

// Shrinking repeats the bug hundreds of times, and this bug is that a block does too much work.
const UNSHRUNK = bySize({ usual: ['cost-limit'], full: [] })

for (const name of UNSEARCHED)
  t.test(`the edits of ${name} fit the source`, async (t) => {
    for (const edit of FIXES[name].edits) {
      const source = readFileSync(new URL(`../../${edit.file}`, import.meta.url), 'utf8')
      t.not(edited(source, edit), source)
    }
  })

for (const [name, { bug, check, seed }] of Object.entries(FIXES)) {
  if (UNSEARCHED.includes(name)) continue
  t.test(bug, async (t) => {
    const { status, stdout, stderr } = await fuzz(
      '--without',
      name,
      '--seed',
      `${seed}`,
      '--runs',
      '1000',
      '--json',
      ...(UNSHRUNK.includes(name) ? ['--no-shrink'] : []),
    )
    t.equal(status, 1, 'a finding', { stderr })
    const { finding } = JSON.parse(stdout)
    t.equal(finding.check, check, finding.message)
    if (!UNSHRUNK.includes(name))
      t.ok(finding.keep.length <= 12, `shrunk to ${finding.keep.length} steps`, { finding })
    if (finding.seed !== seed) t.comment(`put seed ${finding.seed} into fixes.ts for ${name}`)

    const replay = await fuzz('--seed', `${finding.seed}`, '--keep', finding.keep.join(','))
    t.equal(replay.status, 0, 'the same steps pass with the fix', replay)
  })
}
