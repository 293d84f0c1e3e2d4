/** Turns identifiers, names, addresses, phone numbers and quantities into FHIR's. */
import { mappedUnit } from '../senders.ts'
import { isStandardCode, localUri, shortOidUri, standardConcept, universalUri } from './codes.ts'
import { Decimal, table, type Element } from './json.ts'
import type { Value } from './message.ts'

const OID = Symbol('second system')

export type Identifier = {
  readonly [OID]?: string
  readonly type: Element | undefined
  readonly system: string
  readonly value: string
}

/** The first three components of a coded unit. */
export type Unit = ((component: 1 | 2 | 3) => string) & Pick<Value, 'sender'>

const nameUse = table({ official: 'L', usual: 'D', maiden: 'M', nickname: 'N', anonymous: 'S' })
const addressUse = table({ home: 'H', work: 'B O', temp: 'C', old: 'BA', billing: 'BI' })
const phoneUse = table({ home: 'PRN ORN', work: 'WPN', mobile: 'PRS' })
const phoneSystem = table({ fax: 'FX', pager: 'BP' })

/** A CX. Without an assigning authority, only `facility` knows what the value means. */
export function identifier(cx: Value, facility: string, type = ''): Identifier | undefined {
  if (cx(1) === '') return undefined
  const kind = cx(5) || type
  const system =
    authorityUri(cx(4, 1), cx(4, 2)) ?? localUri('facility', facility, ...(kind ? [kind] : []))
  return { type: identifierType(kind), system, value: cx(1), ...secondSystem(cx(4, 1), cx(4, 2)) }
}

/** An EI: the number of an order or a document. */
export function entityIdentifier(
  ei: Value,
  facility: string,
  type: string,
): Identifier | undefined {
  if (ei(1) === '') return undefined
  const system = authorityUri(ei(2), ei(3)) ?? localUri('facility', facility, type)
  return { type: identifierType(type), system, value: ei(1), ...secondSystem(ei(2), ei(3)) }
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
  const given = [xpn(2), xpn(3)]
  const suffix = [xpn(4), xpn(6)]
  return { use: nameUse(xpn(7)), family: xpn(1), given, prefix: [xpn(5)], suffix }
}

/** An XCN, as a reference that has only a name. */
export function clinician(xcn: Value): Element | undefined {
  const display = [xcn(6), xcn(3), xcn(4), xcn(2)].filter(Boolean).join(' ') || xcn(1)
  return display === '' ? undefined : { display }
}

export function address(xad: Value): Element | undefined {
  const street = [xad(1, 1), xad(1, 2), xad(1, 3)].filter(Boolean).join(' ')
  if (street + xad(3) + xad(4) + xad(5) + xad(6) === '') return undefined
  return {
    use: addressUse(xad(7)),
    line: [street, xad(2)],
    city: xad(3),
    district: xad(9),
    state: xad(4),
    postalCode: xad(5),
    country: xad(6),
  }
}

export function telecom(xtn: Value, use: string): Element | undefined {
  const email = [xtn(4), xtn(1)].find((text) => text.includes('@'))
  const parts = [xtn(5) && `+${xtn(5).replace('+', '')}`, xtn(6), xtn(7), xtn(8) && `x${xtn(8)}`]
  const value = email ?? (xtn(7) ? parts.filter(Boolean).join(' ') : xtn(1) || xtn(12))
  if (value === '') return undefined
  const system = email === undefined ? (phoneSystem(xtn(3)) ?? 'phone') : 'email'
  return { system, value, use: xtn(3) === 'CP' ? 'mobile' : (phoneUse(xtn(2)) ?? use) }
}

export function unitOf({ sender }: Value, parts: readonly string[]): Unit {
  return Object.assign((at: number) => parts[at - 1] ?? '', { sender })
}

/** The unit gets a system only if the sender says that it is UCUM, or its settings map it. */
export function quantity(number: string, unit: Unit, comparator?: string): Element | undefined {
  const value = Decimal.parse(number)
  if (value === undefined) return undefined
  const isUcum = unit(3).toUpperCase() === 'UCUM' && /^\S+$/.test(unit(1))
  const code = mappedUnit(unit.sender, unit(1) || unit(2)) ?? (isUcum && unit(1))
  const coded = code && { system: 'http://unitsofmeasure.org', code }
  // Some systems number their units, as in `43^mg/hr`.
  const name = /^\d*$/.test(unit(1)) ? unit(2) || unit(1) : unit(1)
  return { value, comparator, unit: name, ...coded }
}
