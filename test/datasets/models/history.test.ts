// A site compares a model with those that it has recorded, also when two run at once.
import { join } from 'node:path'
import t from 'tap'
import { Store } from '../../../gateway/core/store.ts'
import { compareWithTables, openHistory } from '../../../gateway/studies/earlier-models.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'
import { testDirectory } from '../../helpers/directory.ts'

const accountsOf = (count) => Array.from({ length: count }, (_, at) => `account ${at}`)
const groupsOf = (count) => accountsOf(count).map((account) => [account])
const OVERLAP = { code: 'STUDY_MODEL_OVERLAP' }

function site(t) {
  const folder = testDirectory(t)
  const stores = {}
  const store = (name) =>
    (stores[name] ??= Store.open({ directory: join(folder, name) }, new Uint8Array(32)))
  const context = { store, locks: new KeyedLock() }
  const open = (id, count, k = 5) => {
    const offered = { id, offer: { text: JSON.stringify({ privacy: { k } }) } }
    const present = {
      request: id,
      accounts: accountsOf(count),
      patients: groupsOf(count),
      readMs: 1,
    }
    return openHistory(context, offered, present)
  }
  return { context, open }
}

t.test('of two close models at once, only the first is recorded', async (t) => {
  const { open } = site(t)
  const [first, close, same] = await Promise.all([open('a', 20), open('b', 21), open('c', 20)])
  const values = accountsOf(20).map((_, at) => at)
  await Promise.all([
    first.record([{ values }]),
    t.rejects(close.record([]), OVERLAP),
    t.rejects(same.record([]), { code: 'DATASET_NOT_COMPARED', retryable: true }),
  ])
  await (await open('a', 20)).record([{ values }])
  const { earlier } = await open('c', 20)
  t.strictSame(
    earlier.map(({ rows }) => rows.flat()),
    [values],
    'a retry is recorded once',
  )
  await t.rejects(open('d', 16, 2), OVERLAP, 'a lower k does not undo the earlier one')
  await t.resolves(open('e', 25))
})

t.test('a close table uses one of the overlaps that the steward approved', async (t) => {
  const { context } = site(t)
  const places = Object.fromEntries(accountsOf(20).map((account) => [account, 0]))
  await (await context.store('studies-placed')).put('release', places)
  const compare = (count, overlaps) =>
    compareWithTables(context, { privacy: { k: 5, overlaps } }, groupsOf(count))
  await t.rejects(compare(21, 0), { code: 'STUDY_BUDGET_SPENT' })
  await t.resolves(compare(21, 1))
  await t.resolves(compare(20, 0))
})
