/** The noisy count of a cohort: a site's answer, and the sum that the researcher sees. */
import type { CohortCount } from '../client/count-types.ts'
import type { Study, StudyColumn } from '../client/study-types.ts'
import { addNoise } from '../../../privacy/dp/noise.ts'
import type { Uniform } from '../../../privacy/dp/uniform.ts'
import { codeWarnings } from './code-checks.ts'
import { leavesOf, needsAge, needsIndexEnd, stepsOf } from './criteria.ts'
import { millionths } from './definition.ts'
import { marginOfSum } from './series.ts'
import { stepText } from './words.ts'

/** The researcher chooses k, and no steward has seen it yet. */
const HIDDEN_BELOW_MIN = 5

export interface SiteCount {
  /** One for each of `stepsOf`, and then the cohort. */
  readonly cells: readonly number[]
  readonly epsilon: number
  readonly countsLeft: number
}

/**
 * A study with the same cohort, and none of the researcher's columns. Cells are made only for the
 * cohort, so a cell that fails or takes long would tell without noise that somebody is in it.
 */
export function cohortOnly({ model: _model, ...study }: Study): Study {
  const columns: StudyColumn[] = [{ name: 'person', kind: needsAge(study) ? 'age' : 'sex' }]
  if (needsIndexEnd(study)) {
    const window = { to: 0, anchor: 'end' } as const
    columns.push({ name: 'end', kind: 'presence', event: 'death', codes: [], window })
  }
  const used = new Set(leavesOf({ ...study, columns }).map(({ criterion }) => criterion.codeSet))
  return {
    ...study,
    columns,
    codeSets: (study.codeSets ?? []).filter(({ name }) => used.has(name)),
  }
}

/** For counts to which one patient adds 1 at most. */
export function withNoise(counts: readonly number[], epsilon: number, uniform: Uniform): number[] {
  const terms = { mechanism: 'laplace', epsilon: millionths(epsilon), sensitivity: 1n } as const
  return addNoise(counts.map(BigInt), terms, uniform).map(Number)
}

export function totalCount(
  study: Study,
  answers: readonly SiteCount[],
): Omit<CohortCount, 'day' | 'sites'> {
  const margin = marginOfSum(answers.map(({ epsilon }) => epsilon))
  const hiddenBelow = Math.max(HIDDEN_BELOW_MIN, study.privacy.k, margin + 1)
  const totalAt = (at: number): number | null => {
    const sum = answers.reduce((total, { cells }) => total + cells[at]!, 0)
    return sum < hiddenBelow ? null : sum
  }
  const steps = stepsOf(study).map((step, at) => ({
    step,
    text: stepText(study, step),
    removed: totalAt(at),
  }))
  const cohort = totalAt(steps.length)
  const warnings = [...(cohort === null ? [emptyCohortText(steps)] : []), ...codeWarnings(study)]
  return { steps, cohort, margin, hiddenBelow, warnings }
}

/** From the noisy counts alone. An exact "nobody" would answer questions about one person. */
function emptyCohortText(steps: CohortCount['steps']): string {
  const last = steps.findLast(({ removed }) => removed !== null)
  if (last === undefined) return 'The sites have too few consenting patients to show a count.'
  return `Few patients or none are left after ${last.step} (${last.text}). Check that criterion.`
}
