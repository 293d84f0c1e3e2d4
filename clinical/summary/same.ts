/**
 * Groups the records of one allergy, problem or procedure. Two records are grouped only if they
 * have the same name, or share a code that is known to mean one thing.
 */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { codeName } from '../code-names.ts'
import type { RecordFacts } from '../facts.ts'
import { isFillerName } from '../fillers.ts'
import { distinct } from '../json.ts'
import { drugNamed } from '../terminology/drugs.ts'
import { codeWords, folded, foldedWords } from '../values.ts'
import { codeKeys, nameKey, displayName } from './lines.ts'

/** The only code systems whose codes may prove that two names mean one thing. */
const EXACT = /snomed|rxnorm/
const ALLERGY_TO =
  /^(?:(?:personal )?history of |h\/o:? )?al+erg\w+ (?:status )?(?:to|a(?: la|l)?) | allergy$/i
/** Names that differ in these are two things, whatever their code. */
const QUALIFIERS = /\d+|\b(?:left|right|no|not)\b/g
const PLURAL_S = /(?<=\w{2}[^su])s$/
const STEM_LENGTH = 5

const isNameless = ({ title, type, concept }: RecordFacts): boolean =>
  title === type || title === codeWords(concept)

/** Normalizes a record's name for comparison. Returns '' for a name that says nothing. */
function normalizedName(record: RecordFacts): string {
  if (isNameless(record)) return ''
  const name = displayName(record).replace(/,? (?:unspecified|nos)$/i, '')
  const key = record.kind === 'allergies' ? allergenKey(name) : nameKey(name)
  return isFillerName(key) ? '' : key
}

/** Reduces an allergy's name to a known drug's ingredients, or else to the allergen in the singular. */
function allergenKey(name: string): string {
  const allergen = name.replace(ALLERGY_TO, '')
  const drug = drugNamed(allergen)
  return drug ? drug.ingredients.join() : nameKey(allergen).replace(PLURAL_S, '')
}

/** Whether the code that these records share shows their different names to mean one thing. */
function codeProvesSame(key: string, named: readonly RecordFacts[]): boolean {
  const [system = '', code = ''] = key.split(/[| ]/)
  const nameOfCode = EXACT.test(system) ? codeName(system, code) : undefined
  if (nameOfCode === undefined) return false
  const qualifiers = named.map(({ title }) => folded(title).match(QUALIFIERS)?.join() ?? '')
  if (distinct(qualifiers).length > 1) return false
  // A source that gives one code to two names uses it for a class, or as a filler.
  const bySource = [...Map.groupBy(named, ({ source }) => source).values()]
  if (bySource.some((own) => distinct(own.map(normalizedName)).length > 1)) return false
  // An illness has many names, such as "HTN". Any other name must resemble that of its code.
  const stem = folded(nameOfCode.replace(ALLERGY_TO, '')).slice(0, STEM_LENGTH)
  return named.every(
    ({ kind, title }) =>
      kind === 'conditions' || foldedWords(title).some((word) => word.startsWith(stem)),
  )
}

/** Lists a record's codes of public systems, each with the side of the body. */
function publicKeys(record: RecordFacts): string[] {
  const site = folded(displayName(record).slice(record.title.length))
  return codeKeys(record)
    .filter((key) => codeSystemUri(key.split('|')[0]!) !== undefined)
    .filter((key) => record.kind !== 'allergies' || EXACT.test(key))
    .map((key) => `${key} ${site}`)
}

/** Groups records by name and then by code, with union-find. The records keep their order. */
export function groupSameConcept<T extends RecordFacts>(records: readonly T[]): T[][] {
  const parents = new Map<T, T>()
  const rootOf = (each: T): T => (parents.has(each) ? rootOf(parents.get(each)!) : each)
  function join(group: readonly T[]): void {
    const [root, ...others] = new Set(group.map(rootOf))
    for (const each of others) parents.set(each, root!)
  }
  for (const [meaning, group] of Map.groupBy(records, normalizedName)) if (meaning) join(group)
  const codeUses = records.flatMap((one) => publicKeys(one).map((key) => ({ key, one })))
  const byCode = [...Map.groupBy(codeUses, ({ key }) => key)].map(([key, sharing]) => {
    const all = sharing.map(({ one }) => one)
    return { key, named: all.filter((one) => !isNameless(one)), nameless: all.filter(isNameless) }
  })
  for (const { key, named } of byCode) if (codeProvesSame(key, named)) join(named)
  // A record without a name joins once, so that its two codes never tie two names together.
  for (const { named, nameless } of byCode) {
    const unjoined = nameless.filter((one) => isNameless(rootOf(one)))
    const hasOneMeaning = new Set(named.map(rootOf)).size === 1
    join(hasOneMeaning ? [...named, ...unjoined] : unjoined)
  }
  return [...Map.groupBy(records, rootOf).values()]
}
