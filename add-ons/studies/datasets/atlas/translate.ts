/**
 * Translates an ATLAS cohort definition, with its concept sets. It reads no files.
 *
 * The definition is read twice. The first pass finds what cannot be translated and which concept
 * sets are used, before gigabytes of vocabulary are read. The second pass has their codes.
 */
import { conceptItems } from '../../client/concept-set.ts'
import type { StudyCodeSet } from '../../client/study-types.ts'
import { asObject, asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import { SteleError } from '../../../../primitives/error.ts'
import { studyError } from '../errors.ts'
import type { ConceptSet, Expansion } from '../vocabulary/expand.ts'
import { cohortOf, type Cohort } from './cohort.ts'
import type { Context, SetUse } from './criteria.ts'
import { Fields, plainLine, type Refusal } from './fields.ts'

/** Gives one expansion for each set, in the same order. */
export type Expand = (sets: ConceptSet[]) => Promise<Expansion[]>

interface Target {
  readonly isColumn: boolean
  /** The names of the code sets that the study has already. */
  readonly takenNames: readonly string[]
}

export interface Translation {
  /** Empty if the definition has no name. */
  readonly title: string
  readonly cohort: Cohort
  readonly codeSets: StudyCodeSet[]
  readonly notes: string[]
}

/** WebAPI wraps a definition in an object with its name, and may write it as a string. */
const WRAPPERS = ['expression', 'definition', 'json']
const WRAPPERS_MAX = 4

export function refused(refusals: readonly Refusal[]): SteleError {
  const lines = refusals.map(({ place, reason }) => `\n  ${place}: ${reason}`)
  return studyError('STUDY_INVALID', `the definition was not imported:${lines.join('')}`, {
    refusals,
  })
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text.trim())
  } catch (error) {
    // The parser's own message quotes the file, which may be another one than was meant.
    const position = /\(line \d+ column \d+\)/.exec(String(error))?.[0] ?? ''
    throw refused([{ place: 'the file', reason: `it is not one JSON document ${position}`.trim() }])
  }
}

function unwrap(text: string): { json: JsonObject; title: string } {
  let inner = parseJson(text)
  let title = ''
  for (let depth = 0; depth < WRAPPERS_MAX; depth++) {
    const json = asObject(typeof inner === 'string' ? parseJson(inner) : inner) ?? {}
    title ||= plainLine(asText(json['name'] ?? json['cohortName'] ?? json['Title']) ?? '')
    if ('PrimaryCriteria' in json) return { json, title }
    inner = WRAPPERS.map((key) => json[key]).find(Boolean)
  }
  const reason = 'it has no PrimaryCriteria; export one cohort definition from ATLAS as JSON'
  throw refused([{ place: 'the file', reason }])
}

function setName(title: string, taken: readonly string[]): string {
  const words = title
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .replace(/^[^a-z]+/, '')
  const base = words.slice(0, 35).replace(/-$/, '') || 'set'
  let name = base
  for (let number = taken.length; taken.includes(name); number++) name = `${base}_${number}`
  return name
}

/** One reading of a definition. Both passes ask for the same concept sets in the same order. */
class Pass implements Context {
  readonly wanted: ConceptSet[] = []
  readonly notes = new Set<string>()
  readonly codeSets: StudyCodeSet[] = []
  readonly isColumn: boolean
  readonly #takenNames: readonly string[]
  readonly #expansions: readonly Expansion[]
  readonly #declared = new Map<number | undefined, { title: string; expression: unknown }>()
  readonly #listed = new Map<string, ReturnType<Context['codeSet']>>()
  readonly #used = new Map<string, ReturnType<Context['codeSet']>>()

  constructor({ isColumn, takenNames }: Target, expansions: readonly Expansion[]) {
    this.isColumn = isColumn
    this.#takenNames = takenNames
    this.#expansions = expansions
  }

  read(json: JsonObject): Cohort {
    const refusals: Refusal[] = []
    const cohort = new Fields(json, [], refusals).read((definition) => {
      definition.skip('cdmVersionRange', 'Title')
      definition.list('ConceptSets', (set) => this.#declare(set))
      return cohortOf(definition, this)
    })
    if (refusals.length > 0) throw refused(refusals)
    return cohort
  }

  note(sentence: string): void {
    this.notes.add(sentence)
  }

  codeSet(at: Fields, id: number, use: SetUse): ReturnType<Context['codeSet']> {
    const key = `${id} ${use.isSource} ${use.table}`
    if (this.#used.has(key)) return this.#used.get(key)
    const declared = this.#declared.get(id)
    if (declared === undefined) return at.refuse(`the concept set ${id} is missing`)
    const members = this.#expand(at, declared.title, declared.expression, use)
    // Two uses of one concept set often have the same codes, which the study then lists once.
    const listing = JSON.stringify([id, members])
    const set = this.#listed.get(listing) ?? {
      name: setName(declared.title, [
        ...this.#takenNames,
        ...this.codeSets.map(({ name }) => name),
      ]),
      ...members,
    }
    this.#used.set(key, set)
    if (!this.#listed.has(listing)) this.codeSets.push(set)
    this.#listed.set(listing, set)
    return set
  }

  listedCodes(at: Fields, key: string): string[] | undefined {
    const items = at.list(key, (fields) => ({
      concept: Object.fromEntries(fields.unread.map((name) => [name, fields.take(name)])),
    }))
    return items.length === 0
      ? undefined
      : this.#expand(at, key, { items }, { isSource: true }).codes
  }

  #declare(set: Fields): void {
    set.require('id')
    const id = set.integer('id')
    if (this.#declared.has(id)) set.refuse('two concept sets have this id')
    set.object('expression', (expression) =>
      expression.list('items', (item) =>
        item.skip('concept', 'isExcluded', 'includeDescendants', 'includeMapped'),
      ),
    )
    const title = plainLine(set.text('name') ?? `set ${id}`)
    this.#declared.set(id, { title, expression: set.take('expression') })
  }

  #expand(
    at: Fields,
    title: string,
    expression: unknown,
    use: SetUse,
  ): Pick<Expansion, 'codes' | 'except'> {
    const expansion = this.#expansions[this.wanted.length]
    try {
      this.wanted.push({ items: conceptItems(expression), ...use })
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      at.refuse(`"${title}": ${error.message}`)
    }
    if (expansion === undefined) return { codes: [] }
    const { codes, except, warnings, lacking } = expansion
    if (lacking !== undefined) at.refuse(`"${title}": ${lacking}`)
    else if (codes.length === 0) at.refuse(`"${title}": the set has no code that a record can have`)
    for (const warning of warnings) this.note(`"${title}": ${warning}`)
    return { codes, ...(except && { except }) }
  }
}

/** Throws `STUDY_INVALID`, whose `details.refusals` has every reason with its place. */
export async function translate(
  text: string,
  expand: Expand,
  target: Target = { isColumn: false, takenNames: [] },
): Promise<Translation> {
  const { json, title } = unwrap(text)
  const survey = new Pass(target, [])
  survey.read(json)
  const pass = new Pass(target, await expand(survey.wanted))
  const cohort = pass.read(json)
  // A rule that everyone meets is not written, and a study may not have an unused code set.
  const written = JSON.stringify(cohort)
  const codeSets = pass.codeSets.filter(({ name }) => written.includes(`"codeSet":"${name}"`))
  return { title, cohort, codeSets, notes: [...pass.notes] }
}
