// Creates, updates and transactions. Each case has its own patients, so the cases can run together.
import { randomBytes, randomUUID } from 'node:crypto'
import { revokeConsent, setDirective, withdrawRecords } from '../../../client/actions/all.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { instanceOf } from '../../../institution/charts/resource-entry.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { eventually } from '../../helpers/dev.ts'
import {
  bundle,
  condition,
  diagnosis,
  HIV,
  idsOf,
  mrn,
  MRN,
  observation,
  patient,
  post,
  procedure,
  statuses,
  urn,
} from './fhir-write-scene.ts'

/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })

export function createAndUpdateSteps(t, scene) {
  const { net, client, door, send, create, newPatient } = scene
  const { versionsIn, newest, accountsWith, recordPut } = scene

  t.test('create and update', long(), async (t) => {
    const { made, account, me } = await newPatient()
    const same = await send('POST', 'Patient', { ...made, id: undefined })
    t.match(same, { status: 200, json: { id: account, meta: made.meta } }, 'the same patient again')
    const twin = await send('POST', 'Patient', { ...made, birthDate: '1999-09-09' })
    t.equal(twin.status, 409)
    t.match(diagnosis(twin), /birthDate/)
    t.notMatch(twin.text, new RegExp(`${account}|1980|1999`))

    const code = { system: 'https://hospital.example/lab', code: randomUUID() }
    const text = JSON.stringify(
      observation(me, { code: { coding: [code] }, valueQuantity: { value: 7 } }),
    )
    const first = await send('POST', 'Observation', text.replace(':7}', ':1.50}'))
    const path = `Observation/${first.json.id}`
    t.equal(first.status, 201)
    t.equal(first.headers.get('location'), `${net.gateway(1).fhir}/${path}/_history/1`)
    const read = await send('GET', path)
    t.match(read.text, '"value":1.50')
    // On a slow machine the index may be late, but then the answer must say so.
    const found = await eventually(
      () => send('GET', `Observation?code=${code.system}|${code.code}`),
      ({ text: answer }) => !answer.includes('may not be indexed yet'),
    )
    t.match(found.json.entry, [{ resource: { id: first.json.id } }], 'searchable at once')

    const put = (body, headers) => send('PUT', path, body, headers)
    t.equal((await put(read.text)).headers.get('etag'), 'W/"1"', 'unchanged content')
    const amended = { ...read.json, status: 'amended' }
    t.equal((await put(amended, { 'if-match': 'W/"2"' })).status, 412)
    const rivals = await Promise.all(
      ['amended', 'corrected'].map((status) =>
        put({ ...amended, status }, { 'if-match': 'W/"1"' }),
      ),
    )
    t.same(rivals.map(({ status }) => status).sort(), [200, 412], 'no update is lost')
    const closed = await put({ ...amended, code: HIV }, { prefer: 'return=minimal' })
    t.same([closed.text, closed.headers.get('etag')], ['', 'W/"3"'])
    const back = await put(read.text, { prefer: 'return=OperationOutcome' })
    t.match(diagnosis(back), /^updated: .*_history\/4$/, 'earlier content becomes current again')

    const many = await Promise.all([1, 2, 3].map(() => create(observation(me))))
    t.equal(new Set(many.map(({ id }) => id)).size, 3, 'concurrent creates')
    const other = await newPatient()
    t.equal((await put({ ...amended, subject: { reference: other.me } })).status, 422, 'no move')
    const wrongType = condition(me, { id: first.json.id })
    t.equal((await send('PUT', `Condition/${first.json.id}`, wrongType)).status, 422)

    const records = [fromHex(many[0].id)]
    await withdrawRecords(client, {
      subject: fromHex(account),
      records,
      reason: 'entered-in-error',
    })
    t.equal((await send('PUT', `Observation/${many[0].id}`, many[0])).status, 410)
  })

  t.test('a bundle that is sent again does not undo a later update', long(), async (t) => {
    const url = urn()
    const sent = bundle([post(patient(), url), post(observation(url, { valueInteger: 60 }))])
    const [account, id] = idsOf(await send('POST', '', sent))
    for (const [path, change] of [
      [`Observation/${id}`, { status: 'amended', valueInteger: 70 }],
      [`Patient/${account}`, { gender: 'female' }],
    ]) {
      const { json } = await send('GET', path)
      await send('PUT', path, { ...json, ...change })
      t.same(statuses(await send('POST', '', sent)), [200, 200])
      t.has((await send('GET', path)).json, { ...change, meta: { versionId: '2' } })
    }
  })

  t.test('ids that the client chooses, and conditions', long(), async (t) => {
    const id = `p-${randomBytes(6).toString('hex')}`
    const visit = mrn()
    const person = patient({ id })
    t.match(await send('PUT', `Patient/${id}`, person), { status: 201, json: { id } })
    const me = `Patient/${id}`
    const own = observation(me, { id, identifier: visit })
    t.match(await send('PUT', `Observation/${id}`, own), { status: 201, json: own })
    t.match((await send('GET', `Observation/${id}`)).json, own)

    const query = `identifier=${MRN}|${visit[0].value}`
    const body = observation(me, { identifier: visit, status: 'amended' })
    const kept = await send('POST', 'Observation', body, { 'if-none-exist': query })
    t.match(kept, { status: 200, json: { id, status: 'final' } })
    const updated = await send('PUT', `Observation?${query}`, body)
    t.match(updated, { status: 200, json: { id, meta: { versionId: '2' } } })
    t.equal((await send('PUT', 'Observation?identifier=', body)).status, 400)

    const fresh = mrn()
    const header = { 'if-none-exist': `identifier=${MRN}|${fresh[0].value}` }
    const once = () => send('POST', 'Observation', observation(me, { identifier: fresh }), header)
    t.same((await Promise.all([once(), once()])).map(({ status }) => status).sort(), [200, 201])
    const several = await send('PUT', 'Observation?code=8867-4', body)
    t.equal(several.status, 412)

    const npi = mrn()
    const unknown = mrn()
    const doctor = await create({ resourceType: 'Practitioner', identifier: npi })
    const again = { resourceType: 'Practitioner', identifier: [...mrn(), ...npi] }
    t.match(await send('POST', 'Practitioner', again), { status: 200, json: { id: doctor.id } })
    const by = (type, [{ value }]) => `${type}?identifier=${MRN}|${value}`
    const entries = [
      post(
        observation(by('Patient', person.identifier), {
          performer: [npi, unknown].map((each) => ({ reference: by('Practitioner', each) })),
          derivedFrom: [{ reference: by('Observation', visit) }],
        }),
      ),
      { request: { method: 'GET', url: me } },
    ]
    const { json } = await send('POST', '', bundle(entries), { prefer: 'return=representation' })
    t.has(json.entry[0].resource, {
      subject: { reference: me },
      derivedFrom: [{ reference: `Observation/${id}` }],
    })
    t.same(json.entry[0].resource.performer, [
      { reference: `Practitioner/${doctor.id}` },
      { type: 'Practitioner', identifier: unknown[0] },
    ])
    t.match(json.entry[0].response.outcome.issue[1], { severity: 'warning' })
    t.equal(json.entry[1].resource.id, id)
  })

  t.test('labels follow references, however the target was stored', long(), async (t) => {
    const { made, account, me } = await newPatient()
    const records = await recordPut(t, account, [
      { ...made, id: 'p', meta: undefined },
      condition('Patient/p', { id: 'hiv' }),
      observation('Patient/p', { id: 'pulse' }),
    ])
    const levelAfter = async (resource) =>
      levelOf(await newest(account, (await create(resource)).id))
    t.equal(await levelAfter(procedure(me, `Condition/${records.hiv}`)), 'V', 'from record put')
    t.equal(await levelAfter(procedure(me, `Observation/${records.pulse}`)), 'N')
    const alias = randomBytes(6).toString('hex')
    const early = await create(procedure(me, `Condition/${alias}`))
    await send('PUT', `Condition/${alias}`, condition(me, { id: alias }))
    t.equal(levelOf(await newest(account, early.id)), 'V', 'a closed resource that comes last')
    t.equal(await levelAfter(procedure(me, `Condition/${alias}`)), 'V', 'by alias')

    const pulse = observation(me, { id: records.pulse, status: 'amended' })
    const updated = await send('PUT', `Observation/${records.pulse}`, pulse)
    t.equal(updated.headers.get('etag'), 'W/"2"')
    const tags = createTagDictionary(await door.tagKey(fromHex(account)))
    const wanted = toHex(tags.tagOf(instanceOf('Observation/pulse')))
    t.ok(
      tagsOf(await newest(account, records.pulse))
        .map(toHex)
        .includes(wanted),
      'instance tag',
    )
    const exported = await recordPut(t, account, [{ ...pulse, status: 'corrected' }])
    t.same(exported, { [records.pulse]: records.pulse }, 'record put knows a record id')
  })

  t.test('a transaction is stored whole or not at all', long(), async (t) => {
    const { account, me } = await newPatient()
    const newcomer = patient()
    const url = urn()
    const drug = urn()
    const request = (reference) => ({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      subject: { reference },
      medicationReference: { reference: drug },
    })
    const good = [
      post(newcomer, url),
      post(request(url)),
      post(request(me)),
      post({ resourceType: 'Medication', code: { text: 'Paracetamol' } }, drug),
    ]
    const bad = [
      [422, post(observation(me, { status: 'done' }))],
      [422, post(observation(`Patient/${'0'.repeat(64)}`))],
      [422, post(observation(url, { encounter: { reference: 'Encounter?identifier=a|b' } }))],
      [405, { request: { method: 'DELETE', url: me } }],
    ]
    for (const [status, last] of bad) {
      const answer = await send('POST', '', bundle([...good, last]))
      t.equal(answer.status, status, diagnosis(answer))
      t.match(answer.json.issue[0].expression[0], /^Bundle\.entry\[4\]/)
    }
    t.same([(await versionsIn(account)).length, await accountsWith(newcomer.identifier)], [1, []])

    const answer = await send('POST', '', bundle(good))
    t.same(statuses(answer), [201, 201, 201, 201])
    const counts = await Promise.all([account, idsOf(answer)[0]].map(versionsIn))
    t.same(
      counts.map(({ length }) => length),
      [3, 3],
      'each patient has the Medication',
    )

    const broken = urn()
    const batch = [
      post(observation(me)),
      post(condition(me, { onsetDateTime: 'soon' }), broken),
      post(procedure(me, broken)),
      { request: { method: 'GET', url: `Patient/${'0'.repeat(64)}` } },
    ]
    t.same(statuses(await send('POST', '', bundle(batch, 'batch'))), [201, 422, 422, 404])
  })

  t.test('what a patient forbids to collect refuses the transaction', long(), async (t) => {
    const ben = await net.person('ben')
    const tags = createTagDictionary(await door.tagKey(ben.id))
    const code = { system: 'https://hospital.example/lab', code: randomUUID() }
    const rule = { effect: 'deny', actions: ['collect'], codes: [code] }
    const { consent } = await setDirective(ben.client, compileDirective(rule, tags, Date.now()))
    t.teardown(() => revokeConsent(ben.client, consent))
    const newcomer = patient()
    const me = `Patient/${toHex(ben.id)}`
    const before = (await versionsIn(toHex(ben.id))).length
    const entries = [newcomer, observation(me), observation(me, { code: { coding: [code] } })]
    const answer = await send('POST', '', bundle(entries.map((each) => post(each))))
    t.match(answer, { status: 403, json: { issue: [{ expression: ['Bundle.entry[2]'] }] } })
    t.equal((await versionsIn(toHex(ben.id))).length, before)
    t.same(await accountsWith(newcomer.identifier), [])
  })
}
