/**
 * Infers the end of a medicine that states no last day. A ward order ends with its hospital stay,
 * and a short course ends when its days have run out. A doubtful end is only flagged.
 */
import { daysIn, dosagesOf, expiryOf, countFills, lastDayOf, startOf, statusOf } from './course.ts'
import type { Flag } from './flags.ts'
import { lookUp, objectOf, textAt, textsAt, valuesAt, type Json } from './json.ts'
import { codesOf, conceptWords, dateWords, DAY_MS, hasPassed, instantOf } from './values.ts'
import { text } from './words/words.ts'

/** A medicine's flags, with what its stay or course implies, and the day on which either ended it. */
export interface Ending {
  readonly flags: readonly Flag[]
  readonly ended?: string
}

interface Dose {
  readonly json: Json | undefined
  readonly title: string
  readonly visit?: Json | undefined
  readonly ms: number
}

const words = text.dosage
/** The statuses of a medicine that may still be taken. */
const OPEN = /^(?:active|unknown|on-hold|in-progress)$/
/** The classes of a visit that mean a stay in hospital. */
const STAY =
  /\b(?:imp|acute|nonac|ss|obsenc|emer|inpatient|emergency|admission|observation)\b|^[ie](?: |$)/i
const FOR_HOME = /discharge|community|outpatient|patient ?specified|home/i
const BY_VEIN = /\b(?:iv|ivpb|intravenous(?:ly)?|infusion|drip|47625008|c38276)\b/i
/** From this length, "for 30 days" is often the supply of a medicine that goes on. */
const SUPPLY_DAYS = 28
/** A course may begin late, so for this long after its end it is only marked. */
const LATE_START_MS = 30 * DAY_MS
/** So long after its end, a course that the summary only marks no longer opens to break-glass. */
const STALE_MS = { dose: 7 * DAY_MS, supply: 365 * DAY_MS }
/** A course is not even marked until this long after its last day began. */
const GRACE_MS = 2 * DAY_MS
const COURSE_DAYS_MAX = 3660
const UNIT_DAYS = { h: 1 / 24, d: 1, wk: 7, mo: 30 }
const NUMBERS =
  'zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen'.split(' ')
/** The length of a course, such as "for 5 days" or "x2 weeks", as a count and a unit. */
const LENGTH =
  /(?:\bfor |\bdurante |\bpor |(?:\bx|×) ?)(\d+|[a-z]+) ?(d(?:ays?|[ií]as?)?|weeks?|wks?|semanas?)\b/g
const ONE_DOSE =
  /\b(?:single dose|one[- ]time (?:only|dose)|once only|(?:for |x ?)(?:1|one) dose|dosis [uú]nica)\b|\b(?:once|stat)\.?$/
const RECURS =
  /\b(?:daily|\w*days?|od|om|bi?d|tds|tid|mane|nocte|evening|week\w*|month\w*|year\w*|annual\w*|every|each|morning|night\w*|bedtime|at once|cada|d[ií]a|q\w{1,3})\b/
/** Words after which a length is not that of the whole treatment, or does not count from the order. */
const UNCERTAIN = new RegExp(
  String.raw`\b(?:prn|needed|required|if|when|case|onset|flares?|outbreaks?|repeat\w*|cycles?|off|hold|` +
    String.raw`patch|wear|leave|remove|replace|renew\w*|ongoing|indefinite\w*|maintenance|` +
    String.raw`supply|dispense|dosette|check|monitor|review|omit|withhold|skip|pause|avoid|not|double|extra|` +
    String.raw`titrat\w+|initially|resume|long.term|life.?long|rescue|stand.?by|booked|planned|scheduled|` +
    String.raw`stop|until|continu\w+|thereafter|follow\w+|increas\w+|decreas\w+|reduc\w+|prior|start\w*|` +
    String.raw`(?:before|after)(?! meals| food| breakfast| dinner)|month\w*|(?:every|each|per|a) (?:\d+ days|(?:\d+ )?weeks?)|si|ciclos?|mes)\b`,
)
/** Applied in turn, these bring other ways of writing a course into the form that `LENGTH` reads. */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  // A row of a document's table goes on with the supply, the prescriber and dates.
  [/ quantity: \d+ refills: 0\b(?!.*comments).*/g, ''],
  [/, # ?\d+ [^,]*, 0 refill\(s\)(?:, pharmacy: .*)?$/g, ''],
  [/,? (?:(?:and )?then stop|until (?:finished|gone))\.?$/g, ''],
  [/(?<=\d) \([a-z]+\)/g, ''],
  // British prescribers write 5/7 for five days, and 2/52 for two weeks.
  [/(?<=\d)\/7(?![\d/])/g, ' days'],
  [/(?<=\d)\/52\b/g, ' weeks'],
  [/\bfor \d+ ?(?:-|to) ?(?=\d)/g, 'for '],
  [/\bfor a week\b/g, 'for 1 week'],
  [/\b(?:on day (?:1|one)|on the first day|today)(?=,? then)/g, 'for 1 day'],
  [/\b(\d+)[ -]day course\b/g, 'for $1 days'],
]
/** Drugs that are taken for years, so that a few days of them are often a first supply. */
const LONG_TERM =
  /(?:pril|sartan|[oi]lol|vastatin|dipine|xaban|gliflozin)\b|warfarin|dabigatran|clopidogrel|ticagrelor|digoxin|insulin|metformin|thyroxine|levetiracetam|lamotrigine|lithium|clozapine|methadone/i
/** Drugs of which one dose is kept at hand for an emergency. */
const RESCUE =
  /epi(?:nephrine|pen)|adrenalin|auvi|nalox|narcan|glucag|nitrogly|baqsimi|gvoke|valtoco|nayzilam|jext|diastat|inhal|albuterol|salbutamol|triptan/i
/** Drugs of which one dose acts for weeks or months. */
const LONG_ACTING =
  /platin|rubicin|taxel|decanoate|prolia|reclast|mirena|nexplanon|implant|intrauterine|depo|mab\b|zoledron|leupro|gestrel|medroxy|sustenna|maintena|palmitate|zoladex|relin|lupron|vivitrol|sublocade/i

const FLUIDS =
  /flush|intake|gastric|water|^(?:[\d.]+% )?(?:dextrose|sodium chloride|nacl|lactated|solution)/i

const allWords = (concepts: unknown[]): string =>
  concepts.flatMap((each) => [...codesOf(each), conceptWords(each)]).join(' ')

/** Whether a visit is a stay in hospital: by its class, or as a hospitalization of a day or more. */
export function isStay(visit: Json): boolean {
  const lengthMs = instantOf(textAt(visit, 'period.end')) - instantOf(textAt(visit, 'period.start'))
  if (STAY.test(allWords([visit['class']]))) return true
  return 'hospitalization' in visit && lengthMs >= DAY_MS
}

/** The date on which a visit ended: '' if it is over without a date, undefined if it may go on. */
function visitEnd(visit: Json | undefined, nowMs: number): string | undefined {
  const end = textAt(visit, 'period.end')
  const status = statusOf(visit?.['status'])
  if (/^(?:finished|completed|discharged)$/.test(status)) return end
  const isStatusUnknown = status === '' || status === 'unknown'
  return isStatusUnknown && hasPassed(end, nowMs) ? end : undefined
}

type WardUse = 'yes' | 'maybe' | 'no'

/** Whether a medicine was for use in hospital. */
export function wardUse(json: Json, name: string, visit: Json | undefined): WardUse {
  const category = allWords(valuesAt(json, 'category'))
  const type = json['resourceType']
  const isReported = json['reportedBoolean'] || json['reportedReference']
  if (FOR_HOME.test(category) || isReported) return 'no'
  if (/inpatient/i.test(category)) return 'yes'
  const supply = objectOf(json['dispenseRequest'])
  const isSupplied =
    supply['numberOfRepeatsAllowed'] || supply['expectedSupplyDuration'] || json['daysSupply']
  if (type === 'MedicationStatement' || isSupplied) return 'no'
  if (visit && !isStay(visit)) return 'no'
  if (type === 'MedicationRequest') return wardUseOfOrder(json, name, visit)
  // This is a dose or a dispense. One that states a quantity is a supply to take home.
  return visit && !json['quantity'] ? 'yes' : 'no'
}

/** Judges an order whose category says nothing, and which may be a discharge prescription. */
function wardUseOfOrder(json: Json, name: string, stay: Json | undefined): WardUse {
  const dosages = dosagesOf(json)
  const isByVein = BY_VEIN.test(`${name} ${allWords([...dosages, ...valuesAt(dosages, 'route')])}`)
  if (!stay) {
    const citesUnreadVisit = 'encounter' in json
    return isByVein && citesUnreadVisit ? 'maybe' : 'no'
  }
  const lastDay = textAt(stay, 'period.end').slice(0, 10)
  const expiry = expiryOf(json).slice(0, 10)
  if (expiry !== '' && expiry <= lastDay) return 'yes'
  // An infusion for use at home is ordered on the last day or the day before.
  const isEarly = instantOf(textAt(json, 'authoredOn')) < instantOf(lastDay) - DAY_MS
  return isByVein && isEarly ? 'yes' : 'maybe'
}

/** Whether a dose belongs to a finished stay, and no longer matters to the next doctor. */
export function isSpentDose({ json = {}, title, visit, ms }: Dose, nowMs: number): boolean {
  if (visitEnd(visit, nowMs) === undefined || wardUse(json, title, visit) !== 'yes') return false
  if (FLUIDS.test(title)) return true
  const isOlderThanDay = nowMs - ms > DAY_MS
  return isOlderThanDay && !LONG_ACTING.test(title)
}

/** Reads the days of one step of an instruction, such as "twice daily for 5 days", or returns NaN. */
function writtenStepDays(step: string): number {
  const lengths = [...step.matchAll(LENGTH)]
  if (UNCERTAIN.test(step) || lengths.length > 1) return NaN
  const [length] = lengths
  if (!length) {
    const isSingleDose = ONE_DOSE.test(step) && !RECURS.test(step)
    return isSingleDose ? 1 : NaN
  }
  const [lengthPhrase, count = '', unit = ''] = length
  // A further dose after the length is a step without an end.
  if (/\d|daily|week/.test(step.slice(length.index + lengthPhrase.length))) return NaN
  const number = NUMBERS.includes(count) ? NUMBERS.indexOf(count) : Number(count)
  return number * (unit.startsWith('d') ? 1 : 7)
}

/** The days that an instruction gives, if each of its steps states one length. Otherwise NaN. */
function writtenDays(instruction: string): number {
  const normalized = REWRITES.reduce((all, rule) => all.replace(...rule), instruction)
  const steps = normalized.split(/\b(?:then|luego|despu[eé]s)\b/)
  return steps.reduce((sum, step) => sum + writtenStepDays(step), 0)
}

/** The days that one Dosage lasts, by its bounds, its count or its text. NaN if it is open-ended. */
function stepDays(dosage: Json): number {
  if (dosage['asNeededBoolean'] || dosage['asNeededCodeableConcept']) return NaN
  const instructions = ['text', 'patientInstruction'].flatMap((key) => textsAt(dosage, key))
  const lengths = instructions.map((each) => writtenDays(each.toLowerCase()))
  // A text that casts doubt on the end overrules the structured timing.
  const withoutLength = instructions.filter((_, at) => !lengths[at])
  const doubtsEnd = (each: string): boolean =>
    UNCERTAIN.test(each.toLowerCase()) || /\bthen\b/i.test(each)
  if (withoutLength.some(doubtsEnd)) return NaN

  const repeat = objectOf(valuesAt(dosage, 'timing.repeat')[0])
  const boundDays = daysIn(repeat['boundsDuration'])
  if (boundDays) return boundDays

  const count = Number(repeat['countMax'] ?? repeat['count'])
  const unitDays = lookUp(UNIT_DAYS, textAt(repeat, 'periodUnit')) ?? NaN
  const periodDays = Number(repeat['period']) * unitDays
  const countedDays = (count * periodDays) / Number(repeat['frequency'] ?? 1)
  if (countedDays) return countedDays
  const isCodedOnce = /^(?:(?:once|1x) ?)+$/i.test(allWords(valuesAt(dosage, 'timing.code')))
  if (count === 1 || isCodedOnce) return 1

  const longestWritten = Math.max(0, ...lengths.filter(Boolean))
  // "As a single dose" beside a schedule says how each dose is taken, and not for how long.
  if (periodDays && longestWritten === 1) return NaN
  return longestWritten > 0 ? longestWritten : NaN
}

/** The end of a course whose last day has passed. */
interface CourseEnd {
  /** The day by which it should be over, with all its repeats. */
  readonly day: string
  /** Whether it surely is over, so that the summary lists it as past. */
  readonly isOver: boolean
  /** Whether it ended so long ago that it no longer opens to break-glass. */
  readonly isStale: boolean
}

/** The date from which a course counts: its stated start, its last timed dose, or else its order. */
function courseStart(json: Json): string {
  const statedStart = startOf(json)
  if (statedStart !== '') return statedStart
  const lastTimedDose = textsAt(dosagesOf(json), 'timing.event').sort().at(-1)
  if (lastTimedDose) return lastTimedDose
  return textAt(json, 'dispenseRequest.validityPeriod.start', 'authoredOn', 'dateAsserted')
}

/** Works out when a course ended. Returns undefined if that is unknown, or under two days ago. */
function courseEnd(json: Json, name: string, nowMs: number): CourseEnd | undefined {
  const fills = countFills(json)
  const days = fills * dosagesOf(json).reduce((sum, each) => sum + stepDays(each), 0)
  const hasLength = days > 0 && days < COURSE_DAYS_MAX
  if (!hasLength) return undefined
  const isOneDayEachFill = days === fills
  if (isOneDayEachFill && (RESCUE.test(name) || LONG_ACTING.test(name))) return undefined
  const start = courseStart(json)
  const statesDay = start.length >= 10
  const endMs = instantOf(start.slice(0, 10)) + (Math.ceil(days) - 1) * DAY_MS
  if (!statesDay || !Number.isFinite(endMs)) return undefined
  if (endMs + GRACE_MS > nowMs) return undefined
  // What a document's own table calls active is only marked.
  const isCalledActive = textsAt(dosagesOf(json), 'text').some((each) => /\bActive\b/.test(each))
  const isScheduled = days > 1 || RECURS.test(allWords(dosagesOf(json)).toLowerCase())
  const mayBeFirstSupply = isScheduled && LONG_TERM.test(name)
  const mayGoOn = isCalledActive || fills > 1 || mayBeFirstSupply
  const isOver = !mayGoOn && days < SUPPLY_DAYS && endMs + LATE_START_MS < nowMs
  const staleAfterMs = isScheduled ? STALE_MS.supply : STALE_MS.dose
  const isStale = !mayGoOn && endMs + staleAfterMs < nowMs
  return { day: new Date(endMs).toISOString().slice(0, 10), isOver, isStale }
}

/** Whether a ward medicine may go on although its stay ended on `stayEnd`, which may be ''. */
function mayOutlastStay(
  json: Json,
  stay: Json | undefined,
  stayEnd: string,
  nowMs: number,
): boolean {
  if (lastDayOf(json) !== '') return true
  const firstDay = (startOf(json) || textAt(json, 'authoredOn')).slice(0, 10)
  if (stayEnd !== '' && firstDay > stayEnd) return true
  // An emergency or intensive care visit may be one part of a stay that goes on.
  return Boolean(stay?.['partOf']) && nowMs - instantOf(stayEnd) < LATE_START_MS
}

/** Whether a course that states no last day ended so long ago that break-glass leaves it closed. */
export const isStaleCourse = (json: Json, name: string, nowMs: number): boolean =>
  !lastDayOf(json) && courseEnd(json, name, nowMs)?.isStale === true

/** Whether neither a medicine's status nor its flags say that it is over. A dispense is never open. */
function isOpenMedicine(json: Json, flags: readonly Flag[]): boolean {
  if (json['resourceType'] === 'MedicationDispense') return false
  if (flags.some(({ code, negates }) => negates || code === 'ended')) return false
  const status = statusOf(json['status'])
  return status === '' || OPEN.test(status)
}

const withWarning = (flags: readonly Flag[], code: string, message: string): Ending => ({
  flags: [...flags, { code, words: message, tone: 'warning' }],
})

/** Ends a medicine on a day. The warning takes the place of its open status, and of "expired". */
function endedOn(flags: readonly Flag[], day: string, message: string): Ending {
  const otherFlags = flags.filter(({ code }) => !OPEN.test(code) && code !== 'expired')
  return { ...withWarning(otherFlags, 'ended', message), ended: day }
}

/** Decides whether an open medicine has ended with its stay or its course, or may have. */
export function inferEnding(
  json: Json,
  name: string,
  visit: Json | undefined,
  flags: readonly Flag[],
  nowMs: number,
): Ending {
  if (!isOpenMedicine(json, flags)) return { flags }
  const forWard = wardUse(json, name, visit)
  const stayEnd = forWard === 'no' ? undefined : visitEnd(visit, nowMs)
  const isOfEndedStay = forWard === 'yes' && stayEnd !== undefined
  if (isOfEndedStay && !mayOutlastStay(json, visit, stayEnd, nowMs))
    return endedOn(flags, stayEnd, words.endedWithStay(dateWords(stayEnd)))

  const statesLastDay = lastDayOf(json) !== ''
  const course = statesLastDay ? undefined : courseEnd(json, name, nowMs)
  if (course) {
    const message = words.dueToEnd(dateWords(course.day))
    const isPaused = json['status'] === 'on-hold'
    if (course.isOver && !isPaused) return endedOn(flags, course.day, message)
    return withWarning(flags, 'due-to-end', message)
  }

  if (stayEnd !== undefined)
    return withWarning(flags, 'of-stay', words.ofEndedStay(dateWords(stayEnd)))
  const mayBeOfUnknownStay = forWard !== 'no' && !visit
  return mayBeOfUnknownStay ? withWarning(flags, 'of-stay', words.ofStay) : { flags }
}
