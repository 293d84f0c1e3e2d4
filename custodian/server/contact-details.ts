/** Reads the few elements of a stored Patient by which the records office tells two people apart. */
import type { RequestResult } from '../../custodian-api/wire.ts'
import { IDENTITY_LIMITS } from '../../custodian-api/patients/patient-identity.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { newestTagged } from '../../institution/charts/log-index.ts'
import { canPack, levelOf } from '../../institution/charts/stored-chart.ts'
import { typed } from '../../institution/charts/tagged-chart.ts'
import { listUnusedNames } from '../../institution/identity/name-in-use.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { textAt } from '../../clinical/json.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { readBodies } from '../../institution/updates/bodies.ts'

const ADDRESS_PARTS = ['line', 'city', 'state', 'postalCode']

const formatAddress = (address: unknown): string =>
  ADDRESS_PARTS.flatMap((part) => valuesAt(address, part)).join(', ') || textAt(address, 'text')

const joinForDisplay = (values: readonly string[]): string =>
  values.filter(Boolean).join('; ').slice(0, IDENTITY_LIMITS.charactersMax).toWellFormed()

/**
 * Opens the chart's newest Patient. `shown` is what staff may see of it: nothing if its
 * confidentiality is above normal. Undefined if this custodian can open no Patient of hers.
 */
async function readPatient(
  client: Client,
  keys: CustodianKeys,
  subject: Uint8Array,
): Promise<{ patient: unknown; shown: unknown } | undefined> {
  const tagKey = await keys.tagKey(subject)
  if (tagKey === undefined || !(await canPack(client, { subject }))) return undefined
  const log = await followChartLog(client, subject)
  const entry = newestTagged(log, createTagDictionary(tagKey).tagOf(typed('Patient')))
  if (!entry) return undefined
  const bodies = await readBodies({ client, packs: keys.packs }, log, [entry])
  const body = bodies.get(entry)
  if (!body) return undefined

  const patient: unknown = JSON.parse(body.text)
  const shown = isWithinConfidentiality(levelOf(entry), 'N') ? patient : {}
  return { patient, shown }
}

/** Lists the names that her Patient marks as not in use. */
export async function readUnusedNames(
  client: Client,
  keys: CustodianKeys,
  subject: Uint8Array,
): Promise<RequestResult<'unusedNames'>> {
  const found = await readPatient(client, keys, subject)
  return found && listUnusedNames(found.shown, client.nowMs())
}

/**
 * Reads her sex, addresses and phone numbers. No consent covers this, so a Patient above the normal
 * level gives only her sex.
 */
export async function readContactDetails(
  client: Client,
  keys: CustodianKeys,
  subject: Uint8Array,
): Promise<RequestResult<'contactDetails'>> {
  const found = await readPatient(client, keys, subject)
  if (found === undefined) return undefined
  const { patient, shown } = found
  const phones = valuesAt(shown, 'telecom').filter((each) => textAt(each, 'system') !== 'email')
  return {
    sex: joinForDisplay([textAt(patient, 'gender')]),
    address: joinForDisplay(valuesAt(shown, 'address').map(formatAddress)),
    phone: joinForDisplay(phones.map((each) => textAt(each, 'value'))),
  }
}
