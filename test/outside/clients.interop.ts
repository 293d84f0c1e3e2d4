// HAPI's and Medplum's clients and Python's fhirclient, with their default settings, against a gateway.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { MedplumClient } from '@medplum/core'
import t from 'tap'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { installHapi, JVM_FLAGS } from './hapi.ts'
import { pollingSteps } from './polling-steps.ts'
import { pythonSteps } from './python-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const net = await startSampleNetwork(t, { members: 2 })
const { fhir, token } = net.gateway(1)

await t.test("HAPI's generic client", LONG, async (t) => {
  const hapi = await installHapi()
  const args = [...JVM_FLAGS, '-cp', `${hapi}:${join(hapi, '*')}`, 'Client', fhir, token, 'Hapgood']
  const { stdout } = await promisify(execFile)('java', args)
  t.match(Object.fromEntries(stdout.split('\n').map((line) => line.split('\t'))), {
    read: /^Pulse$/,
    page: /^2,1$/,
    search: /^true$/,
    patch: /^amended$/,
    delete: /^HTTP 410/,
    validate: /^Observation\.status/,
    attachment: /^00ff800a$/,
    summary: /^document$/,
  })
})

await t.test("Medplum's client", LONG, async (t) => {
  const baseUrl = new URL('/', fhir).href
  const client = new MedplumClient({ baseUrl, fhirUrlPath: 'fhir', accessToken: token })
  const me = await client.createResource({
    resourceType: 'Patient',
    identifier: [{ system: 'urn:test:clients', value: 'Plumley' }],
    name: [{ family: 'Plumley', given: ['Ines'] }],
    birthDate: '1968-07-08',
  })
  const subject = { reference: `Patient/${me.id}` }
  const pulse = { resourceType: 'Observation', status: 'final', code: { text: 'Pulse' }, subject }
  const [{ id }] = await Promise.all([1, 2, 3].map(() => client.createResource(pulse)))
  t.has(await client.readResource('Observation', id), pulse)
  const pages = client.searchResourcePages('Observation', { patient: me.id, _count: 2 })
  t.same(await Array.fromAsync(pages, ({ length }) => length), [2, 1])
  const patch = [{ op: 'replace', path: '/status', value: 'amended' }]
  t.equal((await client.patchResource('Observation', id, patch)).status, 'amended')
  await client.deleteResource('Observation', id)
  await t.rejects(client.readResource('Observation', id), /deleted/)
  for (const [status, severity] of Object.entries({ final: 'information', done: 'error' }))
    t.match(await client.validateResource({ ...pulse, status }), { issue: [{ severity }] })

  const file = { data: Uint8Array.of(0, 255, 128, 10), contentType: 'image/png', filename: 'a.png' }
  const attachment = await client.createAttachment(file)
  const note = { resourceType: 'DocumentReference', status: 'current', subject }
  const notes = [
    await client.createResource({ ...note, content: [{ attachment }] }),
    await client.createDocumentReference({ ...file, additionalFields: { subject } }),
  ]
  for (const { url } of [attachment, ...notes.map(({ content }) => content[0].attachment)])
    t.same(await (await client.download(url)).bytes(), file.data)
  t.equal((await client.readPatientSummary(me.id)).type, 'document')
  t.equal((await client.searchOne('Patient', { name: 'Plumley' })).id, me.id)
})

await t.test('the Python example, on the JSON-RPC', LONG, (t) => pythonSteps(t, net))

await t.test('three clients list patients, and poll during a feed', LONG, (t) =>
  pollingSteps(t, net),
)
