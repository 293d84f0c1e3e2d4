/** The methods `device_*` of the portal's API, and their background work (docs/add-ons/devices.md). */
import { Type, type Static, type TObject, type TProperties } from 'typebox'
import { DEVICE_LABEL_CHARS_MAX } from '../client/api.ts'
import { BATCH_LIMITS, type Reading } from '../client/batch.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { PortalApi } from '../../../gateway/core/api.ts'
import { badRequest, forbidden } from '../../../gateway/core/refusal.ts'
import { CLOSED, hex, hex32, nothing } from '../../../gateway/core/schemas.ts'
import type { DeviceSettings } from './settings.ts'

const measure = Type.Enum(Object.keys(MEASURES) as [Measure, ...Measure[]])
const decimal = Type.Optional(Type.String({ pattern: '^\\d{1,9}(\\.\\d{1,20})?$' }))
const line = (maxLength: number) =>
  Type.String({ maxLength, pattern: '^[^\\u0000-\\u001f\\u007f]*$' })

const batchSchema = Type.Object(
  {
    key: hex32,
    measure,
    unit: Type.String({ maxLength: 16 }),
    source: Type.Optional(line(BATCH_LIMITS.sourceCharsMax)),
    seed: hex32,
    // Each is checked later, so that a refusal can list all faults.
    points: Type.Array(Type.Unknown(), { minItems: 1, maxItems: BATCH_LIMITS.pointsMax }),
    signature: hex(64),
  },
  CLOSED,
)

const BACKGROUND = [
  ['storing device alerts', 5_000, 'retryNotices'],
  ['storing device data', 30_000, 'flushDue'],
] as const

export function serveDevices(api: PortalApi, context: GatewayContext): void {
  for (const [name, pauseMs, work] of BACKGROUND) {
    context.every(name, pauseMs, async () => {
      // A gateway that has never had a device does not load the writer.
      if (!(await context.storage.has('device-owners'))) return
      await context.service((await import('./writer.ts')).DeviceWriter)[work]()
    })
  }

  api.open('device_batch', batchSchema, async ({ unit, source = '', points, ...rest }) => {
    const { unit: expected } = MEASURES[rest.measure]
    if (unit !== expected) throw badRequest(`the unit of ${rest.measure} must be ${expected}`)
    const { acceptBatch } = await import('./intake.ts')
    return acceptBatch(context, { ...rest, source, points: points as Reading[] })
  })

  const loadSettings = async (): Promise<DeviceSettings> =>
    context.service((await import('./settings.ts')).DeviceSettings)

  api.signed('device_watched', nothing, async (_, { account }) => ({
    patients: await (await loadSettings()).watchedBy(toHex(account)),
  }))

  function forPatient<P extends TProperties>(
    method: string,
    fields: P,
    answer: (of: DeviceSettings, patient: string, params: Static<TObject<P>>) => Promise<unknown>,
  ): void {
    api.signed(method, Type.Object(fields, CLOSED), async (params, { kind, isOwn, account }) => {
      if (kind !== 'patient' || !isOwn)
        throw forbidden('only a patient of this institution may do that')
      return (await answer(await loadSettings(), toHex(account), params)) ?? {}
    })
  }

  const label = line(DEVICE_LABEL_CHARS_MAX)
  forPatient('device_register', { key: hex32, label }, (settings, patient, params) => {
    if (params.label.trim() === '') throw badRequest('label must not be empty')
    return settings.register(patient, params.key, params.label.trim())
  })
  forPatient('device_list', {}, (settings, patient) => settings.list(patient))
  forPatient('device_flush', {}, (settings, patient) => settings.flush(patient))
  forPatient(
    'device_stolen',
    { key: hex32, sinceMs: Type.Integer({ minimum: 0 }) },
    (settings, patient, { key, sinceMs }) => settings.reportStolen(patient, key, sinceMs),
  )
  forPatient(
    'device_alert_set',
    { measure, carer: hex32, above: decimal, below: decimal },
    (settings, patient, { above, below, ...rest }) =>
      settings.setRule(patient, {
        ...rest,
        ...(above !== undefined && { above: Number(above) }),
        ...(below !== undefined && { below: Number(below) }),
      }),
  )
  forPatient('device_alert_remove', { id: hex(4) }, (settings, patient, { id }) =>
    settings.removeRule(patient, id),
  )
}
