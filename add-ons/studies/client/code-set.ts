/** Reads a code set from a FHIR ValueSet, an ATLAS concept set or a CSV export. */
import { isObject, objectOf, textAt, valuesAt, type Json } from '../../../clinical/json.ts'
import { exceptionsTo, studySystemUri, termOf } from './code-spelling.ts'
import { conceptItems, readConceptId, readMark, refuse, type ConceptItem } from './concept-set.ts'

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
const SYSTEM_HEADINGS = [
  'system',
  'codesystem',
  'vocabularyid',
  'vocabulary',
  'codesystemoid',
  'codesystemname',
]
/** ATLAS exports all sets of a cohort in one file, and VSAC all sets of a measure. */
const SET_HEADINGS = [
  'conceptsetid',
  'codesetid',
  'valuesetoid',
  'valuesetid',
  'valueseturl',
  'oid',
  'valuesetname',
  'conceptsetname',
  'valueset',
  'conceptset',
]
const DESCENDANT_HEADINGS = ['descendants', 'includedescendants']
const MAPPED_HEADINGS = ['mapped', 'includemapped']
/** ATLAS lists these among a concept's descendants, but only OMOP databases have their codes. */
const OMOP_ONLY = ['RxNormExtension', 'OMOPExtension']
const NESTING_MAX = 32

const uriOf = (system: string): string => studySystemUri(system) ?? system

interface Listed {
  readonly codes: string[]
  /** Excluded codes that one of `codes` would match by its prefix. */
  readonly except: string[]
  readonly warnings: string[]
}

export interface CodeSetFile {
  /** Whether the file is a concept set, whose `items` a vocabulary can expand. */
  readonly isExpression: boolean
  readonly items: readonly ConceptItem[]
  /** The members, unless the file stands for codes that it does not list. */
  readonly listed?: Listed
  /** Otherwise the first place that does so. */
  readonly openAt?: string
}

/**
 * The members as `system|code`, each once. `system` is for a CSV file that names none.
 * Throws `STUDY_INVALID` if the file does not list all its members.
 *
 * @example
 * readCodeSet('code,term\n44054006,Type 2 diabetes', 'SNOMED CT')
 * // ['http://snomed.info/sct|44054006']
 */
export function readCodeSet(text: string, system?: string): string[] {
  const { listed, openAt } = readCodeSetFile(text, system)
  if (listed === undefined)
    refuse(`${openAt} stands for codes that it does not list; expand it with \`stele study check\``)
  const [excluded] = listed.except
  if (excluded !== undefined)
    refuse(`${excluded} is excluded, but a code above it matches it; list only the codes wanted`)
  if (listed.codes.length === 0) refuse('the file lists no code')
  return listed.codes
}

/** Also reads the files that are more than a list of codes. Throws `STUDY_INVALID`. */
export function readCodeSetFile(text: string, system?: string): CodeSetFile {
  const content = text.replace(/^\uFEFF/, '')
  if (/^\s*</.test(content) || content.startsWith('PK\u0003'))
    refuse('the file is XML or a workbook; save it as a FHIR ValueSet in JSON, or as CSV')
  if (!/^\s*[{[]/.test(content)) return csvFile(content, system)
  const json = objectOf(jsonOf(content))
  if (json['resourceType'] === 'ValueSet')
    return { isExpression: false, items: [], listed: valueSetCodes(json) }
  const expression = json['expression'] ?? json
  if (valuesAt(expression, 'items').length === 0)
    refuse('the JSON is not a FHIR ValueSet, nor an ATLAS concept set with items')
  const items = conceptItems(expression).map((item, at) => ({ ...item, place: `item ${at + 1}` }))
  return fileOfItems(items, true)
}

type PlacedItem = ConceptItem & { readonly place: string }

function fileOfItems(items: readonly PlacedItem[], isExpression: boolean): CodeSetFile {
  const open = items.find(
    (item) => item.includeDescendants || item.includeMapped || !item.code || !item.vocabulary,
  )
  if (open !== undefined) return { isExpression, items, openAt: open.place }
  const included: string[] = []
  const excluded: string[] = []
  const omitted = new Set<string>()
  for (const { vocabulary, code, place, isExcluded } of items) {
    if (OMOP_ONLY.includes(withoutBlanks(vocabulary))) omitted.add(vocabulary)
    else (isExcluded ? excluded : included).push(member(withoutBlanks(vocabulary), code, place))
  }
  const warnings = [...omitted].map(
    (name) => `The codes of ${name} are left out, because only OMOP databases have them.`,
  )
  return { isExpression, items, listed: { ...without(included, excluded), warnings } }
}

/** Many of ATLAS's vocabularies have a blank in their name, such as "Nebraska Lexicon". */
const withoutBlanks = (vocabulary: string): string => vocabulary.replaceAll(' ', '')

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) refuse('the file is not valid JSON')
    throw error
  }
}

function valueSetCodes({ expansion, compose }: Json): Listed {
  if (isObject(expansion) && 'contains' in expansion) return without(expandedCodes(expansion), [])
  const listed = (part: string): string[] =>
    valuesAt(compose, part).flatMap((each, at) => composedCodes(objectOf(each), `${part}.${at}`))
  return without(listed('include'), listed('exclude'))
}

function without(included: readonly string[], excluded: readonly string[]): Listed {
  const barred = new Set(excluded.map(termOf))
  const codes = [...new Set(included)].filter((code) => !barred.has(termOf(code)))
  return { codes, except: exceptionsTo(codes, excluded), warnings: [] }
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

const columnOf = (row: readonly string[], names: readonly string[]): number =>
  names.map((name) => row.map(headingOf).indexOf(name)).find((at) => at !== -1) ?? -1

/** The column of OHDSI's ids. Outside a concept set, "concept id" may mean a SNOMED CT code. */
const idColumnOf = (row: readonly string[]): number =>
  hasExpressionColumns(row) ? columnOf(row, ['conceptid']) : -1

const hasExpressionColumns = (row: readonly string[]): boolean =>
  columnOf(row, [...DESCENDANT_HEADINGS, ...MAPPED_HEADINGS]) !== -1

/** VSAC's text download quotes nothing, so one of its descriptions may begin with a quote. */
function rowsByBars(text: string): string[][] {
  const rows = csvRows(text, '|')
  if (rows.length > 0) return rows
  const split = text.split('\n').map((line) => line.split('|').map((cell) => cell.trim()))
  return split[0]!.length > 1 && !split[0]!.join().includes('"') ? split : []
}

/** The rows under the delimiter that gives the most headings, and the index of the headings. */
function findTable(text: string): { rows: string[][]; top: number } {
  const isTop = (row: readonly string[]): boolean =>
    columnOf(row, CODE_HEADINGS) !== -1 || idColumnOf(row) !== -1
  // VSAC puts lines about the set above the headings, one of which begins with "Code System".
  const [table] = [...[',', ';', '\t'].map((each) => csvRows(text, each)), rowsByBars(text)]
    .map((rows) => ({ rows, top: rows.findIndex(isTop) }))
    .filter(({ top }) => top !== -1)
    .sort((a, b) => b.rows[b.top]!.length - a.rows[a.top]!.length)
  if (table === undefined)
    refuse('the file has no column headed "code" or "concept code", or a quote is not closed')
  return table
}

function csvFile(text: string, system: string | undefined): CodeSetFile {
  const { rows, top } = findTable(text.replaceAll(/\r\n?/g, '\n'))
  const headings = rows[top]!
  const columnsOf = (names: readonly string[]): number[] =>
    names.map((name) => columnOf(headings, [name])).filter((column) => column !== -1)
  const idAt = idColumnOf(headings)
  const codeAt = columnOf(headings, CODE_HEADINGS)
  const systemColumns = columnsOf(SYSTEM_HEADINGS)
  if (systemColumns.length === 0 && idAt === -1 && system === undefined)
    refuse('the file has no column for the code system; give `system`, such as SNOMED CT')
  const descendants = columnsOf(DESCENDANT_HEADINGS)
  const mapped = columnsOf(MAPPED_HEADINGS)
  const excluding = columnsOf(['exclude', 'excluded', 'isexcluded'])
  const includeAt = columnOf(headings, ['include', 'included', 'isincluded'])
  const setColumns = columnsOf(SET_HEADINGS)
  const setNames = new Map<number, string>()
  const items: PlacedItem[] = []
  for (const [at, row] of rows.entries()) {
    if (at <= top || !row.some(Boolean) || row.join() === headings.join()) continue
    const place = `row ${at + 1}`
    if (row.slice(headings.length).some(Boolean)) refuse(`${place} has more cells than headings`)
    // A column headed "OID" may hold the code system instead of the set.
    for (const column of setColumns.filter((each) => row[each] && !studySystemUri(row[each]))) {
      if ((setNames.get(column) ?? row[column]) !== row[column])
        refuse(
          `${place} begins a second set; keep one set, or delete "${headings[column]}" to join them`,
        )
      setNames.set(column, row[column]!)
    }
    const isMarked = (column: number): boolean => readMark(row[column], place)
    const systems = systemColumns.map((column) => row[column] ?? '')
    const vocabulary = systems.find(studySystemUri) ?? (systems[0] || (system ?? ''))
    const id = readConceptId(row[idAt] ?? '', place)
    const code = row[codeAt] ?? ''
    if (id === undefined || /E\+/i.test(code)) member(withoutBlanks(vocabulary), code, place)
    items.push({
      place,
      id,
      vocabulary,
      code,
      isExcluded: /^(?:false|no|n|0)$/i.test(row[includeAt] ?? '') || excluding.some(isMarked),
      includeDescendants: descendants.some(isMarked),
      includeMapped: mapped.some(isMarked),
    })
  }
  return fileOfItems(items, hasExpressionColumns(headings))
}
