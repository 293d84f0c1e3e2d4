// Goal: DG1-15 gives a visit its main diagnosis, through later messages, and only the diagnosis says so.
import t from 'tap'
import { itemsOf } from '../../client/summary/items.ts'
import { visitWordsOf } from '../../client/summary/visits.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { adt } from '../helpers/inputs/feed-messages.ts'
import { segment, type Fields } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const gout = (priority: string, more: Fields = {}): string =>
  segment('DG1', { 3: 'M10.9^Gout^I10', 15: priority, ...more })
const asthma = (priority: string, more: Fields = {}): string =>
  segment('DG1', { 3: 'J45.9^Asthma^I10', 15: priority, ...more })
const update = (...diagnoses: string[]): string => adt('A08', 3, {}, ...diagnoses)
const ADMISSION = adt('A01', 2, {}, asthma('2'), gout('1'))

/** Gives the visit's main diagnosis, or ''. */
function mainOf(resources: readonly Resource[]): string {
  const subject = new Uint8Array(32)
  const items = itemsOf(
    resources.map((json, at) => ({
      bytes: Buffer.from(JSON.stringify(json)),
      record: Uint8Array.of(at),
      subject,
      source: { name: 'North' },
      descriptor: {},
    })),
  )
  const { diagnosis } = visitWordsOf(items)(items.find(({ kind }) => kind === 'visits')!)
  return /^Main diagnosis: (.*)/.exec(diagnosis)?.[1] ?? ''
}

t.test('the main diagnosis follows the newest priority, in any order of arrival', async (t) => {
  for (const [name, later, main] of [
    ['no DG1', update(), 'Gout'],
    ['no priority', update(asthma(''), gout('')), 'Gout'],
    ['exchanged', update(asthma('01'), gout('2')), 'Asthma'],
    ['only the new one is ranked', update(gout(''), asthma('1')), 'Asthma'],
    ['only the new one is sent', update(asthma('1')), 'Asthma'],
    ['an admitting diagnosis', update(asthma('1', { 6: 'A' })), 'Gout'],
    ['not ranked', update(gout('0')), ''],
    ['cleared', update(gout('""')), ''],
    ['deleted', update(gout('1', { 21: 'D' })), ''],
  ] as const) {
    for (const arrivals of [
      [ADMISSION, later],
      [later, ADMISSION],
    ]) {
      const chart = new MemoryChart()
      await chart.send(...arrivals)
      t.equal(mainOf(resourcesIn(chart)), main, name)
      t.same((await chart.send(ADMISSION)).resources, [], 'a resend changes nothing')
    }
  }
})

t.test('a sender of snapshots removes a priority by leaving it out', async (t) => {
  const chart = new MemoryChart([{ snapshots: true }])
  await chart.send(ADMISSION, update(asthma(''), gout('')))
  t.equal(mainOf(resourcesIn(chart)), '')
})

t.test('no other record tells of the principal diagnosis', async (t) => {
  const ranked = new MemoryChart()
  const unranked = new MemoryChart()
  await ranked.send(adt('A01', 2, {}, asthma('2'), gout('1', { 18: 'Y' })))
  await unranked.send(adt('A01', 2, {}, asthma('')))
  t.same(ranked.list('Encounter'), unranked.list('Encounter'))
  const others = resourcesIn(ranked).filter(({ code }) => !JSON.stringify(code)?.includes('Gout'))
  t.equal(mainOf(others), '')
  t.notMatch(JSON.stringify(others), '8319008')
})

t.test('a rereading marks a stored diagnosis', async (t) => {
  const chart = new MemoryChart()
  await chart.send(ADMISSION)
  chart.store(chart.list('Condition').map((each) => ({ ...each, category: [each.category[0]] })))
  t.equal(mainOf(resourcesIn(chart)), '')
  await rereadInMemory(chart)
  t.equal(mainOf(resourcesIn(chart)), 'Gout')
  t.equal(chart.list('Condition').length, 2)
})
