// Reads the findings of scans, biopsies and cultures from a chart. It follows the links between the
// records, and leaves open which kind of link holds a group together.
import { FINDING_CODES } from './model/findings.ts'
import { codeOf } from './model/hl7.ts'
import { CULTURE_CODES } from './model/microbiology.ts'
import { lastIn, placesOf, wordsIn } from './wording.ts'

const CODES = new Set(Object.values({ ...FINDING_CODES, ...CULTURE_CODES }).map(codeOf))
const REPORT = /^(?:SCAN|CASE|CULT)-/

const idsIn = (references = []) =>
  references.map(({ reference = '' }) => reference.split(/[:/]/).at(-1))
const isLive = ({ status }) => !['cancelled', 'entered-in-error'].includes(status)
const textOf = (concept) => concept?.text ?? concept?.coding?.[0].display ?? ''
const valueOf = (part) => part.valueString ?? textOf(part.valueCodeableConcept)
const wordsOf = (result) =>
  [result, ...(result.component ?? [])]
    .flatMap((part) => [textOf(part.bodySite), textOf(part.code), valueOf(part)])
    .join(' ')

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
  const above = (result) => [
    ...find(result.derivedFrom),
    ...results.filter(({ hasMember }) => idsIn(hasMember).includes(result.id)),
  ]
  const lineage = (result) => [result, ...above(result).flatMap(lineage)]
  const group = (result) =>
    [result, ...above(result)].flatMap((each) => [each, ...find(each.hasMember)])
  const named = (kind, relatives) => wordsIn(kind, relatives.map(wordsOf).join(' ')).join(' and ')

  function reportOf(result) {
    const ids = lineage(result).map(({ id }) => id)
    const numbers = records
      .filter((report) => idsIn(report.result).some((id) => ids.includes(id)))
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
      return ['finding', report, site, word].filter(Boolean).join(' ')
    })
    const isolates = wordsIn('organism', valueOf(result)).map((name) => `isolate ${report} ${name}`)
    const tests = wordsIn('antibiotic', wordsOf(result)).map((drug) => {
      const organism = named('organism', lineage(result)) || 'no organism'
      return `susceptibility ${report} ${organism} ${drug} ${verdictOf(result)}`
    })
    return [...findings, ...isolates, ...tests]
  })
}
