/** Studies in words, for the terminal. */
import type {
  Study,
  StudyColumn,
  StudyCriterion,
  StudyStatus,
  StudyWait,
} from '../../../client/studies/study-types.ts'
import { table } from '../../support/output.ts'
import { dayText } from '../../support/usage.ts'

const criterionText = ({ codes, since, until }: StudyCriterion): string =>
  [codes.join(' or '), since && `since ${since}`, until && `until ${until}`]
    .filter(Boolean)
    .join(' ')

function columnText(column: StudyColumn): string {
  switch (column.kind) {
    case 'age':
      return 'age, in bands of five years or more'
    case 'sex':
      return 'sex'
    case 'region':
      return `region: ${column.values.join(', ')}`
    case 'presence':
      return `whether there is a record of ${criterionText(column)}`
    case 'variant':
      return `whether the genome has ${column.variant}`
    case 'category':
      return column.categories.map((each) => `${each.name} (${criterionText(each)})`).join(', ')
    case 'measurement':
      return `newest ${criterionText(column)}, ${column.min} to ${column.max} ${column.unit} in steps of ${column.step}`
  }
}

export function studyText(study: Study): string {
  const { cohort, privacy, series } = study
  const conditions = [
    cohort.ageMin !== undefined && `aged ${cohort.ageMin} or more`,
    cohort.ageMax !== undefined && `aged ${cohort.ageMax} or less`,
    cohort.sex,
    ...cohort.has.map((each) => `with ${criterionText(each)}`),
    ...cohort.lacks.map((each) => `without ${criterionText(each)}`),
  ].filter(Boolean)
  const protection =
    series === undefined
      ? `k = ${privacy.k}${privacy.l ? `, l = ${privacy.l}` : ''}, site floor ${privacy.siteFloor}, ${privacy.overlaps} overlaps`
      : `weekly from ${series.start}, epsilon ${series.epsilon} of ${series.budget}, counts below ${privacy.k} hidden`
  return table([
    ['title', study.title],
    ['description', study.description.trim().replaceAll('\n', ' ')],
    ['purpose', study.purpose === 'HRESCH' ? 'research' : 'public health'],
    ['sites', study.sites.join(', ')],
    ['cohort', ['consenting patients', ...conditions].join(', ')],
    ...study.columns.map((column) => [`column ${column.name}`, columnText(column)]),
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
  const { id, study, state, tables, series } = status
  const weeks = series?.weeks.length ?? 0
  return [
    `${study.name} (${id.slice(0, 8)}): ${state}`,
    progressText(status),
    ...tables.map(
      ({ number, timeMs, rows, classes, smallestClass }) =>
        `table ${number}, ${dayText(timeMs)}: ${rows} rows in ${classes} groups of at least ${smallestClass}`,
    ),
    ...(series
      ? [
          `weeks counted: ${weeks}; margin ±${series.margin}; epsilon ${series.epsilonSpent} of ${study.series!.budget} spent`,
        ]
      : []),
    ...(tables.length + weeks > 0 ? [`next    stele study fetch ${study.name}`] : []),
  ].join('\n')
}
