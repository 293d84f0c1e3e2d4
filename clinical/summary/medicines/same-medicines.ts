/**
 * Groups medicine records by product, such as one strength and form of a drug, and relates the
 * products of one drug. Records are grouped only if their names or codes prove them the same.
 */
import { dosagesOf } from '../../course.ts'
import type { RecordFacts } from '../../facts.ts'
import { compare, distinct, textAt, textsAt, valuesAt } from '../../json.ts'
import { drugIndex, drugOf, ingredientsIn, rxNormCodings } from '../../terminology/drugs.ts'
import {
  siteIn,
  strengthsIn,
  withoutStrength,
  type Drug,
  type Variant,
} from '../../terminology/drugs.ts'
import { codesOf, codeWords, conceptWords, folded } from '../../values.ts'
import { codeKeys, nameKey } from '../lines.ts'

/** The records of one line, in their order. */
export interface Product<T> {
  readonly records: T[]
  /** The records of its drug, in any brand or strength. The products of one drug share this list. */
  readonly related: T[]
  /** Those, and the records that name its drug among unknown words, such as a maker's name. */
  readonly alike: T[]
  /** Undefined if the table does not know it. */
  readonly drug: Drug | undefined
  /** Undefined if its name does not say which drug it is, as with "Insulin" or a bare code. */
  readonly variant: Variant | undefined
}

/** What one way of naming and coding a medicine proves. */
interface Identity {
  readonly drug: Drug | undefined
  readonly variant: Variant | undefined
  /** Equal for all products of one drug. */
  readonly drugKey: string
  /** Equal for the records of one product. */
  readonly key: string
  /** Where it is applied, such as the eye or the skin. */
  readonly site: string
  /** Whether its title is a medicine's name, and not a code or a placeholder. */
  readonly isNamed: boolean
  /** The known ingredients that its name mentions. */
  readonly mentions: string
  /** Its codes of standard systems. */
  readonly codes: readonly string[]
}

const STANDARD = /rxnorm\||snomed|\/ndc\||dmd\.nhs|\/atc\|/
/** Codes that identify nothing: all zeros or nines, or an RxNorm code that is no number. */
const FILLER = /\|[09-]+$|rxnorm\|.*[^\d,]/
const PLACEHOLDER =
  /^(?:(?:unknown|other|unspecified|misc\w*|non ?formulary|medications?|medicines?|drugs?|or|medicament) ?)+$/
const CLASS_NAME =
  /^(?:insulin|vitamin|antibiotic|inhaler|eye drop|supplement|iv therapy|iv fluid|tpn)s?$/
/** Words that make a known drug a part of another product. */
const MIXTURE = /\b(?:and|with|plus|mix|co|comp|duo|hct|pm|dm?|cold|flu|sinus|fab)\b|\+/i
/** A glucose meter holds no glucose. */
const TEST_EQUIPMENT = /\b(?:meter|strips?|lancets?)\b/i
const WRITTEN_ROUTE =
  /\b(?:(?:each|both|left|right|affected|the) (?:eye|ear|nostril)s?|topically|by mouth|orally|tablets?|mg)\b/gi

/** Collects the words that say how a medicine is given: its route and form, or else its instruction. */
export function routeWords({ json = {}, drug }: RecordFacts): string {
  const dosages = dosagesOf(json)
  const routesAndForms = [...valuesAt(dosages, 'route'), ...valuesAt(drug, 'form')]
  const words = routesAndForms.flatMap((each) => [...codesOf(each), conceptWords(each)]).join(' ')
  if (words !== '') return words
  const routesInText = textsAt(dosages, 'text').join().match(WRITTEN_ROUTE)
  return routesInText ? routesInText.join(' ') : ''
}

/** Whether a title could name a whole class of drugs, so that it cannot tell two medicines apart. */
function mayNameClass({ title, concept }: RecordFacts): boolean {
  if (CLASS_NAME.test(folded(title))) return true
  const isOwnName =
    textAt(concept, 'text') !== '' || rxNormCodings(concept).map(conceptWords).includes(title)
  // Among several codings, the one with a display may be that of the class.
  return !isOwnName && valuesAt(concept, 'coding').length > 1
}

/** Whether a record's title is a medicine's name, and not a code or a placeholder. */
export const hasName = ({ title, type, concept }: RecordFacts): boolean =>
  title !== type && title !== codeWords(concept) && !PLACEHOLDER.test(folded(title))

/** A record's codes, without those that identify nothing. */
export const medicineCodes = (one: RecordFacts): string[] =>
  codeKeys(one).filter((key) => !FILLER.test(key))

/** Identifies a record's product and drug. Returns undefined if nothing says what the medicine is. */
function identify(one: RecordFacts, route: string): Identity | undefined {
  const { title, concept } = one
  const isNamed = hasName(one)
  const allCodes = medicineCodes(one)
  const codes = allCodes.filter((key) => STANDARD.test(key))
  const drug = drugOf(concept, title, route)
  const ingredients = drug ? drug.ingredients : ingredientsIn(title)
  const mentions = !drug && TEST_EQUIPMENT.test(title) ? '' : ingredients.join()
  const site = drug ? drug.site : siteIn(`${title} ${route}`)
  const shared = { drug, variant: drug, site, isNamed, mentions, codes }
  if (drug) {
    const key = `${drug.key} ${[...drug.strengths, ...drug.forms, ...drug.salts].join()}`
    return { ...shared, key, drugKey: drug.key }
  }

  if (!isNamed && codes.length === 0) {
    // A local code identifies a medicine, unless its words show it to be a placeholder.
    const hasLocalCodeOnly = allCodes.length > 0 && conceptWords(concept) === ''
    if (!hasLocalCodeOnly) return undefined
  }
  const nameAndSite = `${nameKey(title)}|${site} `
  if (isNamed && !mayNameClass(one)) {
    // The form and the salt of an unknown drug are part of its `drugKey`.
    const variant = { strengths: strengthsIn(title), forms: [], salts: [] }
    return { ...shared, variant, key: nameAndSite, drugKey: `${withoutStrength(title)}|${site}` }
  }
  // A vague name joins only the records whose codes and identifiers are equal too.
  const key = nameAndSite + [...allCodes, ...textsAt(one.drug, 'identifier.value')].sort().join()
  return { ...shared, key, drugKey: key }
}

/** Whether identities that share a code are one drug, so far as their names and sites tell. */
function agreeOnCode(code: string, all: readonly Identity[]): boolean {
  const differ = (by: (each: Identity) => string): boolean => distinct(all.map(by)).length > 1
  if (differ(({ mentions }) => mentions)) return false
  if (differ(({ drug }) => drug?.key ?? '')) return false
  if (differ(({ site }) => site)) return false
  // An RxNorm code of a product joins records of different names. Any other code may stand for a
  // class or an ingredient, so the records that have a name must agree on it.
  const isProduct = code.includes('rxnorm') && !drugIndex().byCode.has(code.split('|')[1]!)
  if (isProduct) return true
  const doNamesDiffer = differ(({ isNamed, key }) => (isNamed ? key : ''))
  return !doNamesDiffer
}

/** Maps an identity's key to the better-known identity whose code it shares. Joins never chain. */
function joinsByCode(identities: readonly Identity[]): Map<string, Identity> {
  // Named identities come first, and among them the known drugs.
  const codeUses = identities
    .toSorted(
      (a, b) =>
        compare(!a.isNamed, !b.isNamed) || compare(!a.drug, !b.drug) || compare(a.key, b.key),
    )
    .flatMap((one) => one.codes.map((code) => ({ code, one })))
  const joins = [...Map.groupBy(codeUses, ({ code }) => code)].flatMap(([code, sharing]) => {
    const all = sharing.map(({ one }) => one)
    if (!agreeOnCode(code, all)) return []
    const lead = all[0]!
    const identityAfterJoin = (one: Identity): Identity => {
      const doBothMentionDrug = one.mentions !== '' && lead.mentions !== ''
      if (!one.isNamed || doBothMentionDrug) return lead
      // A product's code may be a filler too, so a name that does not mention the drug keeps its line.
      return { ...one, drugKey: lead.drugKey }
    }
    return all
      .filter(({ key }) => key !== lead.key)
      .map((one) => ({ key: one.key, to: identityAfterJoin(one) }))
  })
  // An identity whose codes lead to different drugs is joined to none of them.
  const unambiguousJoins = [...Map.groupBy(joins, ({ key }) => key).values()].filter((all) =>
    all.every(({ to }) => to.drugKey === all[0]!.to.drugKey),
  )
  return new Map(unambiguousJoins.map(([first]) => [first!.key, first!.to]))
}

/** Identifies every record, first by its own name, code and route, and then by the codes it shares. */
function identifyAll<T extends RecordFacts>(records: readonly T[]): Map<T, Identity | undefined> {
  const identities = new Map<T, Identity | undefined>()
  for (const namesakes of Map.groupBy(records, ({ title }) => title.toLowerCase()).values()) {
    const byRoute = Map.groupBy(namesakes, routeWords)
    const routes = distinct([...byRoute.keys()]).sort()
    // A record without a route has that of its namesakes, if they agree.
    const sites = new Set(routes.map(siteIn))
    const defaultRoute = sites.size === 1 ? routes[0]! : ''
    for (const [route, all] of byRoute)
      for (const identicalRecords of Map.groupBy(
        all,
        (one) => one.drug ?? JSON.stringify(one.concept),
      ).values()) {
        const identity = identify(identicalRecords[0]!, route || defaultRoute)
        for (const each of identicalRecords) identities.set(each, identity)
      }
  }
  const joins = joinsByCode([...new Set(identities.values())].flatMap((each) => each ?? []))
  for (const [record, identity] of identities)
    if (identity) identities.set(record, joins.get(identity.key) ?? identity)
  return identities
}

/** Groups records by product. A record that cannot be identified is a product of its own. */
export function groupByProduct<T extends RecordFacts>(readings: readonly T[]): Product<T>[] {
  const identities = identifyAll(readings)
  // In each grouping, a record without a key is its own key, and so stays alone.
  const drugKey = (one: T): string | T => identities.get(one)?.drugKey ?? one
  const byDrug = Map.groupBy(readings, drugKey)
  function mentionKey(one: T): string | T {
    const identity = identities.get(one)
    if (identity === undefined) return one
    const { drug, mentions, site } = identity
    const mayBeMixture = !drug && MIXTURE.test(one.title)
    return mentions && !mayBeMixture ? `${mentions}|${site}` : one
  }
  const byMention = Map.groupBy(readings, mentionKey)
  const byProduct = Map.groupBy(readings, (one) => identities.get(one)?.key ?? one)
  return [...byProduct.values()].map((records) => {
    const related = byDrug.get(drugKey(records[0]!))!
    const mentioning = byMention.get(mentionKey(records[0]!))!
    const { drug, variant } = identities.get(records[0]!) ?? {}
    return { records, related, alike: [...new Set([...related, ...mentioning])], drug, variant }
  })
}
