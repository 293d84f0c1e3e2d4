/** The choices that a file leaves open: its time zone, units, order of dates and decimal mark. */
import type { JSX } from 'preact'
import { text } from '../../../portal/text/add-ons/device-import.ts'
import { Choice, Select } from '../../../portal/ui/form.tsx'
import type { WearableOptions } from '../interop/options.ts'
import type { WearableReport } from '../interop/report.ts'

export type Question = keyof typeof text.questions
type Values = Pick<WearableOptions, Question | 'timeZone'>

const ORDERS: Readonly<Record<string, Values['dateOrder']>> = {
  day: 'dmy',
  month: 'mdy',
  year: 'ymd',
}

/** What the reader assumed, as the options that would change it. */
export function settingsOf({ remarks }: WearableReport): Values {
  const entries = remarks.flatMap((remark) => {
    if (remark.kind === 'zone') return [['timeZone', remark.zone ?? 'UTC']]
    if (remark.kind === 'date-order') return [['dateOrder', ORDERS[remark.first]]]
    if (remark.kind !== 'unit') return []
    return [[remark.measure === 'distance' ? 'distanceUnit' : 'weightUnit', remark.unit]]
  })
  return Object.fromEntries(entries) as Values
}

/** Shows a field for each key of `values`. One that is undefined waits for her answer. */
export function Settings(props: {
  readonly values: Values
  readonly onChange: (changed: Values) => void
}): JSX.Element {
  const { values, onChange } = props
  const { timeZone } = values
  const questions = (Object.keys(text.questions) as Question[]).filter((name) => name in values)
  return (
    <>
      {questions.map((name) => (
        <Choice<string>
          key={name}
          label={text.questions[name].label}
          hint={name === 'dateOrder' ? text.checkDates : undefined}
          options={Object.entries(text.questions[name].answers).map(([value, label]) => ({
            value,
            label,
          }))}
          value={values[name]}
          onChange={(value) => onChange({ [name]: value })}
        />
      ))}
      {timeZone !== undefined && (
        <Select
          label={text.zone}
          options={[...new Set([timeZone, 'UTC', ...Intl.supportedValuesOf('timeZone')])]
            .sort()
            .map((value) => ({ value, label: value.replaceAll('_', ' ') }))}
          value={timeZone}
          onChange={(value) => onChange({ timeZone: value })}
        />
      )}
    </>
  )
}
