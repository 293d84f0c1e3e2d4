/** The parts of the form that define a table's cohort and its further columns. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { codeFaults, readCodeSet, type StudyCodeSet } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Check, Field, FileField, Group } from '../../../portal/ui/form.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { emptyColumn, emptyCriterion, isGroup } from './criterion-draft.ts'
import type { ColumnDraft, CriterionDraft } from './criterion-draft.ts'
import {
  CodeFields,
  CriterionFields,
  fieldsOf,
  Items,
  Remove,
  WindowFields,
} from './criterion-fields.tsx'
import type { Edited, Offered } from './criterion-fields.tsx'
import { codeSetName, type StudyDraft } from './draft.ts'
import { explained } from './gateway.ts'
import { Members } from './terms.tsx'
import { Warnings } from './warnings.tsx'

const words = text.builder
const CODE_SET_BYTES_MAX = 20_000_000

export interface Editing {
  readonly draft: StudyDraft
  readonly set: (change: Partial<StudyDraft>) => void
}

const allCodeSets = ({ codeSets, imported }: StudyDraft): StudyCodeSet[] => [
  ...codeSets,
  ...(imported?.codeSets ?? []),
]

const offeredBy = (draft: StudyDraft): Offered => ({
  codeSets: allCodeSets(draft).map(({ name }) => name),
  hasIndex: (draft.index ?? draft.imported?.cohort.index) !== undefined,
})

export function CohortBuilder({ draft, set }: Editing): JSX.Element {
  const offered = offeredBy(draft)
  return (
    <>
      <CodeSets draft={draft} set={set} />
      {!draft.imported?.cohort.index && (
        <Group label={words.index}>
          <Check
            label={words.hasIndex}
            hint={words.indexHint}
            checked={offered.hasIndex}
            onChange={(isOn) => set({ index: isOn ? emptyCriterion() : undefined })}
          />
          {draft.index && (
            <IndexFields
              value={draft.index}
              onChange={(index) => set({ index })}
              offered={offered}
            />
          )}
        </Group>
      )}
      {(['has', 'lacks'] as const).map((list) => (
        <Group key={list} label={words[list].title}>
          <Items
            value={draft[list]}
            onChange={(criteria) => set({ [list]: criteria })}
            prefix={`${words[list].one} `}
            add={words[list].add}
            empty={emptyCriterion}
          >
            {(item, label) => <CriterionFields {...item} offered={offered} label={label} />}
          </Items>
        </Group>
      ))}
    </>
  )
}

function CodeSets({ draft, set }: Editing): JSX.Element {
  const { codeSets } = draft
  const [system, setSystem] = useState('')
  const change = useChange('read')
  const add = async (file: File): Promise<void> => {
    if (file.size > CODE_SET_BYTES_MAX) throw new UserError(words.setTooLarge)
    const codes = await file
      .text()
      .then((content) => readCodeSet(content, system.trim() || undefined))
      .catch(explained)
    set({ codeSets: [...codeSets, { name: codeSetName(file.name, allCodeSets(draft)), codes }] })
  }
  return (
    <Group label={words.sets} hint={words.setsHint}>
      {codeSets.map((each, at) => (
        <div key={each.name} class="study-item stack tight">
          <CodeSet {...each} />
          <Remove what={each.name} onClick={() => set({ codeSets: codeSets.toSpliced(at, 1) })} />
        </div>
      ))}
      <Field label={words.system} hint={words.systemHint} value={system} onInput={setSystem} />
      <FileField
        clears
        label={words.setFile}
        hint={words.setFileHint}
        onChange={([file]) => file && change.run(() => add(file))}
      />
      <ChangeStatus change={change} pending={words.reading} />
    </Group>
  )
}

function CodeSet({ name, codes }: StudyCodeSet): JSX.Element {
  const warnings = useMemo(() => codeFaults(codes), [codes])
  return (
    <>
      <Members name={name} codes={codes} />
      <Warnings warnings={warnings} />
    </>
  )
}

function IndexFields(props: Edited<CriterionDraft> & { readonly offered: Offered }): JSX.Element {
  const { select } = fieldsOf(props)
  return (
    <div class="study-item stack tight">
      <div class="study-fields">
        {select('event', words.events)}
        {select('pick', words.picks)}
      </div>
      <CodeFields {...props} />
    </div>
  )
}

export function ColumnBuilder({ draft, set }: Editing): JSX.Element {
  return (
    <Group label={words.columns.title}>
      <Items
        value={draft.moreColumns}
        onChange={(moreColumns) => set({ moreColumns })}
        prefix={`${words.columns.one} `}
        add={words.columns.add}
        empty={emptyColumn}
      >
        {(item, label) => <ColumnFields {...item} offered={offeredBy(draft)} label={label} />}
      </Items>
    </Group>
  )
}

function ColumnFields(
  props: Edited<ColumnDraft> & { readonly offered: Offered; readonly label: string },
): JSX.Element {
  const { value, offered, label } = props
  // Only a column of yes or no takes a group.
  const onChange = (next: ColumnDraft): void =>
    props.onChange(
      next.kind !== 'presence' && isGroup(next.event) ? { ...next, event: 'diagnosis' } : next,
    )
  const { input, select } = fieldsOf({ value, onChange })
  const criterion = {
    value: value.kind === 'measurement' ? { ...value, event: 'result' as const } : value,
    onChange: (next: CriterionDraft) => onChange({ ...value, ...next }),
    offered,
  }
  return (
    <>
      <div class="study-fields">
        {input('name', { hint: words.nameHint, required: true, maxLength: 40 })}
        {select('kind', words.kinds)}
      </div>
      {value.kind === 'presence' && <CriterionFields {...criterion} label={label} />}
      {value.kind === 'measurement' && (
        <>
          {select('pick', words.picks)}
          <CodeFields {...criterion} />
          <WindowFields {...criterion} />
          <div class="study-fields">
            {input('unit')}
            {input('min')}
            {input('max')}
            {input('step')}
          </div>
        </>
      )}
      {value.kind === 'days' && (
        <>
          {!offered.hasIndex && <Warnings warnings={[words.needsIndex]} />}
          {select('event', words.events)}
          <CodeFields {...criterion} />
          <WindowFields {...criterion} />
          <p class="muted">{words.followUp}</p>
          <div class="study-fields">
            {input('step', { label: words.stepDays })}
            {select('censor', words.censors)}
          </div>
        </>
      )}
    </>
  )
}
