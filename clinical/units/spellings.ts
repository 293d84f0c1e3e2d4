/** Reads the unit of a result as laboratories write it. */
import { lookUp } from '../json.ts'
import type { Test } from '../terminology/tests.ts'
import { isUcum, UNIT_LENGTH_MAX } from './ucum-syntax.ts'

/** Units whose meaning depends on the test: `G/L` is grams of albumin, but billions of platelets. */
const AMBIGUOUS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'G/L': { cells: '10*9/L', grams: 'g/L' },
  'T/L': { cells: '10*12/L' },
  C: { degrees: 'Cel' },
  F: { degrees: '[degF]' },
  // Without a volume, these may be millions.
  MU: {},
  MIU: {},
}

/** Applied in turn to the whole unit, without its spaces. */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/\(s\)/gi, ''], // unit(s)
  [/int(?:l|ernational)?[._]?units?/i, 'IU'],
  [/(?<=l)\(?(FEU|DDU)\)?$/i, '{$1}'], // mg/L FEU
  [/[µμΜ]|\bmc(?=g|l|mol|i?u)|\bmicro/gi, 'u'], // µg, mcg, microgram
  [/^mval\b/i, 'meq'],
  [/^MDC_DIM_/, ''], // The prefix of a medical device's units
  [/^([munp]mol(?=l$)|meq(?=l$)|m?g(?=dl$)|ml(?=min$))/i, '$1/'], // A lost slash: mgdl
  [/^([munp])M$/, '$1mol/L'], // mM
  [/^[x×*]?10(?:[*^Ex+]|\*\*)(\d\d?)(?:cells)?(?=\/)/i, '10*$1'], // x10E9/L
  [/^[x×*]?10\((\d\d?)\)/i, '10*$1'], // x10(9)/L
  [/(?<=m)[*^](?=[23])/gi, ''], // m^2
  [/\/(?:mm3|cu\.?mm|cmm)$/i, '/uL'],
  [/^(?:k|tsd|th|thou|thous|thousands?|x1000)(?=\/ul$)/i, '10*3'],
  [/^(?:m|mill?|mio|millions?)(?=\/ul$)/i, '10*6'],
  [/^(?:cells|#|beats|breaths|br|insp|1)(?=\/)/i, ''], // What is counted: beats/min
  [/^giga(?:\/l|\.l-1)$/i, '10*9/L'],
  [/^tera(?:\/l|\.l-1)$/i, '10*12/L'],
  [/^(m?g)m?%$/i, '$1/dL'], // mg%
  [/^%oftotal.*/i, '%'],
]

/** The spellings of what stands between two slashes. */
const TERMS: readonly (readonly [RegExp, string])[] = [
  [/^([kmunp]?)(?:g|gms?|grams?)$/i, '$1g'],
  [/^([munpf]?)(mol|eq|osm|kat)(?:e|es|ol)?$/i, '$1$2'],
  [/^([dmunf]?)(?:l|liters?|litres?)$/i, '$1L'],
  [/^([kmu]?)(?:iu|ui|\[iu\])$/i, '$1[IU]'],
  [/^([kmu]?)(?:u|units?)$/i, '$1U'],
  [/^(?:cm|m2)$|^mm$/i, '$&'],
  [/^(m?)(?:s|secs?|seconds?)$/i, '$1s'],
  [/^min(?:ute)?s?$/i, 'min'],
  [/^(?:h|hrs?|hours?)$/i, 'h'],
  [/^days?$/i, 'd'],
  [/^24\.?(?:h|hrs?|hours?)$/i, '(24.h)'],
  [/^[{(]?1[.,]73[_.]?(?:m2|sqm)?[})]?$/i, '{1.73_m2}'],
  [/^mm\[?hg\]?$/i, 'mm[Hg]'],
  [/^cmh2o$/i, 'cm[H2O]'],
  [/^kpa$/i, 'kPa'],
  [/^(?:(?:[°º]|deg(?:rees?)?)c|cel(?:sius)?)$/i, 'Cel'],
  [/^(?:(?:[°º]|deg(?:rees?)?)f|fahrenheit)$/i, '[degF]'],
  [/^(?:lbs?|pounds?)$/i, '[lb_av]'],
  [/^in(?:ch|ches)?$/i, '[in_i]'],
  [/^(?:bpm|(?:beat|puls|resp)_per_min)$/i, '/min'],
  [/^percent$/i, '%'],
  [/^hpf$/i, '[HPF]'],
  [/^lpf$/i, '[LPF]'],
  [/^cfu$/i, '[CFU]'],
  [/^inr$/i, '{INR}'],
  [/^(?:ratio|copies)$/i, '{$&}'],
]

/**
 * Converts one term of a unit to UCUM. In capitals, as in UCUM's own case-insensitive form, M is
 * milli and P is pico.
 */
function termCode(term: string): string {
  const rule = TERMS.find(([pattern]) => pattern.test(term))
  return rule ? term.toLowerCase().replace(...rule) : term
}

/** The valid UCUM code of a result's unit. Undefined if it is unknown, or ambiguous for this test. */
export function ucumCode(written: string, test?: Pick<Test, 'scale'>): string | undefined {
  if (written.length > UNIT_LENGTH_MAX) return undefined
  const compact = written
    .replaceAll(/[⁰¹²³⁴-⁹]+/g, (power) => `^${power.normalize('NFKC')}`)
    .replaceAll(/\bper\b/gi, '/')
    // "10 9/L" must not become 109 in a litre.
    .replaceAll(/(?<!\d)\s|\s(?!\d)/g, '')
  const meanings = lookUp(AMBIGUOUS, compact.replace(/\/l$/, '/L'))
  if (meanings) return meanings[test?.scale ?? '']
  const plain = REWRITES.reduce((unit, rule) => unit.replace(...rule), compact)
  const code = plain.split('/').map(termCode).join('/')
  // "109/L" has lost its superscript, and the K of "K/L" is no kelvin.
  const isMisread = /^(?:10[1-9]\d?|K)\//.test(code)
  return isUcum(code) && !isMisread ? code : undefined
}
