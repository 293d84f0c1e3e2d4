/** Asks for a purpose only if there is a choice. */
import type { JSX } from 'preact'
import { PURPOSE_WORDS, type Purpose } from 'stele/portal'
import { text } from '../text/staff/clinician.ts'
import { Select } from '../ui/form.tsx'

const labelFor = (purpose: Purpose): string =>
  PURPOSE_WORDS[purpose].replace(/^./, (first) => first.toUpperCase())

export function PurposeField<T extends Purpose>(props: {
  readonly purposes: readonly T[]
  readonly value: T
  readonly onChange: (purpose: T) => void
}): JSX.Element {
  const { purposes, value, onChange } = props
  if (purposes.length === 1) return <p>{text.openedFor(PURPOSE_WORDS[value])}</p>
  const options = purposes.map((each) => ({ value: each, label: labelFor(each) }))
  return <Select label={text.purpose} options={options} value={value} onChange={onChange} />
}
