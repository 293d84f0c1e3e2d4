/** What the device gateway asks of the ledger about one patient, and its writes to their chart. */
import type { DeviceErrorCode } from '../client/errors.ts'
import { storedConsents, type StoredConsent } from '../../../client/directives/stored.ts'
import { appendEntries, changeChart } from '../../../institution/writes/chart-writes.ts'
import { requireCollectable } from '../../../institution/writes/collection.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import type { RecordScope } from '../../../institution/charts/record-lookup.ts'
import { taggerOf } from '../../../institution/charts/resource-entry.ts'
import type { FhirResource } from '../../../interop/fhir/fhir-resource.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { chartHead } from '../../../primitives/calls/charts/chart-log.ts'
import { decode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { forbidden, Refusal } from '../../../gateway/core/refusal.ts'
import { DEVICE_KINDS, DEVICE_SOURCE, deviceEntry } from './observations.ts'

export const refuse = (
  status: number,
  code: DeviceErrorCode,
  message: string,
  details?: Readonly<Record<string, unknown>>,
): Refusal => new Refusal(status, code, message, details)

export function consentsOf(
  { client, member }: Institution,
  patient: string,
): Promise<StoredConsent[]> {
  const at = { patient: fromHex(patient), member, account: client.signer(), tags: undefined }
  return storedConsents(client, at)
}

export async function headOf(
  { client }: Institution,
  subject: string,
): Promise<{ readonly erased: boolean; readonly bytes: number }> {
  // No row is needed.
  const asked = { subject, from: 0xffff_ffff, consistency: 'linearizable' } as const
  const { head } = await client.callSigned('chart_changes', asked)
  return head === null ? { erased: false, bytes: 0 } : decode(chartHead, fromHex(head))
}

async function scopeOf({ custodian }: Institution, patient: string): Promise<RecordScope> {
  const subject = fromHex(patient)
  const tagKey = await custodian.tagKey(subject)
  if (tagKey === undefined) throw forbidden('this institution keeps no chart for the patient')
  return { subject, tags: createTagDictionary(tagKey), source: DEVICE_SOURCE }
}

/** The resources that no directive of the patient forbids to collect. */
export async function collectableOf(
  institution: Institution,
  patient: string,
  resources: readonly FhirResource[],
): Promise<FhirResource[]> {
  const { subject, tags } = await scopeOf(institution, patient)
  const tagOf = taggerOf(tags)
  const allowed: FhirResource[] = []
  for (const resource of resources) {
    try {
      await requireCollectable(institution, subject, deviceEntry(resource, tagOf), DEVICE_KINDS)
      allowed.push(resource)
    } catch (error) {
      if (errorCode(error) !== 'COLLECTION_REFUSED') throw error
    }
  }
  return allowed
}

/** Safe to repeat: a resource whose id the chart has, or once had, is skipped. */
export async function storeResources(
  institution: Institution,
  patient: string,
  resources: readonly FhirResource[],
): Promise<void> {
  const scope = await scopeOf(institution, patient)
  const tagOf = taggerOf(scope.tags)
  await changeChart(institution, scope.subject, async (chart) => {
    const byName = new Map(resources.map((resource) => [resource.reference, resource]))
    const entries = [...byName].flatMap(([name, resource]) => {
      const { record, packed } = chart.byName(scope, name)
      return packed.length > 0 ? [] : { ...deviceEntry(resource, tagOf), record, version: 1 }
    })
    await appendEntries(institution, chart, { kinds: DEVICE_KINDS, entries, onStored: () => {} })
  })
}
