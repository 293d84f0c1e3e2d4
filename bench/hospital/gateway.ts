/** The gateway's notifications and device data. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import * as stele from '../../client/index.ts'
import { flushDevices, registerDevice, sendBatch, signBatch } from '../../main/sdk/portal.ts'
import { createSigner } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { Cleanup } from '../cleanup.ts'
import { newPatient } from './fhir-data.ts'
import { startGatewayNetwork, type GatewayNetwork } from './gateway-network.ts'
import { timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'

const BATCH_POINTS = 10_000

export async function measureGateway(
  { runs }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const net = await startGatewayNetwork(cleanup)
  const created = await net.fhir(1, 'Patient', JSON.stringify(newPatient().resource))
  const subject = stele.fromHex((JSON.parse(created) as { id: string }).id)
  const patient = await net.consent(subject)
  say('notifications')
  const notified = await notificationMs(net, subject, 4 * runs, cleanup)
  say('device points')
  const points = 200_000 * runs
  const transactions = await deviceTransactions(net, patient, points)
  return [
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
  const first = await heightNow()
  const startMs = Date.now() - DAY_MS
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
