/** Puts every field of a study into words, defaults included, because stewards approve from them. */
import type { Study, StudyColumn, StudyCriterion, StudyEvents } from 'stele/portal'
import { text as words } from '../text/study-terms.ts'
import { wordFor } from './presets.ts'

/** A sentence, and the list that it introduces. */
export interface Line {
  readonly text: string
  readonly members?: readonly Line[]
}

const listed = (parts: readonly (string | false | undefined)[], separator = ', '): string =>
  parts.filter(Boolean).join(separator)

const within = (say: (what: string) => string, line: Line): Line => ({
  ...line,
  text: say(line.text),
})

const plainCode = (code: string): string =>
  code.replace('urn:stele:ingredient|', '').replace('|', ' ')

/** A code of a code set, with the catalogue's word for it. */
export const memberText = (code: string): string => listed([plainCode(code), wordFor(code)], ': ')

function eventsText({ event, codes, codeSet, since, until, window = {} }: StudyEvents): string {
  const names = new Set(codes.map((code) => wordFor(code) ?? plainCode(code)))
  const what = listed([...names, codeSet && words.inSet(codeSet)], words.or)
  const anchor = words.anchors[window.anchor ?? 'start']
  const dayText = (day: number): string => {
    if (day === 0) return words.sameDay(anchor)
    return day < 0 ? words.before(-day, anchor) : words.after(day, anchor)
  }
  return listed([
    listed([event ? words.events[event] : words.anyEvent, what && `(${what})`], ' '),
    since && words.since(since),
    until && words.until(until),
    window.from !== undefined && words.since(dayText(window.from)),
    window.to !== undefined && words.until(dayText(window.to)),
  ])
}

function criterionLine(criterion: StudyCriterion): Line {
  for (const group of ['any', 'all', 'none'] as const) {
    const members = criterion[group]?.map(criterionLine)
    if (members) return { text: words.groups[group], members }
  }
  const { event, since, until, window, when, atLeast, atMost } = criterion
  const isMedicine = event === 'medicine'
  const isTimed = when === 'current' || (since ?? until ?? window) !== undefined
  const countsStopped = (when ?? window ?? until) !== undefined
  const text = listed([
    eventsText(criterion),
    isTimed && event !== 'death' && words.timings[when ?? (isMedicine ? 'overlaps' : 'starts')],
    isMedicine && when !== 'current' && (countsStopped ? words.alsoStopped : words.unlessStopped),
    atLeast !== undefined && words.atLeast(atLeast),
    atMost !== undefined && words.atMost(atMost),
  ])
  return { text }
}

const ageText = ({ cohort }: Study, age: string): string =>
  age && cohort.index ? words.atIndex(age) : age

export function indexLines({ cohort: { index } }: Study): Line[] {
  if (index === undefined) return []
  const text = words.picked(words.picks[index.pick ?? 'first'], eventsText(index))
  return [{ text: `${text.charAt(0).toUpperCase()}${text.slice(1)}. ${words.indexRole}` }]
}

export function cohortLines(study: Study): Line[] {
  const { ageMin, ageMax, sex, has, lacks } = study.cohort
  const ages = listed([
    ageMin !== undefined && words.ageMin(ageMin),
    ageMax !== undefined && words.ageMax(ageMax),
  ])
  return [
    { text: listed([words.everyone, ageText(study, ages), sex && words.sexes[sex]]) },
    ...has.map((each) => within(words.has, criterionLine(each))),
    ...lacks.map((each) => within(words.lacks, criterionLine(each))),
  ]
}

function columnLine(column: StudyColumn, study: Study): Line {
  switch (column.kind) {
    case 'age':
      return { text: ageText(study, words.age) }
    case 'sex':
      return { text: words.sex }
    case 'region':
      return { text: words.region(column.values.join(', ')) }
    case 'presence':
      return within(words.presence, criterionLine(column))
    case 'variant':
      return { text: words.presence(words.variant(column.variant)) }
    case 'category': {
      const members = column.categories.map((each) =>
        within((what) => `${each.name}: ${what}`, criterionLine(each)),
      )
      return { text: words.category, members }
    }
    case 'measurement': {
      const { pick = 'last', min, max, unit, step } = column
      const result = words.picked(words.picks[pick], eventsText({ ...column, event: 'result' }))
      return {
        text: listed([words.measurement(result), words.scale(min, max, unit), words.step(step)]),
      }
    }
    case 'days': {
      const events = eventsText({ ...column, window: { from: 1, ...column.window } })
      const text = listed([words.daysTo(events), words.step(words.days(column.step))])
      return { text: `${text}. ${words.censors[column.censor ?? 'last-contact']}` }
    }
  }
}

export function columnLines(study: Study): Line[] {
  if (study.columns.length === 0) return [{ text: words.allCases }]
  return study.columns.map((column) =>
    within((what) => `${column.name}: ${what}`, columnLine(column, study)),
  )
}

export function privacyText({ privacy, series, sites }: Study): string {
  const { k, l, confidentiality, siteFloor, overlaps } = privacy
  const level = words.levels[confidentiality]
  if (series)
    return listed([
      words.weekly(series.start, series.epsilon, series.budget),
      words.hidden(k),
      level,
    ])
  return listed([
    words.rows(k),
    l !== undefined && words.diverse(l),
    level,
    sites.length > 1 && words.siteFloor(siteFloor),
    words.overlaps(overlaps),
  ])
}
