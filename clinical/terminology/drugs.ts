/** Recognises a drug by its name or its code. A name with any unknown word is not recognised. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { distinct, textAt, valuesAt } from '../json.ts'
import { conceptWords, foldedWords } from '../values.ts'
import { DISTINCT_SALTS, FORMS, JOINING_WORDS, LOCAL_PATCHES, METALS } from './drug-forms.ts'
import { PLAIN_WORDS, SALTS, SITES } from './drug-forms.ts'
import { DRUG_TABLE } from './drug-table.ts'

/** What tells the products of one drug apart. A list is empty if the name does not say. */
export interface Variant {
  readonly strengths: readonly string[]
  /** Keys of `FORMS`, sorted. */
  readonly forms: readonly string[]
  readonly salts: readonly string[]
}

export interface Drug extends Variant {
  /** US names in lower case, sorted. */
  readonly ingredients: readonly string[]
  /** Where a local form acts, such as `eye`. It is '' if the form is systemic or not known. */
  readonly site: string
  /** Equal for one drug, in any brand or strength. */
  readonly key: string
}

/** What one name of the table stands for. */
interface Meaning {
  readonly ingredients: readonly string[]
  /** The words of a form that the name implies, which the table gives in brackets after it. */
  readonly implied: readonly string[]
}

interface Index {
  /** Brands as they are written, and other names by their `spelling`. */
  readonly brands: Map<string, Meaning>
  readonly generics: Map<string, Meaning>
  readonly byCode: Map<string, string>
  readonly ingredients: Map<string, { readonly names: string[]; readonly usualForm: string }>
  /** For each word that is no drug: a site, a form, `salt`, `metal`, `joining` or `plain`. */
  readonly roles: Map<string, string>
}

const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const PHRASE_WORDS_MAX = 3
const NAME_LENGTH_MAX = 400
/** A strength such as "5 mg" or "U-100", and other parts of a name that are no ingredient. */
const STRENGTH =
  /\d[\d.,]*[ -]?(?:%|(?:m?c?g|[uµμ]g|(?:micro|milli)?grams?|gm|ml|l|meq|mmol|units?|unt|iu|ui|h|hrs?|hours?)\b)|\bu-?[1-5]00\b|\bNDA\d+|\bextra strength|\b(?:cfc|sugar|preservative).free/gi
/** Such as "20/12.5 mg" or "70-30", but not "5 mg/5 mL". */
const TWO_STRENGTHS = /\d ?(?:mc?g)? ?[/-] ?\d[\d.,]*(?![\d.,]| ?(?:ml|l|g|h|hrs?|hours?)\b)/i
const SYSTEMIC = /\b(?:tab(?:let)?s?|comprimidos?|syrup|inject\w+|infusion|iv|intravenous)\b/i
/** Numbers that belong to an ingredient's name, as in "vitamin B-12". */
const NAME_NUMBER = /\b(?:b[ -]?(?:12?|6)|d-?[23]|k-?1|3350)\b(?![.,]\d| ?(?:mc?g|g|%))/g
/** How long a slow form lasts, as in "24 hr tablet", but not the "/24 hr" of a patch's rate. */
const RELEASE_TIME = /(?<!\/ ?)\b(?:8|12|24)[ -]?(?:h|hrs?|hours?)\b/g
/** A mass whose number has one reading. "1.000" and "0,5" depend on the country. */
const MASS = /^(0?\.\d+|\d+(?:\.\d\d?)?|[1-9]\d{0,2}(?:,000)+)(mcg|mg|g)$/
/** The usual concentration of an insulin, and the size of its pen or vial. */
const USUAL_INSULIN = /(?<![\d.])(?:100(?!\d)|[\d.]+ ?ml\b)/gi
const INFUSED = /\b(?:infusion|drip|iv|intravenous)\b/i

const wordsOf = (name: string): string[] =>
  foldedWords(name.replaceAll(/[+&]/g, ' and ').replaceAll(/\d+/g, ' $& '))

/** One spelling for English, international and Spanish names: "phenytoin" and "fenitoína". */
function spelling(word: string): string {
  if (word.length < 5) return word
  return word
    .replaceAll('ph', 'f')
    // The h of "ch" and "th", and the e that Spanish puts before "sp" and "st".
    .replaceAll(/(?<=[ct])h|^e(?=s[pt])/g, '')
    .replaceAll('y', 'i')
    // Doubled letters.
    .replaceAll(/([a-z])\1/g, '$1')
    // The endings, so that "cloruro" and "chloride" both become "clorid".
    .replace(/(?:um|[aeo])$/, '')
    .replace(/ur$/, 'id')
}

/**
 * Parses one entry of `DRUG_TABLE`, and indexes its names and its code. An entry has the form
 * `ingredient + ingredient code: other name, Brand (form)`.
 */
function addEntry(index: Index, entry: string, usualForm: string): void {
  const [head = '', otherNames] = entry.split(': ')
  const [, mainName = '', code] = /^(.*?)(?: (\d+))?$/.exec(head)!
  const ingredients = mainName.split(' + ')
  const names: string[] = []
  for (const written of [mainName, ...(otherNames?.split(', ') ?? [])]) {
    const [name = '', form = ''] = written.split(' (')
    if (name.includes('+')) continue
    const meaning = { ingredients, implied: wordsOf(form) }
    const words = wordsOf(name)
    names.push(name)
    const isBrand = /^[A-Z]/.test(name)
    if (isBrand) {
      index.brands.set(words.join(' '), meaning)
      continue
    }
    const spellings = words.map(spelling)
    index.generics.set(spellings.join(' '), meaning)
    if (spellings.length !== 2) continue
    // Spanish turns two words round: "ácido fólico", "cloruro de potasio".
    for (const between of [' ', ' de '])
      index.generics.set(spellings.toReversed().join(between), meaning)
  }
  if (code) index.byCode.set(code, mainName)
  if (ingredients.length === 1) index.ingredients.set(mainName, { names, usualForm })
}

let cachedIndex: Index | undefined

/** The table, which is parsed on first use. */
export function drugIndex(): Index {
  if (cachedIndex) return cachedIndex
  const salt = `${SALTS} ${DISTINCT_SALTS}`
  const lists = {
    ...SITES,
    ...FORMS,
    salt,
    metal: METALS,
    joining: JOINING_WORDS,
    plain: PLAIN_WORDS,
  }
  const roles = new Map<string, string>()
  for (const [role, list] of Object.entries(lists))
    for (const word of list.split(/\s+/)) roles.set(spelling(word), role)
  cachedIndex = {
    brands: new Map(),
    generics: new Map(),
    byCode: new Map(),
    ingredients: new Map(),
    roles,
  }
  for (const section of DRUG_TABLE.trim().split('\n\n')) {
    const [heading = '', ...entries] = section.split(/\n|; /)
    for (const entry of entries) addEntry(cachedIndex, entry, /\((.*)\)/.exec(heading)?.[1] ?? '')
  }
  return cachedIndex
}

/** The role of a word that names no drug, as in `Index.roles`. A number is `plain`. */
function roleOf(word: string): string {
  const role = drugIndex().roles.get(spelling(word))
  if (role !== undefined) return role
  return /^\d+$/.test(word) ? 'plain' : 'unknown'
}

/** Splits a text into the ingredients that it names, longest name first, and its other words. */
function scan(text: string): { ingredients: string[]; otherWords: string[] } {
  const { brands, generics } = drugIndex()
  const words = wordsOf(text.slice(0, NAME_LENGTH_MAX).replaceAll(STRENGTH, ' '))
  const spellings = words.map(spelling)
  const meaningOf = (from: number, to: number): Meaning | undefined =>
    brands.get(words.slice(from, to).join(' ')) ?? generics.get(spellings.slice(from, to).join(' '))
  const ingredients: string[] = []
  const otherWords: string[] = []
  for (let at = 0; at < words.length;) {
    let end = Math.min(at + PHRASE_WORDS_MAX, words.length)
    while (end > at + 1 && !meaningOf(at, end)) end--
    const meaning = meaningOf(at, end)
    if (meaning) {
      ingredients.push(...meaning.ingredients)
      otherWords.push(...meaning.implied)
    } else otherWords.push(words[at]!)
    at = end
  }
  return { ingredients: distinct(ingredients).sort(), otherWords }
}

/** The known ingredients that a text mentions, whatever else it says. This proves no identity. */
export const ingredientsIn = (text: string): string[] => scan(text).ingredients

/** What the products of an unknown drug share: their name without strength and plain form. */
export const withoutStrength = (name: string): string =>
  wordsOf(name.slice(0, NAME_LENGTH_MAX).replaceAll(STRENGTH, ' '))
    .filter((word) => drugIndex().roles.get(spelling(word)) !== 'plain')
    .join(' ') || name

/** Where the form or the route that a text names acts, or '' if it names no local one. */
export function siteIn(text: string): string {
  const roles = foldedWords(text).map(roleOf)
  return Object.keys(SITES).find((site) => roles.includes(site)) ?? ''
}

/** Decides where a product acts, by its stated form or else by the usual form of its ingredients. */
function findSite(ingredients: readonly string[], form: string): string {
  const roles = foldedWords(form).map(roleOf)
  if (roles.includes('patch'))
    return ingredients.some((each) => LOCAL_PATCHES.includes(each)) ? 'skin' : ''
  const statedSite = siteIn(form)
  if (statedSite !== '') return statedSite
  if (!SYSTEMIC.test(form)) {
    const usualForms = ingredients.map((each) => drugIndex().ingredients.get(each)?.usualForm)
    const usualSite = siteIn(usualForms.join(' '))
    if (usualSite !== '') return usualSite
  }
  // Drops that name no site and are not oral count as a site of their own.
  const isOral = /\b(?:oral|po)\b/i.test(form)
  return roles.includes('drops') && !isOral ? 'drops' : ''
}

/** Whether a part of a name, such as "magnesium" in "aspirin/magnesium", is only a metal or a salt. */
function hasMineralPart(name: string): boolean {
  const parts = name.split(/[/+&-]| (?:and|with|in) /i).map(scan)
  const isMineral = (word: string): boolean => /metal|salt/.test(roleOf(word))
  return parts.some((part) => part.ingredients.length === 0 && part.otherWords.some(isMineral))
}

/** A name in brackets repeats the drug, so one part, inside or outside, must have all ingredients. */
function doBracketsDisagree(name: string, ingredients: readonly string[]): boolean {
  const parts = name.split(/[()[\]]/).map(ingredientsIn)
  return parts.every(({ length }) => length < ingredients.length)
}

/** Whether a name holds more than the ingredients that were found in it. */
function mayHaveOtherIngredients(
  name: string,
  ingredients: readonly string[],
  otherWords: string[],
): boolean {
  const isInsulin = ingredients.every((each) => each.startsWith('insulin'))
  const roles = otherWords.filter((word) => !(isInsulin && word === 'insulin')).map(roleOf)
  if (roles.includes('unknown')) return true
  const announcesSecond =
    ingredients.length === 1 && (roles.includes('joining') || TWO_STRENGTHS.test(name))
  if (announcesSecond) return true
  // Calcium is a salt in "atorvastatin calcium", and an ingredient in "calcium/vitamin D3".
  const isSupplement = /calciferol|ascorbic|pyridoxine|calcium|magnesium/.test(ingredients.join())
  if (isSupplement && roles.includes('metal')) return true
  return hasMineralPart(name) || doBracketsDisagree(name, ingredients)
}

/** Writes a mass in milligrams, so that "0.1 mg" equals "100 mcg". Anything else stays as it is. */
function inMilligrams(strength: string): string {
  const [, number, unit] = MASS.exec(strength) ?? []
  if (number === undefined) return strength
  const exponent = { mcg: -3, mg: 0, g: 3 }[unit!]
  return `${Number(`${number.replaceAll(',', '')}e${exponent}`)}mg`
}

/** The numbers of a name that may be strengths, each with its unit of mass. */
export function strengthsIn(name: string): string[] {
  const withoutNameNumbers = name
    .toLowerCase()
    .replaceAll(NAME_NUMBER, ' ')
    .replaceAll(RELEASE_TIME, ' ')
  const numbers = withoutNameNumbers.match(/\d[\d.,]* ?(?:mc?g|g\b|%)?/g) ?? []
  return distinct(numbers.map((each) => inMilligrams(each.replace(' ', ''))))
}

/** Reads a product's strength, form and salt. An insulin's pen and its vial are one product. */
function variantOf(name: string, ingredients: readonly string[], otherWords: string[]): Variant {
  const forms = distinct(otherWords.map(roleOf).filter((role) => role in FORMS)).sort()
  const salts = DISTINCT_SALTS.split(/\s+/).filter((salt) => otherWords.includes(salt))
  if (!ingredients.every((each) => each.startsWith('insulin')))
    return { strengths: strengthsIn(name), forms, salts }
  const strengths = strengthsIn(name.replaceAll(USUAL_INSULIN, ' '))
  const isStrong = forms.includes('strong') || strengths.some((each) => /^[235]00$/.test(each))
  const insulinForms = [INFUSED.test(name) ? 'injected' : '', isStrong ? 'strong' : '']
  return { strengths, forms: distinct(insulinForms), salts }
}

/** The words of a name that may name a drug: all but numbers, forms, salts and the like. */
export const namingWords = (name: string): string[] =>
  wordsOf(name.slice(0, NAME_LENGTH_MAX).replaceAll(STRENGTH, ' '))
    .filter((word) => word.length > 2 && /^(?:unknown|metal)$/.test(roleOf(word)))
    .map(spelling)

/**
 * Recognises a drug by its name. `route` is whatever else is known of the route or the form, in
 * words or codes.
 */
export function drugNamed(name: string, route = ''): Drug | undefined {
  if (name.length > NAME_LENGTH_MAX) return undefined
  // RxNorm names every ingredient and then a brand in square brackets, which need not be known.
  const [, generic, brand = ''] = /^(.+)\[([^[\]]+)\]$/.exec(name) ?? []
  const hintsAtMixture = /\b(?:with|plus|mix)\b|\+/i.test(brand)
  if (generic && ingredientsIn(brand).length === 0 && !hintsAtMixture)
    return drugNamed(generic, route)
  const { ingredients, otherWords } = scan(name)
  if (ingredients.length === 0 || mayHaveOtherIngredients(name, ingredients, otherWords))
    return undefined
  const site = findSite(ingredients, `${otherWords.join(' ')} ${route}`)
  const key = `${ingredients.join(' + ')}|${site}`
  return { ingredients, site, key, ...variantOf(name, ingredients, otherWords) }
}

export const rxNormCodings = (concept: unknown): unknown[] =>
  valuesAt(concept, 'coding').filter((coding) => {
    const system = textAt(coding, 'system')
    return (codeSystemUri(system) ?? system) === RXNORM
  })

/** Recognises a drug by its name, or else by RxNorm: a product's name, or all its ingredients' codes. */
export function drugOf(concept: unknown, name: string, route = ''): Drug | undefined {
  const drugByName = drugNamed(name, route)
  const codings = rxNormCodings(concept)
  if (drugByName || codings.length === 0) return drugByName
  const mentionedIngredients = conceptWords(concept) ? ingredientsIn(name) : []
  // A display with a number in it has a strength, and so names a whole product.
  const product = codings.map(conceptWords).find((display) => /\d/.test(display))
  const ingredientsByCode = codings.map((each) => drugIndex().byCode.get(textAt(each, 'code')))
  // The code of acetaminophen does not say that "Tylenol PM" has nothing else in it. So the codes of
  // ingredients count only if all are known, and the name mentions no ingredient.
  const doCodesSuffice = mentionedIngredients.length === 0 && !ingredientsByCode.includes(undefined)
  if (!product && !doCodesSuffice) return undefined
  const drug = drugNamed(product ?? ingredientsByCode.join(' / '), `${name} ${route}`)
  return mentionedIngredients.every((each) => drug?.ingredients.includes(each)) ? drug : undefined
}

/** The spellings and brands of one ingredient, its own name first. */
export const drugNames = (ingredient: string): readonly string[] =>
  drugIndex().ingredients.get(ingredient)?.names ?? []
