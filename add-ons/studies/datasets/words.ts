/** A study's criteria and columns in English. They state the defaults, since stewards approve them. */
import type { Study, StudyColumn, StudyCriterion } from '../client/study-types.ts'
import type { StudyEntries, StudyEvents, StudyValue, StudyWindow } from '../client/study-types.ts'
import { countsStopped, isTrait, timingOf } from './criteria.ts'

/** What windows count from. Inside a `where` it is the enclosing event. */
type Reference = 'the index event' | 'that event'

function windowText({ from, to, anchor }: StudyWindow, reference: Reference): string {
  const ends = [from !== undefined && `from day ${from}`, to !== undefined && `up to day ${to}`]
  return `${joined(ends)} of ${anchor === 'end' ? 'the end of ' : ''}${reference}`
}

const joined = (parts: readonly (string | false | undefined)[], separator = ' '): string =>
  parts.filter(Boolean).join(separator)

const daysText = ({ since, until }: Pick<StudyEvents, 'since' | 'until'>): string =>
  joined([since && `since ${since}`, until && `until ${until}`])

function boundsText(bounds: Readonly<Record<string, number | undefined>>): string {
  const given = Object.entries(bounds).filter(([, bound]) => bound !== undefined)
  return given.map(([words, bound]) => `${words} ${bound}`).join(' and ')
}

function valueText({ min, max, above, below, unit, writtenIn }: StudyValue): string {
  const bounds = boundsText({ 'at least': min, above, 'at most': max, below })
  const units = unit ?? `as written in ${writtenIn?.join(' or ') ?? 'any unit'}`
  return joined(['with a value', bounds, units])
}

function eventsText(criterion: StudyCriterion, reference: Reference = 'the index event'): string {
  const { event, codes, codeSet, window, firstEver, value, answers, timing = [] } = criterion
  const times = timing.map(
    (each) => `${each.of === 'end' ? 'ending' : 'beginning'} ${windowText(each, reference)}`,
  )
  return joined([
    event,
    joined([...codes, codeSet && `in code set ${codeSet}`], ' or '),
    firstEver && '(only the first ever)',
    value && valueText(value),
    answers && `with the answer ${answers.join(' or ')}`,
    daysText(criterion),
    joined([window && windowText(window, reference), ...times], ' and '),
    criterion.sameVisit && `in the same visit as ${reference}`,
  ])
}

const whereText = ({ where }: StudyCriterion): string | undefined =>
  where && `where [${where.map((each) => ruleText(each, 'that event')).join('; and ')}]`

function traitText({ age, sex, observed, day }: StudyCriterion, reference: Reference): string {
  if (sex) return `${sex} sex`
  if (day) return `${reference} ${daysText(day)}`
  if (observed) {
    const sides = Object.entries(observed).map(([side, days]) => `${days} days ${side}`)
    const start = observed.before === undefined ? '' : ', counted from the first visit'
    return `records reaching at least ${sides.join(' and ')} ${reference}${start}`
  }
  return joined([
    `an age of ${boundsText({ 'at least': age!.min, 'at most': age!.max })}`,
    `at ${reference}`,
    age!.by && '(by the year of birth)',
  ])
}

export const criterionText = (criterion: StudyCriterion, isNested = false): string =>
  ruleText(criterion, isNested ? 'that event' : 'the index event')

function ruleText(criterion: StudyCriterion, reference: Reference): string {
  const { any, all, none, atLeast, atMost, event, when, count } = criterion
  const members = (any ?? all ?? none ?? []).map((each) => ruleText(each, reference))
  const bounds = boundsText({ 'at least': atLeast, 'at most': atMost })
  if (any) return bounds ? `${bounds} of (${members.join('; ')})` : `(${members.join('; or ')})`
  if (all) return `(${members.join('; and ')})`
  if (none) return `none of (${members.join('; ')})`
  if (isTrait(criterion)) return traitText(criterion, reference)
  const counted = (bound: string): string =>
    count === 'records' ? `in ${bound} records` : `on ${bound} days`
  const hasPeriod = (criterion.since ?? criterion.until ?? criterion.window) !== undefined
  const timing = { starts: 'beginning then', overlaps: 'under way then', current: 'current' }
  const isTimed = when === 'current' || (hasPeriod && (when !== undefined || event === 'medicine'))
  const remarks = [
    isTimed && timing[timingOf(criterion)],
    event === 'medicine' &&
      when !== 'current' &&
      (countsStopped(criterion) ? 'also if stopped' : 'unless stopped'),
    atLeast !== undefined && counted(`at least ${atLeast}`),
    atMost !== undefined && counted(`at most ${atMost}`),
  ]
  const remark = joined(remarks, ', ')
  return joined([eventsText(criterion, reference), remark && `(${remark})`, whereText(criterion)])
}

function selectionText(selection: StudyCriterion): string {
  const several = selection.any && `of (${selection.any.map(selectionText).join('; or ')})`
  return joined([several ?? eventsText(selection), whereText(selection)])
}

function exitText({ exit }: StudyEntries): string {
  if (exit === undefined) return 'an episode never ends'
  const { days = 0, anchor = 'start', gap = 0 } = exit
  return `an episode lasts until ${days} days after the ${anchor} of that event, and an entry up to ${gap} days later continues it`
}

function entriesText(entries: StudyEntries): string {
  const { pick = 'every', events, has = [], lacks = [] } = entries
  const [side, qualifying] = pick.split('-')
  const rules = [
    ...has.map((each) => `with ${ruleText(each, 'that event')}`),
    ...lacks.map((each) => `without ${ruleText(each, 'that event')}`),
  ]
  const every = events.any ? 'each' : 'every'
  const entry = joined([
    side === 'every' ? every : `the ${side}`,
    selectionText(events),
    rules.length > 0 && `${qualifying ? 'among those' : 'if it is one'} [${rules.join('; and ')}]`,
  ])
  return `an entry into an episode is ${entry}; ${exitText(entries)}`
}

const ageDayText = ({ ageOn, index }: Study['cohort']): string | undefined =>
  ageOn ? `on ${ageOn}` : index && 'at the index event'

export function columnText(column: StudyColumn, { cohort, model }: Study): string {
  switch (column.kind) {
    case 'age':
      return `${joined(['age', ageDayText(cohort)])}, in ${model ? 'years' : 'bands of five years or more'}`
    case 'sex':
      return 'sex'
    case 'region':
      return `region: ${column.values.join(', ')}`
    case 'presence': {
      if (!column.entries) return `whether there is a record of ${criterionText(column)}`
      const verb = column.when === 'overlaps' ? 'is under way' : 'begins'
      return `whether an episode ${verb} ${eventsText(column) || 'at any time'}; ${entriesText(column.entries)}`
    }
    case 'variant':
      return `whether the genome has ${column.variant}`
    case 'category':
      return column.categories.map((each) => `${each.name} (${criterionText(each)})`).join(', ')
    case 'measurement':
      return `${column.pick === 'first' ? 'first' : 'newest'} ${eventsText(column)}, ${column.min} to ${column.max} ${column.unit} in steps of ${column.step}`
    case 'days': {
      const events = eventsText({ ...column, window: { from: 1, ...column.window } })
      const contact = column.censor === 'end-of-follow-up' ? '' : ' or the last contact'
      const rest = `${events}, in steps of ${column.step}, censored at death${contact}`
      return column.entries
        ? `days to the first new episode ${rest}; ${entriesText(column.entries)}`
        : `days to the first ${rest}`
    }
  }
}

/** `step` is one of `stepsOf(study)`. */
export function stepText({ cohort }: Study, step: string): string {
  const { index, ageMin, ageMax, sex, has, lacks } = cohort
  const [, list, at] = step.split('.')
  if (list === 'index') {
    const [side, qualifying] = (index!.pick ?? 'first').split('-')
    const rules = qualifying && 'at which all other criteria hold'
    return joined([`index event: the ${side}`, selectionText(index!), rules])
  }
  if (list === 'sex') return sex!
  if (list === 'has') return `with ${criterionText(has[Number(at)]!)}`
  if (list === 'lacks') return `without ${criterionText(lacks[Number(at)]!)}`
  const limits = [
    ageMin !== undefined && `aged ${ageMin} or more`,
    ageMax !== undefined && `aged ${ageMax} or less`,
  ]
  const ages = joined(limits, ', ')
  return ages === '' ? 'with a birth date' : joined([ages, ageDayText(cohort)])
}
