// Reads the findings of scans, biopsies and cultures from a chart. A group is held together by links
// between its records, or by FHIR's extension for OBX-4.
import { FINDING_CODES } from './model/findings.ts'
import { codeOf } from './model/hl7.ts'
import { CULTURE_CODES } from './model/microbiology.ts'
import { inDoubt } from './model/truth.ts'
import { lastIn, placesOf, wordsIn } from './wording.ts'

const CODES = new Set(Object.values({ ...FINDING_CODES, ...CULTURE_CODES }).map(codeOf))
const REPORT = /^(?:SCAN|CASE|CULT)-/
const SUB_ID = 'http://hl7.org/fhir/StructureDefinition/observation-v2-subid'

const idsIn = (references = []) =>
  references.map(({ reference = '' }) => reference.split(/[:/]/).at(-1))
const isLive = ({ status }) => !['cancelled', 'entered-in-error'].includes(status)
const textOf = (concept) => concept?.text ?? concept?.coding?.[0].display ?? ''
const valueOf = (part) => part.valueString ?? textOf(part.valueCodeableConcept)
const subIdOf = ({ extension }) =>
  extension?.find(({ url }) => url === SUB_ID)?.extension[0].valueString
const wordsOf = (result) =>
  [result, ...(result.component ?? [])]
    .flatMap((part) => [textOf(part.bodySite), textOf(part.code), valueOf(part)])
    .join(' ')

export const isMarked = ({ meta }) => meta?.tag?.some(({ code }) => code === 'possible-duplicate')

/** Whether a record is one of these reports, or a part of one. */
export function isFinding(record) {
  if (record.resourceType === 'DiagnosticReport')
    return record.identifier?.some(({ value }) => REPORT.test(value) || value.startsWith('PANEL'))
  if (record.resourceType !== 'Observation') return false
  const isGroup = record.hasMember && !Object.keys(record).some((key) => key.startsWith('value'))
  const isDrugTest = wordsIn('antibiotic', wordsOf(record)).length > 0
  return isGroup || isDrugTest || CODES.has(record.code.coding?.[0].code)
}

export function findingLines(resources) {
  const records = resources.filter(isFinding).filter(isLive)
  const results = records.filter(({ resourceType }) => resourceType === 'Observation')
  const find = (references) => results.filter(({ id }) => idsIn(references).includes(id))
  const listersOf = ({ id }) => records.filter((report) => idsIn(report.result).includes(id))
  /** The results of the same report that have this sub-id. */
  const beside = (result, subId) =>
    listersOf(result)
      .flatMap((report) => find(report.result))
      .filter((each) => subId && subIdOf(each) === subId)
  const above = (result) => [
    ...find(result.derivedFrom),
    ...results.filter(({ hasMember }) => idsIn(hasMember).includes(result.id)),
    ...beside(result, /^(.+)\./.exec(subIdOf(result) ?? '')?.[1]),
  ]
  const lineage = (result) => [result, ...above(result).flatMap(lineage)]
  const group = (result) => [
    ...[result, ...above(result)].flatMap((each) => [each, ...find(each.hasMember)]),
    ...beside(result, subIdOf(result)),
  ]
  const named = (kind, relatives) => wordsIn(kind, relatives.map(wordsOf).join(' ')).join(' and ')

  function reportOf(result) {
    const numbers = lineage(result)
      .flatMap(listersOf)
      .flatMap(({ identifier }) => identifier.map(({ value }) => value))
    return [...new Set(numbers.filter((each) => REPORT.test(each)))].join(' and ') || 'no report'
  }

  /** The verdict is the drug's own, or that of a result which cites it or shares its group. */
  function verdictOf(result) {
    const citers = results.filter(({ derivedFrom }) => idsIn(derivedFrom).includes(result.id))
    const verdicts = [[result], [...find(result.hasMember), ...citers], group(result)]
      .map((relatives) => named('verdict', relatives))
      .find(Boolean)
    return verdicts?.replaceAll(/usceptible|esistant/g, '') ?? 'no verdict'
  }

  return results.flatMap((result) => {
    const report = reportOf(result)
    const findings = placesOf('finding', wordsOf(result)).map(({ word, before }) => {
      const site = lastIn('site', before) ?? named('site', group(result))
      const line = ['finding', report, site, word].filter(Boolean).join(' ')
      return isMarked(result) ? inDoubt(line) : line
    })
    const isolates = wordsIn('organism', valueOf(result)).map((name) => `isolate ${report} ${name}`)
    const tests = wordsIn('antibiotic', wordsOf(result)).map((drug) => {
      const organism = named('organism', lineage(result)) || 'no organism'
      return `susceptibility ${report} ${organism} ${drug} ${verdictOf(result)}`
    })
    return [...findings, ...isolates, ...tests]
  })
}
