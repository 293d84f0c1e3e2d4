/** The report's flow chart and forest plot. Their labels are HTML, so that long names wrap. */
import { html, type Html } from '../../../../../datasets/anonymize/report/html.ts'
import type { FlowStep, ForestPlot } from '../../../client/describe-fit.ts'

export function flowChart(steps: readonly FlowStep[]): Html {
  if (steps.length === 0) return html``
  const boxes = steps.map(
    ({ label, patients, isExclusion }) =>
      html`<li class="${isExclusion ? 'exclusion' : 'stage'}">
        <p>${label} <b>${patients}</b></p>
      </li>`,
  )
  return html`<figure>
    <figcaption>Flow of patients</figcaption>
    <ol class="flow">
      ${boxes}
    </ol>
  </figure>`
}

const percent = (place: number): string => `${place.toFixed(2)}%`

export function forestPlot({ caption, ticks, bars }: ForestPlot): Html {
  const rows = bars.map(
    ({ label, value, places }) =>
      html`<div class="forest-row">
        <span>${label}</span>
        <svg aria-hidden="true">
          <line class="no-effect" x1="50%" x2="50%" y1="0" y2="100%" />
          <line x1="${percent(places.low)}" x2="${percent(places.high)}" y1="50%" y2="50%" />
          <circle cx="${percent(places.estimate)}" cy="50%" r="3" />
        </svg>
        <span>${value}</span>
      </div>`,
  )
  return html`<figure class="forest">
    <figcaption>${caption}</figcaption>
    ${rows}
    <div class="forest-row" aria-hidden="true">
      <div class="ticks">${ticks.map((tick) => html`<span>${tick}</span>`)}</div>
    </div>
  </figure>`
}
