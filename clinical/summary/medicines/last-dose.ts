/** Finds the last known dose of a medicine whose leading record gives none. */
import { dosagesOf, expiryOf, startOf } from '../../course.ts'
import { hasFlag, type RecordFacts } from '../../facts.ts'
import { compare, distinct, joined, textAt, valuesAt, type Json } from '../../json.ts'
import type { Links } from '../../links.ts'
import { ingredientsIn, siteIn } from '../../terminology/drugs.ts'
import { dateWords, folded, instantOf } from '../../values.ts'
import { text } from '../../words/words.ts'
import { dosageWords } from '../../dosage.ts'
import { isEquipment, mentionReader } from './drug-mentions.ts'
import { flagWords } from '../lines.ts'
import { formularyStem, withoutSystemUrl } from './medicine-doubts.ts'
import { likelyRoute, statedRoute } from './medicine-routes.ts'
import type { CurrentItem } from '../reconcile.ts'
import { routeWords, type Product } from './same-medicines.ts'
import { isSameForm, otherStrengths } from './short-names.ts'
import { isType } from '../stated.ts'
import { orderOf, placeOf, type Place } from './ward-use.ts'

export interface LastDose {
  /** The records of the dose. Empty if only another product of the drug, or another route, has one. */
  readonly records: RecordFacts[]
  /** The records of other doses that `dosage` rests on. They may be another product's. */
  readonly others: RecordFacts[]
  /** The dose, with its date and whether it was a ward's. */
  readonly dosage: string
  readonly remarks: string[]
  /** If the dose may be a ward's: the record of the last dose at home, if there is one. */
  readonly atHome: RecordFacts[]
}

/** A record that gives a dose of a line's drug. */
interface Dose {
  readonly record: RecordFacts
  /** Its dosage, after the name of its product if that is not the line's. */
  readonly phrase: string
  /** The lowest is the best. */
  readonly rank: number
  readonly isSingle: boolean
  readonly ms: number
  readonly place: Place
}

const words = text.dosage
/** The flags of a dose that nobody has ordered yet, or that may be another drug's. */
const UNPROVEN = ['draft', 'intended', 'proposal', 'starts', 'unconfirmed-order', 'other-name']

const AMOUNT = /\d|\b(?:half|one|two|three|four|un[ao]?|dos|tres|medi[ao])\b/i
/** A text that only describes the product, such as "5 mg Tablet". */
const PRODUCT_ONLY =
  /^[\d.,]+ ?(?:mc?g|gm?|meq|ml|units?|%|\/ ?\d\d)[^,;]{0,24}?(?:tab(?:let)?|cap(?:sule)?|cup|vial|syringe|bag|bottle|tube|packet|inhaler|patch|soln|solution)$/i

/** Whether one Dosage says how much is taken. "1 dose" does not. */
function statesAmount(dosage: Json): boolean {
  const amounts = [...valuesAt(dosage, 'doseAndRate'), ...valuesAt(dosage, 'dose')]
  if (amounts.some((each) => !/^dose$/i.test(textAt(each, 'doseQuantity.unit', 'unit'))))
    return true
  const texts = [textAt(dosage, 'text'), textAt(dosage, 'patientInstruction')]
  return texts.some((each) => AMOUNT.test(each) && !PRODUCT_ONLY.test(each))
}

const isNegated = ({ flags }: RecordFacts): boolean => flags.some(({ negates }) => negates)

/** Whether an order was stopped before the time at which it was to begin. */
function neverBegan(one: RecordFacts): boolean {
  const at = (side: string): number =>
    Date.parse(textAt(one.json, `dispenseRequest.validityPeriod.${side}`))
  return hasFlag(one, 'stopped') && at('end') < at('start')
}

/** Whether a record says how much was taken, and nothing denies it. */
function statesDose(one: RecordFacts): boolean {
  if (one.value === '' || isNegated(one)) return false
  if (hasFlag(one, ...UNPROVEN) || neverBegan(one)) return false
  return dosagesOf(one.json!).some(statesAmount) && !lacksDose(dosageWords(one.json!))
}

/** Many lines ask about the same records, and putting a dosage into words takes long. */
const doseFindings = new WeakMap<RecordFacts, boolean>()

function givesDose(one: RecordFacts): boolean {
  if (!doseFindings.has(one)) doseFindings.set(one, statesDose(one))
  return doseFindings.get(one)!
}

const lacksDose = (dosage: string): boolean => dosage === '' || dosage.endsWith(words.noDose)

/** What a record without a dose does say, such as its route or "as needed". */
const partialDosage = ({ value }: RecordFacts): string =>
  value.replace(`, ${words.noDose}`, '').replace(words.noDose, '')

/** Completes an order that has no schedule with the one on which all its dispenses agree. */
function withDispensedSchedule(order: RecordFacts, dispenses: readonly RecordFacts[]): RecordFacts {
  const [dosage = {}, ...furtherSteps] = dosagesOf(order.json!)
  const codes = dispenses.flatMap(({ json }) => valuesAt(json, 'dosageInstruction.timing.code'))
  const doAgree = distinct(codes.map((code) => JSON.stringify(code))).length === 1
  if ('timing' in dosage || furtherSteps.length > 0 || !doAgree) return order
  const json = { ...order.json, dosageInstruction: [{ ...dosage, timing: { code: codes[0] } }] }
  const value = order.value.replace(dosageWords(order.json!), () => dosageWords(json))
  return { ...order, json, value }
}

const isGiven = (one: RecordFacts): boolean => isType(one, 'MedicationAdministration')

/** Whether a record is of one dose, which says little about a regular one. */
const isSingleDose = (one: RecordFacts): boolean =>
  isGiven(one) ||
  dosagesOf(one.json!).every(
    (each) =>
      valuesAt(each, 'timing.repeat.count')[0] === 1 ||
      /^(?:once|1x|stat)$/i.test(textAt(each, 'timing.code.coding.code', 'timing.code.text')),
  )

const dateOf = ({ json, date, visit }: RecordFacts): string =>
  textAt(json, 'dateAsserted') || date || startOf(json!) || textAt(visit, 'period.start')

const msOf = (one: RecordFacts): number => instantOf(dateOf(one))

const bestFirst = (a: Dose, b: Dose): number => a.rank - b.rank || compare(b.ms, a.ms)

const placeWords = (place: Place): string =>
  ({ ward: words.onWard, stay: words.inStay, doubt: words.perhapsOnWard, home: '' })[place]

/**
 * Whether an order holds beside another, as an evening dose does beside a morning dose: both were
 * written at one moment, or both ran to the same one.
 */
function holdsBeside(other: Dose, { record, phrase, rank, isSingle, ms }: Dose): boolean {
  if (other.record === record) return true
  const isAlike = other.rank === rank && other.record.source === record.source
  if (!isAlike || other.record.type !== record.type) return false
  if (isGiven(record)) return other.ms === ms && other.record.value === record.value
  if (hasFlag(other.record, 'stopped') !== hasFlag(record, 'stopped')) return false
  const end = expiryOf(record.json!)
  if (end !== expiryOf(other.record.json!)) return false
  // The same dose, written again later, is a renewal.
  return other.ms === ms || (end.includes('T') && !isSingle && other.phrase !== phrase)
}

/** Says where and when a dose was ordered or given. */
function aboutDose({ record, place }: Dose): string {
  // A ward stops all its orders in the end, so only a stop at home is told.
  const stops = record.flags.filter(
    ({ code }) => place === 'home' && /^(?:stopped|on-hold)$/.test(code),
  )
  const about = [
    placeWords(place),
    isGiven(record) ? words.givenOnce : '',
    dateWords(dateOf(record)) || text.summary.undated,
    flagWords(stops),
  ]
  return joined(about, ', ')
}

/** Puts the parts of one dose into words. The value of a dose that was given has its parts already. */
function partsWords(parts: readonly Dose[]): string {
  const { record, phrase } = parts[0]!
  if (parts.length === 1 || isGiven(record)) return phrase
  return parts.map((each) => each.phrase).join(words.besideOrder) + words.sumInDoubt
}

/** The first of these doses, with those that hold beside it. */
const firstWithParts = (doses: readonly Dose[]): Dose[] =>
  doses.filter((each) => holdsBeside(each, doses[0]!))

/**
 * Puts a dose into words. It is called the last only if there is no `other` dose of the drug, and no
 * later one of its class.
 */
function describe(parts: readonly Dose[], other: readonly Dose[], ofClass?: RecordFacts): string {
  const { ms } = parts[0]!
  const label = other.length > 0 || ofClass ? words.known : words.lastKnown
  const phrases = [label(partsWords(parts), aboutDose(parts[0]!))]
  if (other[0]) {
    const isLater = ms > -Infinity && other[0].ms > ms
    phrases.push((isLater ? words.later : words.another)(partsWords(other), aboutDose(other[0])))
  }
  if (ofClass)
    phrases.push(words.laterOfClass(withoutSystemUrl(ofClass).title, dateWords(dateOf(ofClass))))
  return phrases.join('; ')
}

/** Lists the records that may give a line's dose: those of its drug, route and strength. */
function findSameDrug(
  { lead, current, all }: CurrentItem,
  productOf: ReadonlyMap<RecordFacts, Product<RecordFacts>>,
): RecordFacts[] {
  const { variant, related } = productOf.get(lead)!
  if (!variant) return []
  const strengthOf = (one: RecordFacts): string =>
    productOf.get(one)!.variant?.strengths.join() || (otherStrengths(one)[0] ?? '')
  const onLine = new Set(all)
  const route = [lead, ...current].map(statedRoute).find(Boolean) ?? likelyRoute(lead)
  const [strength = ''] = distinct([lead, ...current].map(strengthOf))
  const statesForm = !isSameForm(variant, { ...variant, forms: [], salts: [] })

  return related.filter((one) => {
    const other = productOf.get(one)!.variant
    if (!other) return false
    const own = strengthOf(one)
    if (strength !== '' && own !== strength && (own !== '' || !onLine.has(one))) return false
    if (current.includes(one)) return (statedRoute(one) ?? route) === route
    // A dose that names no route may have been given by vein, unless the drug is injected anyway.
    if (isGiven(one) && route !== 'needle' && !statedRoute(one)) return false
    return likelyRoute(one) === route && (!statesForm || isSameForm(variant, other))
  })
}

/** Returns a function that finds, among these records, one that may give a dose of a record's drug. */
function doseMentionFinder(
  records: readonly RecordFacts[],
): (one: RecordFacts) => RecordFacts | undefined {
  const mentionOf = mentionReader()
  const offersOf = (one: RecordFacts): [string, RecordFacts][] =>
    mentionOf(one).offers.map((key) => [key, one])
  let byKey: ReadonlyMap<string, RecordFacts> | undefined
  return (one) => {
    const offered = (byKey ??= new Map(records.filter(givesDose).flatMap(offersOf).reverse()))
    return mentionOf(one)
      .seeks.map((key) => offered.get(key))
      .find(Boolean)
  }
}

/** Returns a function that lists a drug's records in any form, and those that name only its class or a code like its name. */
function relativesFinder(
  products: readonly Product<RecordFacts>[],
): (product: Product<RecordFacts>) => { ofDrug: RecordFacts[]; ofClass: RecordFacts[] } {
  const named = products.map(({ records, drug, variant }) => {
    const { title } = records[0]!
    const ingredients = isEquipment(title) ? [] : (drug?.ingredients ?? ingredientsIn(title))
    const site = drug?.site ?? siteIn(`${title} ${routeWords(records[0]!)}`)
    const vagueStart = formularyStem(records[0]!) || (variant ? '' : `${folded(title)} `)
    return { records, ingredients, title, site, vagueStart }
  })
  return (product) => {
    const { ingredients, title, site } = named[products.indexOf(product)]!
    const holdsDrug = (other: (typeof named)[number]): boolean =>
      ingredients.length > 0
        ? ingredients.every((each) => other.ingredients.includes(each))
        : ` ${folded(other.title)} `.includes(` ${folded(title)} `)
    // An inhaler is no later dose of a nasal spray.
    const ofDrug = named
      .filter((other) => holdsDrug(other) && distinct([site, other.site]).length < 2)
      .flatMap(({ records }) => records)
    const ofClass = named.filter(
      ({ vagueStart }) =>
        vagueStart !== '' && ingredients.some((each) => each.startsWith(vagueStart)),
    )
    return {
      ofDrug: [...new Set([...product.related, ...ofDrug])],
      ofClass: ofClass.flatMap(({ records }) => records),
    }
  }
}

/**
 * Returns a function that finds a medicine's last known dose. A current dose comes first, then the
 * newest of the same form, then that of another. A regular dose comes before a single one. If that
 * passes over a later dose, of any form, route or name, the line has both.
 */
export function lastDoseFinder(
  products: readonly Product<RecordFacts>[],
  orders: Links<RecordFacts>,
): (item: CurrentItem) => LastDose | undefined {
  const productOf = new Map(
    products.flatMap((product) => product.records.map((each) => [each, product] as const)),
  )
  const records = [...productOf.keys()]
  const dispensesOf = Map.groupBy(
    records.filter((one) => isType(one, 'MedicationDispense') && !isNegated(one)),
    (one) => orderOf(one, orders)?.json,
  )
  const findDoseElsewhere = doseMentionFinder(records)
  const relativesOf = relativesFinder(products)

  return (item) => {
    const { lead, current } = item
    if (!lacksDose(lead.value)) return undefined
    const product = productOf.get(lead)!
    const toDose = (record: RecordFacts, rankOf: (isSingle: boolean) => number): Dose => {
      const whole = withDispensedSchedule(record, dispensesOf.get(record.json) ?? [])
      const isSingle = isSingleDose(whole)
      // "1 tablet" means nothing without its product.
      const name = record.strength || (productOf.get(record) === product ? '' : record.title)
      return {
        record,
        phrase: joined([name, whole.value], ', '),
        rank: rankOf(isSingle),
        isSingle,
        ms: msOf(record),
        place: placeOf(record, orders),
      }
    }
    const doses = findSameDrug(item, productOf)
      .filter(givesDose)
      .map((record) => {
        const isOtherForm = !isSameForm(product.variant!, productOf.get(record)!.variant!)
        return toDose(record, (isSingle) =>
          current.includes(record) ? 0 : 1 + Number(isOtherForm) * 2 + Number(isSingle),
        )
      })
      .sort(bestFirst)
    if (doses.length === 0) {
      const dosage = joined([partialDosage(lead), words.noDoseHere], ', ')
      const elsewhere = findDoseElsewhere(lead) ?? relativesOf(product).ofClass.find(givesDose)
      return elsewhere && { records: [], others: [elsewhere], dosage, remarks: [], atHome: [] }
    }
    const parts = firstWithParts(doses)
    const { ms } = parts[0]!
    const shown = new Set(parts.map(({ record }) => record.json))
    // What was given or handed out under an order that is shown is no other dose.
    const isPassedOver = (one: RecordFacts): boolean =>
      msOf(one) >= ms &&
      !shown.has(one.json) &&
      !shown.has(orderOf(one, orders)?.json) &&
      givesDose(one)
    const { ofDrug, ofClass } = relativesOf(product)
    const passedOver = ofDrug.filter(isPassedOver).map((one) => toDose(one, Number))
    const other = firstWithParts(passedOver.sort(bestFirst))
    const laterOfClass = ofClass
      .filter((one) => ms > -Infinity && msOf(one) > ms && isPassedOver(one))
      .sort((a, b) => compare(msOf(b), msOf(a)))
      .slice(0, 1)
    const atHome = doses.find((each) => each.place === 'home' && !isGiven(each.record))?.record
    return {
      records: parts.map(({ record }) => record),
      others: [...other.map(({ record }) => record), ...laterOfClass],
      dosage: describe(parts, other, laterOfClass[0]),
      remarks: [partialDosage(lead)],
      atHome: atHome && doses[0]!.place !== 'home' ? [atHome] : [],
    }
  }
}
