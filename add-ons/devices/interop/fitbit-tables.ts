/** Cuts a Fitbit CSV export into its tables, and finds the rows and columns that hold measures. */
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { isDateLike } from '../../../interop/table/dates.ts'
import { isNumber } from '../../../interop/table/numbers.ts'
import { cleanText, foldText, isMissingMarker, isMissingWord } from '../../../interop/table/text.ts'
import { wearableError } from './errors.ts'
import { fitbitHeader } from '../../../interop/recognize-wearables.ts'
import type { Tally } from './report.ts'
import { forEachRecord } from './table-text.ts'

export interface Cell {
  readonly text: string
  readonly column: string
  /** From a column name such as "Weight (kg)". */
  readonly unit: string | undefined
}

export interface Row {
  readonly line: number
  /** A day, or else the start of a period that has an `end`. */
  readonly start: string
  readonly end: string | undefined
  readonly cells: ReadonlyMap<Measure, Cell>
}

const COLUMNS = new Map<string, Measure>([
  ['weight', 'body-mass'],
  ['bmi', 'body-mass-index'],
  ['fat', 'body-fat'],
  ['caloriesburned', 'energy'],
  ['activitycalories', 'active-energy'],
  ['steps', 'steps'],
  ['distance', 'distance'],
  ['restingheartrate', 'resting-heart-rate'],
  ['minutesasleep', 'sleep-duration'],
  ['timeinbed', 'time-in-bed'],
])
const PERSON_COLUMNS = new Set([
  'id',
  'user',
  'userid',
  'patient',
  'patientid',
  'participant',
  'participantid',
])
const UNIT = /[([]([^()[\]]{1,20})[)\]]$/

interface Header {
  readonly names: readonly string[]
  readonly keys: readonly string[]
  readonly start: number
  readonly end: number
}

const keyOf = (name: string): string => foldText(name).replace(UNIT, '').replaceAll(/[ _-]/g, '')
const isGap = (text: string): boolean => text === '' || isMissingMarker(text) || isMissingWord(text)

/** Counts the other tables and columns as unmapped. Throws `CSV_*` and `WEARABLE_INVALID`. */
export function readRows(text: string, tally: Tally): Row[] {
  const rows: Row[] = []
  let header: Header | undefined
  let title = ''
  let isAfterTitle = false
  let isAfterGap = false
  const people = new Set<string>()

  const take = (written: string[], line: number): void => {
    const cells = written.map(cleanText)
    const filled = cells.filter((cell) => cell !== '')
    const wasAfterGap = isAfterGap
    isAfterGap = filled.length === 0
    if (isAfterGap) return
    const start = header === undefined ? undefined : cells[header.start]
    const isDated = start !== undefined && isDateLike(start)
    const wasAfterTitle = isAfterTitle
    isAfterTitle = !isDated && filled.length === 1
    if (isDated) return takeRow(header!, cells, line)
    if (isAfterTitle) {
      // Food logs have one table a day, with the date in its title.
      title = filled[0]!.replace(/ ?\d.*/s, '')
      return
    }
    const found = headerOf(cells, line)
    const mayBeHeader = (wasAfterGap || keyOf(filled[0]!) === 'date') && !filled.some(isNumber)
    if (found !== undefined) header = found
    else if (header !== undefined && !wasAfterTitle && !mayBeHeader) {
      if (/^(?:grand )?(?:total|sum|average|mean)/i.test(filled[0]!))
        tally.skip('row of totals', 'not a measurement', line)
      else takeRow(header, cells, line)
    } else {
      header = undefined
      tally.skip(`rows of ${title || 'another table'}`, 'no measure', line)
    }
  }

  const takeRow = ({ names, keys, start, end }: Header, cells: string[], line: number): void => {
    if (cells.length < names.length || cells.slice(names.length).some((cell) => cell !== '')) {
      const message =
        'a row has another number of cells than its header; quote numbers such as "12,345", or export the file again'
      throw wearableError('WEARABLE_INVALID', message, {
        line,
        cells: cells.length,
        expected: names.length,
      })
    }
    const found = new Map<Measure, Cell>()
    for (const [at, column] of names.entries()) {
      const cell = cells[at]!
      const measure = COLUMNS.get(keys[at]!)
      if (at === start || at === end || isGap(cell)) continue
      if (PERSON_COLUMNS.has(keys[at]!) && people.add(cell).size > 1) {
        throw wearableError('WEARABLE_SEVERAL_PEOPLE', 'the rows have different ids', {
          line,
          column,
        })
      }
      if (measure === undefined) tally.skip(column || 'column without a name', 'no measure', line)
      else found.set(measure, { text: cell, column, unit: UNIT.exec(column)?.[1] })
    }
    rows.push({ line, start: cells[start]!, end: cells[end], cells: found })
  }

  forEachRecord(text, fitbitHeader(text) ?? '', take)
  return rows
}

function headerOf(cells: readonly string[], line: number): Header | undefined {
  const names = cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
  const keys = names.map(keyOf)
  const end = keys.includes('starttime') ? keys.indexOf('endtime') : -1
  const start = keys.indexOf(end < 0 ? 'date' : 'starttime')
  const mapped = keys.filter((key) => COLUMNS.has(key))
  if (start < 0 && mapped.length > 1) {
    const message = 'a table needs the column Date, or the columns Start Time and End Time'
    throw wearableError('WEARABLE_INVALID', message, { line })
  }
  if (start < 0 || mapped.length === 0) return undefined
  if (new Set(mapped).size === mapped.length) return { names, keys, start, end }
  throw wearableError('WEARABLE_INVALID', 'two columns have the same name; remove one', { line })
}
