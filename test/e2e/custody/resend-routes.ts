// Writes a record by each route into a hospital, and sends it again after it was lost.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromHex } from '../../../primitives/bytes.ts'
import { adt, order, oru, problem, result, summary } from '../../helpers/inputs/feed-messages.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'

export const SYSTEM = 'urn:oid:2.16.840.1.113883.19.5'

const observation = (id, value, more) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Calcium' },
  subject: { reference: `Patient/${id}` },
  valueQuantity: { value },
  ...more,
})
export const person = (number) => ({
  resourceType: 'Patient',
  identifier: [{ system: SYSTEM, value: number }],
})

export function createResendRoutes({ net, folder, stele, losses, send }) {
  const ingest = (text, number, type) =>
    send('POST', '$ingest', text.replace('B-100', number), { 'content-type': type })

  /** Each sends step 1, which survives, or step 2, which is lost. `number` is a UUID. */
  const ROUTES = {
    create: ({ id }, step) => send('POST', 'Observation', observation(id, step)),
    put: ({ id, number }, step) =>
      send('PUT', `Observation/${number}`, observation(id, step, { id: number })),
    conditional({ id }, step) {
      const resource = observation(id, step, { identifier: [{ system: SYSTEM, value: `${step}` }] })
      const request = {
        method: 'POST',
        url: 'Observation',
        ifNoneExist: `identifier=${SYSTEM}|${step}`,
      }
      const entry = [{ fullUrl: `urn:uuid:${randomUUID()}`, resource, request }]
      return send('POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
    },
    patient: ({ id, number }, step) =>
      send('PUT', `Patient/${id}`, { ...person(number), id, multipleBirthInteger: step }),
    import: ({ id, number }, step) =>
      send('POST', '$import', observation(id, step, { id: number }), {
        'content-type': 'application/fhir+ndjson',
      }),
    ingest: ({ number }, step) =>
      ingest(
        oru(step + 1, order('F'), result(`${step}`, step === 1 ? 'F' : 'C')),
        number,
        'x-application/hl7-v2+er7',
      ),
    async mllp({ number }, step) {
      // The discharge does not repeat the time of the admission.
      const message = step === 1 ? adt('A01', 1, { 44: '202403010100+0100' }) : adt('A03', 5)
      const [{ code, text }] = await exchange(
        net.mllpPort,
        framed(message.replace('B-100', number)),
      )
      assert.equal(code, 'AA', text)
    },
    ccda: ({ number }, step) =>
      ingest(
        summary(step, problem('38341003', step === 1 ? '' : '20240201')),
        number,
        'application/xml',
      ),
    file({ id, number }, step) {
      const path = join(folder, `${number}.json`)
      writeFileSync(path, JSON.stringify(observation(id, step, { id: number })))
      return stele('record', 'put', '--subject', id, '--fhir', path)
    },
  }

  /** A chart's resources without what a new version changes, and the warnings of the answer. */
  async function contentOf({ id }) {
    const all = (await send('GET', `Patient/${id}/$everything`)).entry.map(
      ({ resource }) => resource,
    )
    return {
      resources: all
        .filter(({ issue }) => !issue)
        .map((each) => JSON.stringify({ ...each, id: undefined, meta: undefined }))
        .sort(),
      warnings: all.flatMap(({ issue = [] }) => issue.map(({ diagnostics }) => diagnostics)),
    }
  }

  /** One patient for each route, with the packs of step 2 and her chart after it. */
  function writeByEachRoute() {
    return Promise.all(
      Object.entries(ROUTES).map(async ([name, route]) => {
        const number = randomUUID()
        const patient = { number, id: (await send('POST', 'Patient', person(number))).id }
        await route(patient, 1)
        const before = await net.packsOf(fromHex(patient.id))
        await route(patient, 2)
        const packs = (await net.packsOf(fromHex(patient.id))).slice(before.length)
        return { ...patient, name, packs, whole: await contentOf(patient) }
      }),
    )
  }

  async function sendAgain(t, patients) {
    const listed = await losses()
    const of = (name) =>
      listed.find(({ subject }) => subject === patients.find((each) => each.name === name).id)
    const writer = /Development system/
    t.match(of('put'), {
      identifiers: [SYSTEM],
      type: 'Observation',
      source: 'FHIR gateway',
      writer,
      storedAt: /^20/,
      state: 'accepted',
    })
    t.match(of('mllp'), { source: 'HL7 v2 or C-CDA', writer })
    t.match(of('file'), { source: 'stele record put' })
    await Promise.all(patients.map((each) => ROUTES[each.name](each, 2)))
    // Nothing ties a plain create to the record that it repeats.
    const { subject, record } = of('create')
    await stele(
      'record',
      'withdraw',
      '--subject',
      subject,
      '--record',
      record,
      '--reason',
      'duplicate',
    )
    const contents = await Promise.all(patients.map(contentOf))
    for (const [at, { whole, name }] of patients.entries()) t.same(contents[at], whole, name)
    const ids = patients.map(({ id }) => id)
    t.same(
      (await losses()).filter((each) => ids.includes(each.subject)),
      [],
    )
  }

  return { ingest, ROUTES, contentOf, writeByEachRoute, sendAgain }
}
