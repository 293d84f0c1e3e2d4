/** Relates a chart's visits to their diagnoses, and to each other. */
import { objectOf, textAt, textsAt, valuesAt, type Json } from '../../client/summary/json.ts'
import { Links, type Entry } from '../../client/summary/links.ts'
import { spanOf } from './days.ts'

/** After this long, a stay without a discharge is more likely one that nobody closed. */
const OPEN_STAY_DAYS_MAX = 90

const isVisit = ({ json }: Entry): boolean => json?.['resourceType'] === 'Encounter'
const isCondition = ({ json }: Entry): boolean => json?.['resourceType'] === 'Condition'
const isStay = (entry: Entry): boolean =>
  isVisit(entry) && /^(?:IMP|ACUTE|NONAC)$/.test(textAt(entry.json, 'class.code'))
const firstDayOf = ({ json }: Entry): number => spanOf(textAt(json, 'period.start')).first
const citedBy = ({ json }: Entry): unknown[] =>
  ['diagnosis.condition', 'reasonReference'].flatMap((path) => valuesAt(json, path))

/** The Conditions that a visit contains, as records of their own. */
export const containedDiagnoses = (entry: Entry): Entry[] =>
  (isVisit(entry) ? valuesAt(entry.json, 'contained') : [])
    .map((each) => ({ ...entry, json: { ...objectOf(each), id: undefined }, fullUrl: undefined }))
    .filter(isCondition)

export class Visits<T extends Entry> {
  readonly #links: Links<T>
  readonly #diagnoses = new Map<T, T[]>()
  /** For each Condition, the first visit that has it as a diagnosis. */
  readonly #firstVisits = new Map<T, T>()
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
    const hasHappened = ({ json }: T): boolean => /finished|progress/.test(textAt(json, 'status'))
    this.#lastAdmission = [...visits.values()]
      .filter((each) => isStay(each) && hasHappened(each) && !this.stayOf(each))
      .reduce((last, each) => Math.max(last, firstDayOf(each)), -Infinity)
  }

  #cited(entry: T, field: string): T | undefined {
    const found = entry.json![field] ? this.#links.find(entry, entry.json![field]) : undefined
    return found && found !== entry && isVisit(found) ? found : undefined
  }

  #add(visit: T | undefined, condition: T | undefined): void {
    if (visit === undefined || condition === undefined || !isCondition(condition)) return
    if (!this.#diagnoses.get(visit)?.push(condition)) this.#diagnoses.set(visit, [condition])
    const first = this.#firstVisits.get(condition)
    if (!first || firstDayOf(visit) < firstDayOf(first)) this.#firstVisits.set(condition, visit)
  }

  diagnosesOf(visit: T): readonly T[] {
    return this.#diagnoses.get(visit) ?? []
  }

  /** The Encounter to which a record belongs. */
  visitOf(entry: T): Json | undefined {
    return (this.#firstVisits.get(entry) ?? this.#cited(entry, 'encounter'))?.json
  }

  /** The inpatient stay of which a visit says that it is a part. */
  stayOf(visit: T): T | undefined {
    const whole = this.#cited(visit, 'partOf')
    return whole && isStay(whole) ? whole : undefined
  }

  /** Feeds seldom close an outpatient visit, and sometimes lose a discharge. */
  mayGoOn(visit: T, today: number): boolean {
    const earliest = Math.max(this.#lastAdmission, today - OPEN_STAY_DAYS_MAX)
    return isStay(visit) && firstDayOf(visit) >= earliest
  }
}
