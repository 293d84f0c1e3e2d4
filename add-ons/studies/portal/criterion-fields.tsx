/** The fields of one criterion, and lists of criteria. */
import type { ComponentChildren, JSX } from 'preact'
import { codeFaults } from 'stele/portal'
import { TestPicker } from '../../../portal/chart/test-picker.tsx'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { Field, Group, Select, type Option } from '../../../portal/ui/form.tsx'
import { emptyCriterion, isGroup, typedCodes, type CriterionDraft } from './criterion-draft.ts'
import { DrugPicker } from './drug-picker.tsx'
import { Warnings } from './warnings.tsx'

const words = text.builder
const GROUPS_DEEP_MAX = 3

/** What the rest of the form offers to a criterion. */
export interface Offered {
  readonly codeSets: readonly string[]
  readonly hasIndex: boolean
}

export interface Edited<T> {
  readonly value: T
  readonly onChange: (value: T) => void
}

type TextKey<T> = { [K in keyof T]: T[K] extends string ? K : never }[keyof T] & keyof typeof words

/** Makes the labelled fields of a draft. */
export function fieldsOf<T>({ value, onChange }: Edited<T>) {
  return {
    input: (name: TextKey<T>, more: Partial<Parameters<typeof Field>[0]> = {}): JSX.Element => (
      <Field
        label={words[name] as string}
        value={value[name] as string}
        onInput={(typed) => onChange({ ...value, [name]: typed })}
        {...more}
      />
    ),
    select: (name: TextKey<T>, labels: object, label = words[name] as string): JSX.Element => (
      <Select
        label={label}
        options={Object.entries(labels).map(([key, each]): Option<string> => ({
          value: key,
          label: each as string,
        }))}
        value={value[name] as string}
        onChange={(chosen) => onChange({ ...value, [name]: chosen })}
      />
    ),
  }
}

/** A numbered list of drafts, each of which can be removed. */
export function Items<T>(
  props: Edited<readonly T[]> & {
    /** Goes before an item's number. */
    readonly prefix: string
    readonly add: string
    readonly addLabel?: string
    readonly empty: () => T
    readonly children: (item: Edited<T>, label: string) => ComponentChildren
  },
): JSX.Element {
  const { value, onChange, prefix, add, addLabel = add, empty, children } = props
  return (
    <>
      {value.map((item, at) => {
        const label = `${prefix}${at + 1}`
        return (
          <div key={at} class="study-item">
            <Group label={label}>
              {children({ value: item, onChange: (next) => onChange(value.with(at, next)) }, label)}
              <Remove what={label} onClick={() => onChange(value.toSpliced(at, 1))} />
            </Group>
          </div>
        )
      })}
      <div class="actions">
        <Button label={addLabel} onClick={() => onChange([...value, empty()])}>
          {add}
        </Button>
      </div>
    </>
  )
}

export function Remove(props: {
  readonly what: string
  readonly onClick: () => void
}): JSX.Element {
  return (
    <div class="actions">
      <Button kind="quiet" label={words.removeOne(props.what)} onClick={props.onClick}>
        {words.remove}
      </Button>
    </div>
  )
}

type Props = Edited<CriterionDraft> & { readonly offered: Offered }

export function CodeFields(props: Props): JSX.Element {
  const { input, select } = fieldsOf(props)
  const { event, codes, codeSet } = props.value
  // A column of values also takes the test's usual unit.
  const pick = (picked: string, unit = ''): void =>
    props.onChange({ ...props.value, codes: picked, ...('unit' in props.value && { unit }) })
  // A set that was removed stays in the list while it is chosen, and the gateway refuses it.
  const names = [...props.offered.codeSets, codeSet].filter(Boolean)
  const sets = { '': words.noSet, ...Object.fromEntries(names.map((name) => [name, name])) }
  return (
    <>
      {event !== 'death' && (
        <>
          {names.length > 0 && select('codeSet', sets)}
          {event === 'result' && <TestPicker codes={codes} onPick={pick} />}
          {event === 'medicine' && <DrugPicker codes={codes} onPick={pick} />}
          {input('codes', {
            hint: words.codesHint,
            ...(names.length === 0 && { label: words.onlyCodes }),
          })}
          <Warnings warnings={codeFaults(typedCodes(codes).filter((code) => /\|./.test(code)))} />
        </>
      )}
      <div class="study-fields">
        {input('since', { type: 'date' })}
        {input('until', { type: 'date' })}
      </div>
    </>
  )
}

/** A window that was typed stays in sight without an index event, so that none is sent unseen. */
export function WindowFields(props: Props): JSX.Element | null {
  const { input, select } = fieldsOf(props)
  const { from, to, anchor } = props.value
  if (!props.offered.hasIndex && from === '' && to === '' && anchor === 'start') return null
  return (
    <>
      <p class="muted">{words.window}</p>
      <div class="study-fields">
        {input('from')}
        {input('to')}
        {select('anchor', words.anchors)}
      </div>
    </>
  )
}

export function CriterionFields(
  props: Props & { readonly label: string; readonly depth?: number },
): JSX.Element {
  const { value, onChange, offered, label, depth = 0 } = props
  const { input, select } = fieldsOf(props)
  const kinds = { ...words.events, ...(depth < GROUPS_DEEP_MAX && words.groups) }
  return (
    <>
      {select('event', kinds, words.eventOrGroup)}
      {isGroup(value.event) ? (
        <Items
          value={value.members}
          onChange={(members) => onChange({ ...value, members })}
          prefix={`${label}.`}
          add={words.addMember}
          addLabel={words.addTo(label)}
          empty={emptyCriterion}
        >
          {(member, name) => (
            <CriterionFields {...member} offered={offered} label={name} depth={depth + 1} />
          )}
        </Items>
      ) : (
        <>
          <CodeFields {...props} />
          <WindowFields {...props} />
          <div class="study-fields">
            {select('when', words.whens)}
            {input('atLeast')}
            {input('atMost')}
          </div>
        </>
      )}
    </>
  )
}
