// What patients' and clinicians' applications may write, on a running network.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { getLinkedAccounts } from '../../../client/actions/staff/staff-links.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import * as stele from '../../../client/index.ts'
import { isFromPatientsApplication } from '../../../clinical/origin.ts'
import { listSharing, saveFhirClient, stopSharing } from '../../../main/sdk/portal.ts'
import { registerApplication } from '../../helpers/clients/applications.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'
import { newPerson } from '../../portal/apps/scene.ts'
import {
  AMEND,
  bundle,
  byNumber,
  nameOf,
  numbered,
  PATCH,
  posting,
  RESTRICTED,
  subjectOf,
  system,
  tagsOf,
  to,
} from './application-requests.ts'
import { foreignRecordSteps } from './foreign-record-steps.ts'

const LONG = { timeout: 600_000 }

export async function applicationWrites(t, net) {
  const office = net.institution(1).client
  const app = await registerApplication(net, 1, { name: 'Scale' })
  const desk = await registerClient(net, 1, { role: 'physician' })
  const [eva, zoe, nurse] = await Promise.all([
    newPerson(net, 'patient', [1, 2]),
    newPerson(net, 'patient', [1]),
    newPerson(net, 'clinician', [1]),
  ])
  const account = nurse.client.signer().id
  const certify = (attribute, value) =>
    stele.certifyAttribute(office, { account, attribute, value, untilMs: Date.now() + 86_400_000 })
  const direct = (client, rule) =>
    stele.setDirective(client, compileDirective(rule, undefined, Date.now()))
  const share = (client) =>
    direct(client, { effect: 'permit', actors: [{ member: 1 }], purposes: ['TREAT'] })
  await Promise.all([
    certify('role', 'nurse').then(() => certify('licence', 'active')),
    stele.publishDirectory(office, { add: [{ account, name: 'Tove Aalto' }] }),
    ...eva.clients.map(share),
  ])
  const hers = await app.asPatient(eva, 'patient/*.*')
  const nurses = await app.asClinician(nurse, 'user/*.cruds')
  const hospital = {}

  const send = (token, method, path, body) =>
    net.fhir(1, method, path, body, { ...token, ...(method === 'PATCH' && PATCH) })
  const statusOf = async (...request) => (await send(...request)).status
  async function ok(...request) {
    const { status, text, json } = await send(...request)
    assert.ok(status < 300, `${request[1]} ${request[2]}: ${status} ${text}`)
    return json
  }
  const create = (token, resource) => ok(token, 'POST', resource.resourceType, resource)
  const tryCreate = (token, resource) => statusOf(token, 'POST', resource.resourceType, resource)
  const subject = subjectOf(eva)
  let readings = 0
  const weight = (more) => ({
    resourceType: 'Observation',
    status: 'final',
    subject,
    code: { coding: [{ system: 'http://loinc.org', code: '29463-7' }] },
    effectiveDateTime: '2024-05-01T08:00:00Z',
    valueQuantity: { value: 60 + readings++, unit: 'kg' },
    ...more,
  })
  const letter = (words, more) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    subject,
    content: [{ attachment: { contentType: 'text/plain', data: btoa(words) } }],
    ...more,
  })
  const condition = { resourceType: 'Condition', subject, code: { text: 'Sprain' } }

  await t.test("a patient's application adds three types, marked as hers", LONG, async (t) => {
    t.equal(
      app.scopeOf(hers),
      'patient/*.rs patient/DocumentReference.cruds patient/Observation.cruds patient/QuestionnaireResponse.cruds',
    )
    const own = await create(hers, weight({ performer: [{ display: 'Dr Rao' }] }))
    const path = nameOf(own)
    t.same([tagsOf(own), own.performer], [[app.id, 'PATRPT', 'patient-supplied'], [subject]])
    await ok(hers, 'PUT', path, { ...(await ok(hers, 'GET', path)), status: 'amended' })
    const patched = await ok(hers, 'PATCH', path, [...AMEND, { op: 'remove', path: '/meta/tag' }])
    t.match(patched.meta, { versionId: '3', tag: own.meta.tag }, 'it cannot strip the mark')
    t.match((await send(hospital, 'GET', `${path}/_history`)).text, 'by The patient (Scale)')
    t.equal(await statusOf(hospital, 'PUT', path, weight({ id: own.id })), 403, 'nor can others')
    const copy = await create(hospital, weight({ meta: own.meta }))
    t.equal(copy.meta.tag[0].system, 'urn:stele:application:relayed', 'or forge it')
    const forwarded = await create(nurses, weight({ meta: own.meta }))
    t.match(
      forwarded.meta.tag.at(-1),
      { display: 'Tove Aalto' },
      'a forwarded one names its writer',
    )
    await ok(hospital, 'DELETE', path)
    t.equal(await statusOf(hers, 'PUT', path, weight({ id: own.id })), 410)

    const answers = { resourceType: 'QuestionnaireResponse', status: 'completed', subject }
    const uuid = `urn:uuid:${randomUUID()}`
    const score = weight({ derivedFrom: [{ reference: uuid }] })
    const both = bundle(
      'transaction',
      posting(answers, uuid),
      posting(score, `urn:uuid:${randomUUID()}`),
    )
    for (const status of ['201 Created', '200 OK'])
      t.match((await ok(hers, 'POST', '', both)).entry, [
        { response: { status } },
        { response: { status } },
      ])

    const closed = await create(hers, letter('My HIV test was positive.'))
    t.equal(await statusOf(nurses, 'GET', nameOf(closed)), 404, 'its files are labelled')
    await ok(hers, 'PUT', nameOf(closed), letter('Nothing to say.', { id: closed.id }))
    t.equal(await statusOf(nurses, 'GET', nameOf(closed)), 404, 'and it lowers no level')
    t.equal(await tryCreate(hers, condition), 403)
    t.equal(await tryCreate(hers, weight({ note: [{ text: 'a '.repeat(140_000) }] })), 413)
  })

  await t.test("US Core's tag and Provenance are taken, and `d` alone deletes", LONG, async (t) => {
    const meta = {
      tag: [
        { system: 'http://hl7.org/fhir/us/core/CodeSystem/us-core-tags', code: 'patient-supplied' },
      ],
    }
    const forwarded = await create(nurses, weight({ meta }))
    t.ok(isFromPatientsApplication(forwarded))
    t.notOk(isFromPatientsApplication({ ...condition, meta: forwarded.meta }), 'a diagnosis counts')

    const elsewhere = 'https://other.example/Organization/7'
    const provenance = {
      resourceType: 'Provenance',
      id: 'origin',
      target: [{ reference: '#' }],
      recorded: '2024-05-01T08:00:00Z',
      agent: [{ who: subject }, { who: { reference: elsewhere } }],
    }
    const own = await create(hers, weight({ meta, contained: [provenance] }))
    t.same(tagsOf(own), [app.id, 'PATRPT', 'patient-supplied'])
    t.same(own.contained[0].agent, [{ who: subject }, { who: { display: elsewhere } }])

    const writer = await app.asClinician(nurse, 'patient/Observation.write', [eva.ids[0]])
    t.equal(await statusOf(writer, 'PATCH', nameOf(forwarded), AMEND), 403, 'a patch reads')
    t.equal(await statusOf(writer, 'DELETE', nameOf(own)), 404, 'as for an unknown record')
    t.equal(await statusOf(writer, 'DELETE', nameOf(forwarded)), 200)
    t.equal(await statusOf(hospital, 'GET', nameOf(forwarded)), 404)
  })

  await t.test("a clinician's application writes as her, and only here", LONG, async (t) => {
    const own = await create(nurses, condition)
    const { entries } = await stele.listAudit(eva.client)
    t.match(entries[0].details, { who: 'Tove Aalto', device: 'Scale', reason: /^To add/ })
    t.match((await send(hospital, 'GET', `${nameOf(own)}/_history`)).text, 'by Tove Aalto (Scale)')
    await ok(hospital, 'PATCH', nameOf(own), AMEND)
    t.equal(await statusOf(nurses, 'DELETE', nameOf(own)), 403, "it is now the hospital's")
    const others = [subjectOf(zoe), subjectOf(eva, 1), { reference: `Patient/${'7'.repeat(64)}` }]
    for (const token of [hers, nurses]) {
      const answers = await Promise.all(
        others.map((other) => send(token, 'POST', 'Observation', weight({ subject: other }))),
      )
      for (const { status, text } of answers) t.same([status, text], [422, answers[0].text])
      for (const path of [
        '$import',
        '$ingest',
        'Patient/$merge',
        'Patient',
        'Binary',
        'Subscription',
      ])
        t.equal(await statusOf(token, 'POST', path, { resourceType: path }), 403, path)
      t.equal(await statusOf(token, 'POST', '', bundle('document')), 403)
    }
  })

  await t.test('scopes limit the patient, the permission and the content', LONG, async (t) => {
    await share(zoe.client)
    const scope =
      'patient/Observation.cu?code=29463-7 patient/Observation.r patient/Condition.write'
    const token = await app.asClinician(nurse, scope, [eva.ids[0]])
    const own = await create(token, weight())
    const other = await create(nurses, weight({ code: { text: 'Height' } }))
    await ok(token, 'PUT', nameOf(own), weight({ id: own.id }))
    t.equal(await statusOf(token, 'PUT', nameOf(own), { ...other, id: own.id }), 403)
    t.equal(await statusOf(token, 'PUT', nameOf(other), weight({ id: other.id })), 403)
    t.equal(await statusOf(token, 'DELETE', nameOf(own)), 403)
    t.equal(await tryCreate(token, other), 403)
    t.equal(await tryCreate(token, weight({ subject: subjectOf(zoe) })), 422)
    t.equal(await tryCreate(token, condition), 201)
    t.equal(await statusOf(token, 'POST', 'Condition?code=1', condition), 403, 'it cannot search')
  })

  await t.test('a version hides no name, and bodies and patches are bounded', LONG, async (t) => {
    const own = nameOf(
      await create(
        hers,
        weight({ extension: [{ url: 'urn:a', extension: [{ url: 'b', valueCode: 'c' }] }] }),
      ),
    )
    const citing = (version) =>
      tryCreate(hers, weight({ hasMember: [{ reference: `${own}/_history/${version}` }] }))
    for (const version of ['Binary?_id=7', 'Binary%3F_id=7', '7'.repeat(64)])
      t.equal(await citing(version), 403)
    t.equal(await citing(1), 201)
    const doubling = Array.from({ length: 12 }, () => ({
      op: 'copy',
      from: '/extension/0',
      path: '/extension/0/extension/-',
    }))
    t.match((await send(nurses, 'PATCH', own, doubling)).text, 'copies, moves or tests too much')
    t.match(
      (await send(nurses, 'POST', 'Observation', { a: Array(250_000).fill(0) })).text,
      'too many values',
    )

    const reader = await app.asClinician(nurse, 'user/*.rs')
    const batch = bundle('batch', { request: { method: 'GET', url: own } })
    const large = { ...batch, language: 'a'.repeat(2 ** 18) }
    t.equal(await statusOf(reader, 'POST', '', large), 413)
    for (const [sent, status] of [
      [batch, 200],
      [large, 413],
    ]) {
      const body = new Blob([JSON.stringify(sent)]).stream()
      const headers = { ...reader, 'content-type': 'application/fhir+json' }
      const response = await fetch(net.gateway(1).fhir, {
        method: 'POST',
        headers,
        body,
        duplex: 'half',
      })
      t.equal(response.status, status, 'in chunks')
    }
  })

  await t.test('an application cannot keep out what the hospital sends later', LONG, async (t) => {
    const coming = weight(numbered('later'))
    const path = `Observation?${byNumber('later')}`
    const first = await ok(hers, 'POST', path, coming)
    t.equal((await ok(hers, 'POST', path, coming)).id, first.id, 'its own condition matches')
    await ok(nurses, 'DELETE', nameOf(await create(nurses, coming)))
    t.equal(await statusOf(hospital, 'POST', path, coming), 201)
    for (const status of [200, 404]) {
      await ok(hospital, 'DELETE', `${path}&patient=${eva.ids[0]}`)
      t.equal(
        await statusOf(hers, 'GET', nameOf(first)),
        status,
        'the hospital withdraws its own first',
      )
    }
  })

  await t.test('an application finds its own record that it cannot read', LONG, async (t) => {
    const closed = (value) => weight({ meta: RESTRICTED, ...numbered(value) })
    const path = `Observation?${byNumber('private')}`
    const other = await create(hospital, closed('private'))
    const own = await ok(hers, 'POST', path, closed('private'))
    const ofNurse = await ok(nurses, 'POST', path, closed('private'))
    t.equal(await statusOf(hers, 'GET', nameOf(own)), 404)
    for (const url of [path, `Observation?identifier=private&patient=${subject.reference}`]) {
      const { status, json, text } = await send(hers, 'POST', url, closed('private'))
      t.same([status, json.resourceType], [200, 'OperationOutcome'], 'without its content')
      t.match(text, `unchanged: ${nameOf(own)}`)
    }
    t.equal(await statusOf(hers, 'PATCH', path, AMEND), 404)
    await ok(hers, 'DELETE', `${path}&status=cancelled`)
    t.match(await ok(hers, 'PUT', path, closed('renamed')), {
      id: own.id,
      meta: { versionId: '2' },
    })
    await ok(hers, 'DELETE', path)

    const twin = await create(hers, closed('renamed'))
    const renamed = `Observation?${byNumber('renamed')}`
    t.equal(await statusOf(hers, 'DELETE', renamed), 412, 'neither deletion above matched')
    for (const each of [other, ofNurse]) t.equal(await statusOf(hers, 'DELETE', nameOf(each)), 404)
    const narrow = await app.asClinician(nurse, 'user/Observation.rd?code=29463-7')
    t.equal(await statusOf(narrow, 'DELETE', nameOf(ofNurse)), 403, 'a query needs the content')
    await ok(hers, 'DELETE', nameOf(own))
    await ok(hers, 'DELETE', renamed)
    await ok(nurses, 'DELETE', `${path}&patient=${eva.ids[0]}`)
    for (const [token, { id }] of [
      [hers, own],
      [hers, twin],
      [nurses, ofNurse],
    ])
      t.equal(await statusOf(token, 'PUT', `Observation/${id}`, weight({ id })), 410)
    const identifier = Array.from({ length: 32 }, (_, at) => ({ system, value: `${at}` }))
    t.equal(await tryCreate(hers, weight({ identifier })), 413, 'each takes room on the ledger')
  })

  await t.test('an order shows who wrote it', LONG, async (t) => {
    const MARK = 'Unconfirmed order, written by Tove Aalto'
    const order = {
      status: 'active',
      intent: 'order',
      subject,
      requester: { display: 'Dr Imre Toth' },
    }
    const drug = {
      resourceType: 'MedicationRequest',
      ...order,
      medicationCodeableConcept: { text: 'Oxycodone' },
    }
    const dnr = {
      resourceType: 'ServiceRequest',
      ...order,
      code: { text: 'Not for resuscitation' },
    }
    const forged = {
      tag: [{ system: 'urn:stele:writer', code: 'physician', display: 'Imre Toth' }],
    }
    const strip = [...AMEND, { op: 'remove', path: '/meta/tag' }]
    const own = await create(nurses, { ...drug, meta: forged })
    const path = nameOf(own)
    const updated = await ok(nurses, 'PUT', path, { ...own, priority: 'stat' })
    for (const each of [own, updated, await ok(nurses, 'PATCH', path, strip)]) {
      t.same(tagsOf(each), [app.id, 'clinician', 'unconfirmed-order'])
      t.same(each.requester, { display: 'Tove Aalto' })
      t.same(each.extension, [
        { url: 'urn:stele:claimed:requester', valueReference: order.requester },
      ])
    }
    await ok(hospital, 'PATCH', path, [{ op: 'remove', path: '/priority' }])
    t.equal(await statusOf(hospital, 'PATCH', path, strip), 403, 'a system cannot strip the mark')
    await ok(nurses, 'POST', '', bundle('transaction', posting(dnr)))
    const summary = await ok(hospital, 'GET', `${subject.reference}/$summary`)
    for (const name of ['Oxycodone', 'Not for resuscitation'])
      t.match(JSON.stringify(summary.entry[0]), new RegExp(`${name}[^<]*${MARK}`))

    const linked = await getLinkedAccounts(office, account)
    const standIn = linked
      .map((each) => stele.toHex(each.account))
      .find((id) => id !== stele.toHex(account))
    const listed = await create(hospital, {
      resourceType: 'Practitioner',
      name: [{ given: ['Tove'], family: 'Aalto' }],
    })
    for (const requester of [{ reference: `Practitioner/${standIn}` }, to(listed)]) {
      const proposal = await create(nurses, { ...drug, intent: 'proposal', requester })
      t.same(
        [tagsOf(proposal), proposal.requester.reference],
        [[app.id, 'clinician'], requester.reference],
      )
    }
    const relayed = await create(hospital, { ...drug, meta: forged })
    t.same(relayed.requester, order.requester, "a feed passes on a physician's order")
    t.same(
      relayed.meta.tag.map((tag) => tag.system),
      ['urn:stele:writer:relayed'],
    )
  })

  await foreignRecordSteps(t, {
    desk,
    eva,
    hers,
    nurses,
    hospital,
    send,
    ok,
    create,
    subject,
    weight,
    letter,
  })

  await t.test(
    'writing needs the registration and the approval, and ends with them',
    LONG,
    async (t) => {
      const at = { member: 1, portal: net.gateway(1).portal }
      const allow = (mayWrite, revision, more) =>
        saveFhirClient(office, at, { settings: { ...app.settings, mayWrite, ...more }, revision })
      await allow(false, 1)
      t.equal(await tryCreate(hers, weight()), 403)
      const reader = await app.asClinician(nurse, 'offline_access user/*.*')
      await allow(true, 2)
      await t.rejects(app.refresh(reader, 'user/Observation.c'), /invalid_scope/)
      const refreshed = await app.refresh(reader)
      t.equal(await statusOf(refreshed, 'POST', '', bundle('transaction', posting(weight()))), 403)

      async function* slowly() {
        yield Buffer.from(' ')
        await ok(nurses, 'GET', `Condition?patient=${eva.ids[0]}`)
        await allow(true, 3, { scopes: 'patient/*.cruds user/Observation.c' })
        yield Buffer.from(JSON.stringify(condition))
      }
      const headers = { ...nurses, 'content-type': 'application/fhir+json' }
      const upload = { method: 'POST', headers, body: slowly(), duplex: 'half' }
      const { status } = await fetch(`${net.gateway(1).fhir}/Condition`, upload)
      t.ok([401, 403].includes(status), 'the scope ended during the upload')

      await direct(eva.client, { effect: 'deny', actors: [{ account }] })
      t.equal(await tryCreate(nurses, weight()), 422, 'a refusal of the clinician')
      await stele.decertifyAttribute(office, { account, attribute: 'licence' })
      t.match(
        (await send(nurses, 'POST', 'Observation', weight({ subject: subjectOf(zoe) }))).text,
        'no active licence',
      )
      const { groups } = await listSharing(eva)
      for (const group of groups) await stopSharing(eva, group)
      t.equal(await tryCreate(hers, weight()), 401)
    },
  )

  // Later tests of this network list the patients who share with the institution.
  for (const group of (await listSharing(zoe)).groups) await stopSharing(zoe, group)
  await Promise.all([app.remove(), desk.remove()])
}
