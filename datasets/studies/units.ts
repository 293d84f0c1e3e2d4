/** Converts a result to a column's unit, also where that depends on what was measured. */
import { textAt, type Json } from '../../clinical/json.ts'
import { numberIn, quantityOf, unitKey, type Convert } from '../../clinical/units/quantities.ts'
import { SYSTEM } from '../../interop/fhir/codings.ts'

interface Analyte {
  readonly gramsPerMole: number
  /** Equivalents in a mole, of an ion. */
  readonly charge?: number
}

const loinc = (codes: string): string[] => codes.split(' ').map((code) => `${SYSTEM.loinc}|${code}`)
const analyte = (codes: string, gramsPerMole: number, charge?: number): [string, Analyte][] =>
  loinc(codes).map((term) => [term, { gramsPerMole, ...(charge && { charge }) }])

const ANALYTES: ReadonlyMap<string, Analyte> = new Map([
  ...analyte('2345-7 2339-0 1558-6 41653-7 14749-6 15074-8 14771-0 14743-9', 180.156), // glucose
  ...analyte('2093-3 14647-2 2085-9 14646-4', 386.65), // total and HDL cholesterol
  ...analyte('2089-1 13457-7 18262-6 22748-8 39469-2', 386.65), // LDL cholesterol
  ...analyte('2571-8 14927-8', 885.7), // triglycerides, as triolein
  ...analyte('2160-0 38483-4 14682-9 59826-8', 113.12), // creatinine
  ...analyte('3094-0 6299-2 14937-7', 28.014), // urea nitrogen, as N2
  ...analyte('3084-1 14933-6', 168.11), // urate
  ...analyte('1975-2 14631-6', 584.66), // bilirubin
  ...analyte('718-7 59260-0', 16_114.5), // haemoglobin, as a monomer
  ...analyte('17861-6 49765-1 2000-8', 40.078, 2), // calcium
  ...analyte('19123-9 2601-3', 24.305, 2), // magnesium
  ...analyte('2951-2 2947-0', 22.99, 1), // sodium
  ...analyte('2823-3 6298-4', 39.098, 1), // potassium
  ...analyte('2075-0 2069-3', 35.45, 1), // chloride
])

const HBA1C = new Set([
  ...loinc('4548-4 4549-2 17855-8 17856-6 59261-8'),
  ...['43396009', '1003671000000109', '999791000000106'].map((code) => `${SYSTEM.snomed}|${code}`),
])
/** The master equation between the NGSP's per cent and the IFCC's mmol/mol. */
const NGSP = { slope: 0.09148, intercept: 2.152 }

/** Also of a text that ends in a unit, such as "7.0 %". */
export function resultQuantity(result: Json): Json {
  const [, valueString, unit] =
    /^([<>=]* ?-?[\d.,]+) ?([%\p{L}].*)$/u.exec(textAt(result, 'valueString')) ?? []
  return unit === undefined ? quantityOf(result) : { ...quantityOf({ valueString }), unit }
}

/** An annotation, as in `{beats}/min`, has no meaning in UCUM. That of a body surface does. */
const plainUnit = (quantity: Json): string =>
  unitKey(quantity)
    .replace(/m(?:²|[*^]2)/, 'm2')
    .replace(/\{?1\.73_?(?:m2)?\}?/, '1.73m2')
    .replace(/^%oftotal.*/i, '%')
    .replace(/^thous(?:and)?(?=\/)/i, '10*3')
    .replace(/^mill(?:ion)?(?=\/)/i, '10*6')
    .replaceAll(/\{[^{}]*\}/g, '')

/** `terms` say what was measured. Undefined if the units cannot be converted. */
export function valueIn(
  unit: string,
  quantity: Json,
  terms: readonly string[],
  convert: Convert,
): number | undefined {
  const value = numberIn(quantity)
  const from = plainUnit(quantity)
  const to = plainUnit({ unit })
  if (from === to || textAt(quantity, 'unit') === unit) return value
  if (terms.some((term) => HBA1C.has(term))) {
    if (from === 'mmol/mol' && to === '%') return value * NGSP.slope + NGSP.intercept
    if (from === '%' && to === 'mmol/mol') return (value - NGSP.intercept) / NGSP.slope
  }
  // UCUM takes an equivalent for a mole, which is wrong for calcium.
  const direct = from.includes('eq') === to.includes('eq') ? convert(value, from, to) : undefined
  const known = terms.map((term) => ANALYTES.get(term)).find(Boolean)
  if (direct !== undefined || known === undefined) return direct
  const molarity = (each: string): number => {
    const perLitre = convert(1, each.replace('eq', 'mol'), 'mol/L')
    if (perLitre === undefined) return (convert(1, each, 'g/L') ?? NaN) / known.gramsPerMole
    return each.includes('eq') ? perLitre / (known.charge ?? NaN) : perLitre
  }
  const converted = (value * molarity(from)) / molarity(to)
  return Number.isFinite(converted) ? converted : undefined
}
