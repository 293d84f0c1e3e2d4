/** What a patient and a device ask of the institution's gateway. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { grantConsent, revokeConsent } from '../../../client/actions/consent.ts'
import type { Client } from '../../../client/create-client.ts'
import { isCurrent, storedConsents, type StoredConsent } from '../../../client/directives/stored.ts'
import { callPortal, callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import type { Batch } from './batch.ts'
import { carersIn, consentsToCollect } from './consents.ts'
import type { Threshold } from './entries.ts'
import { deviceError } from './errors.ts'

export const DEVICE_LABEL_CHARS_MAX = 60
const CONSENT_DAYS = 3650

export interface Device {
  /** Its public key and its account, in hex. */
  readonly key: string
  readonly account: string
  readonly label: string
  /** `stopped`: it has no live consent to collect. */
  readonly state: 'active' | 'stopped' | 'stolen'
  readonly stolenSinceMs?: number
  /** When its last batch arrived. */
  readonly lastDataMs?: number
  /** Points that are acknowledged, and not yet in the chart. */
  readonly waiting: number
}

export interface AlertRule extends Threshold {
  readonly id: string
  readonly measure: Measure
  /** An account, in hex. */
  readonly carer: string
}

export interface DeviceList {
  readonly devices: readonly Device[]
  /** A carer without consent is told nothing. */
  readonly rules: readonly (AlertRule & { readonly hasConsent: boolean })[]
}

/** Accepts spaces and capitals. Throws `DEVICE_KEY_INVALID`. */
export function parseDeviceKey(text: string): string {
  const key = text.replaceAll(/\s/g, '').toLowerCase()
  if (/^[0-9a-f]{64}$/.test(key)) return key
  throw deviceError('DEVICE_KEY_INVALID', 'a device key has 64 hex digits')
}

function ownConsents(client: Client, { member }: PortalAddress): Promise<StoredConsent[]> {
  const account = client.signer()
  return storedConsents(client, { patient: account.id, account, member, tags: undefined })
}

/** Registers the device and gives it the consent to collect. Safe to repeat; that also renames. */
export async function registerDevice(
  client: Client,
  at: PortalAddress,
  { key, label }: Pick<Device, 'key' | 'label'>,
): Promise<{ readonly account: string }> {
  const params = { key: parseDeviceKey(key), label }
  const { account } = await callPortalSigned<Device>(client, at, 'device_register', params)
  if (consentsToCollect(await ownConsents(client, at), account, client.nowMs()).length === 0) {
    const terms = { classes: ['device'], actions: ['append'], purposes: ['TREAT'] } as const
    const choices = { ...terms, grantee: { account: fromHex(account) }, days: CONSENT_DAYS }
    // These terms cite no tag, so the patient's tag key is not needed.
    await grantConsent(client, choices, createTagDictionary(new Uint8Array(32)))
  }
  return { account }
}

export const listDevices = (client: Client, at: PortalAddress): Promise<DeviceList> =>
  callPortalSigned(client, at, 'device_list', {})

/** The accounts, in hex, that can be named in an alert rule. */
export const listCarers = async (client: Client, at: PortalAddress): Promise<string[]> =>
  carersIn(await ownConsents(client, at), client.nowMs())

/** Resolves once all acknowledged batches are in the chart. It takes room on the ledger. */
export async function flushDevices(client: Client, at: PortalAddress): Promise<void> {
  await callPortalSigned(client, at, 'device_flush', {})
}

/**
 * Revokes the device's consents. With `stolenSinceMs`, its points from then on are also marked, and
 * its key is refused for good. Each step is tried even if the other fails. Safe to repeat.
 */
export async function revokeDevice(
  client: Client,
  at: PortalAddress,
  { key, account }: Pick<Device, 'key' | 'account'>,
  stolenSinceMs?: number,
): Promise<void> {
  const revoke = async (): Promise<void> => {
    for (const consent of await ownConsents(client, at)) {
      const { effect, actors } = consent.terms.rules[0]!
      const [only] = actors.length === 1 ? actors : []
      const isOwn = effect === 'permit' && only?.kind === 'account' && toHex(only.value) === account
      if (isOwn && isCurrent(consent, client.nowMs())) await revokeConsent(client, consent.id)
    }
  }
  const steps: Promise<unknown>[] = [revoke()]
  if (stolenSinceMs !== undefined)
    steps.push(callPortalSigned(client, at, 'device_stolen', { key, sinceMs: stolenSinceMs }))
  await Promise.allSettled(steps)
  await Promise.all(steps)
}

/** Safe to repeat. Throws `DEVICE_CARER_NO_CONSENT`. */
export function setAlertRule(
  client: Client,
  at: PortalAddress,
  { measure, carer, above, below }: Omit<AlertRule, 'id'>,
): Promise<AlertRule> {
  // Signed parameters hold no fractions.
  const limits = {
    ...(above !== undefined && { above: String(above) }),
    ...(below !== undefined && { below: String(below) }),
  }
  return callPortalSigned(client, at, 'device_alert_set', { measure, carer, ...limits })
}

export async function removeAlertRule(
  client: Client,
  at: PortalAddress,
  id: string,
): Promise<void> {
  await callPortalSigned(client, at, 'device_alert_remove', { id })
}

export interface WatchedPatients {
  readonly patients: readonly { readonly subject: Uint8Array; readonly member: number }[]
  /** The institutions that did not answer. Their patients are missing. */
  readonly failed: readonly { readonly member: number; readonly error: unknown }[]
}

/** The patients who send their alerts to the client's account. It spares the others a read. */
export async function listWatchedPatients(
  client: Client,
  institutions: readonly PortalAddress[],
): Promise<WatchedPatients> {
  const failed: WatchedPatients['failed'][number][] = []
  const ask = async (at: PortalAddress): Promise<WatchedPatients['patients']> => {
    const { member } = at
    try {
      const found = await callPortalSigned<{ patients: string[] }>(client, at, 'device_watched', {})
      return found.patients.map((id) => ({ subject: fromHex(id), member }))
    } catch (error) {
      failed.push({ member, error })
      return []
    }
  }
  const served = institutions.filter(({ portal }) => portal !== undefined)
  return { patients: (await Promise.all(served.map(ask))).flat(), failed }
}

/** Resolves once the batch is on the gateway's disk. Safe to repeat. */
export const sendBatch = (at: PortalAddress, batch: Batch): Promise<{ readonly isNew: boolean }> =>
  callPortal(at, 'device_batch', { ...batch, unit: MEASURES[batch.measure].unit })
