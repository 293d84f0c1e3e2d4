/** Finds the patients whom FHIR writes concern, so that their queued HL7 v2 messages go first. */
import { toIdentity } from '../../../../custodian-api/patients/patient-identity.ts'
import { asText, valuesAt } from '../../../../interop/fhir/json.ts'
import { identifiersOf, type Identifier } from '../../../../interop/fhir/search.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { FeedOrder, type NamedPatients } from '../../../core/feed-order.ts'
import { Aliases } from '../../aliases.ts'
import { isLedgerId } from '../../ids.ts'
import type { Write } from '../shared/write.ts'

const PATIENT_PATHS = [
  'subject',
  'patient',
  'beneficiary',
  'for',
  'participant.actor',
  'link.other',
]

/** Reads the `identifier` parameters of a search. A token without `|` gets an empty system. */
function identifiersInQuery(query: string): Identifier[] {
  return new URLSearchParams(query).getAll('identifier').map((token) => {
    const separatorAt = token.indexOf('|')
    return { system: token.slice(0, Math.max(separatorAt, 0)), value: token.slice(separatorAt + 1) }
  })
}

/** Waits until the messages that are queued for the patients of these writes are charted or held. */
export function awaitQueuedMessages(
  context: GatewayContext,
  caller: Caller,
  writes: readonly Write[],
): Promise<void> {
  return context.service(FeedOrder).awaitQueued(() => findNamedPatients(context, caller, writes))
}

/** Collects the ids and identifiers of the patients whom the writes store, cite or delete from. */
async function findNamedPatients(
  context: GatewayContext,
  caller: Caller,
  writes: readonly Write[],
): Promise<NamedPatients> {
  const identifiers: Identifier[] = []
  const ids = new Set<string>()
  for (const { type, id, condition = '', resource, deletes } of writes) {
    if (deletes?.served) ids.add(toHex(deletes.served.subject))
    if (type === 'Patient') {
      if (id !== undefined) ids.add(id)
      identifiers.push(...identifiersOf(resource['identifier']), ...identifiersInQuery(condition))
    }
    for (const target of PATIENT_PATHS.flatMap((path) => valuesAt(resource, path))) {
      const reference = asText(valuesAt(target, 'reference')[0]) ?? ''
      const [, cited, query = ''] = /\bPatient(?:\/([^/]+)|\?(.*))/.exec(reference) ?? []
      if (cited !== undefined) ids.add(cited)
      identifiers.push(...identifiersOf(valuesAt(target, 'identifier')))
      identifiers.push(...identifiersInQuery(query))
    }
  }
  const accounts: string[] = []
  for (const id of ids)
    accounts.push((await context.service(Aliases).resolve(caller, 'Patient', id)) ?? id)
  const distinct = new Map(identifiers.map((each) => [JSON.stringify(each), each]))
  return {
    identities: [...distinct.values()].map((each) => toIdentity({ identifiers: [each] })),
    accounts: accounts.filter((id) => isLedgerId(id)),
  }
}
