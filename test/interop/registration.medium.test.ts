// Goal: planned procedures, resuscitation status and isolation are neither overstated nor dropped.
import * as fc from 'fast-check'
import t from 'tap'
import { isInSummary } from '../../clinical/emergency-summary.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import { applyUpdate } from '../../interop/updates/apply.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { adt, at, sent } from '../helpers/inputs/feed-messages.ts'
import { convert, segment } from '../helpers/inputs/hl7v2.ts'
import { partsWith } from '../helpers/inputs/scoped-parts.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const PLANNED = { 2: 'P' }
const SECOND = { 19: 'V2' }
const pr1 = (time) => `PR1|1||38100^Splenectomy^C4||${time}`
const status = (value) => segment('PV2', { 45: value })
const pd1 = (value) => segment('PD1', { 15: value })
const isolation = (value) => segment('PV2', { 42: value })
const DNR = status('DNR^Do not resuscitate^HL70435')
const FULL = status('FC^Full code^L')
const CONTACT = isolation('C^Contact^L')

async function chartOf(...messages) {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}
function summaryOf(chart) {
  const entries = resourcesIn(chart).map((json) => ({ source: 'city', record: json.id, json }))
  return summarize(entries, { nowMs: Date.parse('2024-04-01') })
}
const statusesOf = (chart, type) => chart.list(type).map((each) => each.status)
const namesIn = (lines) => lines.map(({ name }) => name.replace('Resuscitation status: ', ''))

const PLAN = adt('A05', 1, PLANNED, pr1(at(10)))
const PROCEDURES = {
  'after its message': [['preparation'], adt('A01', 1, {}, pr1(at(10)))],
  'on a later day': [['preparation'], adt('A08', 23, {}, pr1('20240302'))],
  'on the day of its message': [['completed'], adt('A08', 0, {}, pr1('20240301'))],
  'undated in a pre-admission': [['preparation'], adt('A05', 1, {}, pr1(''))],
  'overdue in a pre-admission': [['preparation'], PLAN, adt('A08', 12, PLANNED, pr1(at(10)))],
  'called off': [['not-done'], PLAN, adt('A38', 2, PLANNED)],
  'called off, and repeated late': [['not-done'], PLAN, adt('A38', 12, PLANNED, pr1(at(10)))],
  'called off, and repeated as a stay': [
    ['not-done'],
    PLAN,
    adt('A38', 2, PLANNED),
    adt('A08', 12, {}, pr1(at(10))),
  ],
  'called off, and done after all': [
    ['completed'],
    PLAN,
    adt('A38', 2, PLANNED),
    adt('A01', 12, {}, pr1(at(10))),
  ],
  'called off, out of order': [['not-done'], adt('A38', 2, PLANNED), PLAN],
  'planned again': [['preparation'], PLAN, adt('A38', 2, PLANNED), adt('A05', 3, PLANNED)],
  'admission cancelled': [['not-done'], PLAN, adt('A01', 5), adt('A11', 12, {}, pr1(at(10)))],
  'repeated at the admission': [
    ['preparation'],
    adt('A05', 1, PLANNED, pr1('20240301')),
    adt('A01', 6, {}, pr1('20240301')),
  ],
  'never reported': [['preparation'], PLAN, adt('A01', 5), adt('A03', 20)],
  done: [['completed'], PLAN, adt('A03', 20, {}, pr1(at(10)))],
  'done at another time': [['completed'], PLAN, adt('A03', 20, {}, pr1(at(12)))],
  'done, and its plan resent': [['completed'], PLAN, adt('A03', 20, {}, pr1(at(12))), PLAN],
  'done, and planned once more': [
    ['completed', 'preparation'],
    adt('A08', 5, {}, pr1(at(4))),
    adt('A08', 6, {}, pr1(at(20))),
  ],
  'done in a visit that is cancelled': [
    ['completed'],
    adt('A08', 5, {}, pr1(at(4))),
    adt('A11', 6),
  ],
}
t.test('a procedure is an operation only once a message reports it done', async (t) => {
  for (const [name, [statuses, ...messages]] of Object.entries(PROCEDURES)) {
    const chart = await chartOf(...messages)
    t.same(statusesOf(chart, 'Procedure'), statuses, name)
    t.equal(summaryOf(chart).operations.length, Number(statuses.includes('completed')), name)
  }
})

const LIMITED = ['Do not resuscitate']
const FIRST = adt('A01', 1, { 44: at(1) }, DNR)
const STATUSES = {
  'a bare code in PD1': [LIMITED, sent('ADT^A31', 1, pd1('DNR'))],
  'in both fields': [LIMITED, adt('A01', 1, {}, pd1('DNR'), DNR)],
  'several values': [['Do not resuscitate, DNI'], adt('A01', 1, {}, status('DNR~DNI~LW'))],
  'after the discharge': [LIMITED, FIRST, adt('A03', 2)],
  omitted: [LIMITED, FIRST, adt('A08', 2, {}, segment('PV2', { 3: 'Fall' }))],
  changed: [['Full code'], FIRST, adt('A08', 2, {}, FULL)],
  'changed in the other field': [['Full code'], FIRST, adt('A08', 2, {}, pd1('^Full code'))],
  'changed at a later visit': [['Full code'], FIRST, adt('A01', 5, SECOND, FULL)],
  'repeated by billing': [
    ['Full code'],
    FIRST,
    adt('A03', 2, { 45: at(2) }),
    adt('A01', 5, SECOND, FULL),
    adt('A08', 9, {}, DNR),
  ],
  cleared: [[], FIRST, adt('A08', 2, {}, status('""'))],
  'cleared, and stated again': [
    LIMITED,
    FIRST,
    adt('A08', 2, {}, status('""')),
    adt('A08', 3, {}, DNR),
  ],
  'cleared, and resent': [[], FIRST, adt('A08', 2, {}, status('""')), FIRST],
  'cleared before it was stated': [
    LIMITED,
    adt('A08', 3, {}, DNR),
    adt('A08', 2, {}, status('""')),
  ],
  'cleared for the person': [[], adt('A01', 1, {}, pd1('DNR')), sent('ADT^A31', 2, pd1('""'))],
  'denied at a later visit': [[], FIRST, adt('A01', 5, SECOND, status('N^No directive^HL70435'))],
  'followed by an unknown code': [
    [`${LIMITED[0]} (in doubt: its field has since had an unknown value)`],
    FIRST,
    adt('A08', 2, {}, status('X7')),
    FIRST,
  ],
  'stated again after an unknown code': [
    LIMITED,
    FIRST,
    adt('A08', 2, {}, status('X7')),
    adt('A08', 3, {}, DNR),
  ],
  'followed by a living will': [LIMITED, FIRST, adt('A08', 2, {}, status('LW^Living will'))],
  'followed by "Unknown"': [LIMITED, FIRST, adt('A08', 2, {}, status('U^Unknown'))],
  'a living will at a later visit': [LIMITED, FIRST, adt('A01', 5, SECOND, status('^Living will'))],
}
t.test('the summary has the resuscitation status that was stated last', async (t) => {
  for (const [name, [names, ...messages]] of Object.entries(STATUSES)) {
    const { codeStatus, conflicts } = summaryOf(await chartOf(...messages))
    t.same([namesIn(codeStatus), conflicts], [names, []], name)
  }
})

t.test('a status names its visit and date, and a disagreement is a conflict', async (t) => {
  const renewed = summaryOf(await chartOf(FIRST, adt('A01', 5, { ...SECOND, 44: '20240228' }, DNR)))
  t.match(renewed.codeStatus, [{ text: /dated 1 Mar 2024; at the visit of 28 Feb 2024/ }])
  t.same(renewed.notes, [], 'the earlier one is not called "not in force"')
  const both = summaryOf(await chartOf(FIRST, adt('A08', 2, {}, pd1('DNR'), FULL)))
  t.same([both.codeStatus.length, both.conflicts.length], [2, 1])
})

t.test(`the last status wins in any order of arrival (seed ${SEED})`, async (t) => {
  const statement = fc.record({
    visit: fc.constantFrom('V1', 'V2', 'V3'),
    field: fc.constantFrom(status, pd1),
    words: fc.constantFrom('Do not resuscitate', 'Full code', 'Do not intubate'),
    arrival: fc.nat(),
  })
  const histories = fc.array(statement, { minLength: 2, maxLength: 6 })
  for (const history of await fc.sample(histories, { seed: SEED, numRuns: 40 })) {
    const messages = history
      .map((each, hour) => ({ ...each, hour }))
      .sort((a, b) => a.arrival - b.arrival)
      .map(({ visit, field, words, hour }) => adt('A08', hour, { 19: visit }, field(`^${words}`)))
    const chart = await chartOf(...messages)
    const count = chart.list('Flag').length
    t.same(namesIn(summaryOf(chart).codeStatus), [history.at(-1).words])
    await chart.send(...messages)
    t.same(namesIn(summaryOf(chart).codeStatus), [history.at(-1).words], 'after a resend')
    t.equal(chart.list('Flag').length, count)
  }
})

t.test('only a resuscitation status or an isolation becomes a Flag', async (t) => {
  const silent = [
    ...['N', 'N^No directive', '""'].map(status),
    ...['C', 'C^Critical^HL70434', 'S^Stable', '^No isolation', '^Standard precautions'].map(
      isolation,
    ),
    isolation('^Contact isolation discontinued'),
  ]
  const reported = [
    ...['LW^Living will', 'Y^Has an advance directive', 'POA', '^DNR discussion'].map(status),
    ...['^Respiratory distress', '^Contact lenses', '7'].map(isolation),
    segment('PV2', { 41: 'A^Aggressive^HL70433' }),
  ]
  for (const field of [...silent, ...reported]) {
    const { all, uncharted } = convert(adt('A01', 1, {}, field))
    t.same([all('Flag'), uncharted.length], [[], Number(reported.includes(field))], field)
  }
  for (const field of [DNR, CONTACT, segment('PV2', { 41: '^Airborne precautions' })])
    t.ok(isInSummary(convert(adt('A01', 1, {}, field)).one('Flag')), 'break-glass opens it')
})

const ISOLATED = adt('A01', 1, {}, CONTACT)
const DISCHARGE = adt('A03', 5, { 45: at(5) })
const RENUMBERING = adt('A50', 3, SECOND, 'MRG|||||V1')
const ISOLATIONS = {
  admitted: [true, ISOLATED],
  discharged: [false, ISOLATED, DISCHARGE],
  'discharged, out of order': [false, DISCHARGE, ISOLATED],
  'repeated after the discharge': [false, ISOLATED, DISCHARGE, adt('A08', 6, {}, CONTACT)],
  cancelled: [false, ISOLATED, adt('A11', 2)],
  deleted: [false, ISOLATED, adt('A23', 2)],
  'discharge cancelled': [true, ISOLATED, DISCHARGE, adt('A13', 6)],
  'another visit discharged': [true, ISOLATED, adt('A03', 5, SECOND)],
  lifted: [false, ISOLATED, adt('A08', 2, {}, isolation('^None'))],
  'followed by her condition': [true, ISOLATED, adt('A08', 2, {}, isolation('S^Stable'))],
  'lifted before an A13': [
    false,
    ISOLATED,
    adt('A08', 2, {}, isolation('""')),
    DISCHARGE,
    adt('A13', 6),
  ],
  'lifted by the A13': [false, ISOLATED, DISCHARGE, adt('A13', 6, {}, isolation('""'))],
  renumbered: [true, ISOLATED, adt('A08', 2, SECOND), RENUMBERING],
  'renumbered and discharged': [
    false,
    ISOLATED,
    adt('A08', 2, SECOND),
    RENUMBERING,
    adt('A03', 5, SECOND),
  ],
}
t.test('an isolation lasts as long as its visit', async (t) => {
  for (const [name, [isShown, ...messages]] of Object.entries(ISOLATIONS)) {
    const chart = await chartOf(...messages)
    t.same(namesIn(summaryOf(chart).alerts), isShown ? ['Isolation: Contact'] : [], name)
    t.same(statusesOf(chart, 'Flag'), [isShown ? 'active' : 'inactive'], name)
  }
})

t.test('plans and Flags are valid FHIR, also once they have ended', async (t) => {
  const validator = await loadValidator()
  for (const [name, [, ...messages]] of [PROCEDURES, STATUSES, ISOLATIONS].flatMap(
    Object.entries,
  )) {
    const chart = await chartOf(...messages)
    const errors = [...chart.list('Flag'), ...chart.list('Procedure')]
      .flatMap((each) => validator.validate(each))
      .filter(({ severity }) => severity === 'error')
    t.same(errors, [], name)
  }
})

t.test('an empty field lifts an isolation only if its sender omits nothing', async (t) => {
  for (const snapshots of [true, false]) {
    const chart = new MemoryChart([{ snapshots }])
    await chart.send(ISOLATED, adt('A08', 2, {}, segment('PV2', { 3: 'Fall' })))
    t.same(statusesOf(chart, 'Flag'), [snapshots ? 'inactive' : 'active'])
  }
})

t.test('a reread corrects what release 0.5.0 stored', async (t) => {
  const message = adt('A05', 1, PLANNED, DNR, pr1(at(10)))
  const chart = new MemoryChart()
  const stored = convert(message).resources.filter(({ resourceType }) => resourceType !== 'Flag')
  chart.store(stored.map((each) => releasedForms(each).get('0.5.0')))
  t.same(statusesOf(chart, 'Procedure'), ['completed'])
  t.equal(chart.list('DocumentReference')[0].context.related.length, 2, 'it listed no Flag')
  t.same(await rereadInMemory(chart), {
    changes: ['update Procedure', 'add Flag', 'link DocumentReference'],
    left: [],
  })
  t.same((await rereadInMemory(chart)).changes, [])
  await chart.send(adt('A05', 2, PLANNED, DNR, pr1(at(10))))
  t.same([statusesOf(chart, 'Procedure'), statusesOf(chart, 'Flag')], [['preparation'], ['active']])
})

t.test(
  'a sender without the scope for Flags keeps the rest, and leaves no stale status',
  async (t) => {
    const scope = 'system/Patient.c system/Encounter.c system/DocumentReference.c'
    const chart = await chartOf(FIRST)
    async function sendNarrowly(message) {
      const [part] = await partsWith(scope, message)
      t.match(part.warnings.join(), /PV2-45 needs the scope Flag\.c/)
      chart.store((await applyUpdate(part, chart)).resources)
    }
    await sendNarrowly(adt('A08', 2, {}, DNR))
    t.same(statusesOf(chart, 'Flag'), ['active'])
    await sendNarrowly(adt('A01', 3, SECOND, FULL))
    t.same(statusesOf(chart, 'Flag'), ['inactive'])
    t.equal(chart.list('Encounter').length, 2)
  },
)
