// HL7 v2 messages whose right chart is known, sent over MLLP.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import {
  potassium,
  radiology,
  registration,
  report,
  withPid,
} from '../../helpers/inputs/departments.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { checkCharts, long, messagesOf, results, testStreams } from './feed-streams.ts'

t.setTimeout(0)
t.jobs = 3
const HOSPITAL = corpusPath('hl7v2/simulated-hospital/messages.hl7')

const net = await startSampleNetwork(t, { members: 1 })
const [port] = await freePorts(1)
const senders = [{ application: 'SIMHOSP', processingIds: ['T'] }]
await setYamlValue(join(net.folderOf(1), 'custodian.yaml'), ['senders'], senders)
await net.reopenGateway(1, { mllp: { port, client: 'development' } })
const overMllp = (messages) => exchange(port, Buffer.concat(messages.map(framed)))

t.test('HL7 v2 messages', long(), (t) =>
  testStreams(t, net, async (t, message, { isTraining }) => {
    const [{ text }] = await overMllp([message])
    t.match(text, isTraining ? /\rMSA\|AR\|.*\|202\^/s : /\rMSA\|AA\|/)
  }),
)

t.test('one patient and several departments', long(), async (t) => {
  await t.test("an order's stale quote of a corrected result is not charted", long(), async (t) => {
    const messages = [
      report(2, 'F', potassium('6')),
      report(3, 'C', potassium('4', 'C')),
      radiology(4, potassium('6')),
    ]
    await overMllp(messages)
    await checkCharts(t, net, [['B-100', results, 'corrected 4']])
  })

  await t.test(
    'a death that came with a discharge goes with its cancellation',
    long(),
    async (t) => {
      const death = ['Patient', (it) => it.deceasedBoolean === true]
      await overMllp([withPid(registration('A03', 5), { 30: 'Y' })])
      await checkCharts(t, net, [['B-100', death, true]])
      await overMllp([registration('A13', 6), withPid(radiology(7), { 30: 'Y' })])
      await checkCharts(t, net, [['B-100', death, false]])
    },
  )
})

const segmentsOf = (message, name) =>
  message
    .split('\r')
    .map((line) => line.split('|'))
    .filter(([id]) => id === name)
const numberOf = (message, name, field) => segmentsOf(message, name)[0]?.[field].split('^')[0]
const figuresOf = (range = '') => range.match(/[\d.]+/g)?.map(Number) ?? []
const words = (text) =>
  text
    .replaceAll(/\\\.br\\|~/g, ' ')
    .trim()
    .replaceAll(/\s+/g, ' ')

function sentResult([, , , code, , value, unit, range]) {
  const [, comparator, number] = /^([<>]?)(-?[\d.]+)$/.exec(value) ?? []
  return [
    code.split('^')[0],
    number ? `${comparator}${Number(number)} ${unit}` : words(value),
    figuresOf(range),
  ].join('|')
}

function storedResult({
  code,
  valueQuantity: quantity,
  valueString = '',
  referenceRange: [range] = [],
}) {
  const bounds = [range?.low, range?.high].flatMap((bound) => bound?.value ?? [])
  const value = quantity
    ? `${quantity.comparator ?? ''}${quantity.value} ${quantity.unit ?? ''}`
    : words(valueString)
  return [code.coding[0].code, value, bounds.length > 0 ? bounds : figuresOf(range?.text)].join('|')
}

t.test(
  "Simulated Hospital's results keep their patient, value, unit and range",
  { ...long(), skip: HOSPITAL === undefined && CORPUS_ABSENT },
  async (t) => {
    const all = messagesOf(readFileSync(HOSPITAL, 'utf8'))
    t.equal(all.flatMap((message) => segmentsOf(message, 'OBX')).length, 2316)
    const merge = all.find((message) => numberOf(message, 'MRG', 1))
    const retired = numberOf(merge, 'MRG', 1)
    const survivor = numberOf(merge, 'PID', 3)
    const ownerOf = (message) =>
      numberOf(message, 'PID', 3) === retired ? survivor : numberOf(message, 'PID', 3)
    const step = bySize({ usual: 32, full: 1 })
    const patients = new Map(
      [...Map.groupBy(all, ownerOf)].filter(
        ([number], at) => at % step === 0 || number === survivor,
      ),
    )
    await forEachBounded([...patients], 10, async ([number, messages]) => {
      t.same(
        (await overMllp(messages)).map(({ code }) => code),
        messages.map(() => 'CA'),
      )
      const expected = messages.flatMap((message) => segmentsOf(message, 'OBX')).map(sentResult)
      await checkCharts(t, net, [
        [number, ['Observation', (it) => (it.component ?? [it]).map(storedResult)], ...expected],
      ])
    })
  },
)
