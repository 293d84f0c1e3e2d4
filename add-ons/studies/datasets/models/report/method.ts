/** Writes the method of a study from its definition, and says only what applies to its result. */
import type { FittedModel, ModelFit } from '../../../client/model-types.ts'
import { siteList } from '../../../client/site-names.ts'
import type { SiteNames, Study, StudyColumn } from '../../../client/study-types.ts'
import { stepsOf } from '../../criteria.ts'
import { columnText, stepText } from '../../words.ts'
import { listAnalyses } from '../analyses.ts'
import { analysisWords } from '../words.ts'

const COLUMN_RULES: Readonly<Partial<Record<StudyColumn['kind'], string>>> = {
  age: 'Age was counted in whole years.',
  measurement:
    'Measurements were converted to their unit and rounded to their step, and a value beyond a bound was set to that bound.',
  presence: 'A patient without a matching record counted as "no".',
  category: 'A patient was put into the first category that applied, or else into "none".',
  region: 'A patient of no listed region counted as "other".',
  days: 'Follow-up ended with its window at the latest. Days to an event were rounded up to their step, and days to a censoring down.',
}

const ESTIMATION: Readonly<Record<ModelFit['kind'], string>> = {
  linear:
    "Linear regression used least squares, with 95 % confidence intervals from Student's t distribution.",
  logistic: 'Logistic regression used maximum likelihood, with 95 % Wald confidence intervals.',
  cox: "Cox regression had a stratum for each site, Breslow's method for ties, and 95 % Wald confidence intervals.",
}

/** Gives one paragraph each on the patients, the variables, the analysis and the rounding. */
export function methodParagraphs(
  study: Study,
  model: FittedModel,
  siteNames?: SiteNames,
): string[] {
  const paragraphs = [
    cohortSentences(study, siteNames),
    columnSentences(study),
    analysisSentences(study, model),
    roundingSentences(model),
  ]
  return paragraphs.map((sentences) => sentences.join(' '))
}

function cohortSentences(study: Study, siteNames: SiteNames | undefined): string[] {
  const { sites, privacy, codeSets = [] } = study
  const criteria = stepsOf(study).map((step) => stepText(study, step))
  const places = sites.length === 1 ? 'one site' : `${sites.length} sites`
  const sentences = [
    `We analysed the records of consenting patients at ${places} (${siteList(siteNames, sites)}), up to confidentiality ${privacy.confidentiality}, without device data.`,
    criteria.length > 0
      ? `The cohort had these criteria: ${criteria.join('; ')}.`
      : 'The cohort had no further criterion.',
  ]
  if (codeSets.length > 0) sentences.push('The manifest lists the codes of each code set.')
  if (sites.length > 1)
    sentences.push(
      'The sites shared sums and no rows, which gives the same fit as the pooled rows.',
      'Records were not linked between sites, so a patient of two hospitals counts twice.',
    )
  return sentences
}

function columnSentences(study: Study): string[] {
  const columns = study.columns.map((column) => {
    const definition = columnText(column, study)
    return definition === column.name ? definition : `${column.name} (${definition})`
  })
  const kinds = new Set(study.columns.map(({ kind }) => kind))
  const rules = [...kinds].flatMap((kind) => COLUMN_RULES[kind] ?? [])
  if (kinds.has('sex'))
    rules.push(
      `If fewer than ${study.privacy.k} patients of a model had another or an unknown sex, they counted with female.`,
    )
  return [`The variables were ${columns.join('; ')}.`, ...rules]
}

function analysisSentences(study: Study, model: FittedModel): string[] {
  const { sensitivity = [] } = model
  const fits = [model, ...sensitivity.flatMap((each) => ('fit' in each ? [each.fit] : []))]
  const analyses = listAnalyses(study).map((analysis) => {
    const { name } = analysis
    const words = analysisWords(study, analysis)
    if (name === undefined)
      return `The main model was a ${words}.${referenceSentence(study, model)}`
    const result = sensitivity.find((each) => each.name === name)
    return result && 'fit' in result
      ? `The sensitivity analysis "${name}" was a ${words}.${referenceSentence(study, result.fit, model)}`
      : `The sensitivity analysis "${name}" was planned as a ${words}, and was not released.`
  })
  return [
    ...analyses,
    ...(fits.length > 1
      ? [
          'The table of patients of a sensitivity analysis describes only the variables that the main model lacks.',
        ]
      : []),
    'A model used only patients with a value in each of its variables (complete cases), and no value was imputed.',
    ...new Set(fits.map(({ kind }) => ESTIMATION[kind])),
  ]
}

/** Reads the references from the fit, because a category without patients cannot be one. */
function listReferences({ columns }: Study, { terms }: ModelFit): string[] {
  return columns.flatMap(({ name }) => {
    const reference = terms.find(({ column }) => column === name)?.reference
    return reference === undefined ? [] : [`"${reference}" for ${name}`]
  })
}

/** Names the references that the main model does not have. The sentence begins with a blank. */
function referenceSentence(study: Study, fit: ModelFit, main?: ModelFit): string {
  const known = main ? listReferences(study, main) : []
  const references = listReferences(study, fit).filter((each) => !known.includes(each))
  return references.length > 0 ? ` Its reference category was ${references.join(', and ')}.` : ''
}

function roundingSentences({ terms, table, flow }: FittedModel): string[] {
  const rounded = table
    ? 'Estimates, their intervals, means and standard deviations (SD)'
    : 'Estimates and their intervals'
  const rounding = terms.some(({ roundedTo }) => roundedTo !== undefined)
    ? [
        `${rounded} were rounded to the largest power of ten that is at most a third of the standard error.`,
        'Any ratio was rounded likewise from its exact value, to at least two digits.',
        'Standard errors have two significant digits.',
      ]
    : ['Estimates are shown with up to four significant digits.']
  const sentences = [...rounding, 'Counts of analysed patients, events and categories are exact.']
  if (flow)
    sentences.push(
      `The other counts in the flow of patients are ranges of ${flow.roundedTo}, and "fewer than ${flow.roundedTo}" includes none.`,
      'A site may have left out patients with every value, so that differences between results isolate nobody; the flow counts them.',
    )
  return sentences
}
