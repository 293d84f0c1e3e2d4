/** Moves spooled batches, alerts and markers into charts, and drops what an erasure covers. */
import type { ReceivedBatch } from '../client/entries.ts'
import type { FhirResource } from '../../../interop/fhir/fhir-resource.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { BY_ACCOUNT } from '../../../gateway/core/lifetime.ts'
import { collectableOf, headOf, refuse, storeResources } from './chart.ts'
import { noticeObservation, seriesObservation, type About } from './observations.ts'
import { Owners, type KeptDevice, type Owner, type OwnerState, type Spooled } from './owners.ts'
import { divideSpool, isFlushDue } from './rules.ts'

const VALUE_BYTES_MAX = 2 * 1024 * 1024
const RECENT_MAX = 1024

/** The device, with what these batches add to its measures and its last data. */
export function withBatches(device: KeptDevice, spool: readonly Spooled[]): KeptDevice {
  const own = spool.filter(({ key }) => key === device.key)
  if (own.length === 0) return device
  const measures = [...new Set([...device.measures, ...own.map(({ measure }) => measure)])]
  return { ...device, measures, lastDataMs: own.at(-1)!.receivedMs }
}

const aboutOf = ({ patient, state }: Owner, key: string): About => ({
  patient,
  account: state.devices.find((device) => device.key === key)!.account,
})

export class DeviceWriter {
  readonly #context: GatewayContext
  #owners: Promise<Owners> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  owners(): Promise<Owners> {
    const open = async (): Promise<Owners> =>
      Owners.open(
        await this.#context.store<OwnerState>('device-owners', {
          bytesMax: VALUE_BYTES_MAX,
          patientsOf: BY_ACCOUNT,
          remove: async (patient) => {
            const owners = await this.owners()
            await owners.erase(owners.of(patient))
          },
        }),
        await this.#context.store<ReceivedBatch>('device-spool', {
          bytesMax: VALUE_BYTES_MAX,
          patientsOf: 'dependent',
        }),
      )
    this.#owners ??= open().catch((error: unknown) => {
      this.#owners = undefined
      throw error
    })
    return this.#owners
  }

  /** Stores the notices that a failure or a restart has left. */
  retryNotices(): Promise<void> {
    return this.#forEach(async (owner) => {
      if (owner.state.notices.length > 0) await this.storeNotices(owner)
    })
  }

  flushDue(): Promise<void> {
    return this.#forEach(async (owner) => {
      const { sealed, stored, flushedMs } = owner.state
      if (sealed > stored) await this.#exclusive('flush', owner, () => this.#storeSealed(owner))
      else if (isFlushDue(owner.spool, flushedMs, Date.now())) await this.flush(owner)
    })
  }

  /** The head of the patient's chart. If it is erased, so is everything here. */
  async checkChart(patient: string): ReturnType<typeof headOf> {
    const head = await headOf(this.#context.institution, patient)
    const owners = await this.owners()
    const owner = owners.find(patient)
    if (head.erased && owner !== undefined) await owners.erase(owner)
    return head
  }

  /** Resolves once every batch acknowledged so far is in the chart. */
  flush(owner: Owner): Promise<void> {
    return this.#exclusive('flush', owner, async () => {
      await this.#storeSealed(owner)
      const sealed = owner.spool.at(-1)?.number
      if (sealed === undefined) return
      await (await this.owners()).update(owner, () => ({ sealed }))
      await this.#storeSealed(owner)
    })
  }

  /** It has a lock of its own, so that an alert does not wait for a large flush. */
  storeNotices(owner: Owner): Promise<void> {
    return this.#exclusive('notices', owner, async () => {
      const { notices } = owner.state
      if (notices.length === 0) return
      const resources = notices.map((each) => noticeObservation(aboutOf(owner, each.key), each))
      await this.#store(owner, resources)
      const owners = await this.owners()
      await owners.update(owner, (state) => ({ notices: state.notices.slice(notices.length) }))
    })
  }

  /** After a crash the same batches give the same entries, which the chart then recognises. */
  async #storeSealed(owner: Owner): Promise<void> {
    const { sealed, stored, devices } = owner.state
    if (sealed === stored) return
    const owners = await this.owners()
    const spool = owner.spool.filter(({ number }) => number > stored && number <= sealed)
    const thefts = new Map(devices.map((each) => [each.key, each.stolenSinceMs ?? Infinity]))
    const { member } = this.#context.institution
    const resources: FhirResource[] = []
    for (const group of divideSpool(spool)) {
      const batches = await owners.read(owner, group)
      if (owner.isErased) return
      const about = { ...aboutOf(owner, group[0]!.key), member }
      resources.push(await seriesObservation(about, batches, thefts))
    }
    await this.#store(owner, resources)
    await owners.update(owner, (state) => ({
      stored: sealed,
      flushedMs: Date.now(),
      recent: [...state.recent, ...spool.map(({ id }) => id)].slice(-RECENT_MAX),
      devices: state.devices.map((device) => withBatches(device, spool)),
    }))
    await owners.trim(owner)
  }

  /** Drops what the patient has forbidden to collect since it arrived. */
  async #store({ patient }: Owner, resources: readonly FhirResource[]): Promise<void> {
    const { institution } = this.#context
    if ((await this.checkChart(patient)).erased) return
    const allowed = await collectableOf(institution, patient, resources)
    await storeResources(institution, patient, allowed).catch((error: unknown) => {
      if (errorCode(error) !== 'IMPORT_CHART_FULL') throw error
      throw refuse(409, 'DEVICE_CHART_FULL', 'the chart is full; the data stays at the gateway')
    })
  }

  #exclusive(work: string, { patient }: Owner, task: () => Promise<void>): Promise<void> {
    return this.#context.locks.run(`device ${work} ${patient}`, task)
  }

  /** One patient's failure does not stop the others. */
  async #forEach(task: (owner: Owner) => Promise<unknown>): Promise<void> {
    const errors: unknown[] = []
    for (const owner of (await this.owners()).all()) {
      if (this.#context.signal.aborted) return
      await task(owner).catch((error: unknown) => errors.push(error))
    }
    if (errors.length > 0) throw errors[0]
  }
}
