// What a gateway keeps of a reader's openings, and what her client makes of it. A list stands in for the ledger.
import t from 'tap'
import { markPatients } from '../../client/news/marks.ts'
import { NewsReading } from '../../client/news/chart-news.ts'
import { parseOpening, sinceOf } from '../../client/news/openings.ts'
import { serveOpenings } from '../../gateway/portal/openings/routes.ts'
import { lastOpenedHeight, nameStore, storedName } from '../../gateway/portal/openings/store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { testDirectory } from '../helpers/directory.ts'
import { mailGateway } from './mail-scene.ts'

const READER = new Uint8Array(32).fill(1)
const PATIENT = new Uint8Array(32).fill(2)
const accounts = [{ subject: PATIENT }]

function scene(t) {
  const { context } = mailGateway(t, testDirectory(t))
  const ledger = { height: 10 }
  context.institution.client.callSigned = async () => ledger
  const methods = {}
  serveOpenings({ signed: (name, _schema, answer) => (methods[name] = answer) }, context)
  const call = (name, params) => methods[name](params, { account: READER, isOwn: true })
  return {
    context,
    ledger,
    save: (purpose, height) =>
      call('opening_save', { accounts: [{ subject: toHex(PATIENT), height }], purpose }),
    list: async () => (await call('opening_list', {})).items.map(parseOpening),
  }
}

t.test("a first opening does not take the keeper's word for its height", async (t) => {
  const reading = new NewsReading([])
  await reading.readAccount(
    { client: {}, subject: PATIENT },
    { height: 9, choice: { height: 1e15 } },
  )
  t.same(reading.result([PATIENT], { failed: [] }).seen, [{ subject: PATIENT, height: 9 }])
})

t.test('no height is stored above that of the ledger', async (t) => {
  const { save, list } = scene(t)
  await save('TREAT', 1e15)
  t.match(await list(), [{ height: 10 }])
})

t.test('an opening for another purpose leaves the news for treatment', async (t) => {
  const { context, ledger, save, list } = scene(t)
  await save('TREAT', 10)
  ledger.height = 20
  await save('HPAYMT', 20)
  const openings = await list()
  t.same(sinceOf(openings, accounts, 'TREAT'), [{ subject: PATIENT, height: 10 }])
  t.same(sinceOf(openings, accounts, 'HPAYMT'), [{ subject: PATIENT, height: 20 }])
  t.same(sinceOf(openings, accounts, 'HRESCH'), [])
  t.equal(await lastOpenedHeight(context, toHex(READER), toHex(PATIENT), 'TREAT'), 10)

  // A result arrived in block 15, and only treatment opens it.
  const statusOf = ({ purpose, after }) => (purpose === 'TREAT' && after < 15 ? 'news' : 'none')
  const callSigned = async (_, { charts }) => ({
    items: charts.map((each) => ({ status: statusOf(each) })),
  })
  t.same(await markPatients({ callSigned }, openings, [{ accounts }]), ['news'])
  await save('TREAT', 20)
  t.same(await markPatients({ callSigned }, await list(), [{ accounts }]), ['none'])
})

t.test('a name goes with any erasure in its charts after it was read', async (t) => {
  let lifetime
  await nameStore({ store: async (_name, declared) => (lifetime = declared) })
  const name = storedName(['here', 'elsewhere'], 'box')
  const afterErasureAt = (timeMs) =>
    lifetime.without(name, {
      hasPatient: () => false,
      hasTime: () => false,
      erasedAtMs: (patient) => (patient === 'elsewhere' ? timeMs : 0),
    })
  t.equal(afterErasureAt(Date.now() + 1), undefined)
  t.equal(afterErasureAt(Date.now() - DAY_MS), name)
})
