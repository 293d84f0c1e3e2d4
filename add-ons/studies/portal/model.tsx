/** A fitted model: its counts, a forest plot and a table of its coefficients. */
import type { JSX } from 'preact'
import type { FittedModel, ModelEstimate, ModelTerm } from 'stele/portal'
import { text } from '../../../portal/text/studies.ts'
import { Table } from '../../../portal/ui/list.tsx'
import { Facts } from '../../../portal/ui/page.tsx'
import { forestAxis } from './forest.ts'
import { Warnings } from './warnings.tsx'

const words = text.model

const digits = (value: number): string => String(Number(value.toPrecision(4)))

const intervalText = (value: ModelEstimate | undefined): string =>
  value ? words.interval(digits(value.estimate), digits(value.low), digits(value.high)) : '–'

const termText = ({ name, reference }: ModelTerm): string =>
  reference === undefined ? name : words.against(name, reference)

export function Model({ model }: { readonly model: FittedModel }): JSX.Element {
  const { kind, outcome, patients, events, terms, warnings = [] } = model
  const isRatio = kind !== 'linear'
  return (
    <>
      <Facts
        items={[
          [words.outcome, outcome],
          [words.patients, patients],
          ...(events === undefined ? [] : [[words.events, events] as const]),
        ]}
      />
      <Warnings warnings={warnings} />
      <Forest {...model} />
      <Table
        label={words.table}
        columns={[...words.columns, ...(isRatio ? [words.effects[kind]] : [])]}
        rows={terms.map((term) => [
          termText(term),
          term.patients ?? patients,
          intervalText(term),
          digits(term.standardError),
          ...(isRatio ? [intervalText(term.ratio)] : []),
        ])}
      />
    </>
  )
}

/** Each bar has its numbers as text, so a screen reader can skip the drawing. */
function Forest({ kind, terms }: FittedModel): JSX.Element {
  const isRatio = kind !== 'linear'
  const covariates = terms.filter(({ column }) => column !== undefined)
  const { ticks, place } = forestAxis(covariates, isRatio)
  const x = (coefficient: number): string => `${place(coefficient)}%`
  return (
    <figure class="forest">
      {covariates.map((term) => (
        <div key={term.name} class="forest-row">
          <p>
            <strong>{termText(term)}</strong> {intervalText(isRatio ? term.ratio : term)}
          </p>
          <svg aria-hidden="true">
            <line class="forest-null" x1={x(0)} x2={x(0)} y1="0" y2="100%" />
            <line x1={x(term.low)} x2={x(term.high)} y1="50%" y2="50%" />
            <circle cx={x(term.estimate)} cy="50%" r="4" />
          </svg>
        </div>
      ))}
      <div class="forest-row" aria-hidden="true">
        <div class="forest-ticks">
          {ticks.map((tick, at) => (
            <span key={at}>{digits(tick)}</span>
          ))}
        </div>
      </div>
      <figcaption class="muted">
        {words.plot(words.effects[kind])} {isRatio && words.logAxis}
      </figcaption>
    </figure>
  )
}
