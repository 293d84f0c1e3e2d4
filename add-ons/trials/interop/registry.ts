/** Reads a study record of the ClinicalTrials.gov API, version 2. Most fields are optional. */
import { OUTCOME_RANKS } from '../../../primitives/trial-protocol.ts'
import { invalidFile } from './errors.ts'
import { NAME_PATTERN } from './schema.ts'
import { tidy, type TrialDraft, type DraftOutcome } from './draft.ts'

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Undefined for an absent field. A field of another type is an error, never an empty value. */
function at(value: unknown, path: string): unknown {
  return path.split('.').reduce((parent: unknown, key) => {
    if (parent === undefined) return undefined
    if (!isObject(parent)) throw invalidFile(`the record needs an object around ${path}`)
    return parent[key] ?? undefined
  }, value)
}

function textOf(value: unknown, path: string): string | undefined {
  if (value !== undefined && typeof value !== 'string') throw invalidFile(`${path} must be text`)
  // The registry writes Markdown, with a backslash before characters such as `>`.
  return tidy(value?.replaceAll(/\\([!-/:-@[-`{-~])/g, '$1'))
}

const textAt = (value: unknown, path: string): string | undefined => textOf(at(value, path), path)

function listAt(value: unknown, path: string): readonly unknown[] {
  const list = at(value, path) ?? []
  if (!Array.isArray(list)) throw invalidFile(`${path} must be a list`)
  return list
}

const nctOf = (study: unknown): string | undefined =>
  textAt(study, 'protocolSection.identificationModule.nctId')?.toUpperCase()

/** The studies of a record, a search result or a download. Undefined for other JSON. */
export function studiesIn(json: unknown): readonly unknown[] | undefined {
  if (Array.isArray(json)) return json
  if (!isObject(json)) return undefined
  if ('FullStudiesResponse' in json || 'Study' in json)
    throw invalidFile('the record is from the retired classic API; download it again as JSON')
  if ('studies' in json) return listAt(json, 'studies')
  return 'protocolSection' in json || 'resultsSection' in json ? [json] : undefined
}

/** `wanted` is an NCT number. It is needed if there are several studies. */
export function chooseStudy(studies: readonly unknown[], wanted: string | undefined): unknown {
  const found = studies.filter((each) => !wanted || nctOf(each) === wanted.toUpperCase())
  if (found.length === 1) return found[0]
  const details = studies.length === 0 ? {} : { first: studies.slice(0, 10).map(nctOf) }
  if (found.length === 0) throw invalidFile(`the file has no study ${wanted ?? 'in it'}`, details)
  throw invalidFile(`the file has ${found.length} studies; choose one with --study NCT…`, details)
}

const outcomeOf = (item: unknown, rank: DraftOutcome['rank'], title: string): DraftOutcome => ({
  rank,
  measure: textAt(item, title),
  timeFrame: textAt(item, 'timeFrame'),
  description: textAt(item, 'description'),
})

/** An outcome whose data are not posted has not been reported. */
function reportedIn(study: unknown): DraftOutcome[] | undefined {
  if (at(study, 'resultsSection') === undefined) return undefined
  return listAt(study, 'resultsSection.outcomeMeasuresModule.outcomeMeasures')
    .filter((item) => textAt(item, 'reportingStatus')?.toLowerCase() !== 'not_posted')
    .map((item) => {
      const type = textAt(item, 'type')?.toLowerCase()
      return outcomeOf(item, OUTCOME_RANKS.find((rank) => rank === type) ?? 'other', 'title')
    })
}

export function draftOfStudy(study: unknown): TrialDraft {
  const section = at(study, 'protocolSection')
  const text = (path: string): string | undefined => textAt(section, path)
  const acronym = text('identificationModule.acronym')
  const protocol = {
    nct: nctOf(study),
    name: new RegExp(NAME_PATTERN, 'u').test(acronym ?? '') ? acronym : undefined,
    title: text('identificationModule.briefTitle') ?? text('identificationModule.officialTitle'),
    summary: text('descriptionModule.briefSummary'),
    eligibility: text('eligibilityModule.eligibilityCriteria'),
    conditions: listAt(section, 'conditionsModule.conditions').flatMap(
      (item) => textOf(item, 'a condition') ?? [],
    ),
    interventions: listAt(section, 'armsInterventionsModule.interventions').flatMap(
      (item) => textAt(item, 'name') ?? [],
    ),
    start: text('statusModule.startDateStruct.date'),
    completion: text('statusModule.completionDateStruct.date'),
    outcomes: OUTCOME_RANKS.flatMap((rank) =>
      listAt(section, `outcomesModule.${rank}Outcomes`).map((item) =>
        outcomeOf(item, rank, 'measure'),
      ),
    ),
  }
  return { protocol, reported: reportedIn(study) }
}
