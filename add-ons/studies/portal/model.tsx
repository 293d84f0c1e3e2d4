/** A fitted model and its sensitivity analyses: their patients, coefficients and forest plots. */
import { Fragment, type JSX } from 'preact'
import { describeFit } from 'stele/portal'
import type { FittedModel, ForestPlot, ModelFit, SiteNames, Study, TextTable } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Table } from '../../../portal/ui/list.tsx'
import { Note } from '../../../portal/ui/page.tsx'
import { analysisLine } from './sentences.ts'
import { Lines } from './terms.tsx'
import { Warnings } from './warnings.tsx'

const words = text.model

interface Source {
  readonly study: Study
  readonly siteNames: SiteNames | undefined
}

export function Model(props: Source & { readonly model: FittedModel }): JSX.Element {
  const { study, siteNames, model } = props
  const { warnings = [], sensitivity = [] } = model
  return (
    <>
      <Warnings warnings={warnings} />
      <h3 class="study-analysis">{words.main}</h3>
      <Lines lines={[analysisLine(study)]} />
      <Fit study={study} siteNames={siteNames} fit={model} />
      {sensitivity.map((result) => (
        <Fragment key={result.name}>
          <h3 class="study-analysis">{words.sensitivity(result.name)}</h3>
          <Lines lines={[analysisLine(study, result.name)]} />
          {'fit' in result ? (
            <Fit study={study} siteNames={siteNames} fit={result.fit} />
          ) : (
            <Note tone="danger">
              <p class="study-warning">{words.refused(result.refusal.message)}</p>
            </Note>
          )}
        </Fragment>
      ))}
      {model.flow && <p class="muted">{words.rounding}</p>}
    </>
  )
}

function Fit({ study, siteNames, fit }: Source & { readonly fit: ModelFit }): JSX.Element {
  const { patients, flow, missing, coefficients, forest } = describeFit(study, fit, siteNames)
  const steps: TextTable = { ...words.flow, rows: flow.map((step) => [step.label, step.patients]) }
  const tables = [steps, missing, patients].filter(({ rows }) => rows.length > 0)
  return (
    <>
      {tables.map((table) => (
        <div key={table.label} class="study-table study-counts">
          <Table {...table} />
        </div>
      ))}
      <Table {...coefficients} />
      <Forest {...forest} />
    </>
  )
}

/** Each bar has its numbers as text, so a screen reader can skip the drawing. */
function Forest({ caption, ticks, bars }: ForestPlot): JSX.Element {
  return (
    <figure class="forest">
      {bars.map(({ label, value, places }) => (
        <div key={label} class="forest-row">
          <p>
            <strong>{label}</strong> {value}
          </p>
          <svg aria-hidden="true">
            <line class="forest-null" x1="50%" x2="50%" y1="0" y2="100%" />
            <line x1={`${places.low}%`} x2={`${places.high}%`} y1="50%" y2="50%" />
            <circle cx={`${places.estimate}%`} cy="50%" r="4" />
          </svg>
        </div>
      ))}
      <div class="forest-row" aria-hidden="true">
        <div class="forest-ticks">
          {ticks.map((tick, at) => (
            <span key={at}>{tick}</span>
          ))}
        </div>
      </div>
      <figcaption class="muted">{caption}</figcaption>
    </figure>
  )
}
