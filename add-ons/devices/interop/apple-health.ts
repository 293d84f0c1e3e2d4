/** Streams the records of an Apple Health export.xml. */
import { SaxesParser } from 'saxes'
import type { Measure, Point } from '../../../primitives/terminology/measures.ts'
import { createDecoder, encodingOf } from '../../../interop/fhir/import/text.ts'
import { wearableError } from './errors.ts'
import { detached, type Tally } from './report.ts'
import { parseInstant } from './times.ts'
import { convert, tidy } from './units.ts'

type Attributes = Readonly<Record<string, string | undefined>>

const QUANTITIES = new Map(
  Object.entries<Measure>({
    HeartRate: 'heart-rate',
    RestingHeartRate: 'resting-heart-rate',
    HeartRateVariabilitySDNN: 'heart-rate-variability',
    RespiratoryRate: 'respiratory-rate',
    OxygenSaturation: 'oxygen-saturation',
    BloodPressureSystolic: 'systolic-pressure',
    BloodPressureDiastolic: 'diastolic-pressure',
    BodyTemperature: 'body-temperature',
    BodyMass: 'body-mass',
    Height: 'body-height',
    BodyMassIndex: 'body-mass-index',
    BodyFatPercentage: 'body-fat',
    BloodGlucose: 'blood-glucose',
    StepCount: 'steps',
    DistanceWalkingRunning: 'distance',
    ActiveEnergyBurned: 'active-energy',
  }).map(([name, measure]) => [`HKQuantityTypeIdentifier${name}`, measure]),
)
const SLEEP = 'HKCategoryTypeIdentifierSleepAnalysis'
const NOT_DATA = new Set(['ExportDate', 'Me', 'Correlation'])
const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i

/** XML forbids these control characters, but iOS writes them into names and notes. */
const FORBIDDEN = /[[\p{Cc}\ufffe\uffff]--[\0\t\n\r]]/gv
/** The parser would take everything up to the next semicolon for the name of an entity. */
const BARE_AMPERSAND = /&(?![#\w]{1,10};)/g
const OPEN_ENTITY = /&[#\w]{0,10}$/
/** Faults in an attribute, after which the parser still finds the end of the tag. */
const ATTRIBUTE_FAULT =
  /^(?:duplicate attribute|undefined entity|malformed character entity|disallowed character\.)/

/** `heldCharsMax` bounds what the parser holds: one tag, text or DOCTYPE. */
export const APPLE_LIMITS = { heldCharsMax: 1024 * 1024, depthMax: 16, pressuresMax: 200_000 }

export async function* readAppleHealth(
  chunks: AsyncIterable<Uint8Array>,
  tally: Tally,
): AsyncGenerator<Point[]> {
  const reader = new ExportReader(tally)
  let decode: ReturnType<typeof createDecoder> | undefined
  for await (const chunk of chunks) {
    decode ??= createDecoder(encodingOf(chunk))
    reader.write(decode(chunk, { line: reader.line }, true))
    yield tally.take()
  }
  decode?.(undefined, { line: reader.line })
  reader.end()
  yield tally.take()
}

class ExportReader {
  readonly #parser = new SaxesParser()
  readonly #tally: Tally
  readonly #open: string[] = []
  /** Blood pressures that stood alone, and those that so far stood only in a Correlation. */
  readonly #alone = new Set<string>()
  readonly #nested = new Map<string, readonly [Point, line: number]>()
  #isInTag = false
  /** The rule that an attribute of the current tag breaks. It matters only if the tag is read. */
  #fault: string | undefined
  /** The end of the last chunk, if it may be the start of an entity. */
  #openEntity = ''
  #heldChars = 0

  constructor(tally: Tally) {
    this.#tally = tally
    this.#parser.on('doctype', (doctype) => {
      if (!doctype.includes('<!ENTITY')) return
      throw this.#invalid('the XML defines entities, which an Apple Health export never does')
    })
    this.#parser.on('error', ({ message }) => {
      const rule = message.replace(/^[\d:]+ /, '').slice(0, 80)
      if (!this.#isInTag || !ATTRIBUTE_FAULT.test(rule)) throw this.#malformed(rule)
      this.#fault ??= rule
    })
    this.#parser.on('opentagstart', () => {
      this.#isInTag = true
      this.#fault = undefined
    })
    this.#parser.on('opentag', ({ name, attributes }) => this.#element(name, attributes))
    this.#parser.on('closetag', () => this.#open.pop())
  }

  get line(): number {
    return this.#parser.line
  }

  write(text: string): void {
    const isStart = this.#parser.position === 0 && this.line === 1
    this.#heldChars += text.length
    const whole = this.#openEntity + (isStart ? text.trimStart() : text)
    this.#openEntity = OPEN_ENTITY.exec(whole.slice(-11))?.[0] ?? ''
    const ready = whole.slice(0, whole.length - this.#openEntity.length)
    this.#parser.write(ready.replaceAll(FORBIDDEN, ' ').replaceAll(BARE_AMPERSAND, '&amp;'))
    if (this.#heldChars > APPLE_LIMITS.heldCharsMax) throw this.#tooLarge('heldCharsMax')
  }

  end(): void {
    this.#parser.write(this.#openEntity).close()
    for (const [point, line] of this.#nested.values()) this.#tally.add(point, line)
  }

  #element(name: string, attributes: Attributes): void {
    this.#heldChars = 0
    this.#isInTag = false
    const parent = this.#open.at(-1)
    if (this.#open.push(name) > APPLE_LIMITS.depthMax) throw this.#tooLarge('depthMax')
    if (parent === undefined && name !== 'HealthData') {
      throw wearableError('WEARABLE_FORMAT', 'the root element of the XML is not HealthData')
    }
    if (name === 'Record') this.#record(attributes, parent === 'Correlation')
    else if (parent === 'HealthData' && !NOT_DATA.has(name)) {
      this.#tally.skip(name, 'no measure', this.line)
    }
  }

  /** Apple lists each record of a Correlation on its own too, before or after it. */
  #record(attributes: Attributes, isNested: boolean): void {
    const { type, value = '' } = attributes
    if (type === undefined) throw this.#invalid('a record has no type')
    const measure = type === SLEEP ? sleepMeasure(value) : QUANTITIES.get(type)
    if (measure === undefined) {
      if (isNested) this.#tally.repeated++
      else this.#tally.skip(type === SLEEP ? value : type, 'no measure', this.line)
      return
    }
    if (this.#fault !== undefined) throw this.#malformed(this.#fault)
    const point = this.#point(measure, attributes)
    if (!isNested) this.#tally.add(point, this.line)
    if (measure.endsWith('-pressure')) this.#match(point, isNested)
    else if (isNested) this.#tally.skip(type, 'inside a Correlation', this.line)
  }

  /** Keeps a blood pressure that a filtered export holds only inside its Correlation. */
  #match(point: Point, isNested: boolean): void {
    const key = detached(Object.values(point).join(' '))
    if (!isNested) {
      this.#alone.add(key)
      if (this.#nested.delete(key)) this.#tally.repeated++
    } else if (this.#alone.has(key) || this.#nested.has(key)) this.#tally.repeated++
    else this.#nested.set(key, [point, this.line])
    if (this.#alone.size + this.#nested.size > APPLE_LIMITS.pressuresMax) {
      throw this.#tooLarge('pressuresMax')
    }
  }

  #point(measure: Measure, attributes: Attributes): Point {
    const { type, value: text = '', unit = '', sourceName } = attributes
    const startMs = this.#time(attributes, 'startDate')
    const endMs = this.#time(attributes, 'endDate')
    const source = sourceName ? { source: this.#tally.source(sourceName, this.line) } : {}
    if (type === SLEEP)
      return { measure, startMs, endMs, value: tidy((endMs - startMs) / 60_000), ...source }
    if (!NUMBER.test(text.trim())) throw this.#invalid('the value of a record is not a number')
    // HealthKit's percent is a fraction: 0.97 means 97 %.
    const number = unit === '%' ? tidy(Number(text) * 100) : Number(text)
    return { measure, startMs, endMs, value: convert(measure, number, unit, this.line), ...source }
  }

  #time(attributes: Attributes, attribute: string): number {
    const ms = parseInstant(attributes[attribute]?.trim() ?? '')
    if (ms !== undefined) return ms
    throw this.#invalid('a record has no time like 2025-03-03 08:00:00 -0500', { attribute })
  }

  #malformed(rule: string): Error {
    return this.#invalid('the XML is not well-formed or is cut short; export it again', { rule })
  }

  #invalid(message: string, details: object = {}): Error {
    return wearableError('WEARABLE_INVALID', message, { line: this.line, ...details })
  }

  #tooLarge(limit: keyof typeof APPLE_LIMITS): Error {
    const details = { line: this.line, [limit]: APPLE_LIMITS[limit] }
    return wearableError('WEARABLE_TOO_LARGE', 'the XML exceeds a limit', details)
  }
}

/** Time in bed includes time asleep, so the two are different measures. */
function sleepMeasure(value: string): Measure | undefined {
  if (value.startsWith('HKCategoryValueSleepAnalysisAsleep')) return 'sleep-duration'
  return value === 'HKCategoryValueSleepAnalysisInBed' ? 'time-in-bed' : undefined
}
