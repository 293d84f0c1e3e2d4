/** The inputs of a case report form: one for each field, and one to add a field. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { TRIAL_FORM_NAME, type TrialField } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/trial-site.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { Choice, Field } from '../../../portal/ui/form.tsx'
import { isNumeric, rangeOf } from './draft.ts'

const VALUE_LENGTH_MAX = 10_000

export function ValueInput(props: {
  readonly field: TrialField
  readonly value: string
  /** The stored value, in a correction. */
  readonly stored: string | undefined
  readonly error: string | undefined
  readonly onInput: (value: string) => void
}): JSX.Element {
  const { field, value, stored, error, onInput } = props
  const label = field.unit === undefined ? field.label : `${field.label} (${field.unit})`
  const hint = [
    field.optional && text.optional,
    field.type === 'integer' && text.whole,
    rangeOf(field),
    stored !== undefined && stored !== value && (stored === '' ? text.wasEmpty : text.was(stored)),
  ]
    .filter(Boolean)
    .join(' ')
  if (field.choices !== undefined) {
    const choices = new Set([...field.choices, ...(stored ? [stored] : [])])
    const options = [...choices].map((choice) => ({ value: choice, label: choice }))
    if (field.optional) options.push({ value: '', label: text.noAnswer })
    return (
      <div>
        <Choice label={label} hint={hint} options={options} value={value} onChange={onInput} />
        <p class="field-error" role="alert">
          {error}
        </p>
      </div>
    )
  }
  // A phone's keyboard for numbers has no minus sign.
  const hasKeypad = isNumeric(field) && Number(field.min ?? -1) >= 0
  return (
    <Field
      {...{ label, hint, value, error, onInput }}
      {...(hasKeypad && { inputMode: field.type === 'integer' ? 'numeric' : 'decimal' })}
      type={stored?.includes('\n') ? 'multiline' : 'text'}
      maxLength={VALUE_LENGTH_MAX}
    />
  )
}

/** For a form that the protocol does not define. */
export function AddField(props: {
  readonly taken: readonly string[]
  readonly add: (name: string) => void
}): JSX.Element {
  const [name, setName] = useState('')
  const [error, setError] = useState<string>()
  const add = (): void => {
    if (!TRIAL_FORM_NAME.test(name.trim())) return setError(text.faults.name)
    if (props.taken.includes(name.trim())) return setError(text.faults.fieldTaken)
    props.add(name.trim())
    setName('')
    setError(undefined)
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter') return
    event.preventDefault()
    add()
  }
  return (
    <div class="stack tight" onKeyDown={onKeyDown}>
      <Field
        label={text.fieldName}
        hint={text.fieldNameHint}
        value={name}
        error={error}
        onInput={setName}
      />
      <div class="actions">
        <Button onClick={add}>{text.addField}</Button>
      </div>
    </div>
  )
}
