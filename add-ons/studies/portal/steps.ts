/** The steps of the study form, and the step at which each mistake can be corrected. */
import { text } from '../../../portal/text/staff/studies.ts'
import { columnsOf, type StudyDraft } from './draft.ts'
import { regressionKind } from './model-draft.ts'

const words = text.form
export type Step = keyof typeof words.steps
export const STEPS = Object.keys(words.steps) as Step[]

export interface Mistake {
  readonly step: Step
  readonly message: string
}

export const isBefore = (step: Step, other: Step): boolean =>
  STEPS.indexOf(step) < STEPS.indexOf(other)

/** The first answer that is missing. The gateway checks everything else. */
export function missingAnswer(draft: StudyDraft): Mistake | undefined {
  const { kind, title, description, sites, conditions, columns, regions, imported } = draft
  if (!title.trim() || !description.trim()) return { step: 'about', message: words.titleMissing }
  if (sites.length === 0) return { step: 'about', message: words.sitesMissing }
  if (kind === 'series' && !imported && conditions.length === 0)
    return { step: 'patients', message: words.casesMissing }
  if (kind === 'model' && !regressionKind(columnsOf(draft), draft.model.outcome))
    return { step: 'columns', message: words.outcomeMissing }
  const describesPerson =
    columns.includes('age') || columns.includes('sex') || /[^\s,]/.test(regions)
  if (kind === 'table' && !imported && !describesPerson)
    return { step: 'columns', message: words.columnsMissing }
  return undefined
}

/** The gateway's refusals begin with a place in the study file. Others stay at the last inputs. */
export function stepOfRefusal(message: string): Step {
  if (/^(?:name|title|description|sites)\b/.test(message)) return 'about'
  // A code set is added with the patients, but a column may be the first to use it.
  if (/^(?:columns|model)\b|is used by no criterion/.test(message)) return 'columns'
  return /^(?:cohort|codeSets)\b/.test(message) ? 'patients' : 'privacy'
}
