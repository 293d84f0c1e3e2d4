/** Studies in words, for the terminal. */
import { siteList } from '../client/site-names.ts'
import type {
  SiteNames,
  Study,
  StudyCodeSet,
  StudyStatus,
  StudyWait,
} from '../client/study-types.ts'
import { stepsOf } from '../datasets/criteria.ts'
import { columnText, stepText } from '../datasets/words.ts'
import { table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'
import { analysisRows, modelText } from './model-text.ts'

const membersText = ({ codes, except = [] }: StudyCodeSet): string =>
  codesText(codes) + (except.length > 0 ? `; except ${codesText(except)}` : '')

function codesText(codes: readonly string[]): string {
  const bySystem = Map.groupBy(codes, (code) => code.slice(0, code.indexOf('|')))
  const lists = [...bySystem].map(
    ([system, own]) => `${system} ${own.map((code) => code.slice(system.length + 1)).join(' ')}`,
  )
  return `${codes.length} ${codes.length === 1 ? 'code' : 'codes'}: ${lists.join('; ')}`
}

/** Without `siteNames`, as for a file that no gateway has seen, the sites go by their numbers. */
export function studyText(study: Study, siteNames?: SiteNames): string {
  const { cohort, privacy, series } = study
  const conditions = stepsOf(study)
    .filter((step) => step !== 'cohort.age' || (cohort.ageMin ?? cohort.ageMax) !== undefined)
    .map((step) => stepText(study, step))
  const protection =
    series === undefined
      ? `k = ${privacy.k}${privacy.l ? `, l = ${privacy.l}` : ''}, site floor ${privacy.siteFloor}, ${privacy.overlaps} overlaps`
      : `weekly from ${series.start}, epsilon ${series.epsilon} of ${series.budget}, counts below ${privacy.k} hidden`
  return table([
    ['title', study.title],
    ['description', study.description.trim().replaceAll('\n', ' ')],
    ['purpose', study.purpose === 'HRESCH' ? 'research' : 'public health'],
    ['sites', siteNames ? siteList(siteNames, study.sites) : study.sites.join(', ')],
    ['cohort', ['consenting patients', ...conditions].join(', ')],
    ...study.columns.map((column) => [`column ${column.name}`, columnText(column, study)]),
    ...(study.codeSets ?? []).map((each) => [`code set ${each.name}`, membersText(each)]),
    ...analysisRows(study),
    ['privacy', `${protection}, records up to level ${privacy.confidentiality}`],
    ...(study.reward ? [['reward', `${study.reward.coins} coins for each table`]] : []),
  ])
}

const WAITS: Readonly<Record<StudyWait['reason'], string>> = {
  approval: 'its steward has not decided',
  work: 'working',
  unreachable: 'not answering',
}

export const progressText = ({ message, waitingFor }: StudyStatus): string =>
  [message, ...waitingFor.map(({ name, reason }) => `  ${name}: ${WAITS[reason]}`)].join('\n')

export function statusText(status: StudyStatus): string {
  const { id, study, state, tables, series, models = [] } = status
  const weeks = series?.weeks.length ?? 0
  return [
    `${study.name} (${id.slice(0, 8)}): ${state}`,
    progressText(status),
    ...tables.map(
      ({ number, timeMs, rows, classes, smallestClass }) =>
        `table ${number}, ${dayText(timeMs)}: ${rows} rows in ${classes} groups of at least ${smallestClass}`,
    ),
    ...models.map((model) => modelText(study, model, status.siteNames)),
    ...(series
      ? [
          `weeks counted: ${weeks}; margin ±${series.margin}; epsilon ${series.epsilonSpent} of ${study.series!.budget} spent`,
        ]
      : []),
    ...(tables.length + models.length + weeks > 0
      ? [`next    stele study fetch ${study.name}`]
      : []),
  ].join('\n')
}
