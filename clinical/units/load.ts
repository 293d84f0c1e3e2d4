/** The one converter of units. Their sizes come from the U.S. National Library of Medicine's UCUM library. */
import { testOfTerm, type Test } from '../terminology/tests.ts'
import type { Convert } from './quantities.ts'
import { ucumCode } from './spellings.ts'

/** The units that are passed to the library, which writes to the console when it cannot parse one. */
const TERM = String.raw`(?:10\*\d{1,2}|%|\d{1,4}|(?:[a-zA-Z]{1,5}|[a-z]{0,2}\[\w{1,8}\])\d?)`
const PLAIN = new RegExp(`^/?${TERM}(?:[./]${TERM}){0,3}$`)
/**
 * The parts in which two units must agree to be converted. UCUM counts a mole as a number, takes an
 * equivalent for a mole, and ignores annotations, such as that of a body surface or of D-dimer's
 * two scales.
 */
const MUST_AGREE = /mol|eq|osm|\[IU\]|1\.73|FEU|DDU|[HL]PF|log/gi
/** An amount of substance at the start of a unit: its prefix, and `mol` or `eq`. */
const AMOUNT = /^([munpf]?)(mol|eq)\b/
/** The master equation between the NGSP's per cent and the IFCC's mmol/mol. */
const NGSP = { slope: 0.09148, intercept: 2.152 }
/** A converted value is rounded to this, which removes the noise of floating point. */
const SIGNIFICANT_DIGITS = 12
const REMEMBERED_MAX = 10_000

const partsThatMustAgree = (unit: string): string => String(unit.toLowerCase().match(MUST_AGREE))

/** Annotations to ignore: they say only that something is counted, or are in `MUST_AGREE`. */
const PLAIN_ANNOTATION = /^(?:cell|count|beat|breath|score|ratio|calc|173.*|)$/

/** What does not change an annotation's meaning: signs, a plural's s, the 10 of log10, and "total". */
const ANNOTATION_NOISE = /[^a-z\d]|s$|(?<=log)10|^(?:of.)?total/g

/** What a unit says in braces, such as `creat` for `mg/g{Creatinine}`. */
const annotationsOf = (unit: string): string =>
  [...unit.toLowerCase().matchAll(/\{([^{}]*)\}/g)]
    .map(([, words]) => words!.replaceAll(ANNOTATION_NOISE, ''))
    .map((words) => words.replace(/^cre?(?:a|at|atinine)?$/, 'creat').replace(/^hgb$/, 'hb'))
    .filter((words) => !PLAIN_ANNOTATION.test(words))
    .join()

/** Laboratories often leave an annotation out, but two different ones name different quantities. */
const doAnnotationsDiffer = (...units: readonly string[]): boolean =>
  new Set(units.map(annotationsOf).filter(Boolean)).size > 1

/** The unit in grams or moles as far as the analyte allows, and the factor that leads there. */
function commonForm(written: string, test: Test | undefined): { unit: string; factor: number } {
  const code = ucumCode(written, test) ?? written
  const unit = test?.scale === 'units' ? code.replace('[IU]', 'U') : code
  const amount = AMOUNT.exec(unit)?.[2]
  if (amount === undefined) return { unit, factor: 1 }
  // An equivalent is a mole divided by the ion's charge, so it stays as it is if that is unknown.
  const charge = test ? test.charge : NaN
  if (amount === 'eq' && Number.isNaN(charge)) return { unit, factor: 1 }
  const moles = amount === 'eq' ? 1 / charge : 1
  if (!test?.gramsPerMole) return { unit: unit.replace(AMOUNT, '$1mol'), factor: moles }
  return { unit: unit.replace(AMOUNT, '$1g'), factor: moles * test.gramsPerMole }
}

/** Rewrites a unit for the library, which converts nothing with [IU], even if only prefixes differ. */
const forLibrary = (unit: string): string =>
  unit
    .replace('[IU]', 'U')
    .replace('(24.h)', 'd')
    .replaceAll(/\/?\{[^{}]*\}/g, '')

/** Loads the library, which is too large to load with a page. */
export async function loadUnits(): Promise<Convert> {
  const ucum = (await import('@lhncbc/ucum-lhc')).default.UcumLhcUtils.getInstance()

  /** Converts a value of a test. Returns NaN if the units do not surely measure the same thing. */
  function convert(value: number, from: string, to: string, test: Test | undefined): number {
    const { unit: source, factor: sourceFactor } = commonForm(from, test)
    const { unit: target, factor: targetFactor } = commonForm(to, test)
    const libraryFrom = forLibrary(source)
    const libraryTo = forLibrary(target)
    if (test?.scale === 'hba1c') {
      if (libraryFrom === 'mmol/mol' && libraryTo === '%')
        return value * NGSP.slope + NGSP.intercept
      if (libraryFrom === '%' && libraryTo === 'mmol/mol')
        return (value - NGSP.intercept) / NGSP.slope
    }
    if (partsThatMustAgree(source) !== partsThatMustAgree(target)) return NaN
    if (doAnnotationsDiffer(source, target)) return NaN
    const scaled = (value * sourceFactor) / targetFactor
    if (libraryFrom === libraryTo) return scaled
    // A logarithm does not grow in proportion to its volume.
    if (/log/i.test(source)) return NaN
    if (!PLAIN.test(libraryFrom) || !PLAIN.test(libraryTo)) return NaN
    const { toVal, msg } = ucum.convertUnitTo(libraryFrom, scaled, libraryTo)
    // A message means that it guessed what a unit stands for.
    return toVal === null || msg.length > 0 ? NaN : toVal
  }

  // The library is slow, and a chart repeats its values and ranges.
  const answers = new Map<string, number>()
  return (value, from, to, terms = []) => {
    const test = terms.map(testOfTerm).find(Boolean)
    const key = [value, from, to, test?.position].join('\n')
    if (answers.size > REMEMBERED_MAX) answers.clear()
    const answer = answers.get(key) ?? convert(value, from, to, test)
    answers.set(key, answer)
    return Number.isFinite(answer) ? Number(answer.toPrecision(SIGNIFICANT_DIGITS)) : undefined
  }
}
