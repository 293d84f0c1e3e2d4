// The HL7 messages of visits and their moves, and a hospital that takes them over HTTP, over MLLP
// or as a file.
import { randomUUID } from 'node:crypto'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { sendAll } from '../../helpers/clients/feed.ts'
import { msh, obx, segment } from '../../helpers/inputs/hl7v2.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

let clock = 0
export function message(type, person, ...segments) {
  const time = new Date(Date.UTC(2025, 2, 3, 12, clock++)).toISOString().replaceAll(/\D/g, '')
  const header = msh(type, `${time.slice(0, 14)}+0000`, `${type.slice(0, 3)}|Birchfield`)
  const pid = `PID|1||${person.number}||${person.name}||${person.born}|${person.sex}`
  return [header, pid, ...segments.filter(Boolean)].join('\r')
}
export const pv1 = (visit) =>
  visit && segment('PV1', { 2: 'I', 19: visit, 44: '202503030800+0000' })
export const admission = (person, visit, ...more) =>
  message('ADT^A01', person, pv1(visit), `DG1|1||D${visit}^Illness ${visit}^L`, ...more)
export const result = (person, visit, order, value, status = 'F') =>
  message(
    'ORU^R01',
    person,
    pv1(visit),
    segment('OBR', { 3: order, 4: `${order}^${order}^L`, 7: '202503030900+0000', 25: status }),
    obx('NM', String(value), { 1: '1', 3: `${order}^${order}^L`, 11: status }),
  )
export const move = (from, to, ...visits) =>
  message(
    'ADT^A45',
    to,
    ...visits.flatMap((visit) => [`MRG|${from.number}||||${visit}`, pv1(visit)]),
  )

export const LINES = {
  Encounter: (it) => it.identifier[0].value,
  Condition: (it) => it.code.coding[0].code,
  AllergyIntolerance: () => 'allergy',
  DiagnosticReport: (it) => `report of ${it.result.length}`,
  Observation: (it) => `${it.code.coding[0].code}=${it.valueQuantity.value}`,
}

export async function startMovedVisitsScene(t) {
  const { network, fhir, folderOf, institution, restartGateway } = await startSampleNetwork(t, {
    members: 1,
  })
  const [port] = await freePorts(1)
  await restartGateway(1, { mllp: { port, client: 'development' } })
  const hospital = institution(1)

  const post = (text) =>
    fhir(1, 'POST', '$ingest', text, { 'content-type': 'x-application/hl7-v2+er7' })
  async function ingest(...messages) {
    const { status, text } = await post(messages.join('\r'))
    if (status !== 200) throw new Error(text)
    return text
  }
  async function overMllp(text) {
    const [answer] = await sendAll(port, text)
    if (!answer.startsWith('AA') || answer.includes('HELD')) throw new Error(answer)
    return answer
  }
  async function asFile(...messages) {
    const open = async function* () {
      yield Buffer.from(messages.join('\r'))
    }
    const options = { labeller: createLabeller(), spool: memorySpool() }
    const plan = await planImport([{ name: 'file', open }], options)
    await importFhir(hospital, plan, { source: IMPORTER, flush: false })
  }

  async function register(name, sex = 'F') {
    const person = { number: `${randomUUID()}^^^Birchfield^MR`, name, born: '19700412', sex }
    const [, id] = /Patient\/(\w+)/.exec(await ingest(message('ADT^A28', person)))
    return { ...person, id, subject: fromHex(id) }
  }
  const twoPatients = () => Promise.all([register('Quill^Nora'), register('Birch^Tom', 'M')])

  async function chartOf({ id }, type = '') {
    const { json } = await fhir(1, 'GET', `Patient/${id}/$everything?_count=1000`)
    return json.entry
      .map(({ resource }) => resource)
      .filter((each) => each.resourceType.startsWith(type))
  }

  const linesOf = async (person) =>
    (await chartOf(person)).flatMap((it) => LINES[it.resourceType]?.(it) ?? []).sort()
  /** With the text of its documents and originals. */
  async function textOf(person) {
    const chart = await chartOf(person)
    const files = chart.map((each) => atob(each.content?.[0].attachment.data ?? ''))
    return JSON.stringify([chart, files], (key, value) => (key === 'data' ? '' : value))
  }
  const entryOf = async ({ subject }, id) =>
    historyOf((await getChartLog(hospital.client, subject)).chart, fromHex(id)).at(-1)

  return {
    network,
    fhir,
    folderOf,
    hospital,
    post,
    ingest,
    overMllp,
    asFile,
    register,
    twoPatients,
    chartOf,
    linesOf,
    textOf,
    entryOf,
  }
}
