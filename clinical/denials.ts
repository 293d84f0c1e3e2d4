/** Reads statements such as "no known drug allergy", and finds what contradicts them. */
import type { RecordFacts } from './facts.ts'
import { textsAt } from './json.ts'
import { codesOf, folded } from './values.ts'

/**
 * Patterns of denials, by what they deny. They match whole texts: "NKDA except latex" is an allergy.
 * `any` denies every entry of its list. `nothing` says only that there is no information.
 */
const DENIALS = Object.entries({
  medication:
    /^(?:409137002|nk[dm]a|(?:nkda )?(?:no|nil) (?:known )?(?:drug|medication|medicine) allerg(?:y|ies))$/,
  food: /^(?:429625007|nkfa|no (?:known )?food allerg(?:y|ies))$/,
  environment: /^(?:428607008|nkea|no (?:known )?environmental allerg(?:y|ies))$/,
  latex: /^(?:1003774007|716184000|no (?:known )?latex allergy)$/,
  any: new RegExp(
    '^(?:716186003|160244002|160245001|787481004|nka|n(?:one|il)(?: known)?|' +
      'keine (?:bekannten )?allergien(?: bekannt)?|(?:sin|no) alergias(?: conocidas)?|' +
      '(?:pas d|aucune )allergies?(?: connues?)?|geen (?:bekende )?allergieen(?: bekend)?|' +
      '(?:no|denies) (?:known |current |active )*' +
      '(?:allerg(?:y|ies)(?: or adverse reactions)?|medications?|problems(?: or disability)?)(?: known)?)$',
  ),
  nothing: /^(?:no (?:\w+ info|information(?: about .*)?)|not on file|1631000175102)$/,
})

/** Allergens that are not drugs. An allergy on the problem list has no category, only a name. */
const NO_DRUG =
  /^(?:allergy to )?(?:food|(?:pea|tree )?nut|egg|(?:cow'?s )?milk(?: protein)?|wheat|soya?|sesame|cat|dog|(?:house )?dust(?: mite)?|(?:bee|wasp)(?: venom| sting)?|(?:shell)?fish|seafood|pollen|latex|environmental)s?(?: allergy)?$/i

/** The codes that can be a denial: numbers, as in SNOMED CT, and those like `no-known-…` or `NKDA`. */
const DENIAL_CODE = /^(?:\d|no-|nk)/i
/** Dots, and an abbreviation that repeats the words, as in "No known allergies (NKA)". */
const IGNORED = /\(nk\w?a\)|\./gi

/** What a statement such as "no known drug allergy" denies. Undefined for any other record. */
export function deniedBy({
  concept,
  title,
}: Pick<RecordFacts, 'concept' | 'title'>): string | undefined {
  if (/\b(?:except|but|other than|apart)\b/i.test(title)) return undefined
  const texts = [...codesOf(concept).filter((code) => DENIAL_CODE.test(code)), title]
  const plain = texts.map((each) => folded(each.replaceAll(IGNORED, '')))
  return DENIALS.find(([, pattern]) => plain.some((each) => pattern.test(each)))?.[0]
}

/** Whether a record contradicts a denial from `deniedBy`. An allergy without a category may be of any. */
export function contradicts(
  denied: string,
  { json, title }: Pick<RecordFacts, 'json' | 'title'>,
): boolean {
  if (denied === 'any') return true
  if (denied === 'nothing') return false
  if (denied === 'latex') return /latex/i.test(title)
  const categories = textsAt(json, 'category').map((each) => each.replace('biologic', 'medication'))
  if (denied === 'medication' && categories.length === 0) return !NO_DRUG.test(title)
  return categories.length === 0 || categories.includes(denied)
}
