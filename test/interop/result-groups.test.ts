// Goal: the lines that OBX-4 groups stay together in the chart, through corrections, and in its lists.
import t from 'tap'
import { chartTable } from '../../cli/support/text/chart-text.ts'
import { inGroupOrder, itemsOf } from '../../client/summary/items.ts'
import { subIdOf } from '../../clinical/sub-id.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { at, order, oru, result } from '../helpers/inputs/feed-messages.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory } from '../helpers/worlds/reread.ts'

type Line = readonly [code: string, subId: string, words: string]

const SITE = '22633-2^Site of origin^LN'
const DIAGNOSIS = '22637-3^Final diagnosis^LN'
const LEFT: Line = [SITE, '1', 'Left breast']
const RIGHT: Line = [SITE, '2', 'Right breast']
const CANCER: Line = [DIAGNOSIS, '1', 'Invasive ductal carcinoma.']
const BENIGN: Line = [DIAGNOSIS, '2', 'Benign fibroadenoma.']
const BY_SPECIMEN = [LEFT, CANCER, RIGHT, BENIGN]
const BY_CODE = [LEFT, RIGHT, CANCER, BENIGN]

const report = (hour: number, status: string, lines: readonly Line[]): string =>
  oru(
    hour,
    order(status, { 22: at(hour), 24: 'SP' }),
    ...lines.map(([code, subId, words], index) =>
      result(words, status, { 1: `${index + 1}`, 2: 'TX', 3: code, 4: subId }),
    ),
  )
const wordsOf = (lines: readonly Line[]): string[] =>
  lines.map(([, subId, words]) => `${subId} ${words}`)

async function chartOf(...messages: string[]): Promise<MemoryChart> {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}

/** Lists the report's valid results in its order. A possible duplicate ends in `?`. */
function charted(chart: MemoryChart): string[] {
  const results = new Map(chart.list('Observation').map((each) => [`urn:uuid:${each.id}`, each]))
  return chart
    .list('DiagnosticReport')[0]
    .result.flatMap(({ reference }) => results.get(reference) ?? [])
    .filter(({ status }) => status !== 'entered-in-error')
    .map((each) => `${subIdOf(each)} ${each.valueString}${each.meta.tag ? '?' : ''}`)
}

t.test('a report keeps each OBX-4, and the order of its newest version', async (t) => {
  for (const lines of [BY_SPECIMEN, BY_CODE]) {
    const messages = [report(2, 'P', [LEFT, RIGHT]), report(3, 'F', lines)]
    for (const arrivals of [messages, messages.toReversed()]) {
      const chart = await chartOf(...arrivals)
      t.same(charted(chart), wordsOf(lines))
      t.same((await chart.send(arrivals[0])).resources, [], 'a resend changes nothing')
    }
  }
})

t.test('an OBX-4 that only counts the lines of a text divides nothing', async (t) => {
  const chart = await chartOf(report(2, 'F', [CANCER, [DIAGNOSIS, '2', 'Margins are clear.']]))
  t.same(charted(chart), [' Invasive ductal carcinoma.\nMargins are clear.'])
})

t.test("a later word on one specimen leaves the other's", async (t) => {
  const lobular: Line = [DIAGNOSIS, '1', 'Invasive lobular carcinoma.']
  const cyst: Line = [DIAGNOSIS, '2', 'Benign cyst.']
  const cases = [
    [[lobular], [LEFT, lobular, RIGHT, BENIGN]],
    [
      [LEFT, lobular],
      [LEFT, lobular, RIGHT, BENIGN],
    ],
    [[cyst], [LEFT, CANCER, RIGHT, cyst]],
    [
      [LEFT, CANCER, RIGHT, cyst],
      [LEFT, CANCER, RIGHT, cyst],
    ],
  ]
  for (const layout of [BY_SPECIMEN, BY_CODE])
    for (const [change, expected] of cases)
      for (const [before, after] of ['FC', 'PF']) {
        const messages = [report(2, before, layout), report(3, after, change)]
        for (const arrivals of [messages, messages.toReversed()]) {
          const chart = await chartOf(...arrivals, ...arrivals)
          t.same(charted(chart).sort(), wordsOf(expected).sort(), `${after}: ${wordsOf(change)}`)
        }
      }
})

t.test("a line does not pass to the specimen that takes its group's number", async (t) => {
  const margins: Line = ['MG^Margins^L', '1', 'Involved']
  const first = [LEFT, CANCER, margins, RIGHT, BENIGN]
  const swapped = first.map(([code, subId, words]): Line => [
    code,
    subId === '1' ? '2' : '1',
    words,
  ])
  const detailed: Line = [SITE, '1', 'Left breast, upper outer']
  const relabelled: Line = [SITE, '1', 'Left axilla']
  for (const [change, expected] of [
    [swapped, swapped],
    [
      [detailed, CANCER],
      [detailed, ...first.slice(1)],
    ],
    [[relabelled], [relabelled, ...first.slice(1)]],
  ]) {
    const messages = [
      report(2, 'F', first),
      report(
        3,
        'C',
        change.toSorted((a, b) => +a[1] - +b[1]),
      ),
    ]
    for (const arrivals of [messages, messages.toReversed()]) {
      const chart = await chartOf(...arrivals)
      t.same(charted(chart).sort(), wordsOf(expected).sort())
      for (const each of arrivals) t.same((await chart.send(each)).resources, [], 'a resend')
    }
  }
})

/** Stores a report as release 0.5.0 did, which joined the consecutive texts of one code. */
async function releasedChart(): Promise<MemoryChart> {
  const join = (a: Line, b: Line): Line => [a[0], '1', `${a[2]}~${b[2]}`]
  const joined = await chartOf(report(2, 'F', [join(LEFT, RIGHT), join(CANCER, BENIGN)]))
  const [original] = (await chartOf(report(2, 'F', BY_CODE))).list('DocumentReference')
  const [{ context }] = joined.list('DocumentReference')
  const records = ['Patient', 'DiagnosticReport', 'Observation'].flatMap((type) =>
    joined.list(type),
  )
  const chart = new MemoryChart()
  chart.store(
    [...records, { ...original, context }].map((each) => releasedForms(each).get('0.5.0') ?? each),
  )
  return chart
}

t.test('a stored text of two specimens is divided by a reread, or by a resend', async (t) => {
  const reread = await releasedChart()
  t.same(charted(reread), [' Left breast\nRight breast', ` ${CANCER[2]}\n${BENIGN[2]}`])
  t.same((await rereadInMemory(reread)).left, [])
  const resent = await releasedChart()
  await resent.send(report(2, 'F', BY_CODE))
  for (const chart of [reread, resent]) {
    t.same(charted(chart), wordsOf(BY_CODE))
    const { resources } = await chart.send(report(2, 'F', BY_CODE))
    t.same(
      resources.filter(({ resourceType }) => resourceType !== 'DocumentReference'),
      [],
    )
  }
})

t.test('no part of an erased text of two specimens gets a new record', async (t) => {
  const chart = await releasedChart()
  const { id } = chart.list('Observation').find(({ valueString }) => /carcinoma/.test(valueString))
  const { keys } = chart.records.get(`Observation/${id}`)
  chart.records.delete(`Observation/${id}`)
  Object.assign(chart, { hasClosed: (_type: string, key: string) => keys.includes(key) })
  const { resources } = await chart.send(report(2, 'F', BY_CODE))
  const diagnoses = resources.filter(({ valueString }) => /carcinoma|Benign/.test(valueString))
  t.same(
    diagnoses.map((each) => each.id),
    [id],
    'what remains has the erased id, which storage refuses',
  )
})

t.test("the lists of records have each group's lines side by side, under its number", async (t) => {
  const chart = await chartOf(report(2, 'F', BY_CODE))
  const shuffled = [3, 0, 2, 1].map((index) => chart.list('Observation')[index])
  const resources = [...shuffled, ...chart.list('DiagnosticReport')].map((json, index) => ({
    bytes: Buffer.from(JSON.stringify(json)),
    record: Uint8Array.of(index),
    subject: Uint8Array.of(1),
    section: 0,
    source: { name: 'City' },
    descriptor: { resourceType: json.resourceType, codes: [] },
  }))
  const expected = BY_SPECIMEN.map(([, subId, words]) => new RegExp(`Group ${subId}\\b.*${words}`))
  const items = inGroupOrder(itemsOf(resources))
  t.match(
    items.map(({ flags, value }) => `${flags[0]?.words} ${value}`),
    expected,
  )
  t.match(chartTable(resources).split('\n').slice(1), expected)
})
