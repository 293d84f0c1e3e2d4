// Whatever an operator key publishes, an old audit entry keeps its name or is marked.
import { join } from 'node:path'
import t from 'tap'
import { nameAt } from '../../client/staff/former-names.ts'
import { findNameChange } from '../../client/staff/name-changes.ts'
import { SeededRandom } from '../../interop/fhir/seeded-random.ts'
import { NameHistory } from '../../node/directory/name-history.ts'
import { PERIODS_MAX } from '../../node/directory/name-timeline.ts'
import { toHex } from '../../primitives/bytes.ts'
import { testDirectory } from '../helpers/directory.ts'

const account = new Uint8Array(32).fill(7)
const NAMES = ['Vik', 'Aas', 'Rao']

function scene(t) {
  const folder = join(testDirectory(t), 'history')
  const directory = { member: 1, staff: [], former: [] }
  const clock = { ms: 100 }
  const store = { get: () => ({ directory }), all: () => [{ directory }] }
  async function start() {
    const nowMs = () => clock.ms
    const parts = { stores: { main: store, parts: store }, nowMs, blockTimeMs: nowMs }
    const history = new NameHistory({ folder, secret: account }, parts)
    await history.start()
    return history
  }
  const shown = (ms) => directory.staff[0] && nameAt(directory.staff[0], directory.former, ms)
  return { directory, clock, start, shown }
}
const markAt = (history, ms, shown?) =>
  findNameChange([history.findChanges(1, [toHex(account)])], account, ms, shown)

t.test('an entry is marked exactly if its name is not the one of its time', async (t) => {
  for (const seed of [1, 2, 3, 4]) {
    const random = new SeededRandom(seed)
    const { directory, clock, start, shown } = scene(t)
    // What a node holds when it is upgraded.
    directory.staff = [{ account, name: 'Aas' }]
    directory.former = [{ account, name: 'Vik', untilMs: 50n }]
    const truth = new Map([40, 60].map((ms) => [ms, shown(ms)]))
    let history = await start()
    for (let step = 0; step < 20; step++) {
      clock.ms += 10
      truth.set(clock.ms, shown(clock.ms))
      directory.staff = random.below(5) === 0 ? [] : [{ account, name: random.pick(NAMES) }]
      directory.former = Array.from({ length: random.below(3) }, () => ({
        account,
        name: random.pick(NAMES),
        untilMs: BigInt(random.below(clock.ms + 50)),
      }))
      if (random.below(5) === 0) history = await start()
      else await history.note(directory)
      const wrong = [...truth].filter(
        ([ms, name]) =>
          (shown(ms) !== name) !== (markAt(history, ms, shown(ms) ?? null) !== undefined),
      )
      t.same(wrong, [], `seed ${seed}, step ${step}`)
    }
  }
})

t.test('a name from a document that the node never got is marked', async (t) => {
  const { directory, start } = scene(t)
  directory.staff = [{ account, name: 'Aas' }]
  directory.former = [{ account, name: 'Vik', untilMs: 50n }]
  const history = await start()
  const marks = (ms, ...names) => names.map((name) => markAt(history, ms, name))
  t.strictSame(marks(40, 'Vik', 'Aas', null), [undefined, 'changed', 'deleted'])
  t.strictSame(marks(undefined, 'Vik / Aas', 'Aas'), [undefined, 'changed'])
})

t.test('a flood of renames clears no mark', async (t) => {
  const { directory, clock, start } = scene(t)
  const history = await start()
  for (let step = 0; step < PERIODS_MAX + 2; step++) {
    directory.staff = [{ account, name: `Name ${step}` }]
    await history.note(directory)
    clock.ms += 10
  }
  t.equal(markAt(history, 105), 'changed')
})

t.test('one late node marks nothing, and new nodes hide nothing', async (t) => {
  const items = [{ account: toHex(account), fromMs: 0, untilMs: 20, change: 'changed' }]
  const reporting = { sinceMs: 0, items, names: [] }
  const silent = (sinceMs) => ({ sinceMs, items: [], names: [] })
  t.equal(findNameChange([reporting, silent(0), silent(0)], account, 10), undefined)
  t.equal(findNameChange([reporting, silent(15), silent(15)], account, 10), 'changed')
  t.equal(findNameChange([reporting], account, undefined), 'changed', 'a pruned entry')
})
