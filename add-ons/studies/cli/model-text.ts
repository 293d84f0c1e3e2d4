/** A fitted model as a table for the terminal. */
import type { FittedModel, ModelEstimate } from '../client/model-types.ts'
import { table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'

const RATIOS = { linear: [], logistic: ['ODDS RATIO'], cox: ['HAZARD RATIO'] }

const digits = (value: number): string => value.toPrecision(4)
const withInterval = ({ estimate, low, high }: ModelEstimate): string =>
  `${digits(estimate)} (${digits(low)} to ${digits(high)})`

export function modelText(model: FittedModel, k: number): string {
  const { number, timeMs, kind, patients, events, hasIncomplete, terms } = model
  const counts = [
    `${patients} patients`,
    ...(events === undefined ? [] : [`${events} events`]),
    `${hasIncomplete ? 'at least' : 'fewer than'} ${k} left out for missing values`,
  ]
  const rows = terms.map((term) => [
    term.reference === undefined ? term.name : `${term.name} against ${term.reference}`,
    String(term.patients ?? patients),
    withInterval(term),
    digits(term.standardError),
    ...(term.ratio ? [withInterval(term.ratio)] : []),
  ])
  const header = ['TERM', 'PATIENTS', 'COEFFICIENT (95 % INTERVAL)', 'STD. ERROR', ...RATIOS[kind]]
  return `model ${number}, ${dayText(timeMs)}: ${counts.join(', ')}\n${table([header, ...rows])}`
}
