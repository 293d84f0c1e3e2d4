/** Puts a medicine's dosage into words, such as "15 mg once a week, oral". */
import { dosagesOf } from './course.ts'
import { instructionsOf, kindOfDetail } from './dosage-details.ts'
import { distinct, joined, lookUp, objectOf, textAt, textOf, textsAt, valuesAt } from './json.ts'
import type { Json } from './json.ts'
import { codesOf, conceptOrCode, conceptWords, folded } from './values.ts'
import { numberWords, quantityWords, rangeWords, valueWords } from './values.ts'
import { text } from './words/words.ts'

const words = text.dosage
/** The elements of `Timing.repeat` that give a dosage step an end. */
const ENDS = ['boundsDuration', 'boundsPeriod.end', 'count']
/** A first word's capital, or a word in capitals. Short ones, such as IV, are abbreviations. */
const NEEDLESS_CAPITALS = /^\p{Lu}(?=\p{Ll})|\bORAL\b|\p{Lu}{6,}/gu
const NUMBER_WORDS = { three: '3', four: '4', six: '6', eight: '8', twelve: '12' }
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']
const SECONDS = /(?<=:\d\d):\d\d/g

/** Lowers the capitals of a name, so that it can stand inside a phrase. */
const lowered = (name: string): string =>
  name.replaceAll(NEEDLESS_CAPITALS, (capitals) => capitals.toLowerCase())
const timeUnit = (code: string): string => lookUp(words.units, code) ?? code.replace(/s$/, '')
/** Puts a part into its phrase, or returns '' if the part is empty. */
const ifPresent = (part: string, say: (part: string) => string): string =>
  part === '' ? '' : say(part)

/** Whether a text has a phrase in it as whole words, so that "2.5 mg" does not say "5 mg". */
function containsPhrase(whole: string, phrase: string): boolean {
  const spaced = (each: string): string => ` ${each} `.toLowerCase().replaceAll(/[,.;] /g, ' ')
  return spaced(whole).includes(spaced(phrase))
}

const withoutRepeats = (parts: readonly string[]): string[] =>
  distinct(parts).filter(
    (part, at, all) => !all.slice(0, at).some((each) => containsPhrase(each, part)),
  )

/** Puts HL7's pattern for weekdays into words. Its days count from Monday, as in QJ135. */
function weekdayWords(weeks: string, days: string): string {
  const names = distinct(
    Array.from(days, (day) => lookUp(words.events, WEEKDAYS[Number(day) - 1]!)!),
  )
  const frequency = words.every(String(names.length), weeks, timeUnit('wk'))
  return `${frequency} ${words.on(names.join(', '))}`
}

/** Puts a Timing's code, such as BID or Q8H, into words. Returns undefined if it has no letters. */
function codedScheduleWords(concept: unknown): string | undefined {
  const written = conceptOrCode(concept)
  const code = (codesOf(concept)[0] ?? written).toUpperCase()
  const hours = /^Q(\d+)H$/.exec(code)?.[1]
  if (hours) return words.every('1', hours, timeUnit('h'))
  const [, weeks, days] = /^Q([1-9]\d?)?J([1-7]{1,7})$/.exec(code) ?? []
  if (days) return weekdayWords(weeks ?? '1', days)
  const knownSchedule = lookUp(words.schedules, code)
  if (knownSchedule !== undefined) return knownSchedule
  const hasLetters = /\p{L}/u.test(written)
  return hasLetters ? words.written(written) : undefined
}

/**
 * Puts a FHIR Timing into words, such as "twice a day with meals for 5 days". `sentWords` are the
 * sender's for its pattern, and stand in for a code that has no period.
 */
function timingWords(timing: Json, sentWords: string): string {
  const repeat = objectOf(timing['repeat'])
  /** An element with its maximum, such as `frequency` and `frequencyMax`, as "1 to 2". */
  const rangeAt = (key: string): string => {
    const low = numberWords(repeat[key])
    const high = numberWords(repeat[`${key}Max`])
    if (high === '' || high === low) return low
    // A maximum without a minimum counts from one.
    return text.between(low || '1', high)
  }
  const listAt = (key: string): string =>
    distinct(textsAt(repeat, key).map((each) => lookUp(words.events, each) ?? each)).join(', ')
  const bounds = objectOf(repeat['boundsDuration'])
  const unit = textOf(repeat['periodUnit'])
  const length = (count: string, unitCode: string): string =>
    count === '' ? '' : words.some(count, timeUnit(unitCode))
  const clockTimes = listAt('timeOfDay').replaceAll(SECONDS, '')
  const schedule =
    rangeAt('period') && unit
      ? words.every(rangeAt('frequency'), rangeAt('period'), timeUnit(unit))
      : ifPresent(sentWords, words.written) || codedScheduleWords(timing['code'])
  // The times of a weekly pattern must not read as daily, so a numeric code is shown. Epic's only lists the times.
  const code = conceptOrCode(timing['code'])
  const listsTimes = code.replaceAll(/\D/g, '') === clockTimes.replaceAll(/\D/g, '')
  const unknownSchedule = listsTimes ? '' : ifPresent(code, words.unknownSchedule)
  return joined([
    schedule ?? joined([ifPresent(rangeAt('frequency'), words.times), unknownSchedule]),
    ifPresent(listAt('dayOfWeek'), words.on),
    joined([length(rangeAt('offset'), 'min'), listAt('when')]),
    ifPresent(clockTimes, words.at),
    ifPresent(length(rangeAt('duration'), textOf(repeat['durationUnit'])), words.over),
    ifPresent(length(numberWords(bounds['value']), textAt(bounds, 'code', 'unit')), words.lasting),
    ifPresent(rangeWords(repeat['boundsRange']), words.lasting),
    ifPresent(rangeAt('count'), (n) => `(${words.count(n)})`),
  ])
}

/** Normalizes a dosage's text, so that two spellings of one dosage compare equal. */
export function dosageKey(dosage: string): string {
  const withSpacedUnits = dosage.replaceAll(/(?<=\d)(?=\p{L})/gu, ' ')
  // Folding drops punctuation, so a letter stands in for the decimal point.
  const withKeptDecimals = withSpacedUnits.replaceAll(/(?<=\d)\.(?=\d)/g, 'p')
  return folded(withKeptDecimals)
    .replaceAll(/\b(?:once )?(?:(?:a|per|every) day|daily)\b/g, 'daily')
    .replaceAll(/\b(?:once )?(?:(?:a|per|every) week|weekly)\b/g, 'weekly')
    .replaceAll(/\b(?:take|dose|oral(?:ly)?|by mouth|po|route)\b ?/g, '')
    .trim()
}

/** Puts a maximum for a period into words, such as "4 g per day". */
function periodLimitWords(ratio: Json): string {
  const { numerator, denominator } = ratio
  const amount = quantityWords(numerator)
  const isOneDay = /^1 d(?:ay)?$/.test(quantityWords(denominator))
  return amount && isOneDay ? `${amount} ${words.every('', '1', timeUnit('d'))}` : valueWords(ratio)
}

/** Whether an instruction only spells out a pattern that these parts of the dosage already say. */
function repeatsSchedule(instruction: unknown, parts: readonly string[]): boolean {
  if (kindOfDetail(instruction) !== 'schedule') return false
  const withDigits = (schedule: string): string =>
    dosageKey(schedule).replaceAll(/\b[a-z]+\b/g, (word) => lookUp(NUMBER_WORDS, word) ?? word)
  const sentWords =
    codedScheduleWords({ text: conceptWords(instruction) }) ?? conceptWords(instruction)
  return containsPhrase(withDigits(parts.join(' ')), withDigits(sentWords))
}

/** Puts an additional instruction into words. The marks of an incomplete dosage have the reader's own. */
function instructionWords(instruction: unknown, dosage: Json): string {
  const kind = kindOfDetail(instruction)
  if (kind === 'no-frequency')
    return textAt(dosage, 'text') ? words.noFrequencyBesideText : words.noFrequency
  return kind.endsWith('-incomplete')
    ? words.incomplete
    : ifPresent(conceptWords(instruction), words.written)
}

/** Whether a Timing lists more times of day than its frequency allows on one day. */
function hasTooManyTimes(timing: Json): boolean {
  const repeat = objectOf(timing['repeat'])
  const { frequency, frequencyMax = frequency, period, periodUnit } = repeat
  if (!/^(?:h|d|wk|mo)$/.test(textOf(periodUnit))) return false
  const periodsInDay = periodUnit === 'h' ? Math.ceil(24 / Number(period)) : 1
  return distinct(textsAt(repeat, 'timeOfDay')).length > Number(frequencyMax) * periodsInDay
}

/** Puts one FHIR Dosage into words: its structured parts, and its text if that says more. */
function stepWords(dosage: Json): string {
  const amounts = [...valuesAt(dosage, 'doseAndRate'), dosage]
  const amount = (...keys: string[]): string => {
    const all = keys.flatMap((key) => valuesAt(amounts, key))
    return distinct(all.map((each) => quantityWords(each) || valueWords(each))).join(' = ')
  }
  const { route, site, asNeededBoolean, asNeededCodeableConcept: reason } = dosage
  const dose = amount('doseQuantity', 'doseRange', 'doseRatio', 'dose')
  const rate = amount('rateQuantity', 'rateRange', 'rateRatio', 'rate')
  const instructions = instructionsOf(dosage)
  const scheduleWords = conceptWords(instructions.find((each) => kindOfDetail(each) === 'schedule'))
  const timing = timingWords(objectOf(dosage['timing']), scheduleWords)
  const routeWords = lookUp(words.routes, codesOf(route)[0] ?? '') ?? lowered(conceptOrCode(route))
  const limits = [
    periodLimitWords(objectOf(dosage['maxDosePerPeriod'])),
    valueWords(dosage['maxDosePerAdministration']),
  ]
  const doseWords = /^[\d.,]+$/.test(dose) ? words.bare(dose) : dose
  const doseAndTiming = joined([doseWords, ifPresent(rate, words.at), timing]).replace(/,$/, '')
  const isAsNeeded = Boolean(reason) || asNeededBoolean === true
  const parts = [
    doseAndTiming,
    hasTooManyTimes(objectOf(dosage['timing'])) ? words.tooManyTimes : '',
    routeWords.replace(/ route(?: of administration)?$/i, ''),
    lowered(conceptWords(site)),
    isAsNeeded ? words.asNeeded(lowered(conceptWords(reason))) : '',
    ...limits.map((limit) => ifPresent(limit, words.limit)),
  ]
  const additions = instructions
    .filter((each) => !repeatsSchedule(each, parts))
    .map((each) => instructionWords(each, dosage))
  // The text may be the whole dosage or only a remark, so neither replaces the other.
  const texts = [textAt(dosage, 'text'), textAt(dosage, 'patientInstruction')]
  const written = words.written(withoutRepeats(texts).join('; '))
  const structured = withoutRepeats([...parts, ...additions]).join(', ')
  if (written !== '') return combineWithText(structured, written)
  const lacksDose = structured !== '' && doseAndTiming === ''
  return lacksDose ? `${structured}, ${words.noDose}` : structured
}

/** Gives the structured dosage and its text, or only one of them if it contains the other. */
function combineWithText(structured: string, written: string): string {
  if (structured === '' || containsPhrase(written, structured)) return written
  if (containsPhrase(structured, written)) return structured
  return `${structured} (“${written}”)`
}

/**
 * Drops a dosage text that says nothing. Where they have no instruction, some senders repeat the
 * drug's name, or write "1" on each dose that they give.
 */
function withoutFillerText(dosage: Json, json: Json): Json {
  const { medicationCodeableConcept: drug, resourceType } = json
  const written = textAt(dosage, 'text').toLowerCase()
  const names = [...textsAt(drug, 'text'), ...textsAt(drug, 'coding.display')]
  const fillers = resourceType === 'MedicationAdministration' ? [...names, '1'] : names
  return fillers.some((each) => each.toLowerCase() === written) ? { ...dosage, text: '' } : dosage
}

/**
 * Whether a step begins when the one before it ends, as in a taper. Senders also number the doses
 * of one day, so a higher `sequence` is not enough: the earlier step must have an end.
 */
function followsOn(step: Json, previous: Json | undefined): boolean {
  if (previous === undefined) return false
  const hasEnd = ENDS.some((key) => valuesAt(previous, `timing.repeat.${key}`).length > 0)
  return hasEnd && step['sequence'] !== previous['sequence']
}

/** Puts all dosages of a medicine into words, in the order of their `sequence`. */
export function dosageWords(json: Json): string {
  const order = ({ sequence }: Json): number => (typeof sequence === 'number' ? sequence : 0)
  const steps = dosagesOf(json).sort((a, b) => order(a) - order(b))
  const periods = steps.map((step) => valueWords(valuesAt(step, 'timing.repeat.boundsPeriod')[0]))
  // Dates are shown only if they tell the steps apart.
  const showsPeriods = new Set(periods).size > 1
  let phrase = ''
  for (const [at, step] of steps.entries()) {
    const period = showsPeriods ? periods[at]! : ''
    const stepPhrase = joined([stepWords(withoutFillerText(step, json)), period], ', ')
    const separator = followsOn(step, steps[at - 1]) ? words.next : '; '
    phrase = joined([phrase, stepPhrase], separator)
  }
  return phrase
}
