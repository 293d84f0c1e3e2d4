/** Reads the JSON files of Fitbit's account archive, as Google Takeout delivers it. */
import { asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { MEASURES, type Measure, type Point } from '../../../primitives/terminology/measures.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { LOCAL_SOURCES } from '../clinical/local-times.ts'
import type { ArchivedFile } from './archive.ts'
import { wearableError } from './errors.ts'
import { deriveUnit } from './fitbit.ts'
import type { WearableOptions } from './options.ts'
import type { Tally } from './report.ts'
import { forEachRecord, readText } from './table-text.ts'
import { parseClock, parseDay, TimeZone } from './times.ts'
import { convert, tidy } from './units.ts'

const FILE_BYTES_MAX = 64 * 1024 * 1024
const DATA_FILE =
  /^(steps|distance|calories|heart_rate|resting_heart_rate|sleep|weight|fat)-\d{4}-\d\d-\d\d\.json$/
/** 03/31/25 in every region, or 2025-03-31, and then perhaps a time. */
const TIME = /^(?:(\d\d)\/(\d\d)\/(\d\d)|(\d{4}-\d\d-\d\d))(?:[ T](.+))?$/

/** The files that hold a value for each minute. Those of calories are in local time. */
const MINUTES: Readonly<Record<string, { measure: Measure; unit: string; isUtc: boolean }>> = {
  steps: { measure: 'steps', unit: 'steps', isUtc: true },
  distance: { measure: 'distance', unit: 'cm', isUtc: true },
  calories: { measure: 'energy', unit: 'kcal', isUtc: false },
}
const BODY: readonly (readonly [field: string, Measure])[] = [
  ['weight', 'body-mass'],
  ['bmi', 'body-mass-index'],
  ['fat', 'body-fat'],
]

export const isFitbitData = ({ name }: ArchivedFile): boolean => DATA_FILE.test(name)

/** `open` unpacks one of the `files`, and reports the progress. */
export async function* readFitbitArchive(
  files: readonly ArchivedFile[],
  open: (file: ArchivedFile) => AsyncIterable<Uint8Array>,
  tally: Tally,
  options: WearableOptions,
): AsyncGenerator<Point[]> {
  const data = files.filter(isFitbitData)
  if (new Set(data.map(({ name }) => name)).size < data.length) {
    const message = 'the archive holds several exports of Fitbit; give one at a time'
    throw wearableError('WEARABLE_FORMAT', message, { cause: 'several-exports' })
  }
  const zone = new TimeZone(options.timeZone ?? (await profileZone(files)) ?? options.localTimeZone)
  const reader = new ArchiveReader(tally, zone)
  for (const file of files) {
    if (!isFitbitData(file)) {
      tally.skip(`files ${file.name.replace(/[ _-]*\d{4}-.*|-\d+\.\w+$/s, '')}`, 'not read', 1)
      continue
    }
    try {
      reader.read(DATA_FILE.exec(file.name)![1]!, await readText(open(file), FILE_BYTES_MAX))
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      const { code, message, details } = error
      throw new SteleError({ code, message, details: { ...details, entry: file.path } })
    }
    yield tally.take()
  }
  reader.finish(options)
  if (zone.note !== undefined) tally.note(zone.note)
  yield tally.take()
}

/** The zone that the account's profile names. */
async function profileZone(files: readonly ArchivedFile[]): Promise<string | undefined> {
  const profile = files.find(({ name }) => name === 'Profile.csv')
  if (profile === undefined) return undefined
  const rows: string[][] = []
  forEachRecord(await readText(profile.open(), FILE_BYTES_MAX), ',', (cells) => rows.push(cells))
  const zone = rows[1]?.[rows[0]!.indexOf('timezone')]
  return zone?.includes('/') === true ? zone : undefined
}

class ArchiveReader {
  readonly #tally: Tally
  readonly #zone: TimeZone
  /** For each kind of file with minutes, the sum of each local date. */
  readonly #days = new Map<string, Map<number, number>>()
  /** Weights wait for the end, because all of them together show their unit. */
  readonly #weighings: { dateMs: number; values: Map<Measure, number> }[] = []
  /** Neighbouring files repeat some records, and the files of weight and fat repeat each other. */
  readonly #seen = new Set<string>()
  #previousMinutes = new Set<string>()
  /** The position of the record in its file, from 1. */
  #record = 1

  constructor(tally: Tally, zone: TimeZone) {
    this.#tally = tally
    this.#zone = zone
  }

  read(kind: string, text: string): void {
    const minutes = new Set<string>()
    for (const [at, json] of parseList(text).entries()) {
      this.#record = at + 1
      const record = asObject(json) ?? {}
      if (kind === 'sleep') this.#sleep(record)
      else if (kind === 'heart_rate') this.#heartRate(record)
      else if (kind === 'resting_heart_rate') this.#restingHeartRate(record)
      else if (kind === 'weight' || kind === 'fat') this.#weighing(record)
      else {
        const minute = `${kind} ${asText(record['dateTime'])}`
        minutes.add(minute)
        if (this.#previousMinutes.has(minute)) this.#tally.repeated++
        else this.#minute(kind, record)
      }
    }
    this.#previousMinutes = minutes
  }

  /** Adds the daily totals and the weights. */
  finish({ weightUnit }: WearableOptions): void {
    this.#record = 1
    for (const [kind, days] of this.#days) {
      const { measure, unit } = MINUTES[kind]!
      for (const [dateMs, sum] of days)
        this.#addOnce(measure, this.#zone.day(dateMs), convert(measure, tidy(sum), unit, 1))
    }
    const rows = this.#weighings.map(({ values }) => values)
    const massUnit = weightUnit ?? deriveUnit('body-mass', rows, 1, this.#tally)
    for (const { dateMs, values } of this.#weighings) {
      for (const [measure, value] of values) {
        const unit = measure === 'body-mass' ? massUnit : MEASURES[measure].unit
        this.#addOnce(measure, this.#zone.day(dateMs), convert(measure, value, unit, 1))
      }
    }
  }

  /** Minutes are added up to days, so that they replace the days of Fitbit's CSV export. */
  #minute(kind: string, record: JsonObject): void {
    const ms = this.#time(record, 'dateTime')
    const localMs = MINUTES[kind]!.isUtc ? this.#zone.local(ms) : ms
    let days = this.#days.get(kind)
    if (days === undefined) this.#days.set(kind, (days = new Map()))
    const dateMs = Math.floor(localMs / DAY_MS) * DAY_MS
    days.set(dateMs, (days.get(dateMs) ?? 0) + this.#number(record, 'value'))
  }

  #heartRate(record: JsonObject): void {
    const ms = this.#time(record, 'dateTime')
    this.#add('heart-rate', [ms, ms], this.#number(asObject(record['value']) ?? {}, 'bpm'))
  }

  #restingHeartRate(record: JsonObject): void {
    const value = this.#number(asObject(record['value']) ?? {}, 'value')
    if (value === 0) this.#tally.skip('resting-heart-rate', '0 means not measured', this.#record)
    else this.#addOnce('resting-heart-rate', this.#zone.day(this.#time(record, 'dateTime')), value)
  }

  #sleep(record: JsonObject): void {
    const instant = (field: string): number => this.#zone.instant(this.#time(record, field))
    const period = [instant('startTime'), instant('endTime')] as const
    this.#addOnce('sleep-duration', period, this.#number(record, 'minutesAsleep'))
    if ('timeInBed' in record)
      this.#addOnce('time-in-bed', period, this.#number(record, 'timeInBed'))
  }

  #weighing(record: JsonObject): void {
    const values = BODY.filter(([field]) => Boolean(record[field])).map(
      ([field, measure]) => [measure, this.#number(record, field)] as const,
    )
    this.#weighings.push({ dateMs: this.#time(record, 'date'), values: new Map(values) })
  }

  #addOnce(measure: Measure, period: readonly [number, number], value: number): void {
    const seen = this.#seen
    if (seen.size === seen.add([measure, period, value].join()).size) this.#tally.repeated++
    else this.#add(measure, period, value)
  }

  #add(measure: Measure, [startMs, endMs]: readonly [number, number], value: number): void {
    this.#tally.add({ measure, startMs, endMs, value, source: LOCAL_SOURCES.fitbit }, this.#record)
  }

  /** The time as if it were in UTC. */
  #time(record: JsonObject, field: string): number {
    const [, month, day, year, date, time = '0:00'] = TIME.exec(asText(record[field]) ?? '') ?? []
    const dayMs = parseDay(date ?? `20${year}-${month}-${day}`)
    const clock = parseClock(time)
    if (dayMs !== undefined && clock !== undefined) return dayMs + clock.ms
    throw this.#invalid('a record has no time like 03/31/25 08:00:00', field)
  }

  /** Fitbit writes some numbers as strings. */
  #number(record: JsonObject, field: string): number {
    const value = record[field]
    if (typeof value === 'number') return value
    if (typeof value === 'string' && /^\d+(?:\.\d+)?$/.test(value)) return Number(value)
    throw this.#invalid('the value of a record is not a number', field)
  }

  #invalid(message: string, field: string): Error {
    return wearableError('WEARABLE_INVALID', message, { record: this.#record, field })
  }
}

function parseList(text: string): unknown[] {
  const message = 'a file of the archive is not a JSON list; export the archive again'
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (cause) {
    throw new SteleError({ code: 'WEARABLE_INVALID', message, cause })
  }
  if (Array.isArray(json)) return json
  throw wearableError('WEARABLE_INVALID', message)
}
