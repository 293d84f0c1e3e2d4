// Home chooses the right appointment and messages, and spells out nothing sensitive.
import assert from 'node:assert/strict'
import { registerHooks } from 'node:module'
import * as fc from 'fast-check'
import t from 'tap'
import {
  appointmentParties,
  isSentToPatient,
  itemsOf,
  nextAppointments,
  summarizeChart,
} from '../../client/summary/index.ts'
import { saysTheSame } from '../../institution/charts/news-rule.ts'
import { withState } from '../../interop/updates/state.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hasHiddenLines, shortenSummary } from '../../portal/home/short-summary.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

// The portal imports the SDK by its name, which would otherwise lead to the last build.
const SUMMARY = import.meta.resolve('../../client/summary/index.ts')
const hooks = registerHooks({
  resolve: (name, context, next) => next(name === 'stele/summary' ? SUMMARY : name, context),
})
const { appointmentTime } = await import('../../portal/chart/appointment-time.ts')
const { choosePlans } = await import('../../portal/home/choose-plans.ts')
const { glanceAt } = await import('../../portal/home/glance.ts')
hooks.deregister()

const RUNS = { seed: Number(process.env['STELE_TEST_SEED'] ?? 1), numRuns: 200 }
const HOUR_MS = 3_600_000
const NOW_MS = Date.UTC(2027, 0, 8, 12)
const HER = { reference: 'Patient/her' }

const resourcesOf = (all) =>
  all.map((json, at) => ({
    subject: new Uint8Array(32),
    record: Uint8Array.of(at),
    section: 1,
    source: { member: 1, name: 'North' },
    descriptor: { resourceType: json.resourceType, codes: [], date: json.created },
    bytes: utf8Bytes(JSON.stringify(json)),
  }))
const read = (...all) => itemsOf(resourcesOf(all), NOW_MS)

/** Writes an instant as a clock that is `hours` ahead of UTC shows it. */
function written(ms, hours) {
  const zone = `${hours < 0 ? '-' : '+'}${String(Math.abs(hours)).padStart(2, '0')}:00`
  return new Date(ms + hours * HOUR_MS).toISOString().slice(0, 19) + zone
}

t.test('the next appointment is the first that is still expected, in any time zone', async (t) => {
  const EXPECTED = ['booked', 'pending', 'arrived', 'checked-in']
  const OTHERS = ['cancelled', 'noshow', 'entered-in-error', 'fulfilled', 'proposed', 'waitlist']
  const booking = fc.record({
    status: fc.constantFrom(...EXPECTED, ...OTHERS, undefined),
    startHours: fc.integer({ min: -30, max: 80 }),
    lengthHours: fc.option(fc.integer({ min: 0, max: 5 })),
    zone: fc.integer({ min: -12, max: 14 }),
    answer: fc.constantFrom('accepted', 'needs-action', 'declined'),
  })
  const appointmentOf = ({ status, startHours, lengthHours, zone, answer }) => ({
    resourceType: 'Appointment',
    status,
    start: written(NOW_MS + startHours * HOUR_MS, zone),
    end:
      lengthHours === null
        ? undefined
        : written(NOW_MS + (startHours + lengthHours) * HOUR_MS, zone),
    participant: [{ actor: HER, status: answer }],
  })
  const property = fc.property(fc.array(booking, { maxLength: 8 }), (bookings) => {
    const records = bookings.map((each) => ({ booking: each, json: appointmentOf(each) }))
    const open = bookings
      .filter(({ status, answer }) => EXPECTED.includes(status) && answer !== 'declined')
      .filter(({ startHours, lengthHours }) => startHours + (lengthHours || 2) >= 0)
      .sort((a, b) => a.startHours - b.startHours)
    const running = open.filter(({ startHours }) => startHours <= 0)
    const later = open.filter(({ startHours }) => startHours > 0)
    const expected = [
      ...running,
      ...later.filter(({ startHours }) => startHours < later[0].startHours + 24),
    ]
    const chosen = nextAppointments(records, NOW_MS).map((each) => each.booking)
    assert.deepEqual(chosen, expected)
  })
  await t.resolves(fc.assert(property, RUNS))
  const odd = [undefined, 'soon', 7].map((start) => ({
    resourceType: 'Appointment',
    status: 'booked',
    start,
  }))
  t.same(nextAppointments(read(...odd), NOW_MS), [], 'one without a readable start is never next')
})

t.test('a course hides no appointment, and one without a length outlasts its start', async (t) => {
  const booked = (description, ...hours) => {
    const [start, end] = hours.map((each) => written(NOW_MS + each * HOUR_MS, 0))
    return { resourceType: 'Appointment', status: 'booked', description, start, end }
  }
  const items = read(
    booked('Course', -200, 1200),
    booked('Missed', -3, -3),
    booked('Waiting', -1, -1),
    booked('Tomorrow', 26, 27),
    booked('Later', 60, 61),
  )
  const titles = nextAppointments(items, NOW_MS).map(({ title }) => title)
  t.same(titles, ['Course', 'Waiting', 'Tomorrow'])
})

t.test('an appointment is dated by its start, and not by the day of its booking', async (t) => {
  const start = '2027-01-09T08:30:00Z'
  const [item] = read({
    resourceType: 'Appointment',
    status: 'booked',
    created: '2026-11-02',
    start,
  })
  t.equal(item.date, start)
})

t.test('SIU messages book, move and cancel the next appointment', async (t) => {
  const chart = new MemoryChart()
  const siu = (event, hour, start) =>
    [
      `MSH|^~\\&|SCHED|NORTH|||202701080${hour}00-0500||SIU^${event}|M${hour}|P|2.5.1`,
      `SCH|A1|A1|||||||||^^30^${start}`,
      'NTE|1||Do not eat after midnight.',
      'PID|1||7^^^NORTH^MR||Silva^Ana||19840602|F',
      'RGS|1',
      'AIS|1||ECHO^Heart scan^L',
      'AIL|1||Room 4',
    ].join('\r')
  const next = () =>
    nextAppointments(read(...chart.list('Appointment')), NOW_MS).map(
      ({ title, value, ms, json }) => [title, value, ms, ...appointmentParties(json)],
    )
  const scanAt = (ms) => [['Heart scan', 'Do not eat after midnight.', ms, 'Room 4']]
  await chart.send(siu('S12', 1, '202701090830-0500'))
  t.same(next(), scanAt(Date.UTC(2027, 0, 9, 13, 30)))
  await chart.send(siu('S13', 2, '202701110900-0500'))
  t.same(next(), scanAt(Date.UTC(2027, 0, 11, 14)))
  await chart.send(siu('S15', 3, '202701110900-0500'))
  t.same(next(), [])
})

t.test('a time is that of the device, with the hospital’s if it differs', async (t) => {
  const ms = Date.UTC(2027, 0, 9, 0, 0)
  const here = new Date(ms).toLocaleTimeString('en-GB', { hour: 'numeric', minute: '2-digit' })
  t.ok(
    appointmentTime({ start: '2027-01-09T00:00:00Z' }).endsWith(here),
    'midnight in UTC is a time',
  )
  const far = new Date(ms).getTimezoneOffset() === 660 ? -10 : -11
  t.match(
    appointmentTime({ start: written(ms, far) }),
    `${here} (at the hospital: 8 Jan 2027, ${24 + far}:00)`,
  )
  const wholeDay = { start: '2027-01-09T00:00:00+13:00', end: '2027-01-09T23:59:00+13:00' }
  t.equal(appointmentTime(wholeDay), '9 Jan 2027')
})

const bookingAt = (start, sent = '202701080100', event = 'S12') =>
  [
    `MSH|^~\\&|SCHED|NORTH|||${sent}||SIU^${event}|M${sent}|P|2.5.1`,
    `SCH|A1|A1|||||||||^^30^${start}`,
    'PID|1||7^^^NORTH^MR||Silva^Ana||19840602|F',
  ].join('\r')

t.test('a time whose zone was assumed is shown as the hospital wrote it', async (t) => {
  const stored = async (...messages) => {
    const chart = new MemoryChart()
    await chart.send(...messages)
    t.same((await chart.send(messages.at(-1))).resources, [], 'a resend changes nothing')
    return chart.list('Appointment')[0]
  }
  const AS_WRITTEN = /^Friday,? 9 Apr 2027\D+0?9:00 \(hospital’s time\)$/
  const inUtc = await stored(bookingAt('202704090900'))
  t.match(appointmentTime(inUtc), AS_WRITTEN)
  const { _start, ...unmarked } = inUtc
  t.match(appointmentTime(unmarked), AS_WRITTEN, 'an earlier release left no mark')
  t.ok(saysTheSame(unmarked, inUtc), 'the mark alone is no news')
  const ofDocument = withState(unmarked, { documentMs: NOW_MS })
  t.notMatch(appointmentTime(ofDocument), 'hospital’s time', 'UTC in a FHIR document is meant')
  const inWinter = bookingAt('202704090900', '202701080100-0600')
  t.match(appointmentTime(await stored(inWinter)), AS_WRITTEN)
  for (const start of ['202704090900-0500', '202704090900Z']) {
    const moved = await stored(inWinter, bookingAt(start, '202701080200-0600', 'S13'))
    t.notMatch(appointmentTime(moved), 'hospital’s time', start)
  }
  const countAt = (time) => nextAppointments([{ json: inUtc }], Date.parse(time)).length
  t.equal(countAt('2027-04-09T08:45:00-05:00'), 1, 'it stays until it has passed in Chicago')
  t.equal(countAt('2027-04-10T00:00:00Z'), 0)
})

t.test('a message is hers only if somebody else has sent it to her', async (t) => {
  const doctor = { reference: 'Practitioner/1', display: 'Dr Adler' }
  const message = {
    resourceType: 'Communication',
    status: 'completed',
    subject: HER,
    sender: doctor,
    recipient: [HER],
    sent: '2027-01-08T09:00:00Z',
    topic: { text: 'Your result' },
    payload: [{ contentString: 'Please <b>call</b> us.' }, { contentString: 'Thank you.' }],
  }
  t.has(read(message)[0], {
    kind: 'messages',
    title: 'Message from Dr Adler: Your result',
    value: 'Please <b>call</b> us.\n\nThank you.',
    date: message.sent,
  })
  const titleFrom = (text) => {
    const contained = [{ resourceType: 'Practitioner', id: 'p', name: [{ text }] }]
    return read({ ...message, contained, sender: { reference: '#p' } })[0].title
  }
  t.match(titleFrom('Ida Lee'), 'Ida Lee')
  t.notMatch(titleFrom('HIV clinic'), 'HIV', 'no label covers the sender’s own record')
  const byNumber = { identifier: { system: 'urn:mrn', value: '7' } }
  const elsewhere = { identifier: { system: 'urn:other', value: '7' } }
  const withHerNumber = {
    contained: [{ resourceType: 'Patient', id: 'her', identifier: [byNumber.identifier] }],
    subject: { reference: '#her' },
  }
  const cases = [
    [true, {}],
    [true, { recipient: [doctor, HER] }],
    [true, { subject: byNumber, recipient: [byNumber] }],
    [true, { recipient: [{ type: 'Patient' }] }],
    [true, { subject: undefined, recipient: [{ type: 'Patient', ...byNumber }] }],
    [true, { ...withHerNumber, recipient: [{ type: 'Patient', ...byNumber }] }],
    [false, { ...withHerNumber, recipient: [{ type: 'Patient', ...elsewhere }] }],
    [false, { subject: byNumber, recipient: [elsewhere] }],
    [false, { recipient: [{ type: 'Patient', identifier: { value: 'other' } }] }],
    [false, { recipient: [{ type: 'Patient', display: 'Her mother' }] }],
    [true, { status: 'in-progress' }],
    [false, { status: 'in-progress', sent: undefined }],
    [false, { recipient: [{ reference: 'Practitioner/2' }] }],
    [false, { recipient: [{ reference: 'Patient/mother' }] }],
    [false, { recipient: undefined }],
    [false, { sender: HER }],
    ...['preparation', 'not-done', 'on-hold', 'stopped', 'entered-in-error'].map((status) => [
      false,
      { status },
    ]),
  ]
  for (const [expected, change] of cases)
    t.equal(isSentToPatient(read({ ...message, ...change })[0]), expected, JSON.stringify(change))
})

t.test('while plans load, a new message shows, and a new appointment stays news', async (t) => {
  const items = read(
    { resourceType: 'Appointment', status: 'booked', start: written(NOW_MS + HOUR_MS, 0) },
    { resourceType: 'Communication', status: 'completed', subject: HER, recipient: [HER] },
  )
  const news = new Set(items.map(({ record }) => record))
  const counts = (isLoading) => {
    const { appointments, messages } = choosePlans(items, news, { nowMs: NOW_MS, isLoading })
    return [appointments.length, messages.length]
  }
  t.same(counts(true), [0, 1])
  t.same(counts(false), [1, 1])
})

const active = { coding: [{ code: 'active' }] }
/** Each makes a record that has the word wherever Home could show it. */
const MAKERS = [
  (text) => ({ resourceType: 'Condition', clinicalStatus: active, code: { text } }),
  (text) => ({ resourceType: 'AllergyIntolerance', clinicalStatus: active, code: { text } }),
  (text) => ({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    medicationCodeableConcept: { text },
    dosageInstruction: [{ text }],
  }),
  (text) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { text },
    valueString: text,
    interpretation: [{ text: `${text} high` }],
  }),
  (text) => ({ resourceType: 'Immunization', status: 'completed', vaccineCode: { text } }),
  (text) => ({
    resourceType: 'Appointment',
    status: 'booked',
    description: text,
    patientInstruction: text,
    participant: [{ actor: { type: 'Location', display: text } }],
  }),
  (text) => ({
    resourceType: 'Communication',
    status: 'completed',
    sender: { display: text },
    payload: [{ contentString: text }],
  }),
]
const WORDS = 'Almond Birch Cedar Damson Elder Fennel Ginkgo Hazel'.split(' ')

t.test('no word of a sensitive record is on Home, and no other record is hidden', async (t) => {
  const planted = fc.record({ make: fc.constantFrom(...MAKERS), isHidden: fc.boolean() })
  const property = fc.property(fc.array(planted, { maxLength: WORDS.length }), (all) => {
    const resources = resourcesOf(all.map(({ make }, at) => make(WORDS[at])))
    const hidden = new Set(
      resources.filter((_, at) => all[at].isHidden).map(({ record }) => toHex(record)),
    )
    const summary = summarizeChart(resources, { nowMs: NOW_MS })
    const lines = shortenSummary(summary, false, hidden)
    const rows = itemsOf(resources, NOW_MS).map((item) =>
      glanceAt(item, hidden.has(item.record), { parties: appointmentParties(item.json) }),
    )
    const shown = JSON.stringify([lines, rows])
    for (const [at, { isHidden }] of all.entries())
      assert.equal(shown.includes(WORDS[at]), !isHidden)
    // The button that shows them is there exactly if a line says less than it could.
    const isChanged = JSON.stringify(lines) !== JSON.stringify(shortenSummary(summary))
    assert.equal(hasHiddenLines(summary, hidden), isChanged)
  })
  await t.resolves(fc.assert(property, RUNS))
})

t.test('a hidden result that is critical asks to be opened soon, and names nothing', async (t) => {
  const rowOf = (code) =>
    glanceAt(read({ ...MAKERS[3]('Lithium'), interpretation: [{ coding: [{ code }] }] })[0], true)
  const row = { title: 'Sensitive record', flags: [], parties: [] }
  t.same(rowOf('HH'), { ...row, value: 'Please open this soon.' })
  t.same(rowOf('H'), { ...row, value: 'Tap to open it.' })
})

t.test('a hidden entry is counted, and its list is neither named nor called empty', async (t) => {
  const pregnant = {
    coding: [{ system: 'http://snomed.info/sct', code: '77386006' }],
    text: 'Pregnant',
  }
  const resources = resourcesOf([MAKERS[1]('Sertraline'), { ...MAKERS[0](''), code: pregnant }])
  const summary = summarizeChart(resources, { nowMs: NOW_MS })
  t.match(JSON.stringify(shortenSummary(summary)), /Pregnan/)
  const lines = shortenSummary(summary, false, new Set(['00', '01']))
  t.same(lines[0], ['Allergies', '1 sensitive item'])
  t.notMatch(JSON.stringify(lines), /Pregnan|Sertraline/)
})
