/** The words for medicines and their dosages. */
import { codes, some, times } from './phrases.ts'

export const dosage = {
  units: codes('s second, min minute, h hour, d day, wk week, mo month, a year'),
  events: codes(`mon Monday, tue Tuesday, wed Wednesday, thu Thursday, fri Friday, sat Saturday,
      sun Sunday, MORN in the morning, NOON at noon, AFT in the afternoon, EVE in the evening,
      NIGHT at night, HS at bedtime, WAKE on waking, PHS after sleep, C with meals,
      CM with breakfast, CD with lunch, CV with dinner, AC before meals, ACM before breakfast,
      ACD before lunch, ACV before dinner, PC after meals, PCM after breakfast, PCD after lunch,
      PCV after dinner, MORN.early in the early morning, MORN.late in the late morning,
      EVE.early in the early evening, EVE.late in the late evening`),
  schedules: codes(`QD once a day, BID twice a day, TID 3 times a day, QID 4 times a day,
      QOD every other day, AM in the morning, PM in the afternoon or evening, BED at bedtime,
      QHS at bedtime, WK once a week, MO once a month`),
  routes: codes(`PO oral, 26643006 oral, IV intravenous, 47625008 intravenous, IM intramuscular,
      78421000 intramuscular, SC subcutaneous, SQ subcutaneous, 34206005 subcutaneous,
      SL sublingual, 37839007 sublingual, PR rectal, 37161004 rectal, TD transdermal,
      45890007 transdermal, TP topical, 6064005 topical, IH inhaled, 447694001 inhaled`),
  times,
  some,
  /** Writes a schedule, such as "every 8 hours" or "twice a day". `n` is '' if it is not stated. */
  every(n: string, period: string, unit: string): string {
    if (period !== '1') {
      const interval = `every ${some(period, unit)}`
      return n === '' || n === '1' ? interval : `${times(n)} ${interval}`
    }
    if (n === '') return `per ${unit}`
    const article = unit === 'hour' ? 'an' : 'a'
    return `${times(n)} ${article} ${unit}`
  },
  /** The prescriber's own words, to which a language can add a warning. */
  written: (words: string): string => words,
  bare: (dose: string): string => `${dose} (unit not recorded),`,
  on: (days: string): string => `on ${days}`,
  at: (what: string): string => `at ${what}`,
  over: (span: string): string => `over ${span}`,
  lasting: (span: string): string => `for ${span}`,
  count: (n: string): string => `${some(n, 'dose')} in all`,
  asNeeded: (reason: string): string => (reason ? `as needed for ${reason}` : 'as needed'),
  limit: (amount: string): string => `at most ${amount}`,
  next: '; then ',
  noDose: 'no dose recorded',
  incomplete: 'incomplete: the original message says more',
  noFrequency: 'no frequency stated',
  noFrequencyBesideText: 'no frequency stated outside the text',
  tooManyTimes: 'the times do not fit the frequency',
  unknownSchedule: (code: string): string => `on an unnamed schedule (code ${code})`,
  none: 'no dosage recorded',
  unnamedPart: 'an unnamed ingredient',
  endedWithStay: (day: string): string => `Ended with the hospital stay${day && ` on ${day}`}`,
  ofEndedStay: (day: string): string => `Ordered during a hospital stay that ended ${day}`.trim(),
  ofStay: 'Ordered for a hospital stay, which may be over',
  dueToEnd: (day: string): string => `Due to have ended ${day}`,
  earlierList: (day: string): string => `From an earlier visit’s list (the latest is of ${day})`,
  firstListed: (day: string): string => `first listed ${day}`,
  lastListed: (day: string): string => `last listed ${day}`,
  forWard: 'For use on a ward',
  /** `about` has the dose's date, and where it was given. */
  lastKnown: (dose: string, about: string): string => `last known dose (${about}): ${dose}`,
  /** In place of `lastKnown`, if another dose is as new or newer. */
  known: (dose: string, about: string): string => `a known dose (${about}): ${dose}`,
  later: (dose: string, about: string): string => `a later dose (${about}): ${dose}`,
  another: (dose: string, about: string): string => `another dose (${about}): ${dose}`,
  laterOfClass: (name: string, day: string): string =>
    `a later dose (${day}) is recorded only as “${name}”, which may be this drug`,
  inParts: (doses: readonly string[]): string =>
    `${doses.length} entries at one time: ${doses.join(' and ')}`,
  /** The type of a record of a dose that was not given. */
  doseEntry: 'Dose entry',
  sumInDoubt: ' (these may add up, or be alternatives)',
  besideOrder: ', beside an order for ',
  onWard: 'on a ward',
  inStay: 'during a hospital stay',
  perhapsOnWard: 'perhaps on a ward',
  givenOnce: 'one dose given',
  /** In place of `none` and `noDose`, if another record may have the dose. */
  noDoseHere: 'dose not stated in this record',
  old: (day: string): string => `May be out of date: last dated ${day}`,
  otherName: (name: string): string => `Its text says “${name}”: check the drug and the dose`,
  twoDrugs: 'One record names two drugs',
  localCode: (code: string): string => `Unnamed medicine (local code ${code})`,
  /** RxNorm's terms, as a patient reads them. */
  productWords: {
    unt: 'units',
    actuat: 'puff',
    injection: 'injection',
    'extended release oral tablet': 'slow-release tablet',
    'extended release oral capsule': 'slow-release capsule',
    'oral tablet': 'tablet',
    'oral capsule': 'capsule',
    'metered dose inhaler': 'inhaler',
    'injectable solution': 'injection',
    'injectable suspension': 'injection',
    'ophthalmic solution': 'eye drops',
    'transdermal system': 'patch',
  },
}
