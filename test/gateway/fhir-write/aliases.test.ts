// Which aliases a stored reference can mean. The rest is in fhir-write.long.test.ts.
import t from 'tap'
import { callersOf } from '../../../gateway/auth/enrolled.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { AliasLists } from '../../../gateway/fhir/alias-lists.ts'
import { Aliases } from '../../../gateway/fhir/aliases.ts'

const CHART = 'c'.repeat(64)
const recordOf = (digit) => digit.repeat(32) + CHART.slice(0, 32)

t.test("a client's reference means its own alias, not another's", async (t) => {
  const clients = [{ id: 'a' }, { id: 'b' }, { id: 'b2', idSpace: 'b' }, { id: 'old' }]
  const config = { clients, dataDir: t.testdir(), file: (path) => path }
  const context = new GatewayContext(config, { masterKey: new Uint8Array(32) })
  const aliases = context.service(Aliases)
  const callers = await callersOf(context)
  for (const { id } of clients) await callers.put(`client ${id}`, { account: `account of ${id}` })
  await (await context.store('id-spaces')).put('older', ['old'])
  const older = { [`Medication/${recordOf('0')}`]: 'shared' }
  await (await context.store('aliases')).put(CHART.slice(0, 32), older)
  for (const id of ['a', 'b']) {
    const alias = { type: 'Medication', alias: `of-${id}`, id: recordOf(id) }
    const caller = { grant: { profile: { id: `client ${id}` } } }
    const resolve = () => aliases.resolve(caller, alias.type, alias.alias)
    t.equal(await resolve(), undefined)
    await aliases.setAll(caller, [alias])
    t.equal(await resolve(), alias.id, 'a cached miss ends with the write')
  }
  const citedBy = async (writer) => [...(await aliases.ofChart(CHART, writer)).values()].flat()

  t.same(await citedBy('account of a'), ['of-a'])
  t.same(await citedBy('account of b2'), ['of-b'])
  t.same(await citedBy('account of old'), ['shared'])
  t.same(await citedBy(undefined), ['shared', 'of-a', 'of-b'], 'release 0.2.0 named no writer')
})

t.test("a chart's list grows by pages, and is erased whole", async (t) => {
  const files = new Map([['chart', { 'Patient/0': 'older' }]])
  let reads = 0
  const store = {
    async get(key) {
      reads++
      return files.get(key)
    },
    put: async (key, value) => files.set(key, value),
    delete: async (key) => files.delete(key),
  }
  const lists = new AliasLists(async () => store)
  const expected = new Map([['Patient/0', 'older']])
  for (let n = 0; n < 600; n++) {
    expected.set(`a Flag/${n % 500}`, `${n}`)
    await lists.add('chart', { [`a Flag/${n % 500}`]: `${n}` })
  }
  t.same((await lists.read('chart')).all(), [...expected])
  t.equal(Math.max(...files.values().map((page) => Object.keys(page).length)), 128)
  reads = 0
  t.same([(await lists.read('chart')).get('a Flag/1'), reads], ['501', 1])
  await lists.delete('chart')
  t.same([files.size, (await lists.read('chart')).all()], [0, []])
})
