// A hospital whose charts take updates as HL7 messages or files, and the builders of those
// messages.
import { randomUUID } from 'node:crypto'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { storeUpdate } from '../../../institution/ingest/store-update.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import { convertMessage } from '../../../interop/hl7v2/convert.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { msh, obr, obx } from '../../helpers/inputs/hl7v2.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { withCustodian } from '../../../institution/core/with-custodian.ts'

export const labeller = createLabeller()
export const SODIUM = { 3: '2951-2^Sodium^LN' }

let clock = 10
const nextTime = () =>
  `${new Date(Date.UTC(2024, 2, 1, 12, 0, clock++)).toISOString().replaceAll(/\D/g, '').slice(0, 14)}+0000`
export const newNumber = () => `${randomUUID()}^^^&2.999.40&ISO^MR`
export const message = (type, pid, ...segments) =>
  [
    msh(type, nextTime(), `${type.slice(0, 3)}|Birchfield`),
    `PID|1||${pid.includes('|') ? pid : `${pid}||Okafor^Ife||19790402|F`}`,
    ...segments,
  ].join('\r')
export const result = (pid, status, value, more = {}) =>
  message('ORU^R01', pid, obr(status), obx('NM', value, { 11: status, ...more }))
export const convert = (text) => convertMessage(Buffer.from(text)).conversions[0]

export async function startUpdatesScene(t) {
  const { fhir, institution } = await startSampleNetwork(t, { members: 1 })
  const hospital = institution(1)

  async function send(text, parts = hospital) {
    const { account, conversion } = await resolvePatient(hospital, convert(text))
    return { account, ...(await storeUpdate(parts, account, conversion, { labeller, by: {} })) }
  }

  async function put(content, options = {}, parts = hospital) {
    const open = async function* () {
      yield Buffer.from(content)
    }
    const plan = await planImport([{ name: 'file', open }], {
      labeller,
      spool: memorySpool(),
      ...options,
    })
    const stored = []
    const onStored = (_subject, resource, version) => stored.push({ ...resource, ...version })
    await importFhir(parts, plan, { source: IMPORTER, flush: false, onStored, ...options })
    return stored
  }

  const search = async (account, type) =>
    ((await fhir(1, 'GET', `${type}?patient=${toHex(account)}`)).json.entry ?? [])
      .map(({ resource }) => resource)
      .filter(({ resourceType }) => resourceType === type)
  const values = async (account) =>
    (await search(account, 'Observation')).map((each) => each.valueQuantity?.value).sort()
  const chartOf = async (account) => (await getChartLog(hospital.client, account)).chart

  /** The institution, with some requests to its custodian replaced. */
  function withDoor(methods) {
    const get = (door, name) => methods[name] ?? door[name].bind(door)
    return withCustodian(hospital, new Proxy(hospital.door, { get }))
  }

  /** The rules run in this process, which knows only what it wrote. `before` runs ahead of each pack. */
  const withOldCustodian = (before = () => {}) =>
    withDoor({
      update: async () => undefined,
      keepPack: async (keys) => (await before(keys), hospital.door.keepPack(keys)),
    })

  return { fhir, hospital, send, put, search, values, chartOf, withDoor, withOldCustodian }
}
