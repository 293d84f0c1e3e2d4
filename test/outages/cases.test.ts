// The list of outages, without a network. outages.long.test.ts plays some of them.
import { readFileSync } from 'node:fs'
import { matchesGlob } from 'node:path'
import t from 'tap'
import { CASES } from './cases.ts'
import { drawLife, MOMENTS, SHORT_LIVES } from './life/script.ts'
import { pairsOf } from './pairs.ts'
import { queueCases } from './queue/cases.ts'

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
  const names = [...CASES, ...pairsOf(1), ...queueCases(1), ...SHORT_LIVES].map(({ name }) => name)
  const rows = patterns.map((pattern) => names.filter((name) => matchesGlob(name, pattern)))
  t.same(rows.flat().sort(), names.sort())
  t.ok(rows.every(({ length }) => length > 0))
})

t.test('a drawn life keeps four members, and loses the machine of one bystander', async (t) => {
  const lossKinds = new Set()
  for (let seed = 1; seed <= 100; seed++) {
    const { founders, steps } = drawLife(seed)
    const members = new Set(Array.from({ length: founders }, (_, i) => i + 1))
    const arePossible = steps.map(({ kind, member, successor, loss }) => {
      const wasMember = members.delete(member)
      const areOthersThere = [successor, loss?.victim].every((each) => !each || members.has(each))
      if (!successor) members.add(member)
      if (loss) lossKinds.add(kind)
      return wasMember === (kind !== 'join') && areOthersThere && members.size >= 4
    })
    t.same([arePossible.every(Boolean), steps.filter(({ loss }) => loss).length], [true, 1])
  }
  t.same(lossKinds, new Set(Object.keys(MOMENTS)))
})
