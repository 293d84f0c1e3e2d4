// Goal: what was closed stays out in whichever form it comes again, and nothing else does.
import * as fc from 'fast-check'
import t from 'tap'
import { NO_IDENTITY, toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import {
  blocksOf,
  fingerprintKeyIn,
  fitsClaim,
} from '../../custodian-api/patients/tombstone-blocks.ts'
import {
  inStoringOrder,
  keyBlockOf,
  openBlocks,
  sealBlocks,
} from '../../custodian-api/patients/tombstone-blocks.ts'
import { resourcesOf } from '../../institution/enrolment/claim.ts'
import { ageRelativeTo } from '../../institution/tombstones/arrival.ts'
import { isErasedPerson } from '../../institution/tombstones/consult.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { announcingChanges, undoingChange } from '../../primitives/calls/charts/announcements.ts'
import { adt, at } from '../helpers/inputs/feed-messages.ts'
import {
  AFTER,
  BEFORE,
  CLOSED,
  coded,
  erasure,
  factOf,
  fresh,
  KINDS,
  newWorld,
  withdrawal,
} from '../helpers/worlds/closed-charts.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)

const DISGUISES = {
  'another id': (fact) => ({ ...fact, id: 'other' }),
  'no id': (fact) => ({ ...fact, id: undefined }),
  'an old stamp': (fact) => ({ ...fact, meta: { lastUpdated: BEFORE } }),
  'a new stamp': (fact, { isOld }) => (isOld ? fact : { ...fact, meta: { lastUpdated: AFTER } }),
  'other references': (fact) => ({
    ...fact,
    subject: { reference: 'Patient/2' },
    encounter: { reference: 'Encounter/9' },
  }),
  'another order': (fact) => Object.fromEntries(Object.entries(fact).reverse()),
  'other content': (fact, { isNumbered }) => (isNumbered ? { ...fact, language: 'es' } : fact),
}

await t.test('a closed fact stays out in every disguise, and new care goes in', async (t) => {
  const cases = fc.record({
    type: fc.constantFrom(...Object.keys(KINDS)),
    date: fc.constantFrom(undefined, '2024', '2024-03-01', BEFORE, '2025-06-01'),
    closing: fc.constantFrom('erased', 'withdrawn', 'waiting', 'everything'),
    disguises: fc.subarray(Object.keys(DISGUISES)),
    sender: fc.constantFrom('ward', 'laboratory'),
    isNumbered: fc.boolean(),
    isOld: fc.boolean(),
    isMerged: fc.boolean(),
  })
  const faults = []
  for (const each of await fc.sample(cases, { seed: SEED, numRuns: 250 })) {
    const { type, date, closing, disguises, sender, isNumbered, isOld, isMerged } = each
    const world = newWorld()
    const first = world.newChart()
    const fact = factOf(type, 'fact', date, isNumbered)
    const { records } = await world.send(first, [fact], { isOld })
    const id = fresh()
    if (closing === 'everything') world.eraseAll(first)
    else if (closing === 'waiting') world.close(first, announcingChanges(id, records), id)
    else
      world.close(
        first,
        [closing === 'erased' ? erasure(records) : withdrawal(records, 'wrong-patient')],
        id,
      )
    const chart = isMerged || closing === 'everything' ? world.newChart() : first
    if (isMerged) chart.merged = [chart, first].map(({ subject }) => toHex(subject))
    const expect = async (what, to, resource, state = '') => {
      const { closed } = await world.send(to, [resource], { sender })
      if (closed.join() !== state) faults.push(`${what}: ${JSON.stringify(each)}`)
    }

    const again = disguises.reduce((sum, name) => DISGUISES[name](sum, each), fact)
    // A later version of the very same record counts as a correction.
    const isSameRecord = chart === first && sender === 'ward'
    const resend =
      isSameRecord && again.meta?.lastUpdated === AFTER ? { ...again, id: 'other' } : again
    await expect('the resend', chart, resend, closing === 'withdrawn' ? 'withdrawn' : 'erased')
    await expect('the same care later', chart, { ...factOf(type, 'fact', AFTER), id: 'later' })
    if (closing === 'everything')
      await expect('other old data', chart, factOf(type, 'past', BEFORE), 'erased')
    else await expect('another fact', chart, factOf(type, 'sibling', date, isNumbered))
    if (closing === 'withdrawn') await expect('the right patient', world.newChart(), fact)
    if (closing !== 'withdrawn' && closing !== 'waiting') continue
    const undo = fresh()
    world.append(first, undoingChange(undo, [id]), undo)
    await expect('after the undo', chart, resend)
  }
  t.same(faults.slice(0, 5), [])
})

await t.test(
  'a correction may follow a withdrawal, and an order number bars no other test',
  async (t) => {
    const { newChart, send, close } = newWorld()
    const chart = newChart()
    const fact = factOf('Observation', 'a', BEFORE, true)
    close(chart, [withdrawal((await send(chart, [fact])).records, 'entered-in-error')])
    t.same((await send(chart, [{ ...fact, id: 'b' }])).closed, ['withdrawn'])
    t.same((await send(chart, [{ ...fact, id: 'b', valueQuantity: { value: 5 } }])).closed, [])
    close(chart, [erasure((await send(chart, [{ ...fact, id: 'c', code: coded('c') }])).records)])
    t.same((await send(chart, [{ ...fact, id: 'd', code: coded('d') }])).closed, [])
  },
)

await t.test('a withdrawn result gives way to its final or corrected form', async (t) => {
  const statuses = ['preliminary', 'final', 'corrected']
  for (const reason of ['deleted-at-source', 'entered-in-error', 'wrong-patient', undefined]) {
    for (const [rank, status] of statuses.entries()) {
      const { newChart, send, close } = newWorld()
      const chart = newChart()
      const fact = { ...factOf('Observation', 'a', BEFORE), status }
      const { records } = await send(chart, [fact])
      close(chart, [reason ? withdrawal(records, reason) : erasure(records)])
      const { closed } = await send(
        chart,
        statuses.map((each) => ({ ...fact, id: each, status: each })),
      )
      const isForGood = reason === undefined || reason === 'wrong-patient'
      t.equal(closed.length, isForGood ? 3 : rank + 1, `${status}, ${reason ?? 'erased'}`)
    }
  }
})

await t.test('a deleted letter can be filed again with the right file', async (t) => {
  const { newChart, send, close } = newWorld()
  const chart = newChart()
  const letter = (id, data) => [
    {
      ...factOf('DocumentReference', 'letter', BEFORE),
      id,
      content: [{ attachment: { url: `Binary/${id}` } }],
    },
    { resourceType: 'Binary', id, contentType: 'text/plain', data },
  ]
  const [document] = (await send(chart, letter('a', 'AAAA'))).records
  close(chart, [withdrawal([document], 'deleted-at-source')])
  t.same((await send(chart, letter('b', 'AAAA'))).closed, ['withdrawn', 'withdrawn'])
  t.same((await send(chart, letter('c', 'BBBB'))).closed, [])
})

await t.test("erasing an order's first result bars none of its other tests", async (t) => {
  const { newChart, send, close } = newWorld()
  const chart = newChart()
  const fact = factOf('Observation', 'a', BEFORE, true)
  close(chart, [erasure((await send(chart, [fact])).records)])
  t.same((await send(chart, [{ ...fact, id: 'b', code: coded('b') }])).closed, [])
})

await t.test('an admission on the day of the erasure needs no time of day', async (t) => {
  const { newChart, send, eraseAll } = newWorld()
  const visit = (value) => ({
    resourceType: 'Encounter',
    identifier: [{ system: 'urn:oid:2.999', value }],
    class: { code: 'EMER' },
    period: { start: CLOSED.slice(0, 10) },
  })
  const chart = newChart()
  await send(chart, [visit('morning')])
  eraseAll(chart)
  t.same((await send(newChart(), [visit('morning')])).closed, ['erased'])
  t.same((await send(newChart(), [visit('evening')])).closed, [])
  const eveningMs = Date.parse('2025-06-01T18:00:00-07:00')
  t.equal(ageRelativeTo('2025-06-01', eveningMs), 'around', 'also when that day has ended in UTC')
  t.equal(ageRelativeTo('2025-05-31', eveningMs), 'before')
})

await t.test('a drug stays out with its prescription, and comes with a new one', async (t) => {
  const { newChart, send, eraseAll } = newWorld()
  const prescribed = (authoredOn) => [
    { resourceType: 'Medication', id: 'drug', code: coded('drug') },
    {
      resourceType: 'MedicationRequest',
      id: 'rx',
      authoredOn,
      medicationReference: { reference: 'Medication/drug' },
    },
  ]
  const first = newChart()
  await send(first, prescribed(BEFORE))
  eraseAll(first)
  t.same((await send(newChart(), prescribed(BEFORE))).closed, ['erased', 'erased'])
  t.same((await send(newChart(), prescribed(AFTER))).closed, [])
})

await t.test(
  'a new visit number enrols her, although the message repeats her allergy',
  async (t) => {
    const { parts, newChart, send, eraseAll } = newWorld()
    const admission = (visit, time) => {
      const message = adt('A04', 1, { 19: visit }, 'AL1|1|DA|PCN^Penicillin').replace(at(1), time)
      return resourcesOf(convertMessage(utf8Bytes(message)).conversions[0])
    }
    const chart = newChart()
    await send(chart, admission('V1', '202403010900'))
    eraseAll(chart)
    const staysOut = (visit, time) =>
      isErasedPerson(parts, NO_IDENTITY, () => admission(visit, time))
    t.equal(await staysOut('V2', '202507010900'), false)
    t.equal(await staysOut('V1', '202507010900'), true, 'the erased visit, stamped anew')
    t.equal(await staysOut('V0', '202401010900'), true, 'an earlier visit')
  },
)

await t.test('only new care enrols an erased person', async (t) => {
  const { parts, newChart, send, eraseAll } = newWorld()
  const chart = newChart()
  const known = factOf('Condition', 'known')
  await send(chart, [known])
  eraseAll(chart)
  const stamped = { resourceType: 'Patient', meta: { lastUpdated: AFTER } }
  for (const [name, resources, staysOut] of [
    ['a bare Patient', [{ resourceType: 'Patient' }], true],
    ['a new registration', [stamped], false],
    ['old data in a new export', [stamped, known], true],
    ['undated data beside erased data', [known, factOf('Condition', 'new')], true],
    ['undated data alone', [factOf('Condition', 'new')], false],
    ['dated care beside erased data', [known, factOf('Condition', 'new', AFTER)], false],
    [
      'care in the minute of the erasure',
      [factOf('Condition', 'new', '2025-06-01T12:00:00Z')],
      false,
    ],
  ])
    t.equal(await isErasedPerson(parts, NO_IDENTITY, () => resources), staysOut, name)
})

await t.test(
  'a resend enrols nobody, although its links differ from the stored ones',
  async (t) => {
    const citing = {
      drug: (id, authoredOn) => [
        { resourceType: 'Medication', id, code: coded('drug') },
        {
          resourceType: 'MedicationRequest',
          authoredOn,
          medicationReference: { reference: `Medication/${id}` },
        },
      ],
      file: (id, effectiveDateTime) => [
        { resourceType: 'Binary', id, data: 'AA==' },
        {
          resourceType: 'DiagnosticReport',
          effectiveDateTime,
          presentedForm: [{ url: `Binary/${id}` }],
        },
      ],
    }
    for (const [name, exportOf] of Object.entries(citing))
      for (const date of [undefined, BEFORE, CLOSED.slice(0, 10), '2025', '2150-03-01']) {
        const { parts, newChart, send, eraseAll } = newWorld()
        const chart = newChart()
        await send(chart, exportOf('rewritten', date))
        eraseAll(chart)
        const staysOut = (at) => isErasedPerson(parts, NO_IDENTITY, () => exportOf('sent', at))
        t.same([await staysOut(date), await staysOut(AFTER)], [true, false], `${name}, ${date}`)
      }
  },
)

await t.test(
  'a tombstone fits its person, and no relative or later holder of her number',
  async (t) => {
    const insurance = { system: 'urn:insurer', value: 'family-1' }
    const person = (value, name, born) =>
      toIdentity({
        identifiers: [{ system: 'urn:oid:2.999', value }, insurance],
        names: [name],
        birthDates: [born],
      })
    const institutionKey = fresh()
    const account = fresh()
    const blocks = blocksOf(person('A1', 'Ana Lima', '1980-02-03'))
    t.equal(fingerprintKeyIn(blocks), undefined, 'a backup copy allows no guess at her records')
    const sealed = sealBlocks(institutionKey, account, blocks)
    const opened = new Set(openBlocks([institutionKey], account, sealed))
    for (const [fits, ...details] of [
      [true, 'a1', 'Ana Souza', '1980-02-03'],
      [true, 'A1', '', ''],
      [true, 'A2', 'LIMA, Ana', '1980-02-03'],
      [false, 'A2', 'Eva Lima', '1980-02-03'],
      [false, 'A1', 'Ben Okafor', '1975-01-01'],
    ])
      t.equal(fitsClaim(opened, person(...details)), fits, details.join())
    const elsewhere = sealBlocks(institutionKey, fresh(), blocks)
    t.equal(
      new Set([...sealed, ...elsewhere].map(toHex)).size,
      2 * blocks.length,
      'no tag links two accounts',
    )
  },
)

t.test(
  'a bare statement can be made again after a deletion, but not after an erasure',
  async (t) => {
    const allergy = { ...factOf('AllergyIntolerance', 'latex'), id: undefined }
    const closings = [(records) => withdrawal(records, 'deleted-at-source'), erasure]
    const outcomes = []
    for (const closing of closings) {
      const { newChart, send, close } = newWorld()
      const chart = newChart()
      close(chart, [closing((await send(chart, [{ ...allergy, id: 'first' }])).records)])
      outcomes.push((await send(chart, [{ ...allergy, id: 'second' }])).closed)
    }
    t.same(outcomes, [[], ['erased']])
  },
)

t.test('a date that was shifted into the future is no sign of new care', async (t) => {
  const fact = factOf('MedicationRequest', 'heparin', '2182-01-08T09:00:00Z', true)
  const reworded = { ...fact, id: 'other', status: 'completed' }
  const { newChart, send, close, eraseAll } = newWorld()
  const chart = newChart()
  close(chart, [erasure((await send(chart, [fact])).records)])
  t.same((await send(chart, [reworded])).closed, ['erased'])
  eraseAll(chart)
  t.same((await send(newChart(), [reworded])).closed, ['erased'])
})

await t.test('a fingerprint key is stored last, and no other tag passes for it', async (t) => {
  const [first, successor, account] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte))
  const [key, wrong] = [first, successor].map(keyBlockOf)
  const levels = Array.from({ length: 1_500 }, (_, at) => `0010${`${at}`.padStart(28, '0')}`)
  const sealed = sealBlocks(first, account, inStoringOrder([key, ...levels]))
  const lookalike = sealBlocks(successor, account, [wrong])
  const keyIn = (keys, ...tags) => fingerprintKeyIn(openBlocks(keys, account, tags.flat()))
  const expected = fingerprintKeyIn([key])
  t.same(keyIn([successor, first], lookalike, sealed), expected)
  t.equal(keyIn([successor], lookalike, sealed), undefined)
  t.equal(keyIn([successor], lookalike, sealed.slice(0, 9)), undefined)
  t.equal(keyIn([successor, first], lookalike, sealed.slice(0, -1)), undefined, 'a part has no key')
  const hashes = sealBlocks(first, account, [`0001${'7'.repeat(28)}`])
  for (const keeper of [first, successor])
    for (const rest of [hashes, []])
      t.same(
        keyIn([successor, first], rest, sealBlocks(keeper, account, [key])),
        expected,
        'as released',
      )
})
