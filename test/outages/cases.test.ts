// The list of outages, without a network. outages.long.test.ts plays some of them.
import { readFileSync } from 'node:fs'
import { matchesGlob } from 'node:path'
import t from 'tap'
import { CASES } from './cases.ts'
import { pairsOf } from './pairs.ts'

/** Stands in for the network, and records what is done to its processes. */
function recorder() {
  const done = []
  const record = (action) => (member, role) => void done.push(`${action} ${role} ${member}`)
  const child = (member, role) => ({ process: { kill: (signal) => record(signal)(member, role) } })
  return { done, kill: record('kill'), start: record('start'), child }
}

t.test('each of the twelve processes is killed and frozen alone, and then cured', async (t) => {
  const played = []
  for (const { begin, needsNamespace } of CASES) {
    if (needsNamespace) continue
    const net = recorder()
    const cure = await begin(net)
    net.done.push('then')
    await cure()
    played.push(net.done.join(' '))
  }
  for (const role of ['node', 'custodian', 'gateway']) {
    for (const name of [1, 2, 3, 4].map((member) => `${role} ${member}`)) {
      t.ok(played.includes(`kill ${name} then start ${name}`), `${name} is killed`)
      t.ok(played.includes(`SIGSTOP ${name} then SIGCONT ${name}`), `${name} is frozen`)
    }
  }
})

t.test('each case has a name of its own, by which the command chooses it', async (t) => {
  t.equal(new Set(CASES.map(({ name }) => name)).size, CASES.length)
})

t.test("each case belongs to one row of the operators' table, and no row names none", async (t) => {
  const page = readFileSync(new URL('../../docs/operators/failures.md', import.meta.url), 'utf8')
  const patterns = [...page.matchAll(/\| `([\w*-]+)` \|$/gm)].map(([, pattern]) => pattern)
  const names = [...CASES, ...pairsOf(1)].map(({ name }) => name)
  const rows = patterns.map((pattern) => names.filter((name) => matchesGlob(name, pattern)))
  t.same(rows.flat().sort(), names.sort())
  t.ok(rows.every(({ length }) => length > 0))
})
