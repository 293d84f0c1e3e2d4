// Makes up descendants and source codes for the concepts of a definition.
import { mappedTo } from '../../datasets/vocabulary/athena-files.ts'

/** Only so many of a set's included items, and of its excluded ones, get relatives and records. */
const USED_ITEMS = 4
const UNRELATED = 1

export const VISITS = [
  { id: 9201, domain: 'Visit', vocabulary: 'Visit', code: 'IP' },
  { id: 9202, domain: 'Visit', vocabulary: 'Visit', code: 'OP' },
  { id: 9203, domain: 'Visit', vocabulary: 'Visit', code: 'ER' },
]

export const conceptOf = (written) => ({
  id: written.CONCEPT_ID,
  domain: written.DOMAIN_ID,
  vocabulary: written.VOCABULARY_ID,
  code: written.CONCEPT_CODE,
})

/**
 * `near` has, for each concept set, the codes in it and close to it. Each is a concept whose
 * `standard` is the concept under which an OMOP database stores a record with that code.
 */
export function makeVocabulary({ ConceptSets }) {
  const items = ConceptSets.flatMap(({ expression }) => expression.items)
  const named = [...VISITS, ...items.map(({ concept }) => conceptOf(concept))]
  const concepts = new Map(named.map((each) => [each.id, each]))
  const ancestors = [...concepts.keys()].map((id) => [id, id])
  const relationships = []
  // The real hierarchy of ICD's procedures follows their codes.
  const procedures = [...concepts.values()].filter(({ vocabulary }) => /^ICD\d+P/.test(vocabulary))
  const byCode = new Map(procedures.map((each) => [each.vocabulary + each.code, each.id]))
  const above = ({ vocabulary, code }) =>
    [...code].flatMap((_, length) => byCode.get(vocabulary + code.slice(0, length)) ?? [])
  for (const each of procedures) for (const id of above(each)) ancestors.push([id, each.id])

  let serial = 0
  const add = (domain, vocabulary, code, standard) => {
    const concept = { id: 2e9 + ++serial, domain, vocabulary, code, standard }
    concepts.set(concept.id, concept)
    relationships.push(mappedTo(concept.id, standard ?? concept.id))
    return concept
  }
  let categories = 0
  const withSources = (concept) => {
    const { id, domain } = concept
    if (domain === 'Drug') return [concept, add(domain, 'NDC', String(9e10 + serial * 100), id)]
    if (domain !== 'Condition') return [concept, add(domain, 'HCPCS', `Y${1000 + serial}`, id)]
    const code = `Q${String(++categories).padStart(3, '0').replace(/\d$/, '.$&')}`
    const unrelated = add(domain, 'ICD10CM', `${code}2`, UNRELATED)
    relationships.push([unrelated.id, id, 'Maps to', 'D'])
    const mapped = [code, `${code}1`].map((each) => add(domain, 'ICD10CM', each, id))
    return [concept, ...mapped, unrelated]
  }
  const childOf = (...parents) => {
    const { domain } = parents[0]
    const child = add(domain, domain === 'Drug' ? 'RxNorm' : 'SNOMED', String(9e6 + serial))
    for (const id of [child, ...parents].flatMap((each) => [each.id, ...above(each)]))
      ancestors.push([id, child.id])
    return child
  }
  const nearSet = ({ expression }) => {
    const [included, excluded] = [false, true].map((flag) =>
      expression.items
        .filter(({ isExcluded = false }) => isExcluded === flag)
        .map(({ concept }) => concepts.get(concept.CONCEPT_ID))
        .filter(({ domain }) => domain !== 'Visit')
        .filter((_, at, list) => at % Math.ceil(list.length / USED_ITEMS) === 0),
    )
    if (included.length === 0) return VISITS
    return [
      ...included.flatMap((each) => [each, childOf(each)]),
      ...excluded.flatMap((each) => [each, childOf(included[0], each)]),
    ]
      .flatMap(withSources)
      .concat(VISITS)
  }
  const near = new Map(ConceptSets.map((set) => [set.id, nearSet(set)]))
  return { concepts: [...concepts.values()], ancestors, relationships, near }
}
