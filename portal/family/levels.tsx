/** The highest level of an appointment, in plain words. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import type { FamilyView } from 'stele/family'
import type { Helper, HelperTerms } from 'stele/portal'
import { text } from '../text/helpers.ts'
import { Choice } from '../ui/form.tsx'

export type Level = HelperTerms['level']

const LEVELS: readonly Level[] = ['N', 'R', 'V']

export const appointmentAt = ({
  family,
  account,
}: Helper['posts'][number]): FamilyView['representatives'][number] | undefined =>
  family.representatives.find((each) => toHex(each.account) === toHex(account))

/** The levels that the person has at any hospital, lowest first. */
export const levelsHeld = ({ posts }: Helper): Level[] =>
  LEVELS.filter((level) => posts.some((post) => appointmentAt(post)?.level === level))

export function LevelChoice(props: {
  readonly value: Level
  readonly onChange: (level: Level) => void
}): JSX.Element {
  const options = LEVELS.map((value) => ({
    value,
    label: text.levels[value],
    hint: text.levelHints[value],
  }))
  return <Choice label={text.level} options={options} {...props} />
}
