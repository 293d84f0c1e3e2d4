/** Converts units with the UCUM library of the U.S. National Library of Medicine. */
import type { Convert } from './quantities.ts'

/** The library writes to the console when it cannot parse a unit. */
const TERM = String.raw`(?:10\*\d{1,2}|%|\d{1,4}|(?:[a-zA-Z]{1,5}|[a-z]{0,2}\[\w{1,8}\])\d?)`
const PLAIN = new RegExp(`^/?${TERM}(?:[./]${TERM}){0,3}$`)
/** UCUM counts a mole as a number, and would turn an HbA1c of 53 mmol/mol into 5.3 %. */
const isMolar = (unit: string): boolean => /mol|eq|osm/.test(unit)

/** Loads the library, which is too large to load with a page. */
export async function loadUnits(): Promise<Convert> {
  const ucum = (await import('@lhncbc/ucum-lhc')).default.UcumLhcUtils.getInstance()
  return (value, from, to) => {
    if (!PLAIN.test(from) || !PLAIN.test(to) || isMolar(from) !== isMolar(to)) return undefined
    const { toVal, msg } = ucum.convertUnitTo(from, value, to)
    // A message means that it guessed what a unit stands for.
    return toVal === null || msg.length > 0 ? undefined : Number(toVal.toPrecision(12))
  }
}
