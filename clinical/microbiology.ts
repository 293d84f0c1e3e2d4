/** Recognizes cultures, organisms and susceptibilities, each from one record. The lists are model-labelled. */
import { listOf, objectOf, textAt, textsAt, type Json } from './json.ts'
import { codesOf, conceptWords, resultWords } from './values.ts'

/**
 * The spellings of each category: resistant, non-susceptible, susceptible depending on the dose,
 * intermediate and susceptible.
 */
const SUSCEPTIBILITY_CATEGORIES = [
  ['R', /^(?:R|RES|SYN-R|30714006|r[eé]sist[ae]nte?\b.*)$/i],
  ['NS', /^(?:NS|no[nt][- ]?susceptible)$/i],
  ['SDD', /^(?:SDD|susceptible\W+dose\W+dependent)$/i],
  ['I', /^(?:I|MS|264841006|interm[eé]di(?:ate|o|är|aire?)|susceptible\W+increased exposure)$/i],
  ['S', /^(?:S|VS|SUSC?|SENS|SYN-S|131196009|susceptible|sensi(?:tive?|ble|bel))$/i],
] as const
export type SusceptibilityCategory = (typeof SUSCEPTIBILITY_CATEGORIES)[number][0]
/**
 * Only so much of a value is searched for a category. It may be a whole report or a gene sequence,
 * and the search for units is quadratic.
 */
const SEARCHED_LENGTH_MAX = 200

/** A concentration such as ">=32", a unit such as "mg/L", or a bracket. */
const CONCENTRATION = /[<>=≤≥]*\s*\d[\d./]*|\S*g\/m?l|[()]/gi

/** Builds a pattern that matches any of these word stems, which white space separates. */
const anyOf = (stems: string): RegExp => new RegExp(stems.replaceAll(/\s+/g, '|'), 'i')

export const ANTIMICROBIAL = anyOf(String.raw`cill?in \bce(?:f|ph) penem m[yi]cin oxacin c[yi]clin
  azole fungin amikacin aztreonam colistin polymyxin trimet nitrofur zolid planin rifamp isoniazid
  ethambutol pyrazinamid amphoteri chloramph fusid mupirocin`)
export const MICROBE = anyOf(String.raw`cocc(?:us|i)\b bacill bacter\b bacterium bacteroides monas\b
  [a-z]{4}ella\b \bcoli\b \bstaph \bstrep(?!tom) aureus aeruginosa pneumoniae faec(?:ium|alis) proteus
  serratia providencia ha?emophilus neisseria listeria clostridi candida\b aspergillus yeast
  \bMRSA\b \bVRE\b \bspp?\b species gram.(?:posi|nega)`)
/** The words by which a test's name says that it is one of susceptibility. */
export const SUSCEPTIBILITY_TEST = /suscept|antibiogra|sensitivities|\bMIC\b/i
/** Tests in which R means "reactive", or in which the patient is the one resistant or susceptible. */
const PATIENT_RESPONSE_TEST =
  anyOf(String.raw`\bA[bg]\b antibod antigen \bIg[GMA] immun \bRPR reagin \bHIV
  hepatitis \bHB[sc] rubella measles varicella protein insulin aspirin clopidogrel warfarin cancer`)
const CULTURE =
  /(?<!agri)cultures?\b|\bcult\b|cultivo|kultur\b|\berreger\b|\bcx\b|organism|isolate\b|(?:bacteria|fungus).+identified/i
/** The words of a line that only accompanies a culture, such as "Culture status". */
const BESIDE_CULTURE = /count|comment|status|source|site|specimen type|stain|indicated|reflex|date/i
const CULTURE_CODES = new Set(
  `600-7 606-4 611-4 624-7 625-4 626-2 630-4 634-6 635-3 580-1 6462-6 6463-4 11475-1 17928-3 17934-1
  41852-5 43409-2`.split(/\s+/),
)

const testNamesOf = ({ code }: Json): string =>
  [conceptWords(code), ...textsAt(code, 'coding.display')].join(' ')

/**
 * Reads a susceptibility category from a concept or text. The words may stand beside a
 * concentration, as in ">=32 R".
 */
export function parseSusceptibilityCategory(value: unknown): SusceptibilityCategory | undefined {
  const start = conceptWords(value).replaceAll(/\s+/g, ' ').slice(0, SEARCHED_LENGTH_MAX)
  const words = start.replaceAll(CONCENTRATION, '')
  const spellings = [words.trim(), ...codesOf(value)]
  return SUSCEPTIBILITY_CATEGORIES.find(([, pattern]) =>
    spellings.some((each) => pattern.test(each)),
  )?.[0]
}

/** Reads the susceptibility category of an Observation or component, from its interpretation or value. */
export const susceptibilityCategoryOf = ({
  interpretation,
  valueCodeableConcept,
  valueString,
}: Json): SusceptibilityCategory | undefined =>
  [interpretation, valueCodeableConcept, valueString]
    .flatMap(listOf)
    .map(parseSusceptibilityCategory)
    .find(Boolean)

/** Whether an Observation or a component says how an organism responds to one drug. */
export function isSusceptibility(json: Json): boolean {
  const name = testNamesOf(json)
  const category = susceptibilityCategoryOf(json)
  const isNamedSusceptibility = SUSCEPTIBILITY_TEST.test(name)
  if (!category && !isNamedSusceptibility) return false
  const reportsOrganism = MICROBE.test(resultWords(json)) && isCulture(json)
  if (reportsOrganism) return false

  // The test's name decides, if it can.
  if (ANTIMICROBIAL.test(name)) return true
  if (PATIENT_RESPONSE_TEST.test(name)) return false
  if (isNamedSusceptibility) return category !== undefined || 'valueQuantity' in json

  // Only the category is left. A bare letter may be a side or a marital status, and "intermediate"
  // a risk, so neither counts.
  const isExplicit = 'interpretation' in json || /resist|suscept/i.test(resultWords(json))
  return isExplicit && category !== 'I'
}

/** Whether a record's code names an organism, which some senders put in the place of the test. */
export const hasOrganismCode = ({ code }: Json): boolean =>
  textsAt(code, 'coding.system').some((system) => /organisms?$/i.test(system))

/** Whether a record is a culture or its organism, whatever grew. */
export function isCulture(json: Json): boolean {
  const name = testNamesOf(json)
  if (/survey|social-history/.test(textAt(json, 'category.coding.code'))) return false
  return (
    (CULTURE.test(name) && !BESIDE_CULTURE.test(name)) ||
    hasOrganismCode(json) ||
    codesOf(json['code']).some((code) => CULTURE_CODES.has(code)) ||
    listOf(json['component']).some((part) => isSusceptibility(objectOf(part)))
  )
}
