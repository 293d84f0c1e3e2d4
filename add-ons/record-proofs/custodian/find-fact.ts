/** Decides which value of a chart's FHIR resources the hospital attests for a topic. */
import { isFromPatientsApplication } from '../../../clinical/origin.ts'
import type { Convert } from '../../../clinical/units/quantities.ts'
import { readCoding, SYSTEM } from '../../../interop/fhir/codings.ts'
import { asList, asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import {
  coveredCodes,
  dateNumber,
  dayOf,
  fixedPoint,
  isLoinc,
  QUANTITY_MAX,
  type ResultTopic,
  type Topic,
} from '../../../privacy/record-proofs/statement.ts'
import type { FactAnswer, TestFactAnswer } from '../../../custodian-api/messages/record-proofs.ts'
import { readInUnit } from './readings.ts'

type Reason = Extract<FactAnswer['value'], string>

export const RESOURCE_TYPES = { age: 'Patient', result: 'Observation', vaccination: 'Immunization' }

const DATE = /^\d{4}(?:-\d\d){0,2}$/
/** Such an observation has no result. */
const VOID = new Set<unknown>(['entered-in-error', 'cancelled', 'registered'])
const FINAL = new Set<unknown>(['final', 'amended', 'corrected'])

const found = (value: number): FactAnswer => ({ kind: 'found', value: BigInt(value) })
const refused = (value: Reason): FactAnswer => ({ kind: 'refused', value })

/** `resources` are the chart's current ones of the topic's type. Without `convert`, no unit is converted. */
export function findFact(
  resources: readonly JsonObject[],
  topic: Topic,
  day: number,
  convert?: Convert,
): FactAnswer | TestFactAnswer {
  if (topic.kind === 'result') return newestResult(resources, topic.value, day, convert)
  if (topic.kind === 'vaccination') {
    const wanted = topic.value.products.map((each) => (each.includes('|') ? each : cvx(each)))
    const isWanted = (each: JsonObject): boolean =>
      each['status'] === 'completed' &&
      each['isSubpotent'] !== true &&
      codesOf(each['vaccineCode']).some((code) => wanted.includes(code))
    return resources.some(isWanted) ? found(0) : refused('absent')
  }
  const dates = resources
    .map((each) => asText(each['birthDate']) ?? '')
    .filter((date) => DATE.test(date))
  // Of dates that disagree, the latest never overstates the age.
  return dates.length === 0 ? refused('absent') : found(Math.max(...dates.map(dateNumber)))
}

/** CVX writes 03 and 3 for the same product. */
const cvx = (code: string): string => `${SYSTEM.cvx}|${code.replace(/^0+/, '')}`

const codesOf = (concept: unknown): string[] =>
  asList(asObject(concept)?.['coding'])
    .flatMap((each) => readCoding(each) ?? [])
    .map(({ system, code }) => (system === SYSTEM.cvx ? cvx(code) : `${system}|${code}`))

/** Never falls back to an older result, which could hide a worse one. */
function newestResult(
  observations: readonly JsonObject[],
  topic: ResultTopic,
  today: number,
  convert: Convert | undefined,
): FactAnswer | TestFactAnswer {
  const wanted = coveredCodes(topic).map(
    (code) => `${isLoinc(code) ? SYSTEM.loinc : SYSTEM.snomed}|${code}`,
  )
  const results = observations
    .filter((each) => !VOID.has(each['status']) && !isFromPatientsApplication(each))
    .flatMap((each) =>
      [each, ...asList(each['component']).map(asObject)].flatMap((part) => {
        const codes = codesOf(part?.['code']).filter((code) => wanted.includes(code))
        if (codes.length === 0) return []
        const quantity = asObject(part?.['valueQuantity']) ?? {}
        return [{ ...timeOf(each), isFinal: FINAL.has(each['status']), codes, quantity }]
      }),
    )
  if (results.length === 0) return refused('absent')
  const newestMs = results.reduce((most, { fromMs }) => Math.max(most, fromMs), -Infinity)
  // A statement must hold for every result that may be the newest.
  const answers = results
    .filter(({ untilMs }) => untilMs >= newestMs)
    .map(({ day, isFinal, codes, quantity }): number | Reason => {
      const { value, comparator } = quantity
      const isExact = typeof value === 'number' && !comparator
      if (!isFinal || !isExact || day === undefined || day > today + 1) return 'unclear'
      const unit = asText(quantity['code'] ?? quantity['unit']) ?? ''
      const reading = readInUnit({ value, unit, codes }, topic, convert)
      if (reading === undefined) return 'unit'
      if (!(Math.abs(reading) <= QUANTITY_MAX)) return 'unclear'
      return today - day > topic.days ? 'old' : reading
    })
  const reason = answers.find((each) => typeof each === 'string')
  if (reason !== undefined)
    return refused(answers.every((each) => each === reason) ? reason : 'unclear')
  const values = answers.filter((each) => typeof each !== 'string').map(fixedPoint)
  const least = values.reduce((a, b) => Math.min(a, b))
  const greatest = values.reduce((a, b) => Math.max(a, b))
  if (topic.otherCodes === undefined) return least === greatest ? found(least) : refused('unclear')
  return { kind: 'within', value: { least: BigInt(least), greatest: BigInt(greatest) } }
}

/** The earliest and latest moment that the date can mean, and its day if it names one. */
function timeOf(observation: JsonObject): { fromMs: number; untilMs: number; day?: number } {
  const { effectiveDateTime, effectiveInstant, effectivePeriod, issued } = observation
  const { start, end } = asObject(effectivePeriod) ?? {}
  const text = asText(effectiveDateTime ?? effectiveInstant ?? end ?? start ?? issued) ?? ''
  const fromMs = /^\d{4}/.test(text) ? Date.parse(text) : NaN
  if (Number.isNaN(fromMs)) return { fromMs: -Infinity, untilMs: Infinity }
  if (text.length < 10) return { fromMs, untilMs: fromMs + (text.length < 7 ? 366 : 31) * DAY_MS }
  const day = dayOf(Date.parse(text.slice(0, 10)))
  return { fromMs, untilMs: text.length === 10 ? fromMs + DAY_MS - 1 : fromMs, day }
}
