/**
 * Maps what RXO, RXE, RXA and RXC say about a dose besides its amount: strength, form and daily
 * maximum. A field that can change the dose, and that is not understood, marks it as incomplete.
 */
import { DOSAGE_DETAIL_URI, toDetails } from '../../clinical/dosage-details.ts'
import { joined } from '../../clinical/json.ts'
import type { Chart } from './chart.ts'
import { readWords } from './codes.ts'
import { quantity, readUnit } from './datatypes.ts'
import { Decimal, type Element } from './json.ts'
import { named, type Segment } from './message.ts'
import { ucumDuration, type Schedule } from './schedule.ts'

/** The field numbers in each segment. A unit follows each strength and each volume. */
const PRODUCT_FIELDS = {
  RXO: { drug: 1, form: 5, strength: 18, volume: 25 },
  RXE: { drug: 2, form: 6, strength: 25, volume: 33 },
  RXA: { drug: 5, form: 8, strength: 13, volume: 23 },
  RXC: { drug: 2, strength: 5, volume: 8 },
} as const
type Product = keyof typeof PRODUCT_FIELDS
const DAILY_MAXIMUM_FIELDS = { RXO: 23, RXE: 19 } as const
/** The fields that are charted only as one number, such as a rate. */
const NUMBER_FIELDS: Readonly<Record<string, number>> = { RXO: 21, RXE: 23, RXC: 3 }
/** The dose's minimum and maximum, of which only the first repetition is charted. */
const DOSE_FIELDS: Readonly<Record<string, readonly number[]>> = {
  RXO: [2, 3],
  RXE: [3, 4],
  RXA: [6],
}
/** Other forms, such as a tablet or a solution, do not change how much is taken. */
const SLOW_FORM = /release|depot|(?<![a-z])(?:[CDEMSX]R|XL|LA|EC)(?![a-z])/i

/** Puts an amount and the unit in the next field into words. Returns '' without an amount. */
function amountWords(segment: Segment, field: number): string {
  const amount = segment.first(field).text().trim()
  return amount && joined([amount, readUnit(segment.first(field + 1)).name])
}

/** Whether a drug's name has these words, whatever their case and spaces. "2.5 mg" lacks "5 mg". */
function isInName(words: string, name: string): boolean {
  const spaced = (text: string): string =>
    ` ${text.toLowerCase().replaceAll(/(?<=\d)(?=[a-z%])|[\s^(),]+/g, ' ')} `
  return spaced(name).includes(spaced(words))
}

/** Gives a strength such as "250 mg per 5 mL", or '' if the drug's name already says it. */
function readStrength(segment: Segment): string {
  const { drug, strength, volume } = PRODUCT_FIELDS[segment.name as Product]
  const amount = amountWords(segment, strength)
  if (amount === '') return ''
  const words = joined([amount, amountWords(segment, volume)], ' per ')
  return isInName(words, readWords(segment.first(drug))) ? '' : words
}

/** Describes the strengths of a drug and of its components. */
function describeStrengths(segment: Segment, components: readonly Segment[]): string {
  const own = readStrength(segment)
  const ofComponents = components.map((rxc) => {
    const strength = readStrength(rxc)
    return strength && `${readWords(rxc.first(2)) || 'a component'} at a strength of ${strength}`
  })
  return joined([own && `strength ${own}`, ...ofComponents], ', ')
}

/** Gives a form that releases the drug slowly, unless the drug's name already says it. */
function readSlowForm(segment: Segment): string {
  const { drug, form } = PRODUCT_FIELDS[segment.name as Exclude<Product, 'RXC'>]
  if (!SLOW_FORM.test(segment.raw(form))) return ''
  const words = readWords(segment.first(form))
  return isInName(words, readWords(segment.first(drug))) ? '' : words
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
function markIncomplete(chart: Chart, positions: readonly string[]): string {
  const distinct = [...new Set(positions)]
  for (const position of distinct) chart.omitted.add(position)
  return distinct.length > 0 ? `incomplete: only the original has ${distinct.join(', ')}` : ''
}

/** Reads the total daily dose. One that was asked for holds, unless the pharmacy gives another. */
function readDailyMaximum(order: readonly Segment[]): { ratio?: Element; unusable: string[] } {
  const source = (['RXE', 'RXO'] as const)
    .map((name) => ({ name, field: DAILY_MAXIMUM_FIELDS[name], segment: named(order, name)[0] }))
    .find(({ segment, field }) => segment?.all(field).length || segment?.cleared(field))
  if (source === undefined || source.segment!.cleared(source.field)) return { unusable: [] }
  const [total, second] = source.segment!.all(source.field)
  const unit = readUnit(total!, [total!(2, 1), total!(2, 2), total!(2, 3)])
  const numerator = second ? undefined : quantity(total!(1), unit)
  if (numerator === undefined) return { unusable: [`${source.name}-${source.field}`] }
  // Some senders fill each numeric field that they do not use with a zero.
  if (Number(total!(1)) === 0) return { unusable: [] }
  return { ratio: { numerator, denominator: ucumDuration(1, 'd') }, unusable: [] }
}

/** Says when the order takes effect (ORC-15), if that is after the day of its message. */
function describeLaterStart({ times }: Chart, order: readonly Segment[]): string {
  const [orc] = named(order, 'ORC')
  const day = (orc && times.dateTime(orc, 15))?.slice(0, 10)
  return day && times.sent && day > times.sent.slice(0, 10) ? `takes effect on ${day}` : ''
}

/** Says which details of an RXO or RXE were sent as `""`, by their names in the update rules. */
export function clearedDetails(rx: Segment): Element {
  const name = rx.name as keyof typeof DAILY_MAXIMUM_FIELDS
  return {
    strength: rx.cleared(PRODUCT_FIELDS[name].strength),
    form: rx.cleared(PRODUCT_FIELDS[name].form),
    maximum: rx.cleared(DAILY_MAXIMUM_FIELDS[name]),
  }
}

/**
 * Maps the elements that a prescription adds to the Dosage of each step. `rx` is the order's RXE, or
 * else its RXO, and `components` are the RXC segments that go with it.
 */
export function mapPrescriptionDetails(
  chart: Chart,
  order: readonly Segment[],
  rx: Segment,
  components: readonly Segment[],
): (step: Schedule | undefined) => Element {
  const { ratio, unusable } = readDailyMaximum(order)
  // Without RXO-1, these instructions are the drug's name.
  const hasInstructions = rx.name === 'RXO' && rx.all(1).length > 0
  const instructions = hasInstructions ? rx.all(6).map(readWords) : []
  const furtherDrugs = named(order, rx.name).length > 1 ? [rx.name] : []
  const unread = [...unusable, ...listUnusableAmounts([rx, ...components]), ...furtherDrugs]
  const shared = {
    strength: describeStrengths(rx, components),
    form: readSlowForm(rx),
    instruction: joined([...instructions, describeLaterStart(chart, order)], '; '),
    'dose-incomplete': markIncomplete(chart, unread),
  }
  return (step) => {
    const details = step?.readDetails()
    const texts = {
      ...shared,
      schedule: details?.words ?? '',
      duration: details?.duration ? `each dose over ${details.duration}` : '',
      'timing-incomplete': markIncomplete(chart, details?.unread ?? []),
    }
    chart.spend(Object.values(texts).join('').length)
    return { additionalInstruction: toDetails(texts), maxDosePerPeriod: ratio }
  }
}

/**
 * Adds the strength and form to the dosage of a dose that was given. That dosage has no element for
 * them, so they follow its text, and an extension says which words they are.
 */
export function withGivenDetails(
  chart: Chart,
  dosage: Element,
  rxa: Segment,
  components: readonly Segment[],
): Element {
  const incomplete = markIncomplete(chart, listUnusableAmounts([rxa, ...components]))
  const words = joined([describeStrengths(rxa, components), readSlowForm(rxa), incomplete], ', ')
  if (words === '') return dosage
  const { text, ...elements } = dosage
  return {
    extension: [{ url: DOSAGE_DETAIL_URI, valueString: words }],
    text: joined([String(text ?? ''), words], '; '),
    ...elements,
  }
}
