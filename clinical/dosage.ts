/** Puts a medicine's dosage into words, such as "15 mg once a week, oral". */
import { dosagesOf } from './course.ts'
import { distinct, joined, lookUp, objectOf, textAt, textOf, textsAt, valuesAt } from './json.ts'
import type { Json } from './json.ts'
import { codesOf, conceptOrCode, conceptWords, folded } from './values.ts'
import { numberWords, quantityWords, rangeWords, valueWords } from './values.ts'
import { text } from './words/words.ts'

const words = text.dosage
const ENDS = ['boundsDuration', 'boundsPeriod.end', 'count']

const lowered = (name: string): string =>
  name.replaceAll(/^\p{Lu}(?=\p{Ll})|\bORAL\b|\p{Lu}{6,}/gu, (a) => a.toLowerCase())
const timeUnit = (code: string): string => lookUp(words.units, code) ?? code.replace(/s$/, '')
const unless = (part: string, say: (part: string) => string): string => part && say(part)

/** Whether a text has a phrase in it as whole words, so that "2.5 mg" does not say "5 mg". */
function says(whole: string, phrase: string): boolean {
  const spaced = (each: string): string => ` ${each} `.toLowerCase().replaceAll(/[,.;] /g, ' ')
  return spaced(whole).includes(spaced(phrase))
}

const withoutRepeats = (parts: readonly string[]): string[] =>
  distinct(parts).filter((part, at, all) => !all.slice(0, at).some((each) => says(each, part)))

function timingWords(timing: Json): string {
  const repeat = objectOf(timing['repeat'])
  const span = (key: string): string => {
    const low = numberWords(repeat[key])
    const high = numberWords(repeat[`${key}Max`])
    return high && high !== low ? text.between(low || '1', high) : low
  }
  const list = (key: string): string =>
    distinct(textsAt(repeat, key).map((each) => lookUp(words.events, each) ?? each)).join(', ')
  const own = conceptOrCode(timing['code'])
  const code = (codesOf(timing['code'])[0] ?? own).toUpperCase()
  const hours = /^Q(\d+)H$/.exec(code)?.[1]
  const named = hours ? words.every('1', hours, timeUnit('h')) : lookUp(words.schedules, code)
  const bounds = objectOf(repeat['boundsDuration'])
  const unit = textOf(repeat['periodUnit'])
  const length = (n: string, of: string): string => n && words.some(n, timeUnit(of))
  return joined([
    span('period') && unit
      ? words.every(span('frequency'), span('period'), timeUnit(unit))
      : (named ??
        (/\p{L}/u.test(own) ? words.written(own) : unless(span('frequency'), words.times))),
    unless(list('dayOfWeek'), words.on),
    joined([length(span('offset'), 'min'), list('when')]),
    unless(list('timeOfDay').replaceAll(/(?<=:\d\d):\d\d/g, ''), words.at),
    unless(length(span('duration'), textOf(repeat['durationUnit'])), words.over),
    unless(length(numberWords(bounds['value']), textAt(bounds, 'code', 'unit')), words.lasting),
    unless(rangeWords(repeat['boundsRange']), words.lasting),
    unless(span('count'), (n) => `(${words.count(n)})`),
  ])
}

/** Without the words in which two spellings of one dosage differ. */
export const dosageKey = (dosage: string): string =>
  folded(dosage.replaceAll(/(?<=\d)(?=\p{L})/gu, ' ').replaceAll(/(?<=\d)\.(?=\d)/g, 'p'))
    .replaceAll(/\b(?:once )?(?:(?:a|per|every) day|daily)\b/g, 'daily')
    .replaceAll(/\b(?:once )?(?:(?:a|per|every) week|weekly)\b/g, 'weekly')
    .replaceAll(/\b(?:take|dose|oral(?:ly)?|by mouth|po|route)\b ?/g, '')
    .trim()

function stepWords(dosage: Json): string {
  const amounts = [...valuesAt(dosage, 'doseAndRate'), dosage]
  const amount = (...keys: string[]): string => {
    const all = keys.flatMap((key) => valuesAt(amounts, key))
    return distinct(all.map((each) => quantityWords(each) || valueWords(each))).join(' = ')
  }
  const { route, site, asNeededBoolean, asNeededCodeableConcept: reason } = dosage
  const dose = amount('doseQuantity', 'doseRange', 'doseRatio', 'dose')
  const rate = amount('rateQuantity', 'rateRange', 'rateRatio', 'rate')
  const timing = dosage['timing'] ? timingWords(objectOf(dosage['timing'])) : ''
  const way = lookUp(words.routes, codesOf(route)[0] ?? '') ?? lowered(conceptOrCode(route))
  const limits = ['Period', 'Administration'].map((per) => valueWords(dosage[`maxDosePer${per}`]))
  const size = /^[\d.,]+$/.test(dose) ? words.bare(dose) : dose
  const parts = [
    joined([size, unless(rate, words.at), timing]).replace(/,$/, ''),
    way.replace(/ route(?: of administration)?$/i, ''),
    lowered(conceptWords(site)),
    reason || asNeededBoolean === true ? words.asNeeded(lowered(conceptWords(reason))) : '',
    ...limits.map((limit) => unless(limit, words.limit)),
    ...valuesAt(dosage, 'additionalInstruction').map(conceptWords).map(words.written),
  ]
  // The text may be the whole dosage or only a remark, so neither replaces the other.
  const texts = [textAt(dosage, 'text'), textAt(dosage, 'patientInstruction')]
  const written = words.written(withoutRepeats(texts).join('; '))
  const all = withoutRepeats(parts).join(', ')
  if (written === '') return all && !parts[0] ? `${all}, ${words.noDose}` : all
  if (all === '' || says(written, all)) return written
  return says(all, written) ? all : `${all} (“${written}”)`
}

/** Some senders repeat the drug's name where they have no instruction. */
function withoutDrugName(dosage: Json, { medicationCodeableConcept: drug }: Json): Json {
  const written = textAt(dosage, 'text').toLowerCase()
  const names = [...textsAt(drug, 'text'), ...textsAt(drug, 'coding.display')]
  return names.some((name) => name.toLowerCase() === written) ? { ...dosage, text: '' } : dosage
}

export function dosageWords(json: Json): string {
  const order = ({ sequence }: Json): number => (typeof sequence === 'number' ? sequence : 0)
  const steps = dosagesOf(json).sort((a, b) => order(a) - order(b))
  const days = steps.map((step) => valueWords(valuesAt(step, 'timing.repeat.boundsPeriod')[0]))
  return steps.reduce((all, step, at) => {
    // Senders also number the doses of one day, so only a step that ends is followed by the next.
    const ends = ENDS.flatMap((key) => valuesAt(steps[at - 1], `timing.repeat.${key}`))
    const isNext = ends.length > 0 && step['sequence'] !== steps[at - 1]!['sequence']
    const own = joined(
      [stepWords(withoutDrugName(step, json)), new Set(days).size > 1 ? days[at]! : ''],
      ', ',
    )
    return joined([all, own], isNext ? words.next : '; ')
  }, '')
}
