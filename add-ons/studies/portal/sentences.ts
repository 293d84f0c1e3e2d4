/** Puts every field of a study into words, defaults included, because stewards approve from them. */
import type { Study, StudyColumn, StudyCriterion, StudyValue, StudyWindow } from 'stele/portal'
import { text as words } from '../../../portal/text/add-ons/study-terms.ts'
import { defaultCovariates, inheritedCovariates } from './covariates.ts'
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

/** The event from which days count. Inside a `where`, it is the enclosing event. */
type Reference = keyof typeof words.anchors

const periodText = ({ since, until }: Pick<StudyCriterion, 'since' | 'until'>): string =>
  listed([since && words.since(since), until && words.until(until)])

function windowText({ from, to, anchor: side }: StudyWindow, reference: Reference): string {
  const anchor = words.anchors[reference][side ?? 'start']
  const dayText = (day: number | undefined): string => {
    if (day === undefined) return ''
    if (day === 0) return words.sameDay(anchor)
    return day < 0 ? words.before(-day, anchor) : words.after(day, anchor)
  }
  return periodText({ since: dayText(from), until: dayText(to) })
}

function boundsText(bounds: {
  readonly [Bound in keyof typeof words.bounds]?: number | undefined
}): string {
  const parts = (['min', 'above', 'max', 'below'] as const).map(
    (bound) => bounds[bound] !== undefined && `${words.bounds[bound]} ${bounds[bound]}`,
  )
  return listed(parts, words.and)
}

function valueText(value: StudyValue): string {
  const unit = value.unit ?? words.writtenIn(value.writtenIn?.join(words.or) ?? words.anyUnit)
  return words.value(listed([boundsText(value), unit], ' '))
}

function eventsText(criterion: StudyCriterion, reference: Reference = 'index'): string {
  const { event, codes, codeSet, window, value, answers, timing = [] } = criterion
  const anyKind = criterion.entries ? words.episode : words.anyEvent
  const names = new Set(codes.map((code) => wordFor(code) ?? plainCode(code)))
  const what = listed([...names, codeSet && words.inSet(codeSet)], words.or)
  return listed([
    listed([event ? words.events[event] : anyKind, what && `(${what})`], ' '),
    criterion.firstEver && words.firstEver,
    value && valueText(value),
    answers && words.answer(answers.map(plainCode).join(words.or)),
    criterion.sameVisit && words.sameVisit(words.anchors[reference].start),
    ...timing.map((each) => `${words.sides[each.of ?? 'start']} (${windowText(each, reference)})`),
    periodText(criterion),
    window && windowText(window, reference),
  ])
}

/** A fact about the patient. It is undefined for a criterion that counts events. */
function traitText(
  { age, sex, observed, day }: StudyCriterion,
  reference: Reference,
): string | undefined {
  const anchor = words.anchors[reference].start
  if (sex) return words.hasSex[sex]
  if (day) return words.dated(anchor, periodText(day))
  if (age) return listed([words.aged(boundsText(age), anchor), age.by && words.byYear])
  if (observed === undefined) return undefined
  const sides = (['before', 'after'] as const).map(
    (side) => observed[side] !== undefined && words[side](observed[side], anchor),
  )
  return listed([
    words.observed(listed(sides, words.and)),
    observed.before !== undefined && words.fromVisit,
  ])
}

const whereLines = ({ where }: StudyCriterion): Line[] =>
  where
    ? [{ text: words.where, members: where.map((each) => criterionLine(each, 'enclosing')) }]
    : []

function criterionLine(criterion: StudyCriterion, reference: Reference = 'index'): Line {
  const { event, since, until, window, when, timing, atLeast, atMost, count } = criterion
  const bounds = boundsText({ min: atLeast, max: atMost })
  for (const group of ['any', 'all', 'none'] as const) {
    const members = criterion[group]?.map((each) => criterionLine(each, reference))
    if (members) return { text: bounds ? words.someOf(bounds) : words.groups[group], members }
  }
  const trait = traitText(criterion, reference)
  if (trait !== undefined) return { text: trait }
  const isMedicine = event === 'medicine'
  const isTimed = when === 'current' || (since ?? until ?? window) !== undefined
  const countsStopped = (when ?? window ?? until ?? timing) !== undefined
  const text = listed([
    eventsText(criterion, reference),
    isTimed && event !== 'death' && words.timings[when ?? (isMedicine ? 'overlaps' : 'starts')],
    isMedicine && when !== 'current' && (countsStopped ? words.alsoStopped : words.unlessStopped),
    count !== 'records' && atLeast !== undefined && words.atLeast(atLeast),
    count !== 'records' && atMost !== undefined && words.atMost(atMost),
    count === 'records' && bounds && words.records(bounds),
  ])
  return { text, members: [...whereLines(criterion), ...entryLines(criterion)] }
}

function ageText({ cohort }: Study, age: string): string {
  if (age && cohort.ageOn) return words.onDay(age, cohort.ageOn)
  return age && cohort.index ? words.atIndex(age) : age
}

const selectionLine = (selection: StudyCriterion): Line => ({
  text: selection.any ? words.groups.any : eventsText(selection),
  members: selection.any?.map(selectionLine) ?? whereLines(selection),
})

function entryLines({ entries }: StudyCriterion): Line[] {
  if (entries === undefined) return []
  const { pick = 'every', events, has = [], lacks, exit } = entries
  const which =
    pick === 'every' ? words.each : words.picks[pick.startsWith('last') ? 'last' : 'first']
  const rules = lacks ? [...has, { codes: [], none: lacks }] : has
  const members = rules.map((each) => criterionLine(each, 'enclosing'))
  const lead = pick.endsWith('qualifying') ? words.chosenAmong : words.thenNeeds
  const end = words.after(exit?.days ?? 0, words.anchors.enclosing[exit?.anchor ?? 'start'])
  return [
    within((what) => words.begins(words.picked(which, what)), selectionLine(events)),
    ...(events.any ? whereLines(events) : []),
    ...(members.length > 0 ? [{ text: lead, members }] : []),
    { text: exit ? words.lasts(end, exit.gap ?? 0) : words.neverEnds },
  ]
}

export function indexLines({ cohort: { index } }: Study): Line[] {
  if (index === undefined) return []
  const { pick = 'first' } = index
  const picked = (what: string): string => {
    const text = words.picked(words.picks[pick.startsWith('last') ? 'last' : 'first'], what)
    return `${text.charAt(0).toUpperCase()}${text.slice(1)}`
  }
  return [
    within(picked, selectionLine(index)),
    // The rules of a group stand beside it, so that they do not read as one more alternative.
    ...(index.any ? whereLines(index) : []),
    { text: listed([pick.endsWith('qualifying') && words.qualifying, words.indexRole], ' ') },
  ]
}

/** Describes the sensitivity analysis of that name, or without a name the main model. */
export function analysisLine({ model, columns, sites }: Study, name?: string): Line {
  const { sensitivity = [], ...main } = model!
  const analysis = sensitivity.find((each) => each.name === name)
  const { kind, outcome, siteIntercepts, where = [] } = { ...main, ...analysis }
  const ofMain = main.covariates ?? defaultCovariates(columns, [main, ...sensitivity])
  const covariates = analysis?.covariates ?? inheritedCovariates(ofMain, { outcome, where })
  const details = where.map((rule) =>
    words.subgroup(rule.column, rule.values?.join(words.or) ?? boundsText(rule)),
  )
  if (siteIntercepts && kind !== 'cox' && sites.length > 1) details.push(words.siteIntercepts)
  return {
    text: words.fits(words.models[kind], outcome, covariates.join(', ')),
    members: details.map((text) => ({ text })),
  }
}

export function modelLines(study: Study): Line[] {
  if (study.model === undefined) return []
  const further = (study.model.sensitivity ?? []).map(({ name }) =>
    within((what) => words.sensitivity(name, what), analysisLine(study, name)),
  )
  const references = Object.entries(study.model.references ?? {}).map(([column, value]) => ({
    text: words.reference(column, value),
  }))
  return [analysisLine(study), ...further, ...references, { text: words.describes }]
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
      return { text: ageText(study, study.model ? words.years : words.age) }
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
      return {
        text: `${text}. ${words.censors[column.censor ?? 'last-contact']}`,
        members: entryLines(column),
      }
    }
  }
}

export function columnLines(study: Study): Line[] {
  if (study.columns.length === 0) return [{ text: words.allCases }]
  return study.columns.map((column) =>
    within((what) => `${column.name}: ${what}`, columnLine(column, study)),
  )
}

export function privacyText({ privacy, series, sites, model }: Study): string {
  const { k, l, confidentiality, siteFloor, overlaps } = privacy
  const level = words.levels[confidentiality]
  if (model) return listed([words.sums(k), level])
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
