/** The institution's own chart, which holds the resources that are about no patient. */
import { firstInstitutionTagKey } from '../charts/institution-tag-key.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { DIRECTORY_TYPES } from '../../interop/fhir/sensitivity.ts'
import { errorCode } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { UPGRADE_ADVICE } from '../charts/chart-room.ts'
import type { Institution } from '../core/institution.ts'
import { importPacked, type PackImportOptions } from './pack-import.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { retry } from '../core/retry.ts'
import { readStoredChart } from '../charts/stored-chart.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'>

/**
 * Whether a resource is an unlabelled provider. A labelled practitioner says something about a
 * patient, and so stays with that patient.
 */
export const isForInstitutionChart = ({
  owner,
  resourceType,
  confidentiality,
}: PlannedResource): boolean =>
  owner === 'nobody' && confidentiality === 'U' && DIRECTORY_TYPES.has(resourceType)

/**
 * Stores resources in the institution chart. If that is full or its key is lost, this returns the
 * reason instead.
 */
export async function importProviders(
  parts: Parts,
  source: RecordScope['source'],
  resources: readonly PlannedResource[],
  options: PackImportOptions,
): Promise<string | undefined> {
  const subject = parts.client.signer().id
  const tagKey = await keptInstitutionTagKey(parts, subject)
  if (tagKey === undefined)
    return "the custodian has lost the directory's tag key; restore or recover it"
  const scope = { subject, tags: createTagDictionary(tagKey), source }
  try {
    await importPacked(parts, scope, recognise(resources), {
      resolve: resolverOf(resources),
      ...options,
    })
    return undefined
  } catch (error) {
    if (errorCode(error) === 'IMPORT_CHART_FULL')
      return `the institution's directory has no room for them; ${UPGRADE_ADVICE}`
    throw error
  }
}

/**
 * Fetches the institution chart's tag key from the custodian, and makes it on first use. Returns
 * undefined if the key is lost.
 */
export async function keptInstitutionTagKey(
  parts: Parts,
  subject: Uint8Array,
): Promise<Uint8Array | undefined> {
  const { client, custodian } = parts
  const readTagKey = (): Promise<Uint8Array | undefined> =>
    retry(client, () => custodian.tagKey(subject))
  const existingKey = await readTagKey()
  if (existingKey !== undefined) return existingKey
  // A second key would store every resource again, and block the recovery of the first. So a chart
  // that has records gets no new key.
  if ((await readStoredChart(parts, subject)).log.head.revision > 0) return readTagKey()
  const newKey = firstInstitutionTagKey(client.signer())
  await retry(client, () => custodian.keepRelation(subject, newKey)).catch(
    async (error: unknown) => {
      // Another import may have been faster, so this fails only if there is still no key.
      if ((await readTagKey()) === undefined) throw error
    },
  )
  return readTagKey()
}
