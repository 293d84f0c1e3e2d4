/** Import and whole charts through the FHIR gateway against the SDK, notifications, and devices. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import * as stele from '../client/index.ts'
import { flushDevices, registerDevice, sendBatch, signBatch } from '../client/portal/index.ts'
import { toIdentity } from '../custodian/patient-identity.ts'
import { withImportPlan } from '../institution/fhir-import-plan.ts'
import { importFhir } from '../institution/fhir-import.ts'
import { findOrEnrolPatient } from '../institution/unclaimed.ts'
import { createLabeller } from '../interop/labels/labeller.ts'
import { createSigner } from '../primitives/signature.ts'
import { DAY_MS } from '../primitives/time.ts'
import { patientBundle } from './chart-bundle.ts'
import type { Cleanup } from './cleanup.ts'
import { startGatewayNetwork, type GatewayNetwork } from './gateway-network.ts'
import { timeMs } from './measure.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

const SOURCE = { system: 'urn:stele:importer', value: 'benchmark' }
const DETAILS = { who: 'Dr Rao', device: 'benchmark', reason: '' }
const READS = 3
const BATCH_POINTS = 10_000

export async function measureGateway(
  { runs, chartPatients }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const net = await startGatewayNetwork(cleanup)
  say('import and whole charts, in turns')
  const { rows, subject, patient } = await compare(net, chartPatients)
  say('notifications')
  const chartBytes = async (): Promise<number> =>
    (await stele.getChartLog(net.hospital.client, subject)).head.bytes
  const before = await chartBytes()
  const notified = await notificationMs(net, subject, 4 * runs, cleanup)
  const writeBytes = ((await chartBytes()) - before) / notified.length
  say('device points')
  const points = 200_000 * runs
  const transactions = await deviceTransactions(net, patient, points)
  return [
    ...rows,
    { figure: 'room that a single write takes in a chart', unit: 'bytes', values: [writeBytes] },
    {
      figure: 'from sending a write to its notification',
      unit: 'ms',
      values: notified,
      goal: { atMost: 1000 },
    },
    {
      figure: `a day of ${points.toLocaleString('en')} device points`,
      unit: 'transactions',
      values: [transactions],
      goal: { atMost: 100 },
    },
  ]
}

const NAMED = { display: 'Example' }
const BILLED = { provider: NAMED, insurance: [{ focal: true, coverage: NAMED }] }
/** The elements that the gateway's validation requires, and an import does not. */
const REQUIRED: Readonly<Record<string, object>> = {
  Claim: {
    provider: NAMED,
    priority: { text: 'normal' },
    insurance: [{ sequence: 1, ...BILLED.insurance[0] }],
  },
  ExplanationOfBenefit: { ...BILLED, insurer: NAMED },
}

function transactionBundle(): string {
  const bundle = JSON.parse(patientBundle().text) as {
    entry: { resource: { resourceType: string } }[]
  }
  const entry = bundle.entry.map(({ resource, ...rest }) => ({
    ...rest,
    resource: { ...resource, ...REQUIRED[resource.resourceType] },
    request: { method: 'POST', url: resource.resourceType },
  }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry }, null, 2)
}

/** Both ways enrol a new patient and import one bundle. The first half only warms the code up. */
async function compare(net: GatewayNetwork, patients: number) {
  const labeller = createLabeller({})
  const file = join(net.network.directory, 'bundle.json')
  const ms = { sdkImport: [], import: [], sdkChart: [], chart: [] } as Record<string, number[]>
  let last: { subject: Uint8Array; patient: stele.Client } | undefined
  const { count } = patientBundle()
  for (let round = 0; round < patients; round++) {
    const measure = async (name: string, work: () => Promise<unknown>): Promise<void> => {
      const spent = await timeMs(work)
      if (2 * round >= patients) ms[name]!.push(spent)
    }
    writeFileSync(file, transactionBundle())
    await measure('sdkImport', () =>
      withImportPlan([file], { labeller }, async (plan) => {
        const { identifiers, names, birthDates } = plan.patients[0]!
        await findOrEnrolPatient(net.hospital, toIdentity({ identifiers, names, birthDates }))
        await importFhir(net.hospital, plan, { source: SOURCE })
      }),
    )
    const text = transactionBundle()
    let id = ''
    await measure('import', async () => {
      id = /Patient\/([0-9a-f]{64})/.exec(await net.fhir(1, '', text))![1]!
    })
    const subject = stele.fromHex(id)
    last = { subject, patient: await net.consent(subject) }
    const expect = (found: number): void => {
      if (found !== count) throw new Error(`${found} of ${count} were read`)
    }
    for (let read = 0; read < READS; read++) {
      const asked = { subject, purpose: 'TREAT', details: DETAILS } as const
      await measure('sdkChart', async () =>
        expect((await stele.readChart(net.physician, asked)).resources.length),
      )
      await measure('chart', async () => {
        const bundle = JSON.parse(await net.fhir(2, `Patient/${id}/$everything`)) as { entry: [] }
        expect(bundle.entry.length)
      })
    }
  }
  const rates = (name: string): number[] => ms[name]!.map((each) => (1000 * count) / each)
  const row = (figure: string, own: string, reference: string): Row => ({
    figure,
    unit: '/s',
    values: rates(own),
    reference: { name: 'SDK', values: rates(reference) },
    goal: { ratioAtLeast: 0.7 },
  })
  const rows = [
    row('transaction bundle, resources', 'import', 'sdkImport'),
    row('$everything, resources', 'chart', 'sdkChart'),
  ]
  return { rows, ...last! }
}

/** Member 1 writes, and a subscriber of member 2 hears. The time includes the write itself. */
async function notificationMs(
  net: GatewayNetwork,
  subject: Uint8Array,
  count: number,
  cleanup: Cleanup,
): Promise<number[]> {
  const receiver = createServer((_request, response) => response.end()).listen(0, '127.0.0.1')
  cleanup.add(() => void receiver.close().closeAllConnections())
  await once(receiver, 'listening')
  const endpoint = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
  const reference = `Patient/${stele.toHex(subject)}`
  const subscription = {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'benchmark',
    criteria: `Observation?patient=${reference}`,
    channel: { type: 'rest-hook', endpoint },
  }
  const { id } = JSON.parse(await net.fhir(2, 'Subscription', JSON.stringify(subscription))) as {
    id: string
  }
  const times: number[] = []
  for (let n = 0; n < count; n++) {
    const resource = { resourceType: 'Observation', status: 'final', code: { text: 'Pulse' } }
    const body = JSON.stringify({ ...resource, subject: { reference }, valueInteger: n })
    const heard = timeMs(() => once(receiver, 'request', { signal: AbortSignal.timeout(60_000) }))
    times.push((await Promise.all([heard, net.fhir(1, 'Observation', body)]))[0])
  }
  const { fhir, token } = net.network.gateways[1]!
  const headers = { authorization: `Bearer ${token}` }
  await fetch(`${fhir}/Subscription/${id}`, { method: 'DELETE', headers })
  return times
}

/** Counts every transaction of the network from the first batch until all are in the chart. */
async function deviceTransactions(
  net: GatewayNetwork,
  patient: stele.Client,
  total: number,
): Promise<number> {
  const at = { member: 1, portal: net.network.gateways[0]!.portal }
  const signer = createSigner(randomBytes(32))
  await registerDevice(patient, at, { key: stele.toHex(signer.publicKey), label: 'Watch' })
  const to = { chain: stele.toHex(patient.chain.id), member: 1 }
  const heightNow = async (): Promise<number> =>
    (await patient.call('chain_head', {})).committed.height
  const [first, startMs] = [await heightNow(), Date.now() - DAY_MS]
  for (let sent = 0; sent < total; sent += BATCH_POINTS) {
    const points = Array.from({ length: BATCH_POINTS }, (_, i) => {
      const timeMs = startMs + Math.floor(((sent + i) * DAY_MS) / total)
      return [timeMs, timeMs, 60 + (i % 40)] as const
    })
    await sendBatch(at, signBatch(signer, to, { measure: 'heart-rate', source: '', points }))
  }
  await flushDevices(patient, at)
  let transactions = 0
  for (let height = await heightNow(); height > first; height--)
    transactions += (await patient.call('chain_block', { height })).summary.transactions
  return transactions
}
