/** A study's criteria and columns in English. They state the defaults, since stewards approve them. */
import type { Study, StudyColumn, StudyCriterion } from '../../client/studies/study-types.ts'
import type { StudyEvents, StudyWindow } from '../../client/studies/study-types.ts'
import { countsStopped, timingOf } from './criteria.ts'

function windowText({ from, to, anchor }: StudyWindow): string {
  const ends = [from !== undefined && `from day ${from}`, to !== undefined && `up to day ${to}`]
  return `${joined(ends)} of the ${anchor === 'end' ? 'end of the ' : ''}index event`
}

const joined = (parts: readonly (string | false | undefined)[], separator = ' '): string =>
  parts.filter(Boolean).join(separator)

function eventsText({ event, codes, codeSet, since, until, window }: StudyEvents): string {
  const listed = joined([...codes, codeSet && `in code set ${codeSet}`], ' or ')
  const days = [since && `since ${since}`, until && `until ${until}`, window && windowText(window)]
  return joined([event, listed, ...days])
}

export function criterionText(criterion: StudyCriterion): string {
  const { any, all, none, atLeast, atMost, event, when } = criterion
  if (any) return `(${any.map(criterionText).join('; or ')})`
  if (all) return `(${all.map(criterionText).join('; and ')})`
  if (none) return `none of (${none.map(criterionText).join('; ')})`
  const hasPeriod = (criterion.since ?? criterion.until ?? criterion.window) !== undefined
  const timing = { starts: 'beginning then', overlaps: 'under way then', current: 'current' }
  const isTimed = when === 'current' || (hasPeriod && (when !== undefined || event === 'medicine'))
  const remarks = [
    isTimed && timing[timingOf(criterion)],
    event === 'medicine' &&
      when !== 'current' &&
      (countsStopped(criterion) ? 'also if stopped' : 'unless stopped'),
    atLeast !== undefined && `on at least ${atLeast} days`,
    atMost !== undefined && `on at most ${atMost} days`,
  ]
  const remark = joined(remarks, ', ')
  return joined([eventsText(criterion), remark && `(${remark})`])
}

export function columnText(column: StudyColumn, { cohort, model }: Study): string {
  switch (column.kind) {
    case 'age':
      return `age${cohort.index ? ' at the index event' : ''}, in ${model ? 'years' : 'bands of five years or more'}`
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
      return `${column.pick === 'first' ? 'first' : 'newest'} ${eventsText(column)}, ${column.min} to ${column.max} ${column.unit} in steps of ${column.step}`
    case 'days': {
      const events = eventsText({ ...column, window: { from: 1, ...column.window } })
      const contact = column.censor === 'end-of-follow-up' ? '' : ' or the last contact'
      return `days to the first ${events}, in steps of ${column.step}, censored at death${contact}`
    }
  }
}

/** `step` is one of `stepsOf(study)`. */
export function stepText({ cohort }: Study, step: string): string {
  const { index, ageMin, ageMax, sex, has, lacks } = cohort
  const [, list, at] = step.split('.')
  if (list === 'index') return `index event: the ${index!.pick ?? 'first'} ${eventsText(index!)}`
  if (list === 'sex') return sex!
  if (list === 'has') return `with ${criterionText(has[Number(at)]!)}`
  if (list === 'lacks') return `without ${criterionText(lacks[Number(at)]!)}`
  const limits = [
    ageMin !== undefined && `aged ${ageMin} or more`,
    ageMax !== undefined && `aged ${ageMax} or less`,
  ]
  const ages = joined(limits, ', ')
  return ages === '' ? 'with a birth date' : joined([ages, index && 'at the index event'])
}
