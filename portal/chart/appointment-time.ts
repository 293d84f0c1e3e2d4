/** Says when an appointment is, by the clock of this device if its time zone is known. */
import { dateWords, hasAssumedZone, textOf, type Json } from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { LOCALE } from '../text/common.ts'

const INSTANT = /^\d{4}-\d\d-\d\dT(\d\d:\d\d)[\d:.]*(?:Z|([+-])(\d\d):(\d\d))$/
const PARTS = {
  weekday: 'long',
  day: 'numeric',
  month: 'short',
  year: 'numeric',
  hour: 'numeric',
  minute: '2-digit',
} as const
const MOMENT = new Intl.DateTimeFormat(LOCALE, PARTS)
const UNCONVERTED = new Intl.DateTimeFormat(LOCALE, { ...PARTS, timeZone: 'UTC' })

/** Adds the hospital's own time if its clock differs from this device's. Returns '' without a start. */
export function appointmentTime(json: Json | undefined): string {
  const start = textOf(json?.['start'])
  const [, clock, sign, hours, minutes] = INSTANT.exec(start) ?? []
  const ms = Date.parse(start)
  if (clock === undefined || Number.isNaN(ms))
    return dateWords(start, { withTime: true, isLocal: false })
  // An HL7 v2 message that gives only a day is stored as the whole of that day.
  const isWholeDay = clock === '00:00' && textOf(json?.['end']).includes('T23:59')
  if (isWholeDay) return dateWords(start, { isLocal: false })
  if (hasAssumedZone(json))
    return text.hospitalTime(UNCONVERTED.format(Date.parse(`${start.slice(0, 10)}T${clock}Z`)))
  const moment = MOMENT.format(ms)
  // Many systems store every time in UTC, which says nothing of the hospital's clock.
  const offset = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) || 0
  const isElsewhere = offset !== 0 && offset !== -new Date(ms).getTimezoneOffset()
  if (!isElsewhere) return moment
  return text.atHospital(moment, `${dateWords(start, { isLocal: false })}, ${clock}`)
}
