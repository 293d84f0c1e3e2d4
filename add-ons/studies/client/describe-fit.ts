/** Turns a regression's result into text, so that the terminal, the portal and the report agree. */
import { forestAxis } from './forest.ts'
import {
  coefficientText,
  meanText,
  rangeText,
  ratioText,
  shareText,
  significantText,
  standardErrorText,
} from './model-numbers.ts'
import type { ModelEstimate, ModelFit, ModelTerm, PatientFlow } from './model-types.ts'
import { SITE, siteName } from './site-names.ts'
import type { SiteNames, Study } from './study-types.ts'

/** A table in English, with its numbers written out. */
export interface TextTable {
  readonly label: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** A forest plot. Places are in percent of its width, and "no effect" is at 50. */
export interface ForestPlot {
  readonly caption: string
  /** The labels of the left end, the middle and the right end. */
  readonly ticks: readonly string[]
  readonly bars: readonly {
    readonly label: string
    readonly value: string
    readonly places: ModelEstimate
  }[]
}

/** One box of a flow chart. */
export interface FlowStep {
  readonly label: string
  readonly patients: string
  /** Whether these patients leave the flow here. */
  readonly isExclusion: boolean
}

/** What a reader sees of one regression. A result of release 0.4 has no flow. */
export interface FitDescription {
  readonly patients: TextTable
  readonly flow: readonly FlowStep[]
  /** It has no rows if no column can be empty. */
  readonly missing: TextTable
  readonly coefficients: TextTable
  readonly forest: ForestPlot
}

const EFFECTS = { linear: 'Coefficient', logistic: 'Odds ratio', cox: 'Hazard ratio' }
const TICK_DIGITS = 3

/**
 * Gives the tables and plots of a study's main model, or of one of its sensitivity analyses.
 * `siteNames` are those of the study's status.
 */
export function describeFit(study: Study, fit: ModelFit, siteNames?: SiteNames): FitDescription {
  return {
    patients: patientTable(study, fit),
    flow: fit.flow ? flowSteps(fit.flow, fit.patients) : [],
    missing: missingTable(fit),
    coefficients: coefficientTable(study, fit, siteNames),
    forest: forestPlot(study, fit),
  }
}

/** The unit of a numeric column. It is empty for any other. */
export function unitOf({ columns }: Study, name: string): string {
  const column = columns.find((each) => each.name === name)
  if (column?.kind === 'measurement') return column.unit
  if (column?.kind === 'days') return 'days'
  return column?.kind === 'age' ? 'years' : ''
}

function patientTable(study: Study, fit: ModelFit): TextTable {
  const { patients, events, outcome, table } = fit
  const described = (table?.columns ?? []).flatMap((summary) => {
    const { column } = summary
    if ('mean' in summary)
      return [[`${column} in ${unitOf(study, column)}, mean (SD)`, meanText(summary)]]
    return summary.levels.map((each) => [
      `${column}: ${each.level}, n (%)`,
      shareText(each.patients, patients),
    ])
  })
  const rows = [['Patients, n', String(patients)], ...described]
  if (events !== undefined) rows.push([`Events of ${outcome}, n (%)`, shareText(events, patients)])
  if (table?.followUp) {
    rows.push(['Follow-up in days, mean (SD)', meanText(table.followUp)])
    rows.push(['Follow-up in person-days', `about ${table.followUp.personDays}`])
  }
  if (fit.flow === undefined) {
    const bound = fit.hasIncomplete ? 'at least' : 'fewer than'
    rows.push(['Left out for missing values', `${bound} ${study.privacy.k}`])
  }
  return { label: 'Analysed patients', columns: ['Characteristic', 'Value'], rows }
}

function flowSteps(flow: PatientFlow, analysed: number): FlowStep[] {
  const { consenting, cohort, outsideSubgroup, incomplete, withheld, roundedTo } = flow
  const stage = (label: string, count: number): FlowStep => ({
    label,
    patients: rangeText(count, roundedTo),
    isExclusion: false,
  })
  const exclusion = (reason: string, count: number): FlowStep => ({
    ...stage(`Left out ${reason}`, count),
    isExclusion: true,
  })
  return [
    stage('Consenting patients', consenting),
    stage('In the cohort', cohort),
    ...(outsideSubgroup === undefined
      ? []
      : [exclusion('as not in the subgroup', outsideSubgroup)]),
    exclusion('for missing values', incomplete),
    exclusion('so that results isolate nobody', withheld),
    { label: 'Analysed', patients: String(analysed), isExclusion: false },
  ]
}

function missingTable({ flow }: ModelFit): TextTable {
  const rows = flow?.missing.map(({ column, patients }) => [
    column,
    rangeText(patients, flow.roundedTo),
  ])
  return {
    label: 'Missing values',
    columns: ['Column', 'Patients without a value'],
    rows: rows ?? [],
  }
}

function termText(study: Study, term: ModelTerm, siteNames?: SiteNames): string {
  const { name, level, reference } = term
  if (term.column === SITE)
    return `${siteName(siteNames, Number(level))} against ${siteName(siteNames, Number(reference))}`
  if (reference !== undefined) return `${name} against ${reference}`
  const column = study.columns.find((each) => each.name === name)
  if (column?.kind === 'measurement') return `${name}, per unit (${column.unit})`
  return column?.kind === 'age' ? `${name}, per year` : name
}

function coefficientTable(
  study: Study,
  { kind, terms, patients }: ModelFit,
  siteNames: SiteNames | undefined,
): TextTable {
  const isRatio = kind !== 'linear'
  // A level without a count of its own must not seem to hold every patient.
  const patientsOf = (term: ModelTerm): string =>
    String(term.patients ?? (term.name.includes('=') ? '–' : patients))
  return {
    label: 'Coefficients',
    columns: [
      'Term',
      'Patients',
      'Coefficient (95 % interval)',
      'Standard error',
      ...(isRatio ? [`${EFFECTS[kind]} (95 % interval)`] : []),
    ],
    rows: terms.map((term) => [
      termText(study, term, siteNames),
      patientsOf(term),
      coefficientText(term),
      standardErrorText(term),
      ...(isRatio ? [ratioText(term)] : []),
    ]),
  }
}

/** Plots the terms of the study's columns, and so neither the intercept nor those of the sites. */
function forestPlot(study: Study, { kind, outcome, terms }: ModelFit): ForestPlot {
  const isRatio = kind !== 'linear'
  const plotted = terms.filter(({ column }) => study.columns.some(({ name }) => name === column))
  const { ticks, place } = forestAxis(plotted, isRatio)
  const effect = isRatio
    ? `${EFFECTS[kind]}s for ${outcome} on a logarithmic axis`
    : `Differences in ${outcome} (${unitOf(study, outcome)})`
  return {
    caption: `Forest plot. ${effect}, with 95 % intervals. The dashed line marks no effect.`,
    ticks: ticks.map((tick) => significantText(tick, TICK_DIGITS)),
    bars: plotted.map((term) => ({
      label: termText(study, term),
      value: isRatio ? ratioText(term) : coefficientText(term),
      places: { estimate: place(term.estimate), low: place(term.low), high: place(term.high) },
    })),
  }
}
