/** Converts HL7 v3 codes, identifiers and quantities to FHIR's data types. */
import { ucumCode } from '../../clinical/units/spellings.ts'
import { isUcum } from '../../clinical/units/ucum-syntax.ts'
import { mappedCode, mappedUnit } from '../senders.ts'
import { decimal, prune, type Fields } from './output.ts'
import { lookUp, consume, type Scope } from './scope.ts'
import { HL7, systemOf, UCUM, urnOf } from './systems.ts'
import { TEMPLATE } from './templates.ts'
import { all, descendants, first, type Element } from './xml.ts'

/**
 * Converts the usual spellings of a vital sign's unit to UCUM. FHIR requires UCUM for vital signs.
 * Any other unit may be that of a dose, and stays as written.
 */
const vitalSignUnit = (unit: string): string | undefined =>
  /^(?:mm ?Hg|bpm|lbs?|in|degF|kg\/m\^2)$/.test(unit) ? ucumCode(unit) : undefined

export interface Coding {
  readonly system?: string | undefined
  readonly code: string
  readonly display?: string | undefined
}

export interface Concept {
  readonly coding?: readonly Coding[] | undefined
  readonly text?: string | undefined
}

/** A concept of one of HL7's own code systems. */
export function hl7Concept(system: string, code: string | undefined): Concept | undefined {
  return code === undefined ? undefined : { coding: [{ system: HL7 + system, code }] }
}

export function codingsOf(element: Element | undefined): Coding[] {
  if (element === undefined) return []
  return [element, ...all(element, 'translation')].flatMap(({ attributes }) => {
    const { code, codeSystem, displayName, nullFlavor } = attributes
    // OTH says that the code is outside the expected value set, so that code still counts.
    const isNull = nullFlavor !== undefined && nullFlavor !== 'OTH'
    if (code === undefined || isNull) return []
    const system = systemOf(codeSystem)
    // A validator compares the display of HL7's codes with its own, so the sender's is left out.
    const display = system?.startsWith(HL7) ? undefined : displayName
    return [{ system, code: code.replace(/\s+/g, ' '), display }]
  })
}

/** Converts a code and its translations to a CodeableConcept. Undefined without a code or a text. */
export function concept(scope: Scope, element: Element | undefined): Concept | undefined {
  if (element === undefined) return undefined
  const coding = codingsOf(element)
  // The sender's settings may map its own codes to standard ones, which are added.
  for (const { attributes } of [element, ...all(element, 'translation')]) {
    const { code = '', codeSystem = '' } = attributes
    const isKnownSystem = systemOf(codeSystem) !== urnOf(codeSystem)
    const mapped = mappedCode(scope.sender, code, codeSystem, isKnownSystem)
    if (!mapped) continue
    const isListed = coding.some(
      (each) => each.system === mapped.system && each.code === mapped.code,
    )
    if (!isListed) coding.push(mapped)
  }
  const name =
    scope.narrative.text(first(element, 'originalText')) ?? element.attributes['displayName']
  // A concept without a name of its own gets a text only if it has qualifiers.
  const qualifiedName = qualified(scope, element, name ?? nameOf({ coding }))
  const text = qualifiedName ?? name
  return coding.length === 0 && text === undefined ? undefined : { coding, text }
}

const SIDES = { 7771000: 'Left', 24028007: 'Right', 51440002: 'Bilateral' }

/** Appends a code's qualifiers, which FHIR lacks, to its name: "Femur (Left)". Undefined if it has none. */
export function qualified(
  scope: Scope,
  element: Element | undefined,
  name = '',
): string | undefined {
  /** Names a qualifier's role or value: by its display, its side, its original text or its code. */
  const wordsOf = (part: Element | undefined): string | undefined => {
    const { displayName, code } = part?.attributes ?? {}
    return (
      displayName ??
      lookUp(SIDES, code) ??
      scope.narrative.text(first(part, 'originalText')) ??
      code
    )
  }
  const qualifiers = (element ? descendants(element) : []).flatMap((each) => {
    const value = each.name === 'qualifier' ? wordsOf(first(each, 'value')) : undefined
    if (value === undefined) return []
    const isSide = /^(?:left|right|bilateral)$/i.test(value)
    const role = isSide ? undefined : wordsOf(first(each, 'name'))
    return role === undefined ? value : `${role}: ${value}`
  })
  const list = [...new Set(qualifiers)].join(', ')
  if (list === '') return undefined
  return name === '' ? list : `${name} (${list})`
}

export function concepts(scope: Scope, element: Element | undefined, path: string): Concept[] {
  return all(element, path).flatMap((each) => concept(scope, each) ?? [])
}

/** A concept, or else the first text at these elements. */
export function conceptOrText(
  scope: Scope,
  code: Element | undefined,
  ...texts: (Element | undefined)[]
): Concept | undefined {
  const coded = concept(scope, code)
  if (coded !== undefined) return coded
  const text = texts.map((each) => scope.narrative.text(each)).find((each) => each !== undefined)
  return text === undefined ? undefined : { text }
}

/** Names a concept by its text, or else by its first display, or else by its first code. */
export function nameOf({ text, coding = [] }: Concept): string | undefined {
  if (text !== undefined) return text
  const displayed = coding.find(({ display }) => display)
  return displayed ? displayed.display : coding[0]?.code
}

export function hasCode(value: Concept | undefined, ...codes: string[]): boolean {
  const codings = value?.coding ?? []
  return codings.some(({ code }) => codes.includes(code))
}

/** Reads the values of the nested observations of these templates, and marks those as mapped. */
export function consumeValues(scope: Scope, element: Element, ...templates: string[]): Concept[] {
  return consume(scope, element, ...templates).flatMap((each) => concepts(scope, each, 'value'))
}

export function identifiers(element: Element | undefined): Fields[] {
  return all(element, 'id')
    .map(identifier)
    .filter((each) => each !== undefined)
}

/** Converts an `id` to an Identifier. Its `root` names the issuer, or is the whole identifier. */
function identifier({ attributes: { root, extension, nullFlavor } }: Element): Fields | undefined {
  // With a nullFlavor, the root names the issuer of an identifier that is not known. So only an
  // extension without a root is kept.
  const isBareExtension = extension !== undefined && root === undefined
  if (nullFlavor !== undefined && !isBareExtension) return undefined
  const system = systemOf(root)
  if (system === undefined) return { value: [root, extension].filter(Boolean).join(':') }
  if (extension !== undefined) return { system, value: extension }
  // The root of a known system, such as that of social security numbers, identifies nobody.
  const isKnownSystem = system !== urnOf(root)
  return isKnownSystem ? undefined : { system: 'urn:ietf:rfc:3986', value: system }
}

/**
 * Whether a quantity is to be read from its translation, where CDA gives a unit that is not UCUM.
 * The quantity itself then has no number, or the same number without a unit.
 */
function isInTranslation(element: Element, translation: Element | undefined): boolean {
  const { value, unit = '1' } = element.attributes
  if (!value) return true
  const repeatsValue = translation?.attributes['value'] === value
  return unit === '1' && repeatsValue && first(translation, 'originalText') !== undefined
}

/** Converts a physical quantity. A unit that is not UCUM stays as text. */
export function quantity(scope: Scope, element: Element | undefined): Fields | undefined {
  if (element === undefined) return undefined
  const translation = first(element, 'translation')
  const isTranslated = isInTranslation(element, translation)
  const source = isTranslated ? translation : element
  const written = source?.attributes['value']
  if (source === undefined || written === undefined) return undefined
  const value = decimal(written)
  if (value === undefined) {
    scope.output.warn('a quantity is not a number')
    return undefined
  }
  return { value, ...(isTranslated ? translatedUnit(scope, source) : statedUnit(scope, source)) }
}

/** The unit of a translation. It has a UCUM code only if the sender's settings give one. */
function translatedUnit(scope: Scope, translation: Element): Fields {
  const { displayName, code } = translation.attributes
  const unit = scope.narrative.text(first(translation, 'originalText')) ?? displayName ?? code
  const mapped = mappedUnit(scope.sender, unit)
  return { unit, system: mapped && UCUM, code: mapped }
}

/** The unit in a quantity's own attribute. UCUM's `1` means no unit, and is not shown. */
function statedUnit(scope: Scope, { attributes: { unit } }: Element): Fields {
  const asUcum = unit === undefined || isUcum(unit) ? unit : vitalSignUnit(unit)
  const code = mappedUnit(scope.sender, unit) ?? asUcum
  return { unit: unit === '1' ? undefined : unit, system: code && UCUM, code }
}

export function bounds(scope: Scope, element: Element | undefined): Fields {
  return {
    low: quantity(scope, first(element, 'low')),
    high: quantity(scope, first(element, 'high')),
  }
}

/** Reads a quantity's number. Its value is raw JSON that keeps its digits, so the text is parsed. */
const numberOf = ({ value }: Fields): number => Number(JSON.stringify(value))

/** A FHIR Range, whose ends must be in order and have one unit. */
export function range(scope: Scope, element: Element | undefined): Fields | undefined {
  const { low, high } = bounds(scope, element) as Record<string, Fields | undefined>
  if (low === undefined || high === undefined) return { low, high }
  const isInOrder = numberOf(low) <= numberOf(high)
  if (low['unit'] === high['unit'] && isInOrder) return { low, high }
  scope.output.warn('a range is reversed or has two units, and is left out')
  return undefined
}

/** Converts an amount to the choice element `<name>Quantity` or `<name>Range`. */
export function amountChoice(scope: Scope, name: string, element: Element | undefined): Fields {
  const single = quantity(scope, element) ?? quantity(scope, first(element, 'center'))
  return single ? { [`${name}Quantity`]: single } : { [`${name}Range`]: range(scope, element) }
}

/** Reads the age in a nested Age Observation, and marks that as mapped. */
export function consumeAge(scope: Scope, element: Element): Fields | undefined {
  const value = first(consume(scope, element, TEMPLATE.age)[0], 'value')
  if (value === undefined) return undefined
  const { value: count, unit = '' } = value.attributes
  const isValidAge = Number(count) > 0 && /^(?:min|h|d|wk|mo|a)$/.test(unit)
  return isValidAge ? quantity(scope, value) : undefined
}

export function isEmpty(value: unknown): boolean {
  return prune(value) === undefined
}

export function genderOf(element: Element | undefined): string | undefined {
  const gender = first(element, 'administrativeGenderCode')
  if (gender === undefined) return undefined
  const code = gender.attributes['code']?.toUpperCase()
  return lookUp({ F: 'female', M: 'male', UN: 'other' }, code) ?? 'unknown'
}
