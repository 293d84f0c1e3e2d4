/** What a patient does with their devices: register, list, set alerts, and report a theft. */
import type { AlertRule, Device, DeviceList } from '../client/api.ts'
import { BATCH_LIMITS } from '../client/batch.ts'
import { carersIn, consentsToCollect } from '../client/consents.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import { isPlausible, MEASURES } from '../../../primitives/terminology/measures.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { sealPublicKey } from '../../../privacy/seal.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { badRequest, forbidden } from '../../../gateway/core/refusal.ts'
import { consentsOf, refuse } from './chart.ts'
import { inTurn } from './intake.ts'
import type { Notice, Owner, Owners } from './owners.ts'
import { DEVICE_LIMITS, pointsIn } from './rules.ts'
import { DeviceWriter, withBatches } from './writer.ts'

export class DeviceSettings {
  readonly #context: GatewayContext
  readonly #writer: DeviceWriter

  constructor(context: GatewayContext) {
    this.#context = context
    this.#writer = context.service(DeviceWriter)
  }

  register(patient: string, key: string, label: string): Promise<{ readonly account: string }> {
    const context = this.#context
    // One lock for all, because both the key and the patient's count must hold.
    return context.locks.run('device registration', async () => {
      const [owners, owner] = await this.#open(patient)
      if ((owners.ofKey(key) ?? owner) !== owner)
        throw refuse(409, 'DEVICE_KEY_TAKEN', 'another patient has registered this key')
      const known = owner.state.devices.find((each) => each.key === key)
      if (known?.stolenSinceMs !== undefined)
        throw refuse(403, 'DEVICE_STOLEN', 'the device was reported stolen')
      const { devicesMax } = DEVICE_LIMITS
      if (known === undefined && owner.state.devices.length >= devicesMax)
        throw refuse(409, 'DEVICE_LIMIT', `a patient may have ${devicesMax} devices`)
      const card = {
        signKey: ed25519KeyId(fromHex(key)),
        // Every account has one. Nothing is sealed to a device.
        sealKey: sealPublicKey(context.secret(`device seal ${patient} ${key}`)),
        tagKey: new Uint8Array(32),
      }
      const account =
        known?.account ?? toHex((await enrol(context.institution, 'device', card)).account)
      await owners.update(owner, ({ devices }) => ({
        devices: known
          ? devices.map((each) => (each.key === key ? { ...each, label } : each))
          : [...devices, { key, account, label, measures: [] }],
      }))
      return { account }
    })
  }

  async list(patient: string): Promise<DeviceList> {
    await this.#writer.checkChart(patient)
    const owner = (await this.#writer.owners()).find(patient)
    if (owner === undefined) return { devices: [], rules: [] }
    const consents = await consentsOf(this.#context.institution, patient)
    const carers = carersIn(consents, Date.now())
    const devices = owner.state.devices.map((kept): Device => {
      const { measures: _, ...device } = withBatches(kept, owner.spool)
      const isActive = consentsToCollect(consents, device.account, Date.now()).length > 0
      const state = device.stolenSinceMs !== undefined ? 'stolen' : isActive ? 'active' : 'stopped'
      const waiting = pointsIn(owner.spool.filter(({ key }) => key === device.key))
      return { ...device, state, waiting }
    })
    const rules = owner.state.rules.map(({ firedMs: _fired, quietMs: _quiet, ...rule }) => ({
      ...rule,
      hasConsent: carers.includes(rule.carer),
    }))
    return { devices, rules }
  }

  async flush(patient: string): Promise<void> {
    const owner = (await this.#writer.owners()).find(patient)
    if (owner !== undefined) await this.#writer.flush(owner)
  }

  /** Resolves once the markers are in the chart. A second report can only move the time back. */
  async reportStolen(patient: string, key: string, reportedMs: number): Promise<void> {
    if (reportedMs > Date.now() + BATCH_LIMITS.aheadMs) throw badRequest('sinceMs is in the future')
    const [owners, owner] = await this.#open(patient)
    if (owners.ofKey(key) !== owner) throw refuse(404, 'DEVICE_UNKNOWN', 'you have no such device')
    await inTurn(this.#context, owner, () =>
      owners.update(owner, ({ devices, notices }) => {
        const at = devices.findIndex((each) => each.key === key)
        const device = withBatches(devices[at]!, owner.spool)
        const sinceMs = Math.min(reportedMs, device.stolenSinceMs ?? Infinity)
        const markers = device.measures.map((measure): Notice => {
          return { kind: 'stolen', key, measure, sinceMs }
        })
        return {
          devices: devices.with(at, { ...device, stolenSinceMs: sinceMs }),
          notices: [...notices, ...markers],
        }
      }),
    )
    await this.#writer.storeNotices(owner)
  }

  async setRule(patient: string, asked: Omit<AlertRule, 'id'>): Promise<AlertRule> {
    const { measure, carer, above, below } = asked
    if ((above === undefined) === (below === undefined)) throw badRequest('give above or below')
    const { min, max, unit } = MEASURES[measure]
    if (!isPlausible(measure, above ?? below!))
      throw badRequest(`the threshold must be from ${min} to ${max} ${unit}`)
    const consents = await consentsOf(this.#context.institution, patient)
    if (!carersIn(consents, Date.now()).includes(carer))
      throw refuse(409, 'DEVICE_CARER_NO_CONSENT', 'no consent lets this carer read device data')
    const id = sha256Hex(utf8Bytes(JSON.stringify([measure, carer, above, below]))).slice(0, 8)
    const [owners, owner] = await this.#open(patient)
    await owners.update(owner, ({ rules }) => {
      if (rules.some((each) => each.id === id)) return {}
      if (rules.length >= DEVICE_LIMITS.rulesMax)
        throw refuse(409, 'DEVICE_LIMIT', `a patient may have ${DEVICE_LIMITS.rulesMax} alerts`)
      return { rules: [...rules, { id, ...asked }] }
    })
    return { id, ...asked }
  }

  async removeRule(patient: string, id: string): Promise<void> {
    const [owners, owner] = await this.#open(patient)
    await owners.update(owner, ({ rules }) => ({ rules: rules.filter((each) => each.id !== id) }))
  }

  /** The patients who name this carer in a rule, and still let them read. */
  async watchedBy(carer: string): Promise<string[]> {
    const patients: string[] = []
    for (const { patient, state } of (await this.#writer.owners()).all()) {
      if (!state.rules.some((rule) => rule.carer === carer)) continue
      if ((await this.#writer.checkChart(patient)).erased) continue
      const consents = await consentsOf(this.#context.institution, patient)
      if (carersIn(consents, Date.now()).includes(carer)) patients.push(patient)
    }
    return patients
  }

  async #open(patient: string): Promise<[Owners, Owner]> {
    if ((await this.#writer.checkChart(patient)).erased) throw forbidden('the chart was erased')
    const owners = await this.#writer.owners()
    return [owners, owners.of(patient)]
  }
}
