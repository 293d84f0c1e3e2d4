/**
 * Maps what RXO, RXE, RXA, RXD and RXC say about a dose besides its amount: strength, form and daily
 * maximum. A field that can change the dose, and that is not understood, marks it as incomplete.
 */
import { DOSAGE_DETAIL_URI, instructionsOf, kindOfDetail } from '../../clinical/dosage-details.ts'
import { toDetails, type DetailTexts } from '../../clinical/dosage-details.ts'
import { joined, valuesAt } from '../../clinical/json.ts'
import type { Chart } from './chart.ts'
import { readWords } from './codes.ts'
import { quantity, readUnit } from './datatypes.ts'
import { Decimal, type Element } from './json.ts'
import { named, type Segment } from './message.ts'
import { listOverruled, ucumDuration, type Schedule } from './schedule.ts'

export interface Prescription {
  /** All segments of the order. */
  readonly order: readonly Segment[]
  /** Its RXE, or else its RXO. */
  readonly rx: Segment
  /** The RXC segments that go with `rx`. */
  readonly components: readonly Segment[]
  /** The segments from which its schedule was read. */
  readonly scheduleSegments: readonly Segment[]
}

interface DailyTotal {
  /** Undefined unless it is one number. */
  readonly amount: Element | undefined
  readonly words: string
}

/** The field numbers in each segment. A unit follows each strength and each volume. */
const PRODUCT_FIELDS = {
  RXO: { drug: 1, form: 5, strength: 18, volume: 25 },
  RXE: { drug: 2, form: 6, strength: 25, volume: 33 },
  RXA: { drug: 5, form: 8, strength: 13, volume: 23 },
  RXD: { drug: 2, form: 6, strength: 16, volume: 28 },
  RXC: { drug: 2, strength: 5, volume: 8 },
} as const
type Product = keyof typeof PRODUCT_FIELDS
const DAILY_TOTAL_FIELDS = { RXO: 23, RXE: 19, RXD: 12 } as const
/** The fields that are charted only as one number, such as a rate. */
const NUMBER_FIELDS: Readonly<Record<string, number>> = { RXO: 21, RXE: 23, RXC: 3 }
/** The dose's minimum and maximum, of which only the first repetition is charted. */
const DOSE_FIELDS: Readonly<Record<string, readonly number[]>> = {
  RXO: [2, 3],
  RXE: [3, 4],
  RXA: [6],
}
/** These words of a form do not change how much is taken, unlike "extended release" or an unknown code. */
const PLAIN_FORM_WORDS = new RegExp(
  String.raw`\b(?:oral|tab|cap|inj|sol|susp|syr|liq|cre|crm|oint|drop|powd|vial|amp|bag|film|coated)` +
    String.raw`(?:lets?|sules?|ection|ectable|n|ution|ension|up|inge|uid|am|ment|s|er|ule)?\b`,
  'gi',
)

/** Puts an amount and the unit in the next field into words. Returns '' without an amount. */
function amountWords(segment: Segment, field: number): string {
  const amount = segment.first(field).text().trim()
  return amount && joined([amount, readUnit(segment.first(field + 1)).name])
}

/** Whether a drug's name has these words, whatever their case and spaces. "2.5 mg" lacks "5 mg". */
function isInName(words: string, name: string): boolean {
  const spaced = (text: string): string =>
    ` ${text.toLowerCase().replaceAll(/(?<=\d)(?=[a-z%])|(?:[\s^()]|,(?!\d))+/g, ' ')} `
  return spaced(name).includes(spaced(words))
}

/** Gives a strength such as "250 mg per 5 mL". It is '' if the drug's name says it, and undefined if none was sent. */
function readStrength(segment: Segment): string | undefined {
  const { drug, strength, volume } = PRODUCT_FIELDS[segment.name as Product]
  const amount = amountWords(segment, strength)
  if (amount === '') return undefined
  const words = joined([amount, amountWords(segment, volume)], ' per ')
  return isInName(words, readWords(segment.first(drug))) ? '' : `strength ${words}`
}

/** Gives the form. It is '' if it is plain or the drug's name says it, and undefined if none was sent. */
function readForm(segment: Segment): string | undefined {
  const { drug, form } = PRODUCT_FIELDS[segment.name as Exclude<Product, 'RXC'>]
  const words = readWords(segment.first(form))
  if (words === '') return undefined
  const isPlain = !/[\p{L}\d]/u.test(words.replaceAll(PLAIN_FORM_WORDS, ''))
  return isPlain || isInName(words, readWords(segment.first(drug))) ? '' : `form ${words}`
}

/** Gives the strengths of a mixture's components. It is undefined without components. */
function describeComponents(components: readonly Segment[]): string | undefined {
  const strengths = components.map((rxc) => {
    const strength = readStrength(rxc)
    return strength ? `${readWords(rxc.first(2)) || 'a component'} of ${strength}` : ''
  })
  return components.length > 0 ? joined(strengths, ', ') : undefined
}

/** Lists the amounts of these segments that the chart cannot hold, such as `RXE-23`. */
function listUnusableAmounts(segments: readonly Segment[]): string[] {
  return segments.flatMap((segment) => {
    const numberField = NUMBER_FIELDS[segment.name]
    const repeated = (DOSE_FIELDS[segment.name] ?? []).filter((at) => segment.all(at).length > 1)
    const isNumber = (field: number): boolean =>
      segment.all(field).every((value, at) => at === 0 && Decimal.parse(value.whole(1)))
    const fields = numberField && !isNumber(numberField) ? [...repeated, numberField] : repeated
    return fields.map((field) => `${segment.name}-${field}`)
  })
}

/** Tells the sender, and returns the words that tell the reader, that the chart lacks these fields. */
function markIncomplete(chart: Chart, positions: readonly string[]): string | undefined {
  const distinct = [...new Set(positions)]
  for (const position of distinct) chart.omitted.add(position)
  return distinct.length > 0
    ? `incomplete: only the original has ${distinct.join(', ')}`
    : undefined
}

/** Reads the total daily dose. One that was asked for holds, unless the pharmacy gives another. */
function readDailyTotal(order: readonly Segment[]): DailyTotal | undefined {
  for (const name of ['RXD', 'RXE', 'RXO'] as const) {
    const [segment] = named(order, name)
    if (segment?.cleared(DAILY_TOTAL_FIELDS[name])) return undefined
    // Some senders fill each numeric field that they do not use with a zero.
    const totals =
      segment?.all(DAILY_TOTAL_FIELDS[name]).filter((each) => Number(each(1)) !== 0) ?? []
    if (totals.length === 0) continue
    const units = totals.map((each) => readUnit(each, [each(2, 1), each(2, 2), each(2, 3)]))
    return {
      amount: totals.length === 1 ? quantity(totals[0]!(1), units[0]!) : undefined,
      words: totals.map((each, at) => joined([each(1), units[at]!.name])).join(' or '),
    }
  }
  return undefined
}

/**
 * Whether a daily total limits this Dosage. On a fixed schedule it is only the sum of the doses, which
 * may be below a weekly dose.
 */
function isLimitedBy(dosage: Element, step: Schedule | undefined): boolean {
  const ranges = ['doseAndRate.doseRange', 'timing.repeat.periodMax']
  const hasRange = ranges.some((path) => valuesAt(dosage, path).some(Boolean))
  return !step?.isRepeated || step.isAsNeeded || hasRange
}

/** Says when the order takes effect (ORC-15), if that is after the day of its message or is no date. */
function describeLaterStart({ times }: Chart, order: readonly Segment[]): string {
  const [orc] = named(order, 'ORC')
  if (!orc?.get(15)) return ''
  const day = times.dateTime(orc, 15)?.slice(0, 10)
  if (day === undefined) return `takes effect ${orc.get(15)}`
  return times.sent && day > times.sent.slice(0, 10) ? `takes effect on ${day}` : ''
}

/** Reads the prescriber's instructions that the Dosage's text lacks. `rx` is the RXE, or else the RXO. */
function describeRequest(rxo: Segment | undefined, rx: Segment): string {
  if (rxo === undefined) return ''
  // Without RXO-1, the first repetition of RXO-6 is the drug's name.
  const toPharmacy = rxo.all(6).slice(rxo.all(1).length > 0 ? 0 : 1)
  if (rx === rxo) return joined(toPharmacy.map(readWords), '; ')
  if (rx.all(7).length > 0 || rx.cleared(7)) return joined(toPharmacy.map(readWords), '; ')
  // The pharmacy may have encoded another product, so the reader must know whose words these are.
  const words = joined([...toPharmacy, ...rxo.all(7)].map(readWords), '; ')
  return words && `the prescriber wrote: ${words}`
}

/** Reads the strength of `rx`, or else the one that was asked for, if the drug is the same. */
function readEitherStrength(rxo: Segment | undefined, rx: Segment): string | undefined {
  const strength = readStrength(rx)
  if (strength !== undefined || rxo === undefined || rx === rxo) return strength
  const isSameDrug = ['', rxo.raw(PRODUCT_FIELDS.RXO.drug)].includes(
    rx.raw(PRODUCT_FIELDS.RXE.drug),
  )
  return isSameDrug && !rx.cleared(PRODUCT_FIELDS.RXE.strength) ? readStrength(rxo) : undefined
}

/** Says which details of an RXO or RXE were sent as `""`, by their names in the update rules. */
export function clearedDetails(rx: Segment): Element {
  const name = rx.name as keyof typeof DAILY_TOTAL_FIELDS
  return {
    strength: rx.cleared(PRODUCT_FIELDS[name].strength),
    form: rx.cleared(PRODUCT_FIELDS[name].form),
    maximum: rx.cleared(DAILY_TOTAL_FIELDS[name]),
    instruction: name === 'RXO' ? rx.cleared(6) : undefined,
  }
}

/** Returns a function that adds the order's details to the Dosage of a step. */
export function readPrescriptionDetails(
  chart: Chart,
  { order, rx, components, scheduleSegments }: Prescription,
): (dosage: Element, step: Schedule | undefined) => Element {
  const [rxo] = named(order, 'RXO')
  const total = readDailyTotal(order)
  const unreadOfDose = [
    ...listUnusableAmounts([rx, ...components]),
    ...(named(order, rx.name).length > 1 ? [rx.name] : []),
    ...(components.length === 0 && named(order, 'RXC').length > 0 ? ['RXC'] : []),
  ]
  const unreadOfTiming = [
    ...listOverruled(order, scheduleSegments),
    ...(named(order, 'TQ2').length > 0 ? ['TQ2'] : []),
  ]
  const instructions = [describeRequest(rxo, rx), describeLaterStart(chart, order)]
  const shared = {
    strength: readEitherStrength(rxo, rx),
    form: readForm(rx),
    components: describeComponents(components),
    instruction: joined(instructions, '; ') || undefined,
    'dose-incomplete': markIncomplete(chart, unreadOfDose),
  }
  return (dosage, step) => {
    const details = step?.readDetails()
    const limit = isLimitedBy(dosage, step) ? total : undefined
    const texts: DetailTexts = {
      ...shared,
      schedule: details?.words || undefined,
      'no-frequency': step?.hasOnlyTimes && !details?.words ? 'no frequency stated' : undefined,
      duration: details?.duration ? `each dose over ${details.duration}` : undefined,
      total: total && !limit ? `daily total ${total.words}` : undefined,
      maximum: limit && !limit.amount ? `at most ${limit.words} per day` : undefined,
      'timing-incomplete': markIncomplete(chart, [...(details?.unread ?? []), ...unreadOfTiming]),
    }
    chart.spend(Object.values(texts).join('').length)
    const numerator = limit?.amount
    return {
      ...dosage,
      additionalInstruction: toDetails(texts),
      maxDosePerPeriod: numerator && { numerator, denominator: ucumDuration(1, 'd') },
    }
  }
}

/** Whether an RXD names the drug of its RXE or RXO, and no other strength. */
export function isOrderedProduct(rxd: Segment, rx: Segment): boolean {
  const { drug } = PRODUCT_FIELDS[rx.name as Product]
  const dispensed = rxd.first(PRODUCT_FIELDS.RXD.drug)
  const isSameDrug = [1, 2].every((part) => ['', rx.get(drug, part)].includes(dispensed(part)))
  const strengths = [rxd, rx].map((each) =>
    amountWords(each, PRODUCT_FIELDS[each.name as Product].strength).toLowerCase(),
  )
  return isSameDrug && (strengths.includes('') || strengths[0] === strengths[1])
}

/** Returns a function that gives a Dosage the details of an RXD, in place of the order's. */
export function readDispensedDetails(
  rxd: Segment,
  components: readonly Segment[],
): (dosage: Element) => Element {
  const total = readDailyTotal([rxd])
  const details = toDetails({
    strength: readStrength(rxd),
    form: readForm(rxd),
    components: describeComponents(components),
    total: total && `daily total ${total.words}`,
  })
  const kinds = details.map(kindOfDetail)
  return (dosage) => {
    const others = instructionsOf(dosage).filter((each) => !kinds.includes(kindOfDetail(each)))
    return { ...dosage, additionalInstruction: [...others, ...details] }
  }
}

/**
 * Adds the strength and form to the dosage of a dose that was given. That dosage has no element for
 * them, so they follow its text, and an extension says which words they are.
 */
export function withGivenDetails(
  chart: Chart,
  dosage: Element | undefined,
  rxa: Segment,
  components: readonly Segment[],
): Element | undefined {
  if (dosage === undefined) {
    // FHIR allows no dosage without an amount.
    const { strength } = PRODUCT_FIELDS.RXA
    if (readStrength(rxa)) chart.omitted.add(`RXA-${strength}`)
    return undefined
  }
  const incomplete = markIncomplete(chart, listUnusableAmounts([rxa, ...components]))
  const parts = [readStrength(rxa), readForm(rxa), describeComponents(components), incomplete]
  const words = parts.filter(Boolean).join(', ')
  if (words === '') return dosage
  const { text, ...elements } = dosage
  return {
    extension: [{ url: DOSAGE_DETAIL_URI, valueString: words }],
    text: joined([String(text ?? ''), words], '; '),
    ...elements,
  }
}
