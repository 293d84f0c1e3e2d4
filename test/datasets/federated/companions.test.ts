// Goal: however many selections somebody is handed, subtracting them shows nobody alone. Method: fifty requests for persons who come, withdraw and consent again at random; those with the same history are counted.
import t from 'tap'
import { demandFewAside, openCompanions, selectCompanions } from '../../../datasets/federated/companions.ts'
import type { Companions } from '../../../datasets/federated/companions.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'

const people = Array.from({ length: 400 }, (_, i) => bytes32(`person ${i}`))

t.test('persons with the same history are at least k, or none', (t) => {
  const random = new SeededRandom(7)
  const histories = new Map(people.map((account) => [toHex(account), '']))
  let companions: Companions = []
  const consenting = new Set(people.slice(0, 100))
  for (let request = 0; request < 50; request++) {
    for (let changes = random.below(9); changes > 0; changes--) {
      const account = random.pick(people)
      if (!consenting.delete(account)) consenting.add(account)
    }
    const k = request % 2 === 0 ? 3 : 5
    const found = selectCompanions([...consenting], companions, k)
    t.same(selectCompanions([...consenting], found.companions, k).selected, found.selected, 'a second attempt selects the same persons')
    t.ok([...consenting].filter((account) => found.selected.has(toHex(account))).length === found.selected.size, 'none without consent')
    companions = found.companions
    for (const [account, before] of histories) histories.set(account, `${before}${found.selected.has(account) ? k : '-'}`)
    const alike = Map.groupBy(histories.values(), (each) => each)
    t.same([...alike].filter(([history, { length }]) => [...history].some((each) => each !== '-' && length < Number(each))).map(([history]) => history), [])
  }
  t.end()
})

t.test('one newcomer waits, one who withdraws takes others along; remembered on disk', async (t) => {
  const directory = testDirectory(t)
  const select = async (from: number, to: number): Promise<number> => {
    const { before, save, close } = await openCompanions(directory)
    const { selected, companions } = selectCompanions(people.slice(from, to), before, 5)
    await save(companions)
    await close()
    return selected.size
  }
  t.same([await select(0, 40), await select(0, 41), await select(0, 45), await select(1, 45), await select(0, 3)], [40, 40, 45, 40, 0])
})

t.test('ever other cohorts run dry; that is refused while nothing is remembered yet', (t) => {
  const random = new SeededRandom(3)
  let companions: Companions = []
  const request = (): void => {
    const consenting = people.filter(() => random.below(2) === 0)
    const found = selectCompanions(consenting, companions, 5)
    demandFewAside(found.selected.size, consenting.length, 10)
    companions = found.companions
  }
  for (let i = 0; i < 4; i++) request()
  t.throws(() => { for (let i = 0; i < 4; i++) request() }, { code: 'DATASET_MANY_ASIDE', details: { percentMax: 10 } })
  t.doesNotThrow(() => demandFewAside(90, 100, 10))
  t.end()
})
