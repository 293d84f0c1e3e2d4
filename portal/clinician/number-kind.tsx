/** Lets staff choose the kind of a patient's number by name. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/staff/clinician.ts'
import { Field, Select, type Option } from '../ui/form.tsx'
import { systemUri } from './parse-link.ts'

const OTHER = ''

/**
 * Offers `local` first, and then the national numbers. `kind` is the chosen option's value, or the
 * identifier system that was typed. A national number is never the default. With `known`, that
 * system is filled in.
 */
export function useNumberKind(
  local: readonly Option<string>[],
  known?: string,
): {
  readonly fields: JSX.Element
  readonly kind: string
} {
  const [chosen = local[0]?.value ?? OTHER, choose] = useState<string | undefined>(known && OTHER)
  const [typed, setTyped] = useState(known ?? '')
  const options = [
    ...local,
    ...Object.entries(text.systems).map(([value, label]) => ({ value, label })),
    { value: OTHER, label: text.otherSystem },
  ]
  const fields = (
    <>
      <Select<string> label={text.numberKind} options={options} value={chosen} onChange={choose} />
      {chosen === OTHER && (
        <Field
          label={text.system}
          hint={text.systemHint}
          value={typed}
          onInput={setTyped}
          required
        />
      )}
    </>
  )
  const typedSystem = systemUri(typed.trim())
  return { fields, kind: chosen === OTHER ? typedSystem : chosen }
}
