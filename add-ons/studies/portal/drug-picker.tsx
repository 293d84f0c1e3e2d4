/** Lets a researcher choose an ingredient by name. */
import type { JSX } from 'preact'
import { drugIndex, drugNames, INGREDIENT_SYSTEM, ingredientCode } from 'stele/summary'
import { text } from '../../../portal/text/staff/studies.ts'
import { Select } from '../../../portal/ui/form.tsx'

const NAMES_MAX = 3

export function DrugPicker(props: {
  /** The content of the field that a choice fills. */
  readonly codes: string
  readonly onPick: (codes: string) => void
}): JSX.Element {
  const words = text.builder
  const options = [...drugIndex().ingredients.keys()].sort().map((name) => ({
    value: `${INGREDIENT_SYSTEM}|${ingredientCode(name)}`,
    label: drugNames(name).slice(0, NAMES_MAX).join(', '),
  }))
  return (
    <>
      <Select
        label={words.drug}
        options={[{ value: '', label: words.noSet }, ...options]}
        value={props.codes}
        onChange={props.onPick}
      />
      {props.codes.includes(INGREDIENT_SYSTEM) && <p class="muted">{words.drugHint}</p>}
    </>
  )
}
