/** Tells a steward in English what her site would do with each result of a study. */
import type { TextTable } from './describe-fit.ts'
import type { ModelRefusal, ReleaseCheck } from './model-types.ts'
import type { StudyRisk } from './study-types.ts'

/** A site's verdict on one result, in sentences. */
export interface CheckVerdict {
  readonly outcome: 'passed' | 'doubtful' | 'refused'
  readonly text: string
}

/** What a steward reads of her site's checks. */
export interface ChecksDescription {
  readonly verdicts: readonly CheckVerdict[]
  /** Asks her to keep the verdicts to herself. */
  readonly remark: string
  /** If it has no rows, its label says so. */
  readonly earlier: TextTable
}

const REMARK =
  'Only you, as a steward of this site, see these checks. ' +
  'Do not pass a reason or a count on, not even to the researcher: it can tell a fact about a patient. ' +
  'If you approve and a result is refused, the researcher reads the reason. ' +
  'A result that passes here can still fail at another site, or on the totals of all sites.'

/** Puts a risk report's `checks` and `earlier` into words. A weekly count has none. */
export function describeChecks({
  checks,
  earlier = [],
  model,
}: StudyRisk): ChecksDescription | undefined {
  if (checks === undefined) return undefined
  const rows = earlier.map(({ id, name, kind, analysis, patients, shared }) => [
    `${name} (${id.slice(0, 8)})`,
    analysis === undefined ? kind : `sensitivity analysis ${analysis}`,
    String(patients),
    String(shared),
  ])
  const label =
    rows.length > 0 ? 'Earlier results that share patients' : 'No earlier result shares patients'
  return {
    verdicts: checks.map((check) => describeCheck(check, model ? 'the main model' : 'the table')),
    remark: REMARK,
    earlier: { label, columns: ['Study', 'Result', 'Your patients', 'In this cohort'], rows },
  }
}

const reasonText = ({ message }: ModelRefusal): string => message.replace(/\.?$/, '.')

function describeCheck(check: ReleaseCheck, mainResult: string): CheckVerdict {
  const { analysis, patients, withheld, refusal, possibleRefusal } = check
  const result = analysis === undefined ? mainResult : `the sensitivity analysis ${analysis}`
  if (refusal) {
    const effect =
      analysis === undefined ? 'The study would fail.' : 'That does not stop the other analyses.'
    return {
      outcome: 'refused',
      text: `Your site would refuse ${result} today: ${reasonText(refusal)} ${effect}`,
    }
  }
  const leftOut =
    withheld > 0
      ? ` It would leave out ${withheld} more, so that differences between results isolate nobody.`
      : ''
  const use = `Your site would use ${patients} of its patients for ${result} today.${leftOut}`
  if (!possibleRefusal) return { outcome: 'passed', text: use }
  const doubt = "The result is refused unless the other sites' patients make up the difference"
  return { outcome: 'doubtful', text: `${use} ${doubt}: ${reasonText(possibleRefusal)}` }
}
