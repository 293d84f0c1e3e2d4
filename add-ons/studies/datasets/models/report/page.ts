/** A fitted model as one page to print or save. It has no script, and loads nothing. */
import { dataTable, html, Html } from '../../../../../datasets/anonymize/report/html.ts'
import { REPORT_STYLE } from '../../../../../datasets/anonymize/report/style.ts'
import { utf8Bytes } from '../../../../../primitives/bytes.ts'
import { describeFit, type TextTable } from '../../../client/describe-fit.ts'
import type { FittedModel, ModelFit } from '../../../client/model-types.ts'
import type { StudyFile, StudyStatus } from '../../../client/study-types.ts'
import { listAnalyses, type Analysis } from '../analyses.ts'
import { analysisWords } from '../words.ts'
import { flowChart, forestPlot } from './figures.ts'
import { methodParagraphs } from './method.ts'
import { MODEL_STYLE } from './style.ts'

export function modelReport(status: StudyStatus, model: FittedModel): StudyFile {
  const { id, study, siteNames } = status
  const day = new Date(model.timeMs).toISOString().slice(0, 10)
  const style = new Html(`<style>${REPORT_STYLE}${MODEL_STYLE}</style>`)
  const page = html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta
          http-equiv="Content-Security-Policy"
          content="default-src 'none'; style-src 'unsafe-inline'"
        />
        <title>${study.title}, model ${model.number}</title>
        ${style}
      </head>
      <body>
        <header>
          <h1>${study.title}</h1>
          <p class="quiet">
            Study ${study.name} (${id.slice(0, 8)}), model ${model.number}, ${day}
          </p>
          <p>${study.description}</p>
        </header>
        <main>
          ${warningSection(model)}
          ${listAnalyses(study).map((analysis) => analysisSection(status, analysis, model))}
          <section>
            <h2>Method</h2>
            ${methodParagraphs(study, model, siteNames).map((text) => html`<p>${text}</p>`)}
          </section>
        </main>
      </body>
    </html>`
  return { name: `${study.name}-${model.number}.report.html`, bytes: utf8Bytes(page.text) }
}

function warningSection({ warnings = [] }: FittedModel): Html {
  if (warnings.length === 0) return html``
  return html`<section>
    <h2 class="bad">Check before you use these results</h2>
    <ul>
      ${warnings.map((text) => html`<li>${text}</li>`)}
    </ul>
  </section>`
}

function analysisSection(status: StudyStatus, analysis: Analysis, model: FittedModel): Html {
  const { name } = analysis
  const title = name === undefined ? 'Main model' : `Sensitivity analysis: ${name}`
  const heading = html`<h2>${title}</h2>
    <p>A ${analysisWords(status.study, analysis)}.</p>`
  if (name === undefined) return fitSection(title, heading, status, model)
  const result = model.sensitivity!.find((each) => each.name === name)!
  if ('fit' in result) return fitSection(title, heading, status, result.fit)
  const { message, code } = result.refusal
  return html`<section class="opening">
    ${heading}
    <p><span class="bad">Refused:</span> ${message} (${code})</p>
  </section>`
}

const table = ({ label, columns, rows }: TextTable): Html =>
  rows.length > 0 ? dataTable(label, columns, rows) : html``

function fitSection(
  title: string,
  heading: Html,
  { study, siteNames }: StudyStatus,
  fit: ModelFit,
): Html {
  const { patients, flow, missing, coefficients, forest } = describeFit(study, fit, siteNames)
  // In print, a plot can fall on the next page, so its caption names its analysis.
  const plot = forestPlot({ ...forest, caption: `${title}. ${forest.caption}` })
  return html`<section>
    <div class="opening">
      ${heading}
      <div class="patients">
        ${flowChart(flow)}
        <div>${table(patients)}${table(missing)}</div>
      </div>
    </div>
    ${table(coefficients)}${plot}
  </section>`
}
