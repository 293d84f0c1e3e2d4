/** Forms and their fields. Each field has a visible label. */
import type { ComponentChildren, JSX } from 'preact'
import { useId } from 'preact/hooks'

export function Form(props: {
  readonly onSubmit: () => unknown
  readonly children: ComponentChildren
}): JSX.Element {
  const submit = (event: Event): void => {
    event.preventDefault()
    props.onSubmit()
  }
  return (
    <form class="stack" onSubmit={submit}>
      {props.children}
    </form>
  )
}

interface Labelled {
  readonly label: string
  readonly hint?: string | undefined
}

interface FieldProps extends Labelled {
  readonly value: string
  readonly onInput: (value: string) => void
  readonly type?: 'text' | 'search' | 'password' | 'date' | 'number' | 'multiline'
  /** The keyboard that a phone shows. */
  readonly inputMode?: 'email' | 'numeric' | 'decimal'
  readonly required?: boolean
  readonly maxLength?: number
  /** Default: off, so that the browser does not store what was typed. */
  readonly autocomplete?: 'off' | 'current-password' | 'new-password'
  readonly error?: string | undefined
}

export function Field(props: FieldProps): JSX.Element {
  const { label, hint, value, onInput, type = 'text', autocomplete = 'off', error } = props
  const id = useId()
  const shared = {
    id,
    value,
    autocomplete,
    required: props.required,
    maxLength: props.maxLength,
    inputMode: props.inputMode,
    // Some browsers send what they check to a server.
    spellcheck: false,
    'aria-describedby': `${id}-hint ${id}-error`,
    'aria-invalid': error !== undefined,
    onInput: (event: Event) => onInput((event.currentTarget as HTMLInputElement).value),
  }
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <p id={`${id}-hint`} class="muted">
        {hint}
      </p>
      {type === 'multiline' ? (
        <textarea {...shared} rows={3} />
      ) : (
        <input {...shared} type={type as 'text'} />
      )}
      <p id={`${id}-error`} class="field-error" role="alert">
        {error}
      </p>
    </div>
  )
}

export interface Option<T> extends Labelled {
  readonly value: T
}

interface ChoiceProps<T> extends Labelled {
  readonly options: readonly Option<T>[]
  readonly value: T | undefined
  readonly onChange: (value: T) => void
}

export function Select<T>({ label, options, value, onChange }: ChoiceProps<T>): JSX.Element {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        onChange={(event) => onChange(options[event.currentTarget.selectedIndex]!.value)}
      >
        {options.map((option, at) => (
          <option key={at} selected={option.value === value}>
            {option.label}
          </option>
        ))}
      </select>
    </div>
  )
}

/** Radio buttons. */
export function Choice<T>({ label, hint, options, value, onChange }: ChoiceProps<T>): JSX.Element {
  const name = useId()
  return (
    <Group label={label} hint={hint}>
      {options.map((option, at) => (
        <label class="option" key={at}>
          <input
            type="radio"
            name={name}
            checked={option.value === value}
            onChange={() => onChange(option.value)}
          />
          <OptionText {...option} />
        </label>
      ))}
    </Group>
  )
}

export function Check(
  props: Labelled & { readonly checked: boolean; readonly onChange: (checked: boolean) => void },
): JSX.Element {
  return (
    <label class="option">
      <input
        type="checkbox"
        checked={props.checked}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      <OptionText {...props} />
    </label>
  )
}

export function Group(props: Labelled & { readonly children: ComponentChildren }): JSX.Element {
  return (
    <fieldset class="field">
      <legend>{props.label}</legend>
      <p class="muted">{props.hint}</p>
      {props.children}
    </fieldset>
  )
}

export function FileField(
  props: Labelled & {
    readonly onChange: (files: File[]) => void
    readonly multiple?: boolean
    /** Empties the field after each choice, so that the same file can be chosen again. */
    readonly clears?: boolean
  },
): JSX.Element {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{props.label}</label>
      <p id={`${id}-hint`} class="muted">
        {props.hint}
      </p>
      <input
        id={id}
        type="file"
        multiple={props.multiple}
        aria-describedby={`${id}-hint`}
        onChange={({ currentTarget: input }) => {
          props.onChange([...(input.files ?? [])])
          if (props.clears) input.value = ''
        }}
      />
    </div>
  )
}

function OptionText({ label, hint }: Labelled): JSX.Element {
  return (
    <span class="row-text">
      <span>{label}</span>
      {hint && <span class="muted">{hint}</span>}
    </span>
  )
}
