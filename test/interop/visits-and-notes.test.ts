// A C-CDA's mentions of one visit are one Encounter, and a note is found by the number in TXA-12.
import t from 'tap'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { applyUpdate } from '../../interop/updates/apply.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { isNeverMerged } from '../../interop/updates/keys.ts'
import { ccda, convert, section, SNOMED, template } from '../helpers/inputs/ccda.ts'
import { mdm } from '../helpers/inputs/feed-messages.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory } from '../helpers/worlds/reread.ts'

const NOTHING = { changes: [], left: [] }

const visit = (id, start = '', code = '', end = '') =>
  `<id root="1.2.3.4.7" extension="${id}"/>${code && `<code code="${code}" ${SNOMED}/>`}
  <effectiveTime>${start && `<low value="${start}"/>`}${end && `<high value="${end}"/>`}</effectiveTime>`
const encounter = (inner) => `<encounter moodCode="EVN">${template(49)}${inner}</encounter>`
const procedure = (inner) => `<procedure moodCode="EVN">${template(14)}<id root="1.2.3.4.8"/>
  <code code="18557009" ${SNOMED}/><statusCode code="completed"/>
  ${inner && `<entryRelationship typeCode="COMP">${inner}</entryRelationship>`}</procedure>`
function document({ header = '', list = [], inProcedure = '', time = undefined }) {
  const sections =
    section('46240-8', list.map(encounter)) + section('47519-4', [procedure(inProcedure)])
  const stay =
    header && `<componentOf><encompassingEncounter>${header}</encompassingEncounter></componentOf>`
  return ccda(sections, { time }).replace('</recordTarget>', `</recordTarget>${stay}`)
}

const NINE = '202003040900-0500'
const TEN = '202003041000-0500'
const THRICE = {
  header: visit('V', NINE, '', TEN),
  list: [visit('V', NINE, '1')],
  inProcedure: encounter(visit('V')),
}
const entryReference = `<act moodCode="EVN">${template(122)}<id root="1.2.3.4.7" extension="V"/></act>`

t.test('the mentions of one visit are one Encounter, to which its entries refer', async (t) => {
  const twoDays = [visit('V', NINE, '1'), visit('V', '20200101', '1')]
  for (const [name, parts, count, isLinked] of [
    ['three mentions', THRICE, 1, true],
    ['no list', { ...THRICE, list: [] }, 1, true],
    ['a day and a time', { ...THRICE, header: visit('V', '20200304') }, 1, true],
    ['a reference to an entry', { ...THRICE, inProcedure: entryReference }, 1, true],
    ['a procedure that names no visit', { ...THRICE, inProcedure: '' }, 1, false],
    ['another id', { ...THRICE, header: visit('W', NINE) }, 2, true],
    ['one id for two days', { list: twoDays }, 2, false],
    ['a reference that fits both', { list: twoDays, inProcedure: entryReference }, 2, false],
  ]) {
    const { of } = convert(document(parts))
    const listed = of('Encounter').find(({ identifier }) => identifier[0].value === 'V')
    t.equal(of('Encounter').length, count, name)
    t.equal(of('Procedure')[0].encounter?.reference, isLinked ? `urn:uuid:${listed.id}` : undefined)
  }
})

t.test('a later document continues the visit', async (t) => {
  const chart = new MemoryChart()
  await chart.send(document({ header: visit('V', NINE) }))
  await chart.send(document({ ...THRICE, time: '202003051030-0500' }))
  t.match(chart.list('Encounter'), [
    { type: [{ coding: [{ code: '1' }] }], period: { end: /T10:00/ } },
  ])
  t.equal(chart.list('Encounter').length, 1)
  t.same(await rereadInMemory(chart), NOTHING)
})

t.test('an erased mention does not return inside the visit', async (t) => {
  const chart = Object.assign(new MemoryChart(), { hasClosed: (_type, key) => key.endsWith('|V') })
  await chart.send(document(THRICE))
  t.same(
    chart.list('Encounter').map(({ period }) => Object.keys(period)),
    [['start']],
  )
})

const notesIn = (chart) =>
  chart
    .list('DocumentReference')
    .filter((each) => !isNeverMerged(each) && each.status === 'current')
    .map(({ content }) => atob(content[0].attachment.data))
const draft = (number) => mdm('T02', 1, { 12: number, 17: 'PA' }, 'take 10 mg')
const correction = (number) => mdm('T08', 2, { 12: number, 17: 'AU' }, 'take 1 mg')

t.test('the number in TXA-12 identifies a note', async (t) => {
  for (const number of [
    '55501',
    '55501^EHR',
    '^^55501',
    '^EHR^55501',
    '^55501',
    '^^^55501',
    '^^N-7',
  ]) {
    for (const [later, notes] of [
      [correction(number), ['take 1 mg']],
      [mdm('T11', 2, { 12: number }), []],
      [mdm('T10', 2, { 12: '^^9', 13: number }, 'take 2 mg'), ['take 2 mg']],
      [mdm('T02', 2, { 12: number.replace(/55501|7/, '8') }, 'other'), ['take 10 mg', 'other']],
    ]) {
      const chart = new MemoryChart()
      await chart.send(draft(number), later)
      t.same(notesIn(chart), notes, number)
    }
    t.notMatch(
      convertMessage(Buffer.from(draft(number)), []).conversions[0].warnings.join(),
      'TXA-12',
    )
  }
})

t.test('an assigning authority is no number, and the sender is warned', async (t) => {
  for (const number of ['', '^EHR', '^EHR2', '^^1.2.840.1^ISO', '^EHR^ehr1.example^DNS', '^^0']) {
    const chart = new MemoryChart()
    await chart.send(draft(number), correction(number))
    t.equal(notesIn(chart).length, 2, number)
    t.match(convertMessage(Buffer.from(draft(number)), []).conversions[0].warnings.join(), 'TXA-12')
  }
})

/** Stores messages as release 0.5.0 converted them. */
async function storedByRelease(...messages) {
  const chart = new MemoryChart()
  for (const message of messages) {
    const [conversion] = convertMessage(Buffer.from(message), []).conversions
    const bundle = JSON.parse(Buffer.from(conversion.bundle).toString())
    for (const entry of bundle.entry)
      entry.resource = releasedForms(entry.resource, 'message').get('0.5.0')
    const released = { ...conversion, bundle: Buffer.from(JSON.stringify(bundle)) }
    chart.store((await applyUpdate(released, chart)).resources)
  }
  return chart
}

t.test('a rereading joins the stored versions of a note', async (t) => {
  const chart = await storedByRelease(draft('^^55501'), correction('^^55501'))
  t.same(notesIn(chart), ['take 10 mg', 'take 1 mg'])
  await rereadInMemory(chart)
  t.same(notesIn(chart), ['take 1 mg'])
  t.same(await rereadInMemory(chart), NOTHING)
  await chart.send(draft('^^55501'), correction('^^55501'))
  t.same(notesIn(chart), ['take 1 mg'])
})

t.test('an erased correction does not return as a version of the draft', async (t) => {
  const [erased] = (await storedByRelease(correction('^^55501'))).list('DocumentReference')
  const isRetired = (name, keys) => name.endsWith(erased.id) && keys.length > 0
  const chart = Object.assign(new MemoryChart(), { isRetired })
  await chart.send(draft('^^55501'), correction('^^55501'))
  t.equal(notesIn(chart)[0], 'take 10 mg')
  // Under its old id and without a number, it is what the tombstone bars.
  t.match(await chart.get(`DocumentReference/${erased.id}`), { masterIdentifier: undefined })
})
