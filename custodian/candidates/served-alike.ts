/**
 * Tells whether a gateway reads a chart's records as the keeper does when it chooses among them.
 *
 * The keeper follows references as the SDK does. A gateway first rewrites them by its own rules, and
 * sets `meta.lastUpdated`. Where that could change the summary, a gateway must list the chart.
 */
import { statusOf } from '../../clinical/course.ts'
import { textAt, type Json } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import { Citations } from '../../clinical/evidence/citations.ts'
import { followedReferences, isResult } from '../../clinical/evidence/citations.ts'
import type { Steps } from '../../clinical/evidence/chooser.ts'
import { Names, onlyTarget, typedIdentifiersOf } from '../../interop/fhir/record-references.ts'
import type { ReferenceTarget } from '../../interop/fhir/record-references.ts'

const RECORDS_PER_STEP = 256
const LEDGER_REFERENCE = /^[A-Z][A-Za-z]+\/([0-9a-f]{64})(?:\/_history\/\d+)?$/
/** The type of target that an element implies, if its reference has only an identifier. */
const IMPLIED_TYPES: Readonly<Record<string, string>> = {
  encounter: 'Encounter',
  context: 'Encounter',
  request: 'MedicationRequest',
  authorizingPrescription: 'MedicationRequest',
}

const targetOf = ({ json, record, fullUrl }: Entry): ReferenceTarget => ({
  type: textAt(json, 'resourceType'),
  id: record,
  sourceId: textAt(json, 'id') || undefined,
  fullUrl,
  identifier: json?.['identifier'],
  isVoid: json?.['status'] === 'entered-in-error',
})

/** Whether the time of storage, which only a gateway adds, may decide what a cancellation withdraws. */
function dependsOnStorageTime(entry: Entry, citations: Citations<Entry>): boolean {
  const { json = {} } = entry
  const isParent = isResult(entry) && ('result' in json || 'hasMember' in json)
  if (!isParent || statusOf(json['status']) !== 'cancelled') return false
  return citations.familyOf(entry).some((each) => textAt(each.json, 'issued') === '')
}

/** Compares the two readings of some records, which are in the summary's order, with all that they may cite. */
export function* isServedAlike(entries: readonly Entry[]): Steps<boolean> {
  const citations = new Citations(entries)
  yield
  const names = new Names(entries.map(targetOf))
  const records = new Set(entries.map(({ record }) => record))

  function leadsAlike(from: Entry, path: string, holder: Json): boolean {
    const found = citations.find(from, holder)
    const reference = textAt(holder, 'reference')
    if (reference === '') {
      const [identifier] = typedIdentifiersOf(holder['identifier'])
      const type = textAt(holder, 'type').split('/').at(-1) || IMPLIED_TYPES[path]
      const served = identifier && type && onlyTarget(names.withIdentifier(type, identifier))
      return !served || served.id === found?.record
    }
    const [, id = ''] = LEDGER_REFERENCE.exec(reference) ?? []
    const served = records.has(id) ? id : names.find(reference, from.fullUrl)?.id
    if (served !== undefined) return served === found?.record
    // What a gateway leaves as it is, the summary can still follow by an identifier, but not by a name.
    return reference.includes('?') || citations.find(from, { reference }) === undefined
  }

  for (const [at, entry] of entries.entries()) {
    if (at % RECORDS_PER_STEP === 0) yield
    const isAlike =
      !dependsOnStorageTime(entry, citations) &&
      followedReferences(entry).every(({ path, holder }) => leadsAlike(entry, path, holder))
    if (!isAlike) return false
  }
  return true
}
