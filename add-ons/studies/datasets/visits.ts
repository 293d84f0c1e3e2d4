/** Relates a chart's visits to their diagnoses, and to each other. */
import { objectOf, textAt, textsAt, valuesAt, type Json } from '../../../clinical/json.ts'
import { Links, type Entry } from '../../../clinical/links.ts'
import { spanOf, type Span } from './days.ts'

/** After this long, a stay without a discharge is more likely one that nobody closed. */
const OPEN_STAY_DAYS_MAX = 90
/** A longer chain of `partOf` is taken for a cycle, in which every visit counts by itself. */
const NESTING_MAX = 16
/** In FHIR's own codes, and in those of HL7 v2 and US billing. */
const EXPIRED = /\|exp$|(?:v2-0112|\.12\.112|\.6\.301\.5|nubc\.org.*)\|(?:20|4[0-2])$/

const isVisit = ({ json }: Entry): boolean => json?.['resourceType'] === 'Encounter'
const isCondition = ({ json }: Entry): boolean => json?.['resourceType'] === 'Condition'
const tookPlace = (entry: Entry): boolean =>
  isVisit(entry) && !/^(?:planned|cancelled|entered-in-error)$/.test(textAt(entry.json, 'status'))
const isStay = (entry: Entry): boolean =>
  isVisit(entry) && /^(?:IMP|ACUTE|NONAC)$/.test(textAt(entry.json, 'class.code'))
const firstDayOf = ({ json }: Entry): number => spanOf(textAt(json, 'period.start')).first
const citedBy = ({ json }: Entry): unknown[] =>
  ['diagnosis.condition', 'reasonReference'].flatMap((path) => valuesAt(json, path))

/** The Conditions that a visit contains, as records of their own. A contained subject is another person. */
export const containedDiagnoses = (entry: Entry): Entry[] =>
  (tookPlace(entry) ? valuesAt(entry.json, 'contained') : [])
    .filter((each) => !textAt(each, 'subject.reference').startsWith('#'))
    .map((each) => ({ ...entry, json: { ...objectOf(each), id: undefined }, fullUrl: undefined }))
    .filter(isCondition)

/** The day of a discharge as expired that no later visit contradicts, or ''. */
export function deathAtDischarge(entries: readonly Entry[]): string {
  const visits = entries.filter(tookPlace)
  const fatal = visits.find(({ json }) =>
    valuesAt(json, 'hospitalization.dischargeDisposition.coding').some((each) =>
      EXPIRED.test(`${textAt(each, 'system')}|${textAt(each, 'code')}`),
    ),
  )
  const day = textAt(fatal?.json, 'period.end')
  return visits.some((each) => firstDayOf(each) > spanOf(day).last) ? '' : day
}

/** The facts of one visit share one such object. */
export interface Visit {
  readonly start: Span
}

export class Visits<T extends Entry> {
  readonly #links: Links<T>
  readonly #diagnoses = new Map<T, Set<T>>()
  /** For each Condition, the first visit that has it as a diagnosis. */
  readonly #firstVisits = new Map<T, T>()
  /** For each Condition, all visits that have it as a diagnosis. */
  readonly #diagnosedAt = new Map<T, Set<T>>()
  readonly #shared = new Map<T, Visit>()
  readonly #lastAdmission: number

  constructor(entries: readonly T[]) {
    this.#links = new Links(entries.filter((each) => isVisit(each) || isCondition(each)))
    const visits = new Map(entries.filter(isVisit).map((each) => [each.record, each]))
    for (const visit of visits.values())
      for (const cited of citedBy(visit)) this.#add(visit, this.#links.find(visit, cited))
    for (const condition of entries.filter(isCondition)) {
      const categories = textsAt(condition.json, 'category.coding.code')
      // A problem list's entry cites the visit at which it was written, whatever that was for.
      const isOfVisit = categories.length === 0 || categories.includes('encounter-diagnosis')
      const cited = isOfVisit ? this.#cited(condition, 'encounter') : undefined
      this.#add(visits.get(condition.record) ?? cited, condition)
    }
    this.#lastAdmission = [...visits.values()]
      .filter((each) => isStay(each) && tookPlace(each) && !this.stayOf(each))
      .reduce((last, each) => Math.max(last, firstDayOf(each)), -Infinity)
  }

  #cited(entry: T, field: string): T | undefined {
    const found = entry.json![field] ? this.#links.find(entry, entry.json![field]) : undefined
    return found && found !== entry && isVisit(found) ? found : undefined
  }

  #add(visit: T | undefined, condition: T | undefined): void {
    if (visit === undefined || condition === undefined || !isCondition(condition)) return
    this.#diagnoses.set(visit, (this.#diagnoses.get(visit) ?? new Set<T>()).add(condition))
    this.#diagnosedAt.set(condition, (this.#diagnosedAt.get(condition) ?? new Set<T>()).add(visit))
    const first = this.#firstVisits.get(condition)
    if (!first || firstDayOf(visit) < firstDayOf(first)) this.#firstVisits.set(condition, visit)
  }

  diagnosesOf(visit: T): readonly T[] {
    return [...(this.#diagnoses.get(visit) ?? [])]
  }

  /** The Encounter to which a record belongs. */
  visitOf(entry: T): Json | undefined {
    return (this.#firstVisits.get(entry) ?? this.#cited(entry, 'encounter'))?.json
  }

  /** The visits that took place and to which a record belongs. A ward stands for its whole stay. */
  visitsOf(entry: T): Visit[] {
    const own = isVisit(entry) ? entry : this.#cited(entry, 'encounter')
    const all = new Set([...(this.#diagnosedAt.get(entry) ?? []), ...(own ? [own] : [])])
    return [...all].filter(tookPlace).map((visit) => {
      const whole = this.stayOf(visit) ?? visit
      if (!this.#shared.has(whole))
        this.#shared.set(whole, { start: spanOf(textAt(whole.json, 'period.start')) })
      return this.#shared.get(whole)!
    })
  }

  /** The dated inpatient stay of which a visit says that it is a part. */
  stayOf(visit: T): T | undefined {
    const whole = this.#cited(visit, 'partOf')
    let above = whole
    for (let depth = 0; above && depth < NESTING_MAX; depth++) above = this.#cited(above, 'partOf')
    if (whole === undefined || above !== undefined) return undefined
    return isStay(whole) && firstDayOf(whole) > -Infinity ? whole : undefined
  }

  /** Feeds seldom close an outpatient visit, and sometimes lose a discharge. */
  mayGoOn(visit: T, today: number): boolean {
    const earliest = Math.max(this.#lastAdmission, today - OPEN_STAY_DAYS_MAX)
    return isStay(visit) && firstDayOf(visit) >= earliest
  }
}
