// Reading charts on four nodes and one custodian, through the SDK and the command line.
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import {
  readChart,
  readChartPages,
  requestChart,
  revokeConsent,
  watchChart,
} from '../../../client/actions/index.ts'
import { createClient } from '../../../client/create-client.ts'
import { readPages } from '../../../client/packs/read-pages.ts'
import { webRandom } from '../../../client/platform.ts'
import { webSocket } from '../../../client/transports/web-socket.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { shareAnswer } from '../../../privacy/packs/share-messages.ts'
import { observation, storeResources } from '../../helpers/inputs/chart-resources.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { eventually } from '../../helpers/dev.ts'
import { asking, condition, contents, decisionsOn, many, startChartScene } from './chart-scene.ts'
import { patientNoteSteps } from './patient-note-steps.ts'

t.setTimeout(290_000)

const scene = await startChartScene(t)
const { chain, enrol, grant, hospital, first, folder, configPath, door } = scene
const { stopCustodian, line, as, asRao, person, rao, store, patient } = scene
const { storeFormatOne, withdraw, through, observed, observedCalmly } = scene

t.test('a chart of any size takes one decision and the same requests; then pages', async (t) => {
  const few = many(3)
  const lots = many(700)
  const small = await patient(few)
  const large = await patient(lots)
  const a = await observedCalmly(asking(small))
  const b = await observedCalmly(asking(large))
  t.same(contents(a.chart.resources), contents(few))
  t.same(contents(b.chart.resources), contents(lots))
  t.same(b.methods, a.methods)
  t.equal(b.methods.filter((method) => method === 'tx_send').length, 1)
  t.match(a.chart.resources[0], { version: 1, format: 2, source: { member: 1, name: first.name } })

  const more = many(1400)
  await store(large, more)
  const paged = await readChart(rao.client, asking(large))
  t.equal(paged.requests.length, 2)
  t.same(contents(paged.resources), contents([...lots, ...more]))
  const pages = await Array.fromAsync(readChartPages(rao.client, asking(large)))
  t.match(pages, [
    { resources: { length: 2048 }, requests: { length: 1 } },
    { requests: { length: 1 } },
  ])
  t.same(contents(pages.flatMap(({ resources }) => resources)), contents(paged.resources))
  const tooLarge = { code: 'CLIENT_CHART_TOO_LARGE' }
  await t.rejects(readChart(rao.client, asking(large), { pagesMax: 1 }), tooLarge)
  await t.rejects(readChart(rao.client, asking(small), { bytesMax: 200 }), tooLarge)

  for (const atOnce of [1, 2]) {
    const counts = { decided: 0, deposited: 0 }
    const failing = readPages(
      rao.client,
      asking(large),
      {},
      {
        atOnce,
        onDecided: () => counts.decided++,
        open: async ({ next }) => {
          counts.deposited++
          throw new Error(next ? 'first page' : 'last page')
        },
      },
    )
    await t.rejects(failing.next(), { message: 'first page' })
    t.same(counts, { decided: atOnce, deposited: atOnce }, 'a failure abandons no deposit')
  }
})

t.test("the reader's view is the same whether or not anything is withheld", async (t) => {
  const shown = many(5)
  const secret = () => observation('secret', '2024', { confidentiality: 'R' })
  // Both packs draw the same random slots, so that the sizes of their proofs can be compared.
  const ranks = new Uint8Array(randomBytes(4096))
  const random = { ...webRandom, bytes: (n) => (n === 4096 ? ranks : webRandom.bytes(n)) }
  const importer = createClient({ ...hospital, random })
  const [bare, full] = await Promise.all([enrol(1, 'patient'), enrol(1, 'patient')])
  await storeResources(importer, 1, bare, shown)
  const hidden = Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? condition() : secret()))
  const records = await storeResources(importer, 1, full, [...shown, ...hidden, ...many(1)])
  await withdraw(full, records.slice(-1))
  await store(full, [condition()])
  await storeFormatOne(full, secret())
  await withdraw(full, [await storeFormatOne(full, many(1)[0])])

  const shareSizes = []
  const viewOf = async (subject) => {
    await grant(subject, rao, { types: ['Observation'], confidentialityMax: 'N' })
    const { chart, methods, answerTo } = await observedCalmly(asking(subject))
    const { receipt, opened } = await requestChart(rao.client, asking(subject))
    shareSizes.push(...answerTo('chart_shares').answers.map((hex) => hex.length / 2))
    return {
      ...chart,
      requests: chart.requests.length,
      resources: chart.resources
        .map(({ subject: _, record: _id, ...rest }) => rest)
        .sort((a, b) => a.descriptor.id.localeCompare(b.descriptor.id)),
      methods,
      cost: decode(receiptSchema, receipt.bundle.receipt).cost,
      opened: { more: opened.more, slots: opened.packs.map(({ slots }) => slots) },
      bases: opened.bases.length,
      older: answerTo('chart_records'),
      ciphertext: answerTo('chart_entries').packs.map(({ length }) => length),
    }
  }
  const without = await viewOf(bare)
  const beside = await viewOf(full)
  t.same(contents(beside.resources), contents(shown))
  t.not(beside.cost, undefined)
  t.strictSame(beside, without)
  // A holder's random coordinate takes one byte or two.
  t.ok(Math.max(...shareSizes) - Math.min(...shareSizes) <= 1)
})

t.test('a narrow question fetches only its bodies, also without the right to query', async (t) => {
  const wanted = observation('718-7', '2023-02-01')
  const others = [observation('718-7', '2021-01-01'), observation('2345-7', '2024'), condition()]
  const subject = await patient([wanted, ...others], { actions: ['read'] })
  const filter = { codes: [{ system: 'LOINC', code: '718-7' }], latest: true }
  const { chart, answerTo } = await observed(asking(subject, filter))
  t.same(contents(chart.resources), contents([wanted]))
  const whole = await observed(asking(subject))
  t.ok(answerTo('chart_entries').packs[0].length < whole.answerTo('chart_entries').packs[0].length)
  const none = await readChart(rao.client, asking(subject, { since: '2030' }))
  t.same([none.resources, none.requests.length], [[], 1])

  const listed = await as('rao', 'record', 'list', '--subject', toHex(subject.id), '--json')
  t.same(
    JSON.parse(listed.stdout)
      .map((r) => r.record)
      .sort(),
    subject.records.map(toHex).sort(),
  )
  t.same(await decisionsOn(subject, 5), Array(5).fill('permit'))

  await revokeConsent(subject.client, subject.consent)
  const refused = await as('rao', 'record', 'list', '--subject', toHex(subject.id))
  t.match(refused, { code: 1, stderr: /RPC_NOT_FOUND/ })
  await t.rejects(readChart(rao.client, asking(subject)), { code: 'CLIENT_ACCESS_DENIED' })
})

t.test('an entry that is closed after the decision costs one more request', async (t) => {
  const stored = many(2)
  const subject = await patient(stored)
  let closing
  const client = through(rao.client, async (method, _, send) => {
    if (method === 'vault_mailbox_put') await (closing ??= withdraw(subject, [subject.records[0]]))
    return send()
  })
  const chart = await readChart(client, asking(subject), { keyWaitMs: 1_000 })
  t.same([contents(chart.resources), chart.requests.length], [contents([stored[1]]), 2])

  let bent
  const damaging = through(rao.client, async (method, _, send) => {
    const result = await send()
    if (method !== 'chart_shares' || bent !== undefined) return result
    bent = { ...decode(shareAnswer, fromHex(result.answers[0])), signature: new Uint8Array(64) }
    return { ...result, answers: result.answers.with(0, toHex(encode(shareAnswer, bent))) }
  })
  const { faults } = await readChart(damaging, asking(subject))
  t.same(faults, [{ node: bent.node, code: 'SHARE_UNSIGNED' }])
})

t.test('a subscription fires for permitted changes only, and ends with the consent', async (t) => {
  const subject = await patient(many(1), { types: ['Observation'] })
  const transport = webSocket(`${first.rpc.replace('http', 'ws')}/ws`)
  t.teardown(() => transport.close())
  const client = createClient({ transport, chain, account: rao.client.account })
  const topic = { subject: subject.id, purpose: 'TREAT' }
  const watch = async (options, reader = client) => {
    const seen = { cursors: [] }
    const onEvent = (_, cursor) => seen.cursors.push(cursor)
    await watchChart(reader, topic, { onEvent, onError: (e) => (seen.error = e) }, options)
    return seen
  }
  const until = (holds) => eventually(async () => holds(), Boolean)
  const live = await watch()
  await store(subject, many(1))
  await until(() => live.cursors.length > 0)

  await store(subject, [condition()])
  await storeFormatOne(subject, condition())
  // A stale cursor fires at once, with the present one.
  const resumed = await watch({ after: '0'.repeat(32) })
  await until(() => resumed.cursors.length > 0)
  t.same(resumed.cursors, live.cursors, 'withheld records change nothing')

  await storeFormatOne(subject, many(1)[0])
  await until(() => live.cursors.length > 1)
  await revokeConsent(subject.client, subject.consent)
  await until(() => live.error)
  t.same([live.error.code, live.cursors.length], ['CHART_NOT_PERMITTED', 2])
  await t.rejects(watch(), { code: 'CHART_NOT_PERMITTED' })
})

const synthea = corpusPath('fhir/synthea')
const withCorpus = { skip: synthea === undefined && CORPUS_ABSENT }

t.test(
  'an imported Synthea patient comes back whole, with its references',
  withCorpus,
  async (t) => {
    const { id, wallet } = await person('synthea', 'patient', [1])
    await door.keepRelation(id, wallet.relations[1].tagKey)
    const file = join(synthea, readdirSync(synthea).sort()[0])
    const put = ['record', 'put', '--config', configPath, '--subject', toHex(id), '--fhir', file]
    t.match(await line.run(...put), { code: 0 })
    t.match(await as('synthea', 'chart', '--out', 'own.json'), { code: 0, stderr: '' })
    const own = (path) =>
      readBundle(readFileSync(path))
        .filter(({ resourceType }) => !/^(Practitioner|Organization|Location)/.test(resourceType))
        .map(({ reference, bytes }) => `${reference} ${toHex(sha256(bytes))}`)
        .sort()
        .join('\n')
    t.equal(own(join(folder, 'own.json')), own(file))
    const { stdout } = await as('synthea', 'chart', '--code', 'LOINC|8302-2', '--latest')
    t.match(
      stdout,
      /^DATE.*\n\d{4}-\d\d-\d\d +Observation +8302-2 +Body Height +[\d.]+ cm +\S+ +\(imported\)\n$/,
    )
  },
)

t.test('a filter does not hide that a report withdrew its result', async (t) => {
  const citing = (resourceType, element, { descriptor: cited }, status) => {
    const made = observation('24323-8', '2021-01-01', { resourceType })
    const json = { resourceType, id: made.descriptor.id, status }
    json[element] = [{ reference: `Observation/${cited.id}` }]
    return { ...made, bytes: new TextEncoder().encode(JSON.stringify(json)) }
  }
  const result = observation('718-7', '2021-01-01')
  const panel = citing('Observation', 'hasMember', result, 'final')
  const report = citing('DiagnosticReport', 'result', panel, 'entered-in-error')
  const { id } = await patient([result, panel, report])
  const { stdout } = await asRao('chart', '--subject', toHex(id), '--code', '718-7', '--json')
  t.match(JSON.parse(stdout), {
    count: 1,
    requests: { length: 2 },
    resources: [{ value: /^Its report was withdrawn/ }],
  })
})

t.test('format 1 records stand beside packed ones, or are counted as missing', async (t) => {
  const packed = observation('718-7', '2021-01-01')
  const scan = {
    descriptor: { resourceType: 'DocumentReference', codes: [], title: 'Scan\x1b[2J' },
    bytes: new Uint8Array(randomBytes(1_200_000)),
    confidentiality: 'N',
  }
  const subject = await patient([packed, scan], { types: ['Observation', 'DocumentReference'] })
  // This consent opens no packed entry, so the chart's decision does not name it.
  await grant(subject, rao, { types: ['Condition'] })
  const older = [observation('718-7', '2022-01-01'), observation('2345-7', '2018'), condition()]
  for (const each of older) await storeFormatOne(subject, each)
  const patiently = { keyWaitMs: 60_000 }
  const latest = asking(subject, { codes: [{ code: '718-7' }], latest: true })
  t.same(contents((await readChart(rao.client, latest, patiently)).resources), contents([older[0]]))

  const named = ['chart', '--subject', toHex(subject.id)]
  t.match(await asRao(...named, '--wait', '60', '--out', 'all.json'), { code: 0 })
  const written = readFileSync(join(folder, 'all.json'))
  for (const { bytes } of [packed, ...older]) t.ok(written.includes(bytes))
  const { data } = JSON.parse(written).entry.at(-1).resource.content[0].attachment
  t.ok(Buffer.from(data, 'base64').equals(scan.bytes))
  t.match(await asRao(...named, '--out', 'all.json'), { code: 1, stderr: /OUTPUT_EXISTS/ })

  await stopCustodian()
  // Five decisions for the narrow question, and four for the whole chart.
  const before = 9
  const partial = await asRao(...named, '--wait', '2')
  t.match(partial, {
    code: 5,
    stdout: /718-7.*13\.5 g\/dL/,
    stderr: /3 older records from .* missing/,
  })
  t.notMatch(partial.stdout, '\x1b')
  t.equal((await decisionsOn(subject, before + 2)).length, before + 2, 'only one was requested')
})

t.test("an institution's directory opens without a consent", async (t) => {
  const entry = observation('gp', '2020', { resourceType: 'Practitioner', confidentiality: 'U' })
  await store({ id: hospital.account.id, tags: rao.tags }, [entry])
  t.match(await as('rao', 'chart', '--directory', '1'), { code: 0, stdout: /Practitioner/ })
})

patientNoteSteps(t, scene)
