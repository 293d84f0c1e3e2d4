/** The steps that ask what to share, why and for how long. */
import type { JSX } from 'preact'
import { SHARING_TOPICS, type SharingChoices, type SharingPurpose } from 'stele/portal'
import { periodName, text } from '../text/sharing-steps.ts'
import { text as sharing } from '../text/sharing.ts'
import { Check, Choice, Group } from '../ui/form.tsx'
import { KINDS, kindsIn, typesOf } from './kinds.ts'
import { consentDay } from './names.ts'
import { lastDayAfter, PERIOD_DAYS } from './periods.ts'
import { useSession } from '../app/session.ts'

interface Props {
  readonly choices: Omit<SharingChoices, 'grantee'>
  readonly onChange: (changes: Partial<SharingChoices>) => void
}

export const capital = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1)

/** Keeps the order of `all`. */
export function toggled<T>(all: readonly T[], chosen: readonly T[], item: T, isOn: boolean): T[] {
  return all.filter((each) => (each === item ? isOn : chosen.includes(each)))
}

export const What = (props: Props): JSX.Element => (
  <>
    <Kinds {...props} />
    <Topics {...props} />
  </>
)

export function Kinds({ choices: { types }, onChange }: Props): JSX.Element {
  const kinds = kindsIn(types ?? [])
  return (
    <>
      <Choice
        label={text.records}
        value={types === undefined}
        options={[
          { value: true, label: text.everything, hint: text.everythingHint },
          { value: false, label: text.some },
        ]}
        onChange={(isAll) => onChange({ types: isAll ? undefined : [] })}
      />
      {types !== undefined && (
        <Group label={text.kinds}>
          {KINDS.map((kind) => (
            <Check
              key={kind}
              label={capital(sharing.kinds[kind])}
              checked={kinds.includes(kind)}
              onChange={(isOn) => onChange({ types: typesOf(toggled(KINDS, kinds, kind, isOn)) })}
            />
          ))}
        </Group>
      )}
    </>
  )
}

export function Topics({ choices: { topics, withUnsorted }, onChange }: Props): JSX.Element {
  if (useSession().ward?.level === 'N') return <p class="muted">{text.topicsHint}</p>
  return (
    <Group label={text.topics} hint={text.topicsHint}>
      {SHARING_TOPICS.map((topic) => (
        <Check
          key={topic}
          label={capital(sharing.topics[topic])}
          checked={topics.includes(topic)}
          onChange={(isOn) => onChange({ topics: toggled(SHARING_TOPICS, topics, topic, isOn) })}
        />
      ))}
      <Check
        label={text.unsorted}
        hint={text.unsortedHint}
        checked={withUnsorted}
        onChange={(isOn) => onChange({ withUnsorted: isOn })}
      />
    </Group>
  )
}

export function Why(props: Props & { readonly purposes: readonly SharingPurpose[] }): JSX.Element {
  const { choices, onChange, purposes } = props
  const options = purposes.map((value) => {
    const [label, hint] = text.purposes[value]
    return { value, label, hint }
  })
  return (
    <Choice
      label={text.reason}
      options={options}
      value={choices.purpose}
      onChange={(purpose) => onChange({ purpose })}
    />
  )
}

export function HowLong(
  props: Props & {
    readonly nowMs: number
    /** The last day of the consent that is being changed. */
    readonly before: string | undefined
    readonly askedDays: number | undefined
  },
): JSX.Element {
  const { choices, onChange, nowMs, before, askedDays } = props
  const periods = [...new Set([...PERIOD_DAYS, ...(askedDays ? [askedDays] : [])])]
    .sort((a, b) => a - b)
    .map((days) => ({ value: lastDayAfter(days, nowMs), label: periodName(days) }))
  const isListed = before === undefined || periods.some(({ value }) => value === before)
  const options = isListed ? periods : [{ value: before, label: text.keep }, ...periods]
  return (
    <Choice
      label={text.ends}
      options={options.map((each) => ({ ...each, hint: text.until(consentDay(each.value)) }))}
      value={choices.until}
      onChange={(until) => onChange({ until })}
    />
  )
}
