// Imports many definitions with one reading of the vocabulary, and adds up the outcomes.
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { translate } from '../../../add-ons/studies/datasets/atlas/translate.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { readVocabulary } from '../../../add-ons/studies/datasets/vocabulary/athena.ts'
import { expandConceptSet } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'

/** Inclusion rules, additional criteria or nested criteria, also in a definition written as a string. */
const RULES = /"(?:InclusionRules|AdditionalCriteria|CorrelatedCriteria)\\*":(?:\s|\\[nrt]|\[)*\{/

const refusalsOf = (work) =>
  work.then(
    () => [],
    (error) => error.details?.refusals ?? Promise.reject(error),
  )

/** A reason without the set or the place that it names. */
const kindOf = ({ reason }) => reason.replace(/^".*": |^cohort\.\S+ /, '')

async function vocabularyFor(definitions, folder) {
  const wanted = []
  const collect = async (sets) => {
    wanted.push(...sets)
    return []
  }
  for (const { text } of definitions) await refusalsOf(translate(text, collect))
  return readVocabulary(
    folder,
    wanted.flatMap(({ items }) => items),
    console.error,
  )
}

async function outcomeOf({ id, text }, files) {
  let needsFiles = false
  const expandOne = (set) => {
    if (files) return expandConceptSet(set, files)
    const { lacking, ...named } = expandConceptSet(set)
    needsFiles ||= lacking !== undefined
    return named
  }
  const options = { name: 'phenotype', sites: [1], expand: async (sets) => sets.map(expandOne) }
  const refusals = await refusalsOf(
    importDefinition(text, options).then(({ yaml }) => parseStudy(yaml)),
  )
  return { id, hasRules: RULES.test(text), needsFiles, refusals }
}

export async function countImports(definitions, vocabulary) {
  const files = vocabulary && (await vocabularyFor(definitions, vocabulary))
  const outcomes = []
  for (const each of definitions) outcomes.push(await outcomeOf(each, files))
  const isImported = ({ refusals }) => refusals.length === 0
  const totals = (some) => {
    const imported = some.filter(isImported).length
    return { imported, refused: some.length - imported }
  }
  const kinds = outcomes.flatMap(({ refusals }) => [...new Set(refusals.map(kindOf))])
  return {
    vocabulary,
    all: totals(outcomes),
    withRules: totals(outcomes.filter(({ hasRules }) => hasRules)),
    needFiles: outcomes.filter((each) => isImported(each) && each.needsFiles).length,
    reasons: [...Map.groupBy(kinds, String)]
      .map(([kind, same]) => [kind, same.length])
      .toSorted((a, b) => b[1] - a[1]),
    outcomes,
  }
}
