/** Finds the last known dose of a medicine whose leading record gives none. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { dosagesOf, expiryOf, startOf } from '../course.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, valuesAt, type Json } from '../json.ts'
import type { Links } from '../links.ts'
import { dateWords, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { dosageWords } from '../dosage.ts'
import { mentionReader } from './drug-mentions.ts'
import { flagWords } from './lines.ts'
import { likelyRoute, statedRoute } from './medicine-routes.ts'
import type { CurrentItem } from './reconcile.ts'
import type { Product } from './same-medicines.ts'
import { isSameForm, otherStrengths } from './short-names.ts'
import { isType } from './stated.ts'
import { orderOf, placeOf, type Place } from './ward-use.ts'

export interface LastDose {
  /** The records of the dose. Empty if only another product of the drug, or another route, has one. */
  readonly records: RecordFacts[]
  /** If `records` is empty: a record with such a dose. */
  readonly elsewhere?: RecordFacts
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

/** Whether a record says how much was taken, and nothing denies it. */
function givesDose(one: RecordFacts): boolean {
  if (one.value === '' || isNegated(one)) return false
  if (hasFlag(one, ...UNPROVEN)) return false
  return dosagesOf(one.json!).some(statesAmount) && !lacksDose(dosageWords(one.json!))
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

const placeWords = (place: Place): string =>
  ({ ward: words.onWard, stay: words.inStay, doubt: words.perhapsOnWard, home: '' })[place]

/**
 * Whether an order holds beside another, as an evening dose does beside a morning dose: both were
 * written at one moment, or both ran to the same one.
 */
function holdsBeside(other: Dose, { record, rank, ms }: Dose): boolean {
  if (other.record === record) return true
  const isAlike = other.rank === rank && other.record.source === record.source
  if (!isAlike || isGiven(record) || other.record.type !== record.type) return false
  if (hasFlag(other.record, 'stopped') !== hasFlag(record, 'stopped')) return false
  const end = expiryOf(record.json!)
  if (end !== expiryOf(other.record.json!)) return false
  return other.ms === ms || end.includes('T')
}

/** Puts the parts of one dose into words, with the date and the place of the first. */
function describe(parts: readonly Dose[], all: readonly Dose[]): string {
  const { record, place, isSingle, ms } = parts[0]!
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
  const phrases = distinct(parts.map(({ phrase }) => phrase))
  const hasLaterSingleDose = !isSingle && all.some((each) => each.isSingle && each.ms > ms)
  const label = hasLaterSingleDose ? words.lastRegular : words.lastKnown
  return label(phrases.join(words.besideOrder), joined(about, ', '))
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

/**
 * Returns a function that finds a medicine's last known dose. A current dose comes first, then the
 * newest of the same form, then that of another. A regular dose comes before a single one.
 */
export function lastDoseFinder(
  products: readonly Product<RecordFacts>[],
  orders: Links<RecordFacts>,
): (item: CurrentItem) => LastDose | undefined {
  const productOf = new Map(
    products.flatMap((product) => product.records.map((each) => [each, product] as const)),
  )
  const records = [...productOf.keys()]
  const dispensesOf = groupBy(
    records.filter((one) => isType(one, 'MedicationDispense') && !isNegated(one)),
    (one) => orderOf(one, orders)?.json,
  )
  const findDoseElsewhere = doseMentionFinder(records)

  return (item) => {
    const { lead, current } = item
    if (!lacksDose(lead.value)) return undefined
    const product = productOf.get(lead)!
    const doses = findSameDrug(item, productOf)
      .filter(givesDose)
      .map((record): Dose => {
        const whole = withDispensedSchedule(record, dispensesOf.get(record.json) ?? [])
        const isOtherForm = !isSameForm(product.variant!, productOf.get(record)!.variant!)
        const isSingle = isSingleDose(whole)
        const rank = current.includes(record) ? 0 : 1 + Number(isOtherForm) * 2 + Number(isSingle)
        // "1 tablet" means nothing without its product.
        const name = record.strength || (productOf.get(record) === product ? '' : record.title)
        const phrase = joined([name, whole.value], ', ')
        return {
          record,
          phrase,
          rank,
          isSingle,
          ms: instantOf(dateOf(record)),
          place: placeOf(record, orders),
        }
      })
      .sort((a, b) => a.rank - b.rank || compare(b.ms, a.ms))
    if (doses.length === 0) {
      const dosage = joined([partialDosage(lead), words.noDoseHere], ', ')
      const elsewhere = findDoseElsewhere(lead)
      return elsewhere && { records: [], elsewhere, dosage, remarks: [], atHome: [] }
    }
    const parts = doses.filter((each) => holdsBeside(each, doses[0]!))
    const atHome = doses.find((each) => each.place === 'home' && !isGiven(each.record))?.record
    return {
      records: parts.map(({ record }) => record),
      dosage: describe(parts, doses),
      remarks: [partialDosage(lead)],
      atHome: atHome && doses[0]!.place !== 'home' ? [atHome] : [],
    }
  }
}
