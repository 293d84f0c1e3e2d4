// The resources and bundles of the FHIR write test, and a hospital that takes them.
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { flagsOf, historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

export const labeller = createLabeller()

export const MRN = 'https://hospital.example/mrn'
export const HIV = { coding: [{ system: 'http://snomed.info/sct', code: '86406008' }] }
export const mrn = () => [{ system: MRN, value: randomUUID() }]
export const urn = () => `urn:uuid:${randomUUID()}`
export const patient = (more = {}) => ({
  resourceType: 'Patient',
  identifier: mrn(),
  name: [{ family: 'Okafor', given: ['Ada'] }],
  birthDate: '1980-02-03',
  ...more,
})
export const observation = (reference, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  subject: { reference },
  ...more,
})
export const condition = (reference, more = {}) => ({
  resourceType: 'Condition',
  code: HIV,
  subject: { reference },
  ...more,
})
export const procedure = (reference, reason) => ({
  resourceType: 'Procedure',
  status: 'completed',
  subject: { reference },
  reasonReference: [{ reference: reason }],
})
export const post = (resource, fullUrl = urn(), more = {}) => ({
  fullUrl,
  resource,
  request: { method: 'POST', url: resource.resourceType, ...more },
})
export const bundle = (entry, type = 'transaction') => ({ resourceType: 'Bundle', type, entry })
export const statuses = ({ json, text }) =>
  json.entry?.map(({ response }) => Number.parseInt(response.status)) ?? text
export const idsOf = ({ json }) => json.entry.map(({ response }) => response.location.split('/')[1])
export const diagnosis = ({ json }) => json.issue.map(({ diagnostics }) => diagnostics).join('\n')

export async function startWriteScene(t) {
  const net = await startSampleNetwork(t, { members: 1 })
  const { client, door } = net.institution(1)
  const directory = toHex(client.signer().id)

  const send = (method, path, body, headers) => net.fhir(1, method, path, body, headers)

  async function create(resource) {
    const { status, json, text } = await send('POST', resource.resourceType, resource)
    if (status !== 201) throw new Error(`${status} ${text}`)
    return json
  }
  async function newPatient() {
    const made = await create(patient())
    return { made, account: made.id, me: `Patient/${made.id}` }
  }
  const chartOf = async (account) => (await getChartLog(client, fromHex(account))).chart
  const versionsIn = async (account) =>
    (await chartOf(account)).entries.filter((entry) => !decodeFlags(flagsOf(entry)).internal)
  const newest = async (account, id) => historyOf(await chartOf(account), fromHex(id)).at(-1)
  const accountsWith = (identifiers) =>
    door.findAccounts({
      identifiers,
      names: [],
      birthDates: [],
      sourceIds: [],
      linkedIds: [],
      deceased: false,
    })

  /** As `stele record put`. Returns the record of each stored resource, by the resource's id. */
  async function recordPut(t, account, resources) {
    const file = join(t.testdir(), 'export.ndjson')
    writeFileSync(file, resources.map((each) => JSON.stringify(each)).join('\n'))
    const records = {}
    const onStored = (_subject, { id }, { record }) => (records[id] = toHex(record))
    await withImportPlan([file], { labeller }, (plan) =>
      importFhir(net.institution(1), plan, {
        subject: fromHex(account),
        source: IMPORTER,
        onStored,
      }),
    )
    return records
  }

  return {
    net,
    client,
    door,
    directory,
    send,
    create,
    newPatient,
    chartOf,
    versionsIn,
    newest,
    accountsWith,
    recordPut,
  }
}
