/** Reads the members of a code set from a FHIR ValueSet or a CSV export. */
import { codeSystemUri } from '../../primitives/code-systems.ts'
import { SteleError } from '../../primitives/error.ts'
import { isObject, objectOf, textAt, valuesAt, type Json } from '../../clinical/json.ts'

/** Headings in lower case and without punctuation, the best first. */
const CODE_HEADINGS = [
  'conceptcode',
  'code',
  'snomedcode',
  'snomedctcode',
  'snomedid',
  'snomedctid',
  'ctv3id',
  'ctv3code',
  'icd10code',
  'icd10',
  'icdcode',
  'icd',
  'dmdid',
  'dmd',
]
const SYSTEM_HEADINGS = ['system', 'codesystem', 'vocabularyid', 'vocabulary', 'codesystemoid']
/** ATLAS exports all sets of a cohort in one file, and VSAC all sets of a measure. */
const SET_HEADINGS = ['conceptsetid', 'valuesetoid']
/** ATLAS lists these among a concept's descendants, but only OMOP databases have their codes. */
const OMOP_ONLY = ['RxNormExtension', 'OMOPExtension']
const NESTING_MAX = 32

function refuse(message: string): never {
  throw new SteleError({ code: 'STUDY_INVALID', message })
}

/** VSAC has its own name for SNOMED CT. */
const uriOf = (system: string): string =>
  codeSystemUri(system.replace(/^SNOMEDCT_US$/i, 'SNOMED CT')) ?? system

/**
 * The members as `system|code`, each once. `system` is for a CSV file that names none.
 * Throws `STUDY_INVALID` if the file does not list all its members.
 *
 * @example
 * readCodeSet('code,term\n44054006,Type 2 diabetes', 'SNOMED CT')
 * // ['http://snomed.info/sct|44054006']
 */
export function readCodeSet(text: string, system?: string): string[] {
  const content = text.replace(/^\uFEFF/, '')
  if (/^\s*</.test(content) || content.startsWith('PK\u0003'))
    refuse('the file is XML or a workbook; save it as a FHIR ValueSet in JSON, or as CSV')
  const codes = /^\s*[{[]/.test(content) ? valueSetCodes(content) : csvCodes(content, system)
  if (codes.length === 0) refuse('the file lists no code')
  return [...new Set(codes)]
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) refuse('the file is not valid JSON')
    throw error
  }
}

function valueSetCodes(text: string): string[] {
  const json = objectOf(jsonOf(text))
  if (json['resourceType'] !== 'ValueSet')
    refuse('the JSON is not a FHIR ValueSet; from ATLAS, export the included concepts as CSV')
  const { expansion, compose } = json
  if (isObject(expansion) && 'contains' in expansion) return expandedCodes(expansion)
  const listed = (part: string): string[] =>
    valuesAt(compose, part).flatMap((each, at) => composedCodes(objectOf(each), `${part}.${at}`))
  const excluded = new Set(listed('exclude'))
  return without(listed('include'), excluded)
}

/** An ICD code also matches the codes below it, so those cannot be taken out. */
function without(included: readonly string[], excluded: ReadonlySet<string>): string[] {
  const kept = included.filter((code) => !excluded.has(code))
  const plain = (code: string): string => code.replace(/\.(?=\w*$)/, '')
  const members = new Set(kept.map(plain))
  for (const code of excluded)
    for (const cut of /icd-?(?:9|10)/i.test(code) ? [1, 2, 3, 4] : [])
      if (members.has(plain(code).slice(0, -cut)))
        refuse(`${code} is excluded, but a code above it matches it; list only the codes wanted`)
  return kept
}

function member(system: string, code: string, place: string): string {
  if (system === '' || code === '') refuse(`${place} lacks a code or its system`)
  if (/^\d+(?:[.,]\d+)?E\+\d+$/i.test(code))
    refuse(`${place} has ${code}, a code that a spreadsheet has rounded; export the file again`)
  if (/[\s|]/.test(uriOf(system)) || /\s/.test(code))
    refuse(`${place} has a blank in its code, or in a system that Stele does not know`)
  return `${uriOf(system)}|${code}`
}

function expandedCodes(expansion: Json): string[] {
  const entries: Json[] = []
  let level = valuesAt(expansion, 'contains')
  for (let depth = 0; level.length > 0; depth++) {
    if (depth === NESTING_MAX) refuse('the expansion is nested too deeply')
    for (const each of level) entries.push(objectOf(each))
    level = valuesAt(level, 'contains')
  }
  const coded = entries.filter((each) => 'code' in each || !('contains' in each))
  const isCut = valuesAt(expansion, 'extension').some(
    (each) =>
      /valueset-(?:toocostly|unclosed)$/.test(textAt(each, 'url')) &&
      objectOf(each)['valueBoolean'] === true,
  )
  if (isCut || Number(expansion['total']) > entries.length || Number(expansion['offset']) > 0)
    refuse(`the expansion is incomplete, with ${coded.length} codes; download all its pages`)
  return coded
    .filter((each) => each['abstract'] !== true)
    .map((each) =>
      member(textAt(each, 'system'), textAt(each, 'code'), 'an entry of the expansion'),
    )
}

function composedCodes(part: Json, path: string): string[] {
  const concepts = valuesAt(part, 'concept')
  const rule = ['filter', 'valueSet'].find((key) => valuesAt(part, key).length > 0)
  if (rule !== undefined || concepts.length === 0) {
    const cause = rule === undefined ? 'is a whole code system' : `has a ${rule}`
    refuse(`compose.${path} ${cause} and there is no expansion; download the ValueSet with $expand`)
  }
  return concepts.map((each) =>
    member(textAt(part, 'system'), textAt(each, 'code'), `compose.${path}`),
  )
}

/** No rows if the quotes do not fit this delimiter. The reader of `interop/` runs in no browser. */
export function csvRows(text: string, delimiter: string): string[][] {
  const cell = new RegExp(` *"([^"]*(?:""[^"]*)*)" *|([^${delimiter}\n]*)`, 'y')
  const rows: string[][] = [[]]
  for (let at = 0; at <= text.length; at = cell.lastIndex + 1) {
    cell.lastIndex = at
    const [, quoted, bare = ''] = cell.exec(text)!
    const next = text[cell.lastIndex] ?? '\n'
    if (bare.trimStart().startsWith('"') || (next !== '\n' && next !== delimiter)) return []
    rows.at(-1)!.push((quoted?.replaceAll('""', '"') ?? bare).trim())
    if (next === '\n') rows.push([])
  }
  return rows
}

const headingOf = (cell: string): string => cell.toLowerCase().replaceAll(/[^a-z\d]/g, '')

function csvCodes(written: string, system: string | undefined): string[] {
  const text = written.replaceAll(/\r\n?/g, '\n')
  const columnOf = (row: readonly string[], names: readonly string[]): number =>
    names.map((name) => row.map(headingOf).indexOf(name)).find((at) => at !== -1) ?? -1
  // VSAC puts lines about the set above the headings, one of which begins with "Code System".
  const [table] = [',', ';', '\t']
    .map((delimiter) => csvRows(text, delimiter))
    .map((rows) => ({ rows, top: rows.findIndex((row) => columnOf(row, CODE_HEADINGS) !== -1) }))
    .filter(({ top }) => top !== -1)
    .sort((a, b) => b.rows[b.top]!.length - a.rows[a.top]!.length)
  if (table === undefined)
    refuse('the file has no column headed "code" or "concept code", or a quote is not closed')
  const { rows, top } = table
  const headings = rows[top]!
  const codeAt = columnOf(headings, CODE_HEADINGS)
  const systemAt = columnOf(headings, SYSTEM_HEADINGS)
  if (systemAt === -1 && system === undefined)
    refuse('the file has no column for the code system; give `system`, such as SNOMED CT')
  const columnsOf = (names: readonly string[]): number[] =>
    names.map((name) => columnOf(headings, [name]))
  const widening = columnsOf(['descendants', 'includedescendants', 'mapped', 'includemapped'])
  const excluding = columnsOf(['exclude', 'excluded', 'isexcluded'])
  const includeAt = columnOf(headings, ['include', 'included', 'isincluded'])
  const setAt = columnOf(headings, SET_HEADINGS)
  const sets = new Set<string>()
  const included: string[] = []
  const excluded = new Set<string>()
  for (const [at, row] of rows.entries()) {
    if (at <= top || !row.some(Boolean) || row.join() === headings.join()) continue
    const place = `row ${at + 1}`
    if (row.slice(headings.length).some(Boolean)) refuse(`${place} has more cells than headings`)
    if (row[setAt] && sets.add(row[setAt]).size > 1)
      refuse(
        `${place} begins a second set; keep one set, or delete "${headings[setAt]}" to join them`,
      )
    const isSet = (column: number): boolean => /^(?:true|yes|y|1)$/i.test(row[column] ?? '')
    if (widening.some(isSet))
      refuse(`${place} stands for codes that it does not list; export the included concepts`)
    // Many of ATLAS's vocabularies have a blank in their name, such as "Nebraska Lexicon".
    const named = row[systemAt]?.replaceAll(' ', '') ?? ''
    if (OMOP_ONLY.includes(named)) continue
    const code = member(named || (system ?? ''), row[codeAt] ?? '', place)
    const isLeftOut = /^(?:false|no|n|0)$/i.test(row[includeAt] ?? '')
    if (isLeftOut || excluding.some(isSet)) excluded.add(code)
    else included.push(code)
  }
  return without(included, excluded)
}
