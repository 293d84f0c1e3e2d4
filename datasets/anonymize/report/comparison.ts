// The report's sections that compare a release with its original, or describe it without one.
import { prepare } from '../../../contracts/anonymization/kernel/index.ts'
import type {
  DatasetDefinition,
  Release,
  Table,
} from '../../../contracts/anonymization/kernel/index.ts'
import { comparedDistributions, releasedDistributions } from './distributions.ts'
import type { Distribution } from './distributions.ts'
import { dataTable, html } from './html.ts'
import type { Html } from './html.ts'
import { riskAfter, riskBefore } from './risk.ts'
import type { RiskProfile } from './risk.ts'

export interface Comparison {
  /** Absent without the original. */
  readonly riskBefore?: RiskProfile
  readonly riskAfter: RiskProfile
  readonly distributions: readonly Distribution[]
}

export function compareWithOriginal(
  release: Release,
  definition: DatasetDefinition,
  original?: Table,
  people?: Int32Array,
): Comparison {
  const { k } = definition.policy
  const after = riskAfter(release, k, people)
  if (original === undefined)
    return { riskAfter: after, distributions: releasedDistributions(release) }
  const prepared = prepare(original, definition)
  return {
    riskBefore: riskBefore(prepared, k),
    riskAfter: after,
    distributions: comparedDistributions(prepared, release),
  }
}

const percent = (share: string): string => `${(Number(share) * 100).toFixed(1)} %`

const MEASURES = [
  ['highest', 'highest risk of one person'],
  ['average', 'average risk'],
  ['unique', 'rows that are unique'],
  ['belowK', 'rows in a class smaller than k'],
] as const

export function driverSection({ riskBefore: before, riskAfter: after }: Comparison): Html {
  const profiles = before === undefined ? [after] : [before, after]
  const head = before === undefined ? ['release'] : ['before', 'after']
  const measures = MEASURES.map(([key, label]) => [label, ...profiles.map((p) => percent(p[key]))])
  const without = profiles.map(
    ({ drivers }) => new Map(drivers.map((each) => [each.column, percent(each.averageWithout)])),
  )
  const drivers = profiles[0]!.drivers.map(({ column }) => [
    column,
    ...without.map((shares) => shares.get(column)!),
  ])
  return html`<section>
    ${
      before === undefined
        ? []
        : html`<h2>Risk before and after</h2>
            ${dataTable('Counts from the original are rounded up to multiples of k', ['measure', ...head], measures)}`
    }
    <h2>Columns that drive the risk</h2>
    <p>Leaving out the first column would lower the risk most.</p>
    ${dataTable('Average risk without each column', ['left out', ...head], [['none', ...profiles.map(({ average }) => percent(average))], ...drivers])}
  </section>`
}

export function distributionSection({ riskBefore: before, distributions }: Comparison): Html {
  const method =
    before === undefined
      ? 'The most frequent cells of each quasi-identifier.'
      : 'Each line covers at least k original rows, and their count is rounded to a multiple of k. The figure after is an estimate: it spreads each class evenly over the values that it covers.'
  return html`<section>
    <h2>Distributions${before === undefined ? '' : ' before and after'}</h2>
    <p>${method} Other columns are published unchanged.</p>
    ${distributions.map(distributionTable)}
  </section>`
}

function distributionTable({ column, bins }: Distribution): Html {
  const head = bins[0]?.before === undefined ? ['release'] : ['before', 'after']
  const most = Math.max(...bins.flatMap(({ before = '0', after }) => [before, after].map(Number)))
  const cell = (share: string | undefined, series: number): Html[] =>
    share === undefined
      ? []
      : [
          html`<td class="share">
            <span>${percent(share)}</span
            ><i
              class="fill${series}"
              style="width:${((Number(share) / most) * 60).toFixed(1)}%"
            ></i>
          </td>`,
        ]
  const rows = bins.map(
    ({ label, before, after }) =>
      html`<tr>
        <th scope="row">${label}</th>
        ${cell(before, 0)}${cell(after, 1)}
      </tr>`,
  )
  return html`<table class="shares">
    <caption>
      ${column}
    </caption>
    <thead>
      <tr>
        ${['value', ...head].map((text) => html`<th scope="col">${text}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows}
    </tbody>
  </table>`
}
