/** Checks a device's batch, spools it, and raises its alerts. */
import { isBatchSigned, pointFault, type Batch } from '../client/batch.ts'
import { consentsToCollect } from '../client/consents.ts'
import type { ReceivedBatch } from '../client/entries.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { hasChartLimit } from '../../../institution/charts/chart-room.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { barred, Refusal } from '../../../gateway/core/refusal.ts'
import { collectableOf, consentsOf, refuse } from './chart.ts'
import { seriesObservation } from './observations.ts'
import { batchId, type KeptDevice, type Owner } from './owners.ts'
import { applyRule, DEVICE_LIMITS, isFull } from './rules.ts'
import { DeviceWriter } from './writer.ts'

const FAULTS_MAX = 100

const unknownDevice = (): Refusal =>
  refuse(401, 'DEVICE_UNKNOWN', 'the key is not registered here, or the signature is not valid')

/** Batches of one patient and a report of theft must not overlap. */
export const inTurn = <T>(
  { locks }: GatewayContext,
  { patient }: Owner,
  task: () => Promise<T>,
): Promise<T> => locks.run(`device intake ${patient}`, task)

function usableDevice({ state }: Owner, key: string): KeptDevice {
  const device = state.devices.find((each) => each.key === key)
  if (device === undefined) throw unknownDevice()
  if (device.stolenSinceMs !== undefined)
    throw refuse(403, 'DEVICE_STOLEN', 'the device was reported stolen')
  return device
}

function requirePoints({ measure, points }: Batch): void {
  const nowMs = Date.now()
  const faults = points.flatMap((point, index) => {
    const fault = pointFault(measure, point, nowMs)
    return fault === undefined ? [] : { index, fault }
  })
  if (faults.length === 0) return
  const message = `point ${faults[0]!.index} ${faults[0]!.fault}`
  const details = { count: faults.length, points: faults.slice(0, FAULTS_MAX) }
  throw refuse(422, 'DEVICE_POINT_INVALID', message, details)
}

async function requireAllowed(context: GatewayContext, owner: Owner, batch: Batch): Promise<void> {
  const { institution } = context
  const { patient } = owner
  const { account } = usableDevice(owner, batch.key)
  const state = remoteState(institution.client, 'linearizable', { signal: context.signal })
  const [head, consents, rows] = await Promise.all([
    context.service(DeviceWriter).checkChart(patient),
    consentsOf(institution, patient),
    state.read((reader) => [account, patient].map((id) => reader.get(accounts, fromHex(id)))),
  ])
  if (head.erased) throw unknownDevice()
  if (rows.some((row) => row?.suspended === true))
    throw barred('suspended', "the device's or the patient's account is suspended")
  if (consentsToCollect(consents, account, Date.now()).length === 0)
    throw refuse(403, 'DEVICE_NO_CONSENT', 'the patient does not allow this device to add data')
  if (head.bytes >= DEVICE_LIMITS.chartBytesMax && (await hasChartLimit(institution.client)))
    throw refuse(409, 'DEVICE_CHART_FULL', 'the chart has no more room for device data')
  // Labels do not depend on the points, so one stands for all.
  const sample = { ...batch, points: batch.points.slice(0, 1), receivedMs: 0 }
  const about = { patient, account, member: institution.member }
  const resource = await seriesObservation(about, [sample], new Map())
  if ((await collectableOf(institution, patient, [resource])).length === 0)
    throw new Refusal(403, 'COLLECTION_REFUSED', 'the patient has forbidden collecting this data')
}

async function raiseAlerts(
  context: GatewayContext,
  owner: Owner,
  batch: ReceivedBatch,
): Promise<void> {
  if (owner.state.rules.every((rule) => applyRule(rule, batch).rule === rule)) return
  const writer = context.service(DeviceWriter)
  const owners = await writer.owners()
  await owners.update(owner, ({ rules, notices }) => {
    const results = rules.map((rule) => applyRule(rule, batch))
    const alerts = results.flatMap(({ alert }) => alert ?? [])
    return { rules: results.map(({ rule }) => rule), notices: [...notices, ...alerts] }
  })
  context.spawn('storing a device alert', () => writer.storeNotices(owner))
}

/** Resolves once the batch and its alerts are on disk. */
export async function acceptBatch(
  context: GatewayContext,
  batch: Batch,
): Promise<{ readonly isNew: boolean }> {
  const { client, member } = context.institution
  const owners = await context.service(DeviceWriter).owners()
  requirePoints(batch)
  const owner = owners.ofKey(batch.key)
  if (owner === undefined || !isBatchSigned({ chain: toHex(client.chain.id), member }, batch))
    throw unknownDevice()
  await requireAllowed(context, owner, batch)
  return inTurn(context, owner, async () => {
    usableDevice(owner, batch.key)
    const id = batchId(batch)
    if (owner.state.recent.includes(id) || owner.spool.some((each) => each.id === id))
      return { isNew: false }
    const received = { ...batch, receivedMs: Date.now() }
    // First, so that neither a crash nor a full spool can cost an alert.
    await raiseAlerts(context, owner, received)
    if (isFull(owner.spool))
      throw refuse(429, 'DEVICE_SPOOL_FULL', 'too much is waiting to be stored; send it later')
    await owners.append(owner, received)
    return { isNew: true }
  })
}
