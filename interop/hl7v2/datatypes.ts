/** Turns identifiers, names, addresses, phone numbers and quantities into FHIR's. */
import { ucumCode } from '../../clinical/units/spellings.ts'
import { isUcum } from '../../clinical/units/ucum-syntax.ts'
import { mappedUnit } from '../senders.ts'
import { sentUnitExtensions, type SentUnit } from '../updates/sent-units.ts'
import {
  hasExponent,
  isStandardCode,
  localUri,
  shortOidUri,
  standardConcept,
  universalUri,
} from './codes.ts'
import { Decimal, table, type Element } from './json.ts'
import { cutBefore, type Value } from './message.ts'

/** Holds an identifier's second system, from `shortOidUri`. A symbol stays out of the JSON. */
const OID = Symbol('second system')

export type Identifier = {
  readonly [OID]?: string
  readonly type: Element | undefined
  readonly system: string
  readonly value: string
}

export interface Unit extends SentUnit {
  /** What its code alone says, if its name or its UCUM code comes from elsewhere. */
  readonly sent?: SentUnit | undefined
}

const nameUse = table({
  official: 'L',
  usual: 'D',
  maiden: 'M',
  nickname: 'N',
  anonymous: 'S',
  old: 'NOUSE',
})
const addressUse = table({ home: 'H', work: 'B O', temp: 'C', old: 'BA', billing: 'BI' })
const phoneUse = table({ home: 'PRN ORN', work: 'WPN', mobile: 'PRS' })
const phoneSystem = table({ fax: 'FX', pager: 'BP' })

/**
 * Maps a CX, such as a patient's number. Without an assigning authority, only `facility` knows what
 * the value means.
 */
export function identifier(cx: Value, facility: string, type = ''): Identifier | undefined {
  if (cx(1) === '') return undefined
  const kind = cx(5) || type
  const system =
    authorityUri(cx(4, 1), cx(4, 2)) ?? localUri('facility', facility, ...(kind ? [kind] : []))
  return {
    type: identifierType(kind),
    system,
    value: cx(1, 1),
    ...secondSystem(cx(4, 1), cx(4, 2)),
  }
}

/** Maps an EI, which is the number of an order or a document. */
export function entityIdentifier(
  ei: (component: number, subcomponent?: number) => string,
  facility: string,
  type: string,
): Identifier | undefined {
  if (ei(1) === '') return undefined
  const system = authorityUri(ei(2, 1), ei(3, 1)) ?? localUri('facility', facility, type)
  return {
    type: identifierType(type),
    system,
    value: ei(1, 1),
    ...secondSystem(ei(2, 1), ei(3, 1)),
  }
}

function secondSystem(namespace: string, universalId: string): Pick<Identifier, typeof OID> {
  const oid = shortOidUri(universalId || namespace)
  return oid ? { [OID]: oid } : {}
}

/** The identifier under each of its systems, that of `shortOidUri` first. */
export function spellingsOf(found: Identifier | undefined): Identifier[] {
  if (found === undefined) return []
  const { [OID]: system, ...local } = found
  return system ? [{ ...local, system }, local] : [local]
}

export function identifierKey(found: Identifier | undefined): string | undefined {
  return found && `${found.system}|${found.value}`
}

function identifierType(code: string): Element | undefined {
  return isStandardCode('0203', code) ? standardConcept('v2-0203', code) : undefined
}

function authorityUri(namespace: string, universalId: string): string | undefined {
  if (/^(?:US)?SSA$/.test(namespace) || universalId === '2.16.840.1.113883.4.1') {
    return 'http://hl7.org/fhir/sid/us-ssn'
  }
  const name = namespace || universalId
  if (name === '') return undefined
  return universalUri(universalId) ?? universalUri(namespace) ?? localUri('authority', name)
}

export function humanName(xpn: Value): Element | undefined {
  if (xpn(1) + xpn(2) === '') return undefined
  const given = [xpn.whole(2), xpn.whole(3)]
  const suffix = [xpn(4), xpn(6)]
  return { use: nameUse(xpn(7)), family: xpn(1), given, prefix: [xpn(5)], suffix }
}

/** Maps an XCN to a reference that has only the clinician's name. */
export function clinician(xcn: Value): Element | undefined {
  const display = [xcn(6), xcn(3), xcn(4), xcn(2)].filter(Boolean).join(' ') || xcn(1)
  return display === '' ? undefined : { display }
}

/** Maps an XCN's id. Without an assigning authority, only `facility` knows what it means. */
export function clinicianIdentifier(xcn: Value, facility: string): Identifier | undefined {
  if (xcn(1) === '') return undefined
  const system = authorityUri(xcn(9, 1), xcn(9, 2)) ?? localUri('facility', facility, 'PRN')
  return { type: identifierType(xcn(13)), system, value: xcn(1, 1) }
}

/** Maps an XCN to a reference that has the clinician's name and number. */
export function numberedClinician(xcn: Value, facility: string): Element | undefined {
  const name = clinician(xcn)
  const number = clinicianIdentifier(xcn, facility)
  return number ? { type: 'Practitioner', identifier: number, ...name } : name
}

/**
 * Names a location (PL). A part with one `&`, such as `A&E`, is a name. With two it is a name and
 * its OID.
 */
export function placeName(pl: Value): string {
  // These are the facility, the ward, the room and the bed. PL-9 is a description.
  const names = [4, 1, 2, 3].map((at) => {
    const hasOid = pl(at, 3) !== '' || /^\d/.test(pl(at, 2))
    return hasOid ? pl(at) : pl.whole(at)
  })
  return names.filter(Boolean).join(', ') || pl.whole(9)
}

export function address(xad: Value): Element | undefined {
  // XAD-1 has up to three subcomponents, unless its `&` is text, as in `Main St & 5th Ave`.
  const isTextWithAmpersand = xad(1) !== xad(1, 1)
  const parts = isTextWithAmpersand ? [xad(1)] : [xad(1), xad(1, 2), xad(1, 3)]
  const street = parts.filter(Boolean).join(' ')
  if (street + xad(3) + xad(4) + xad(5) + xad(6) === '') return undefined
  return {
    use: addressUse(xad(7)),
    line: [street, xad.whole(2)],
    city: xad(3),
    district: xad(9),
    state: xad(4),
    postalCode: xad(5),
    country: xad(6),
  }
}

/** Maps an XTN, which may hold both a phone number and an e-mail address. */
export function telecoms(xtn: Value, defaultUse: string): Element[] {
  const email = [xtn(4), xtn(1), xtn(12)].find((text) => text.includes('@'))
  // XTN-5 to XTN-8 are the country code, the area code, the local number and the extension.
  const parts = [xtn(5) && `+${xtn(5).replace('+', '')}`, xtn(6), xtn(7), xtn(8) && `x${xtn(8)}`]
  const written = [xtn(1), xtn(12)].find((text) => text !== '' && !text.includes('@'))
  const number = xtn(7) ? parts.filter(Boolean).join(' ') : written
  const use = xtn(3) === 'CP' ? 'mobile' : (phoneUse(xtn(2)) ?? defaultUse)
  return [
    { system: phoneSystem(xtn(3)) ?? 'phone', value: number, use },
    { system: 'email', value: email, use },
  ].filter(({ value }) => value !== undefined)
}

/**
 * Reads a unit's name and UCUM code. `parts` are the unit's code, text and code system, if they are
 * not the components of `value`. A code that is no known unit takes its name from its text and its
 * UCUM code from its translation. `sent` then keeps what the code alone says.
 */
export function readUnit(value: Value, parts = unitParts(value)): Unit {
  const [id = '', text = '', system = '', otherId = '', otherText = '', otherSystem = ''] = parts
  // Some systems number their units, as in `43^mg/hr`.
  const name = /^\d*$/.test(id) ? text || id : id
  const claimsUcum = system.toUpperCase() === 'UCUM' && /^[^\s^]+$/.test(id)
  const sent = { name, code: mappedUnit(value.sender, id || text) ?? (claimsUcum ? id : undefined) }
  if (isKnownUnit(id)) return sent
  const translation = otherSystem.toUpperCase() === 'UCUM' && isUcum(otherId) ? otherId : undefined
  const isOnlyNumber = (each: string): boolean => /^[\d\s.,+-]+$/.test(each)
  const words = [text, translation, otherText].find((each) => each && !isOnlyNumber(each))
  // What follows a word may be no name for it, as in `cells^L`, so a word stays the name.
  const isWord = /^[^\d_]+$/.test(id)
  const keepsName = claimsUcum || isWord
  const unit = {
    name: keepsName ? name : (words ?? name),
    code: sent.code ?? translation,
  }
  const isAsSent = unit.name === name && unit.code === sent.code
  return name === '' || isAsSent ? unit : { ...unit, sent }
}

function isKnownUnit(id: string): boolean {
  // UCUM's syntax would read a serial number, such as `43` or `U001`, as a factor or a power.
  if (/^(?:[\d.]*|[a-z]+-?\d{2,})$/i.test(id)) return false
  // Some spellings are units only of a temperature or of a count, so both are tried.
  return (['degrees', 'cells'] as const).some((scale) => ucumCode(id, { scale }) !== undefined)
}

/** Splits a unit into its components. A `^` before an exponent separates nothing. */
function unitParts({ parts, whole }: Value): string[] {
  const [, ...groups] = cutBefore(
    parts.map((_, at) => whole(at + 1)),
    (part, previous) => previous === undefined || !hasExponent(previous, part),
  )
  return groups.map((group) => group.join('^'))
}

export function quantity(
  number: string,
  unit: Unit | Value,
  comparator?: string,
): Element | undefined {
  const value = Decimal.parse(number)
  if (value === undefined) return undefined
  const { name, code, sent } = 'parts' in unit ? readUnit(unit) : unit
  return {
    value,
    comparator,
    unit: name,
    ...(code && { system: 'http://unitsofmeasure.org', code }),
    extension: sent && sentUnitExtensions(sent),
  }
}
