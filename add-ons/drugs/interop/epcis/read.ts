/** Checks an EPCIS document and reads its events as steps of drug tracing. */
import { asList, valuesAt } from '../../../../interop/fhir/json.ts'
import { checkEvent } from './check.ts'
import { parseDocument, typeOf, type EpcisInput, type RawEvent } from './document.ts'
import { refuseDocument, refuseField } from './errors.ts'
import {
  expanded,
  glnOf,
  itemOf,
  lotOf,
  objectsAt,
  partiesOf,
  temperaturesOf,
  wordOf,
} from './fields.ts'
import { eventId, hashEvent } from './hash.ts'
import { canonicalLink } from './links.ts'
import type { EventStep, Step, TraceEvent } from './model.ts'
import { parseTime } from './values.ts'
import { STANDARD_CONTEXT, VOCABULARIES } from './vocabulary.ts'

/** Patterns of an event's type, action, business step and disposition. The first match counts. */
const STEPS: readonly (readonly [RegExp, Exclude<Step, 'other'>])[] = [
  [/^ObjectEvent ADD commissioning /, 'commission'],
  [/^AggregationEvent ADD (packing)? /, 'pack'],
  [/^AggregationEvent DELETE (unpacking)? /, 'unpack'],
  [/^ObjectEvent OBSERVE shipping /, 'ship'],
  [/^ObjectEvent OBSERVE receiving /, 'receive'],
  [/^ObjectEvent (OBSERVE|DELETE) dispensing (?!partially_dispensed)/, 'dispense'],
  [/^ObjectEvent (OBSERVE|DELETE) (destroying |decommissioning destroyed)/, 'destroy'],
  [/^ObjectEvent OBSERVE (?!dispensing |decommissioning |void_shipping )/, 'observe'],
]

/** Returns every event in document order, or throws an `EPCIS_*` error or `GS1_CHECK_DIGIT`. */
export function readEpcis(input: EpcisInput): TraceEvent[] {
  const { root, events } = parseDocument(input)
  if (asList(root['@context']).length === 0) refuseDocument('the document has no @context')
  if ('epcisBody' in root && !/^EPCIS(Query)?Document$/.test(typeOf(root)))
    refuseDocument('the type of the document must be EPCISDocument or EPCISQueryDocument')
  return events.map(readEvent)
}

function readEvent(event: RawEvent): TraceEvent {
  const { fields, namespaces } = event
  const standard = checkEvent(event)
  const hash = hashEvent(event)
  const context = namespaces.size === 0 ? [] : [Object.fromEntries(namespaces)]
  const source = JSON.stringify({ '@context': [STANDARD_CONTEXT, ...context], ...fields })
  const timeMs = parseTime(fields['eventTime'])!
  const facts = { hash, id: eventId(hash), source, timeMs }
  if (!standard)
    return {
      ...facts,
      transactions: [],
      temperatures: [],
      ...other('has a custom type, or is a QuantityEvent'),
    }

  const [location, readPoint] = ['bizLocation.id', 'readPoint.id'].map((path) =>
    glnOf(event, path, valuesAt(fields, path)[0]),
  )
  const site = location ?? readPoint
  const transactions = objectsAt(fields, 'bizTransactionList').map(({ type, bizTransaction }) => ({
    ...(type !== undefined && { type: wordOf(event, VOCABULARIES.transaction, type) }),
    id: canonicalLink(expanded(event, bizTransaction)),
  }))
  const temperatures = temperaturesOf(event, timeMs)
  const step = temperatures
    ? stepOf(event)
    : other('has a temperature that is not in CEL, FAH or KEL')
  return {
    ...facts,
    ...(site && { site }),
    transactions,
    temperatures: temperatures ?? [],
    ...step,
  }
}

const other = (reason: string): EventStep => ({ step: 'other', reason: `the event ${reason}` })

function stepOf(event: RawEvent): EventStep {
  const { fields, position } = event
  const has = (name: string): boolean => asList(fields[name]).length > 0
  // A declaration has the hash of the event that it withdraws, so it must not pass for that event.
  if (has('errorDeclaration')) return other('declares an error')
  const bizStep = wordOf(event, VOCABULARIES.bizStep, fields['bizStep'])
  const disposition = wordOf(event, VOCABULARIES.disposition, fields['disposition'])
  const kind = [fields['type'], fields['action'], bizStep, disposition].join(' ')
  const step = STEPS.find(([pattern]) => pattern.test(kind))?.[1]
  if (step === undefined || (step === 'observe' && !has('sensorElementList')))
    return other('has a type, action and bizStep that are no step of drug tracing')

  const list = fields['type'] === 'ObjectEvent' ? 'epcList' : 'childEPCs'
  const seen = new Set<string>()
  const items = asList(fields[list]).map((uri, index) => {
    const item = itemOf(event, `${list}[${index}]`, uri)
    if (item && seen.size === seen.add(JSON.stringify(item)).size)
      refuseField(position, `${list}[${index}]`, 'is in the list twice')
    return item
  })
  if (!items.every((item) => item !== undefined) || has('quantityList') || has('childQuantityList'))
    return other('lists goods that have neither a serialised GTIN nor an SSCC')
  if (items.length === 0 && step !== 'unpack') return other(`has an empty ${list}`)

  if (step === 'commission') {
    const batch = lotOf(event)
    if ((batch.lot && batch.expiry) || items.every((item) => 'sscc' in item))
      return { step, items, ...batch }
    return other('lacks cbvmda:lotNumber or cbvmda:itemExpirationDate in its ilmd')
  }
  if (step === 'pack' || step === 'unpack') {
    if (!has('parentID')) refuseField(position, 'parentID', 'is missing')
    const container = itemOf(event, 'parentID', fields['parentID'])
    if (container === undefined) return other('has a parentID that is no serialised GTIN or SSCC')
    if (seen.has(JSON.stringify(container))) refuseField(position, 'parentID', 'is its own child')
    return { step, container, items }
  }
  if (step !== 'ship' && step !== 'receive') return { step, items }
  const from = partiesOf(event, 'source')
  const to = partiesOf(event, 'destination')
  if (!from || !to) return other('has two sources or two destinations of one type')
  if (step === 'ship' && Object.keys(to).length === 0) return other('has no GLN in destinationList')
  return { step, items, from, to }
}
