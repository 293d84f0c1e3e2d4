/** A group of check boxes that edits a list. */
import type { JSX } from 'preact'
import { Check, Group, type Option } from '../../../portal/ui/form.tsx'

export function Checks<T>(props: {
  readonly label: string
  readonly options: readonly Option<T>[]
  readonly values: readonly T[]
  readonly onChange: (values: T[]) => void
}): JSX.Element {
  const { label, options, values, onChange } = props
  return (
    <Group label={label}>
      <div class="study-fields">
        {options.map(({ value, label: name }) => (
          <Check
            key={name}
            label={name}
            checked={values.includes(value)}
            onChange={(isOn) =>
              onChange(isOn ? [...values, value] : values.filter((each) => each !== value))
            }
          />
        ))}
      </div>
    </Group>
  )
}
