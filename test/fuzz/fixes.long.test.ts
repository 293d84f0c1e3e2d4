// Takes each fix of fixes.ts out. The fuzzer must find the bug with its random moves, and shrink it.
import t from 'tap'
import { fuzz } from './command.ts'
import { FIXES } from './fixes.ts'

t.setTimeout(900_000)

for (const [name, { bug, check, seed }] of Object.entries(FIXES)) {
  t.test(bug, async (t) => {
    const { status, stdout, stderr } = await fuzz(
      '--without',
      name,
      '--seed',
      `${seed}`,
      '--runs',
      '1000',
      '--json',
    )
    t.equal(status, 1, 'a finding', { stderr })
    const { finding } = JSON.parse(stdout)
    t.equal(finding.check, check, finding.message)
    t.ok(finding.keep.length <= 12, `shrunk to ${finding.keep.length} steps`, { finding })
    if (finding.seed !== seed) t.comment(`put seed ${finding.seed} into fixes.ts for ${name}`)

    const replay = await fuzz('--seed', `${finding.seed}`, '--keep', finding.keep.join(','))
    t.equal(replay.status, 0, 'the same steps pass with the fix', replay)
  })
}
