/**
 * Decides whether two records may name one ingredient, under any brand, salt or combination. It errs
 * towards yes, so it can keep a drug current, and never joins lines.
 */
import type { RecordFacts } from '../../facts.ts'
import { distinct, textsAt } from '../../json.ts'
import { ingredientWords } from '../../medication.ts'
import { drugNames, drugOf, ingredientsIn, namingWords } from '../../terminology/drugs.ts'
import { medicineCodes } from './same-medicines.ts'

/** One record may name another's ingredient if it `offers` a key that the other `seeks`. */
export interface Mention {
  readonly offers: readonly string[]
  readonly seeks: readonly string[]
  /** For a known drug: the key of each ingredient. */
  readonly parts?: readonly string[]
}

/** An insulin needle is no insulin. */
const EQUIPMENT =
  /\b(?:needles?|lancets?|strips?|(?:gluco)?meter|swabs?|sugar diagnostic)\b|^(?:insulin )?syringes?\b/i
const MULTIVITAMIN =
  /multi.?vit|vite\b|\b(?:mvi?|prenatal|centrum|nephrocaps|renal caps|b.complex)\b/i
/** What a multivitamin holds without naming it. */
const VITAMINS = ['ascorbic acid', 'cyanocobalamin', 'folic acid', 'pyridoxine', 'thiamine']
/** Words that many unrelated products share. */
const COMMON = new Set(namingWords('sodium acid mix relief extra high one'))

/** Whether a name is that of a supply, such as a needle or a glucose meter, and of no drug. */
export const isEquipment = (name: string): boolean =>
  EQUIPMENT.test(name) && ingredientsIn(name).every((each) => /^(?:glucose|dextrose)$/.test(each))

const tagged = (tag: string, keys: readonly string[]): string[] =>
  keys.map((key) => `${tag} ${key}`)

/**
 * Known drugs are compared by their ingredients. If either drug is unknown, a shared word or code is
 * enough, even the code of a class.
 */
function readMention(one: RecordFacts): Mention {
  const { title, concept, drug: medication } = one
  const drug = drugOf(concept, title)
  const names = [title, ingredientWords(medication)]
  // A display without a strength may name a class, with drugs that the product does not hold.
  const displays = textsAt(concept, 'coding.display').filter((each) => !drug || /\d/.test(each))
  const ingredients = distinct([
    ...(drug?.ingredients ?? []),
    ...[...names, ...displays].flatMap(ingredientsIn),
  ])
  const singulars = names.map((name) => name.replaceAll(/(?<=\p{L}{4})s\b/giu, ''))
  const words = [...names, ...singulars, ...ingredients.flatMap(drugNames)].flatMap(namingWords)
  const clues = distinct([
    ...words.filter((word) => !COMMON.has(word)),
    ...medicineCodes(one),
    MULTIVITAMIN.test(title) ? 'multivitamin' : '',
  ])
  if (EQUIPMENT.test(title) && !drug) {
    const keys = tagged('equipment', clues)
    return { offers: keys, seeks: keys }
  }
  const exact = tagged('ingredient', ingredients)
  const ofKnown = tagged('known', clues)
  const ofUnknown = tagged('unknown', clues)
  if (drug) return { offers: [...exact, ...ofKnown], seeks: [...exact, ...ofUnknown], parts: exact }
  const unnamed = MULTIVITAMIN.test(title) ? tagged('ingredient', VITAMINS) : []
  return {
    offers: [...exact, ...unnamed, ...ofUnknown],
    seeks: [...exact, ...ofKnown, ...ofUnknown],
  }
}

/** Returns a function that reads what a record mentions, once for each name and code. */
export function mentionReader(): (one: RecordFacts) => Mention {
  const mentions = new Map<string, Mention>()
  return (one) => {
    const key = JSON.stringify([one.source, one.title, one.concept, one.drug?.['ingredient']])
    if (!mentions.has(key)) mentions.set(key, readMention(one))
    return mentions.get(key)!
  }
}
