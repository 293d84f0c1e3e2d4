/** The part of the form that defines the main model and its sensitivity analyses. */
import type { JSX } from 'preact'
import { text } from '../../../portal/text/staff/studies.ts'
import { text as terms } from '../../../portal/text/add-ons/study-terms.ts'
import { Check, Group, Select, type Option } from '../../../portal/ui/form.tsx'
import { Checks } from './checks.tsx'
import { fieldsOf, Items, type Edited } from './criterion-fields.tsx'
import {
  categoricalCovariates,
  chosenCovariates,
  emptyRule,
  emptySensitivity,
  listCategories,
  possibleCovariates,
  regressionKind,
} from './model-draft.ts'
import type {
  ModelColumn,
  ModelDraft,
  RegressionDraft,
  RuleDraft,
  SensitivityDraft,
} from './model-draft.ts'

const words = text.modelForm

interface Columns {
  readonly columns: readonly ModelColumn[]
}

const asOptions = (values: readonly string[]): Option<string>[] =>
  values.map((value) => ({ value, label: value }))

/** A column that was removed stays in the list while it is chosen, and the gateway refuses it. */
function ColumnSelect(
  props: Edited<string> & {
    readonly label: string
    readonly none: string
    readonly options: readonly Option<string>[]
  },
): JSX.Element {
  const options = [{ value: '', label: props.none }, ...props.options]
  const removed = options.some(({ value }) => value === props.value) ? [] : [props.value]
  return <Select {...props} options={[...options, ...asOptions(removed)]} />
}

export function ModelFields({
  value: model,
  onChange,
  columns,
}: Edited<ModelDraft> & Columns): JSX.Element {
  const set = (change: Partial<ModelDraft>): void => onChange({ ...model, ...change })
  return (
    <>
      <Group label={terms.model} hint={words.hint}>
        <RegressionFields columns={columns} model={model} set={set} />
        {categoricalCovariates(columns, model).map((name) => (
          <Select
            key={name}
            label={words.reference(name)}
            options={[
              { value: '', label: words.usual },
              ...asOptions(listCategories(columns, name)),
            ]}
            value={model.references.get(name) ?? ''}
            onChange={(value) => set({ references: new Map(model.references).set(name, value) })}
          />
        ))}
      </Group>
      <Group label={words.sensitivity.title} hint={words.sensitivity.hint}>
        <Items
          value={model.sensitivity}
          onChange={(sensitivity) => set({ sensitivity })}
          prefix={`${words.sensitivity.one} `}
          add={words.sensitivity.add}
          empty={emptySensitivity}
        >
          {(item, label) => (
            <SensitivityFields {...item} columns={columns} model={model} label={label} />
          )}
        </Items>
      </Group>
    </>
  )
}

/** The fields of a sensitivity analysis, or without one those of the main model. */
function RegressionFields(
  props: Columns & {
    readonly model: ModelDraft
    readonly analysis?: SensitivityDraft
    readonly set: (change: Partial<RegressionDraft>) => void
  },
): JSX.Element {
  const { columns, model, analysis, set } = props
  const outcome = analysis?.outcome || model.outcome
  const outcomes = columns.flatMap(({ name }) => {
    const kind = regressionKind(columns, name)
    return kind ? [{ value: name, label: `${name} (${terms.models[kind]})` }] : []
  })
  const mainHasIntercepts =
    model.siteIntercepts === true && regressionKind(columns, model.outcome) !== 'cox'
  return (
    <>
      <ColumnSelect
        label={words.outcome}
        none={analysis ? words.sameOutcome : words.noColumn}
        options={outcomes}
        value={(analysis ?? model).outcome}
        onChange={(chosen) => set({ outcome: chosen })}
      />
      {outcome !== '' && (
        <Checks
          label={words.covariates}
          options={asOptions(possibleCovariates(columns, outcome))}
          values={chosenCovariates(columns, model, analysis)}
          onChange={(covariates) => set({ covariates })}
        />
      )}
      {regressionKind(columns, outcome) !== 'cox' && (
        <Check
          label={words.siteIntercepts}
          checked={analysis?.siteIntercepts ?? mainHasIntercepts}
          onChange={(siteIntercepts) => set({ siteIntercepts })}
        />
      )}
    </>
  )
}

function SensitivityFields(
  props: Edited<SensitivityDraft> &
    Columns & { readonly model: ModelDraft; readonly label: string },
): JSX.Element {
  const { value, onChange, columns, model, label } = props
  const { input } = fieldsOf(props)
  const set = (change: Partial<SensitivityDraft>): void => onChange({ ...value, ...change })
  return (
    <>
      {input('name', { hint: words.nameHint, required: true, maxLength: 48 })}
      <Items
        value={value.where}
        onChange={(where) => set({ where })}
        prefix={`${label}, ${words.rule} `}
        add={words.addRule}
        addLabel={`${words.addRule}: ${label}`}
        empty={emptyRule}
      >
        {(rule) => <RuleFields {...rule} columns={columns} />}
      </Items>
      <RegressionFields columns={columns} model={model} analysis={value} set={set} />
    </>
  )
}

function RuleFields(props: Edited<RuleDraft> & Columns): JSX.Element {
  const { value, onChange, columns } = props
  const { input } = fieldsOf(props)
  const categories = listCategories(columns, value.column)
  return (
    <>
      <ColumnSelect
        label={words.ruleColumn}
        none={words.noColumn}
        options={asOptions(possibleCovariates(columns, ''))}
        value={value.column}
        onChange={(column) => onChange({ ...emptyRule(), column })}
      />
      {categories.length > 0 ? (
        <Checks
          label={words.ruleValues}
          options={asOptions(categories)}
          values={value.values}
          onChange={(values) => onChange({ ...value, values })}
        />
      ) : (
        <div class="study-fields">
          {input('min')}
          {input('max')}
        </div>
      )}
    </>
  )
}
