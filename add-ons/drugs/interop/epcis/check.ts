/** Checks an event against the rules of EPCIS 2.0, and names the first field that breaks one. */
import { asList, asObject } from '../../../../interop/fhir/json.ts'
import { typeOf, type RawEvent } from './document.ts'
import { refuseField } from './errors.ts'
import { TIME_RULE } from './hash.ts'
import { parseTime } from './values.ts'
import { VOCABULARIES, type Vocabulary } from './vocabulary.ts'

type Rule = (value: unknown, path: string, position: number) => void
type Fields = Readonly<Record<string, Rule>>

const rule =
  (holds: (value: unknown) => boolean, text: string): Rule =>
  (value, path, position) => {
    if (!holds(value)) refuseField(position, path, text)
  }
const matches = (pattern: RegExp, text: string): Rule =>
  rule((value) => typeof value === 'string' && pattern.test(value), text)
const each = (names: string, one: Rule): Fields =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, one]))

const list =
  (item: Rule): Rule =>
  (value, path, position) => {
    if (!Array.isArray(value)) refuseField(position, path, 'must be a list')
    value.forEach((child, index) => item(child, `${path}[${index}]`, position))
  }

/** An object with these fields. Any other field is an extension, whose name needs a prefix. */
const object =
  (fields: Fields, ...required: string[]): Rule =>
  (value, path, position) => {
    const given = asObject(value) ?? refuseField(position, path, 'must be an object')
    const pathOf = (name: string): string => (path === '' ? name : `${path}.${name}`)
    for (const name of required)
      if (!(name in given)) refuseField(position, pathOf(name), 'is missing')
    for (const [name, child] of Object.entries(given)) {
      if (Object.hasOwn(fields, name)) fields[name]!(child, pathOf(name), position)
      else if (!name.includes(':'))
        refuseField(position, pathOf(name), 'is not an EPCIS field here')
    }
  }

const URI = /^[a-z][\w+.-]*:\S+$/i
const uri = matches(URI, 'must be a URI')
const text = rule((value) => typeof value === 'string', 'must be text')
const number = rule(
  (value) => typeof value === 'number',
  'must be a number, without quotes in JSON',
)
const time = rule((value) => parseTime(value) !== undefined, TIME_RULE)
const word = ({ words }: Vocabulary): Rule =>
  rule(
    (value) => typeof value === 'string' && (words.has(value) || URI.test(value)),
    'must be a word of the CBV, or a URI',
  )
const disposition = word(VOCABULARIES.disposition)
const parties = (name: string): Rule =>
  list(object({ type: word(VOCABULARIES.party), [name]: uri }, 'type', name))
const uris = list(uri)
const quantities = list(
  object(
    { epcClass: uri, quantity: number, uom: matches(/^[A-Z\d]{2,3}$/, 'must be a unit code') },
    'epcClass',
  ),
)
const DEVICE = {
  time,
  ...each('deviceID deviceMetadata rawData dataProcessingMethod bizRules', uri),
}
const BOOLEANS: readonly unknown[] = [true, false, 'true', 'false', '1', '0']
const REPORT = {
  ...DEVICE,
  ...each('type exception component stringValue hexBinaryValue uom', text),
  ...each('microorganism chemicalSubstance coordinateReferenceSystem uriValue', uri),
  ...each('value minValue maxValue meanValue sDev percRank percValue', number),
  // XML gives text, which must stay text because the hash spells a JSON boolean differently.
  booleanValue: rule((value) => BOOLEANS.includes(value), 'must be true or false'),
}
const SENSOR = {
  sensorMetadata: object({ ...DEVICE, startTime: time, endTime: time }),
  sensorReport: list(object(REPORT)),
}
const COMMON: Fields = {
  type: text,
  eventID: uri,
  ...each('eventTime recordTime', time),
  eventTimeZoneOffset: matches(/^[+-]((0\d|1[0-3]):[0-5]\d|14:00)$/, 'must be like +01:00'),
  certificationInfo: (value, ...place) => uris(asList(value), ...place),
  errorDeclaration: object(
    { declarationTime: time, reason: text, correctiveEventIDs: uris },
    'declarationTime',
  ),
  bizStep: word(VOCABULARIES.bizStep),
  disposition,
  persistentDisposition: object(each('set unset', list(disposition))),
  ...each('readPoint bizLocation', object({ id: uri }, 'id')),
  bizTransactionList: list(
    object({ type: word(VOCABULARIES.transaction), bizTransaction: uri }, 'bizTransaction'),
  ),
  sourceList: parties('source'),
  destinationList: parties('destination'),
  sensorElementList: list(object(SENSOR, 'sensorReport')),
}
const event = (fields: Fields, ...required: string[]): Rule =>
  object({ ...COMMON, ...fields }, 'eventTime', 'eventTimeZoneOffset', ...required)
const action = matches(/^(ADD|OBSERVE|DELETE)$/, 'must be ADD, OBSERVE or DELETE')
const ilmd = object({})
const OBJECTS = { action, epcList: uris, quantityList: quantities }
const CHILDREN = { action, parentID: uri, childEPCs: uris, childQuantityList: quantities }
const EVENTS: Fields = {
  ObjectEvent: event({ ...OBJECTS, ilmd }, 'action'),
  AggregationEvent: event(CHILDREN, 'action'),
  AssociationEvent: event(CHILDREN, 'action', 'parentID'),
  TransactionEvent: event({ ...OBJECTS, parentID: uri }, 'action', 'bizTransactionList'),
  TransformationEvent: event({
    ...each('inputEPCList outputEPCList', uris),
    ...each('inputQuantityList outputQuantityList', quantities),
    transformationID: uri,
    ilmd,
  }),
}

/** Returns false for an event of a custom type, whose fields are its own, or of EPCIS 1.0's QuantityEvent. */
export function checkEvent({ fields, position }: RawEvent): boolean {
  const type = typeOf(fields)
  if (URI.test(type) || type === 'QuantityEvent') return false
  if (!Object.hasOwn(EVENTS, type)) refuseField(position, 'type', 'is not a type of EPCIS event')
  EVENTS[type]!(fields, '', position)

  const has = (...names: string[]): boolean => names.some((name) => asList(fields[name]).length > 0)
  const need = (name: string, present: boolean): void => {
    if (!present) refuseField(position, name, 'is missing or empty')
  }
  const objects = 'epcList' in fields || has('quantityList')
  if (type === 'ObjectEvent') {
    need('epcList', objects || (has('sensorElementList') && has('readPoint')))
    if (has('ilmd') && fields['action'] !== 'ADD') refuseField(position, 'ilmd', 'needs action ADD')
  } else if (type === 'TransformationEvent') {
    const [input, output] = ['input', 'output'].map((side) =>
      has(`${side}EPCList`, `${side}QuantityList`),
    )
    need('inputEPCList', input! || (output! && has('transformationID')))
    need('outputEPCList', output! || has('transformationID'))
  } else if (fields['action'] !== 'DELETE') {
    if (type === 'TransactionEvent') need('epcList', objects)
    else need('childEPCs', has('childEPCs', 'childQuantityList'))
  }
  return true
}
