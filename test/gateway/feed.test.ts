// The order of held messages, and the senders' statistics.
import fc from 'fast-check'
import t from 'tap'
import { GatewayContext } from '../../gateway/core/context.ts'
import { Lines } from '../../gateway/feed/lines.ts'
import { SenderStatistics } from '../../gateway/feed/statistics.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'
import { testDirectory } from '../helpers/directory.ts'

const MINUTE_MS = 60_000

t.test('a message is first exactly when no earlier one shares a key', async (t) => {
  const steps = fc.array(
    fc.oneof(fc.array(fc.constantFrom(...'abcde'), { maxLength: 3 }), fc.nat()),
    { size: 'medium' },
  )
  const holds = (list) => {
    const [lines, model] = [new Lines(), []]
    const shares = (items, keys) =>
      items.some((each) => each.keys.some((key) => keys.includes(key)))
    return list.every((step, id) => {
      if (Array.isArray(step)) lines.add(model[model.push({ id: String(id), keys: step }) - 1])
      else for (const gone of model.splice(step % model.length, 1)) lines.delete(gone)
      return (
        model.every((each, at) => lines.isFirst(each) === !shares(model.slice(0, at), each.keys)) &&
        lines.blocks(['a', 'b']) === shares(model, ['a', 'b'])
      )
    })
  }
  t.doesNotThrow(() => fc.assert(fc.property(steps, holds), { seed: 65 }))
})

t.test('silence is measured across a restart, and no label comes from a message', async (t) => {
  const dataDir = testDirectory(t)
  const senders = ['Lab', 'Ward'].map((application) => ({ application, silentAfterMinutes: 30 }))
  const start = async (minute) => {
    const institution = { senders, client: { signer: () => ({}) } }
    const context = new GatewayContext(
      { dataDir, file: (path) => path },
      { institution, masterKey: new Uint8Array(32) },
    )
    const [statistics, register] = [
      context.service(SenderStatistics),
      new PrometheusRegister({ processMetrics: false }),
    ]
    await statistics.start(register, minute * MINUTE_MS)
    const metricsAt = (at) => statistics.publish(at * MINUTE_MS).then(() => register.text())
    return { statistics, metricsAt }
  }
  const silentIn = (text) =>
    [...text.matchAll(/silent\{sender="(\w+)"\} 1/g)].map(([, name]) => name)

  const first = await start(0)
  first.statistics.count({ sender: 'Lab', type: 'ORU^R01' }, {}, 20 * MINUTE_MS)
  for (let n = 0; n < 300; n++) first.statistics.count({ sender: `Stray ${n}`, type: '' }, {}, 0)
  t.equal(first.statistics.list().length, 201)
  t.notMatch(await first.metricsAt(21), /Stray/)
  t.same(silentIn(await first.metricsAt(21)), [])

  const { statistics, metricsAt } = await start(40)
  t.same(silentIn(await metricsAt(40)), ['Ward'], 'it never sent anything')
  t.same(silentIn(await metricsAt(51)), ['Lab', 'Ward'])
  t.same(
    [79, 81].map((minute) => statistics.list(minute * MINUTE_MS)[0].lastHour),
    [1, 0],
  )
})
