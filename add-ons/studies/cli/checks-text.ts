/** A site's verdicts on a study, and its earlier results, for the steward's terminal. */
import { describeChecks, type CheckVerdict } from '../client/describe-checks.ts'
import type { StudyRisk } from '../client/study-types.ts'
import { bad, plain } from '../../../cli/support/output.ts'
import { tableText } from './model-text.ts'

function verdictText({ outcome, text }: CheckVerdict): string {
  if (outcome === 'refused') return bad(`REFUSAL: ${plain(text)}`)
  return outcome === 'doubtful' ? `warning: ${plain(text)}` : plain(text)
}

/** The verdicts come last, so that a long list of earlier results cannot scroll them away. */
export function checkLines(risk: StudyRisk): string[] {
  const described = describeChecks(risk)
  if (described === undefined) return []
  const { earlier, verdicts, remark } = described
  const list = earlier.rows.length > 0 ? `:\n${tableText(earlier)}` : '.'
  return ['', earlier.label + list, '', ...verdicts.map(verdictText), remark]
}
