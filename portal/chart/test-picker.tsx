/** Lets staff choose a test by name. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { parseTests, type Test } from 'stele/summary'
import { text } from '../text/staff/clinician.ts'
import { Select } from '../ui/form.tsx'

const codesOf = ({ codes }: Test): string =>
  codes.map((code) => `http://loinc.org|${code}`).join(', ')

/** Staff look for "HbA1c", which a patient's name has last. */
const labelOf = ({ name }: Test): string => name.en.replace(/^(.+) \((\w*[A-Z]\S*)\)$/, '$2 ($1)')

export function TestPicker(props: {
  /** The content of the field that a choice fills. */
  readonly codes: string
  readonly onPick: (codes: string, unit: string) => void
}): JSX.Element {
  const tests = useMemo(() => parseTests().sort((a, b) => labelOf(a).localeCompare(labelOf(b))), [])
  const options = tests.map((test) => ({ value: test, label: labelOf(test) }))
  const chosen = tests.find((test) => codesOf(test) === props.codes)
  return (
    <>
      <Select<Test | undefined>
        label={text.testByName}
        options={[{ value: undefined, label: text.choose }, ...options]}
        value={chosen}
        onChange={(test) => props.onPick(test ? codesOf(test) : '', test?.unit ?? '')}
      />
      {chosen && <p class="muted">{text.onlyLoinc}</p>}
    </>
  )
}
