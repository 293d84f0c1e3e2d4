// The custodian applies an update for a writer: what crosses its socket, who may ask, and whose
// labeller counts.
import { randomBytes, randomUUID } from 'node:crypto'
import { importChart } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { serveUpdate } from '../../../institution/updates/serve.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { parseLabelLists } from '../../../interop/labels/lists.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { SteleError } from '../../../primitives/error.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { message, newNumber, result } from './updates-scene.ts'
import { withCustodian } from '../../../institution/core/with-custodian.ts'

/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 300_000 })

export function custodianUpdateSteps(t, scene) {
  const { fhir, hospital, send, put, search, values, chartOf, withDoor } = scene

  t.test('no stored content comes back over the socket', long(), async (t) => {
    const number = newNumber()
    const pid = `${number}||Okafor^Ife||19790402|F|||7 Quince Yard`
    const { account } = await send(`${result(pid, 'P', '6.8125')}\rNTE|1||Quince jam`)
    const patient = {
      resourceType: 'Patient',
      id: 'p',
      name: [{ family: 'Okafor', given: ['Ife'] }],
    }
    const note = { resourceType: 'Observation', id: 'o', code: { text: 'Diet' } }
    const options = { subject: account }
    await put(JSON.stringify({ ...note, status: 'final', valueString: 'Quince' }), options)

    const operations = new Set()
    const responses = []
    const watched = withDoor({
      async update(subject, request) {
        operations.add(JSON.parse(Buffer.from(request)).operation)
        responses.push(await hospital.door.update(subject, request))
        return responses.at(-1)
      },
    })
    await send(result(number, 'F', '', { 11: 'U' }), watched)
    await put(result(number, 'C', ''), {}, watched)
    await put(JSON.stringify({ ...note, status: 'preliminary' }), options, watched)
    const [sent] = await put(JSON.stringify({ ...patient, active: true }), options, watched)
    const write = { ...sent, name: `Patient/${toHex(account)}`, joins: 'update', isChange: true }
    await importChart(watched, options, [write], { source: IMPORTER })
    const report = {
      ...note,
      resourceType: 'DiagnosticReport',
      result: [{ reference: 'Observation/o' }],
    }
    await put(JSON.stringify({ ...report, status: 'cancelled' }), options, watched)
    t.match(
      (await search(account, 'Observation')).find((each) => each.valueString),
      { status: 'cancelled' },
    )
    t.equal(operations.size, 6, [...operations].join())
    const opened = (_key, value) =>
      value?.$bytes === undefined ? value : Buffer.from(value.$bytes, 'base64').toString()
    const told = responses.map((each) => JSON.parse(Buffer.from(each), opened))
    t.notMatch(JSON.stringify(told), /Quince|6\.8125/)
    t.match(JSON.stringify(await search(account, 'Observation')), /Quince jam/, 'it was merged')
    t.match((await fhir(1, 'GET', `Patient/${toHex(account)}`)).text, /Quince Yard/)
  })

  t.test('an update needs the operator key', long(), async (t) => {
    const number = newNumber()
    const { account } = await send(result(number, 'P', '4.1'))
    const stranger = { ...hospital.client.signer(), signer: createSigner(randomBytes(32)) }
    const client = { ...hospital.client, signer: () => stranger }
    await t.rejects(send(result(number, 'F', '9.9'), { ...hospital, client }), {
      details: { code: 'CUSTODIAN_NOT_OPERATOR' },
    })
    t.same(await values(account), [4.1])
  })

  t.test("a writer's word list judges what it sends, and not what is stored", long(), async (t) => {
    const number = newNumber()
    const noted = (status, value) => `${result(number, status, value)}\rNTE|1||Quince jam`
    const { account } = await send(noted('P', '4.1'))
    const words = [{ words: ['quince'], level: 'V' }]
    const options = { labeller: createLabeller({ lists: [{ codes: [], labels: [], words }] }) }
    const levels = async (text) =>
      (await put(text, options))
        .filter(({ resourceType }) => resourceType === 'Observation')
        .map(({ confidentiality }) => confidentiality)
    t.same(await levels(result(number, 'F', '', { 11: 'U' })), ['N'])
    t.match(JSON.stringify(await search(account, 'Observation')), /Quince jam/)
    t.same(await levels(noted('C', '4.2')), ['V'])
  })

  t.test('a FHIR write reaches the records that depend on it, once', long(), async (t) => {
    const { account } = await send(message('ADT^A04', newNumber()))
    const patient = { reference: `Patient/${toHex(account)}` }
    const write = (body) => fhir(1, 'PUT', `${body.resourceType}/${body.id}`, body)
    const made = (resourceType, more) => ({ resourceType, id: randomUUID(), ...more })
    const test = { subject: patient, status: 'final', code: { text: 'Lactate' } }
    const value = made('Observation', test)
    const report = made('DiagnosticReport', {
      ...test,
      result: [{ reference: `Observation/${value.id}` }],
    })
    const cancelled = { ...report, status: 'cancelled' }
    for (const each of [value, report, cancelled, cancelled]) await write(each)
    t.match(await search(account, 'Observation'), [
      { status: 'cancelled', meta: { versionId: '2' } },
    ])

    const system = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical'
    const [allergy, none] = ['91936005', '716186003'].map((code) =>
      made('AllergyIntolerance', {
        patient,
        clinicalStatus: { coding: [{ system, code: 'active' }] },
        code: { coding: [{ system: 'http://snomed.info/sct', code }] },
      }),
    )
    for (const each of [allergy, none, none]) await write(each)
    t.match((await fhir(1, 'GET', `AllergyIntolerance/${none.id}`)).json, {
      clinicalStatus: { coding: [{ code: 'inactive' }] },
      meta: { versionId: '2' },
    })
  })

  t.test(
    'a message is one request, which is repeated if its response is lost',
    long(),
    async (t) => {
      const number = newNumber()
      const { account } = await send(result(number, 'P', '1'))
      let requests = 0
      async function update(...asked) {
        const response = await hospital.door.update(...asked)
        if (++requests > 1) return response
        throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'killed', retryable: true })
      }
      await send(result(number, 'F', '2'), withCustodian(hospital, { update }))
      t.equal(requests, 2)
      t.match(await search(account, 'Observation'), [{ status: 'final', meta: { versionId: '2' } }])
    },
  )

  t.test("the writer's labeller counts, and a lost key lowers no level", long(), async (t) => {
    const list = { words: [{ words: ['medlar'], level: 'R' }] }
    const listed = createLabeller({ lists: [parseLabelLists(JSON.stringify(list))] })
    const packs = { getIntact: async () => undefined }
    const keyless = withDoor({
      update: (...asked) => serveUpdate({ ...hospital, packs }, ...asked),
    })
    // The copy stands for a labeller that a program wrote itself.
    for (const own of [listed, { ...listed }]) {
      const number = newNumber()
      const { account } = await send(message('ADT^A04', number))
      const stored = await put(`${result(number, 'P', '1')}\rNTE|1||medlar`, { labeller: own })
      const { record } = stored.find((each) => each.resourceType === 'Observation')
      await hospital.door.forgetLabels(account)
      await send(result(number, 'F', '2'), keyless)
      t.same(historyOf(await chartOf(account), record).map(levelOf), ['R', 'R'])
    }
  })
}
