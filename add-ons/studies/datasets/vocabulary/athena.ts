/**
 * Reads from Athena's files the part of the vocabulary that some concept sets need.
 *
 * All sets share each pass, and memory grows with their expansion and not with the files.
 * CONCEPT_ANCESTOR and CONCEPT_RELATIONSHIP are read once. CONCEPT is read for the codes of the
 * concepts found, and again for the codes below those that match by prefix. Items without a
 * concept id cost one more pass at the start.
 */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { refuse, type Concept, type ConceptItem } from '../../client/concept-set.ts'
import { conceptKeys, hasPrefixes } from './record-codes.ts'
import { scanTable, type Reporter, type Scan } from './table.ts'

const KEPT_ROWS_MAX = 3_000_000
/** Databases export a missing value in many ways, so the marks of a withdrawn row are listed. */
const WITHDRAWN = ['D', 'U']

export interface Vocabulary {
  readonly concepts: ReadonlyMap<number, Concept>
  /** The ids of the items that have none, by the first of their `conceptKeys`. */
  readonly ids: ReadonlyMap<string, number>
  /** Undefined if the folder has no such file. */
  readonly descendants: ReadonlyMap<number, readonly number[]> | undefined
  /** For a standard concept, the concepts that map to it. Undefined without that file. */
  readonly sources: ReadonlyMap<number, readonly number[]> | undefined
  /** For the key of an ICD, ATC or NDC code, the concepts whose codes begin with it. */
  readonly below: ReadonlyMap<string, readonly number[]>
  readonly warnings: readonly string[]
}

export const conceptId = (item: Concept, ids: Vocabulary['ids']): number | undefined =>
  item.id ?? ids.get(conceptKeys(item)[0]!)

/** A name may have any case and a prefix, as in `eunomia-concept.csv.gz`. */
function findTable(folder: string, table: string): string | undefined {
  const pattern = new RegExp(`^(?:[^.].*[-_.])?${table}\\.(?:csv|tsv|txt)(?:\\.gz)?$`, 'i')
  const found = readdirSync(folder).filter((name) => pattern.test(name))
  const plain = found.filter((name) => name.toUpperCase().startsWith(`${table}.`))
  const names = plain.length > 0 ? plain : found
  if (names.length > 1) refuse(`${folder} has ${names.join(' and ')}; keep one of them`)
  return names[0] && join(folder, names[0])
}

const copied = (text: string): string => Buffer.from(text).toString()

const conceptOf = (id: number, [, vocabulary, code, domain, mark]: readonly string[]): Concept => ({
  id,
  vocabulary: copied(vocabulary!),
  code: copied(code!),
  domain: copied(domain!),
  ...(mark !== undefined && {
    standard: ['S', 'C'].find((each) => each === mark.trim().toUpperCase()) ?? 'N',
  }),
})

class AthenaFolder {
  readonly warnings = new Set<string>()
  readonly #path: string
  readonly #reporter: Reporter
  #keptRows = 0

  constructor(path: string, onProgress: Reporter['onProgress']) {
    if (!statSync(path, { throwIfNoEntry: false })?.isDirectory())
      refuse(`the vocabulary ${path} is not a folder; unzip Athena's download and name its folder`)
    if (!findTable(path, 'CONCEPT')) refuse(`the vocabulary ${path} has no CONCEPT.csv`)
    this.#path = path
    this.#reporter = { onProgress, onWarning: (warning) => this.warnings.add(warning) }
  }

  /** Returns false if the folder lacks the table. */
  async #scan(table: string, scan: Scan): Promise<boolean> {
    const path = findTable(this.#path, table)
    if (path !== undefined) await scanTable(path, scan, this.#reporter)
    return path !== undefined
  }

  /** Athena delivers CPT's concepts in a file of their own, which lacks only their names. */
  async #scanConcepts(
    take: (id: number, vocabulary: string, code: string, cells: readonly string[]) => void,
  ): Promise<void> {
    for (const table of ['CONCEPT', 'CONCEPT_CPT4'])
      await this.#scan(table, {
        columns: ['concept_id', 'vocabulary_id', 'concept_code', 'domain_id'],
        optional: ['standard_concept'],
        onRow: (cells) => take(Number(cells[0]), cells[1]!, cells[2]!, cells),
      })
  }

  #keep<Key>(lists: Map<Key, number[]>, key: Key, id: number): void {
    if (++this.#keptRows > KEPT_ROWS_MAX)
      refuse(`the sets stand for more than ${KEPT_ROWS_MAX} concepts; choose narrower concepts`)
    if (lists.has(key)) lists.get(key)!.push(id)
    else lists.set(key, [id])
  }

  async ids(items: readonly Concept[]): Promise<Vocabulary['ids']> {
    const ids = new Map<string, number>()
    if (items.length === 0) return ids
    const keys = new Set(items.map((item) => conceptKeys(item)[0]))
    const codes = new Set(items.map(({ code }) => code.replace('.', '').toUpperCase()))
    await this.#scanConcepts((id, vocabulary, code) => {
      if (!codes.has(code.replace('.', '').toUpperCase())) return
      const key = conceptKeys({ vocabulary, code })[0]!
      if (keys.has(key)) ids.set(copied(key), id)
    })
    return ids
  }

  async descendants(ancestors: ReadonlySet<number>): Promise<Vocabulary['descendants']> {
    const found = new Map<number, number[]>()
    if (ancestors.size === 0) return found
    const exists = await this.#scan('CONCEPT_ANCESTOR', {
      columns: ['ancestor_concept_id', 'descendant_concept_id'],
      onRow: (cells) => {
        if (ancestors.has(Number(cells[0]))) this.#keep(found, Number(cells[0]), Number(cells[1]))
      },
    })
    return exists ? found : undefined
  }

  async sources(targets: ReadonlySet<number>): Promise<Vocabulary['sources']> {
    const found = new Map<number, number[]>()
    const exists = await this.#scan('CONCEPT_RELATIONSHIP', {
      columns: ['concept_id_1', 'concept_id_2', 'relationship_id', 'invalid_reason'],
      onRow: ([source, target, relationship, invalid]) => {
        if (relationship !== 'Maps to' || source === target || WITHDRAWN.includes(invalid!)) return
        if (targets.has(Number(target))) this.#keep(found, Number(target), Number(source))
      },
    })
    return exists ? found : undefined
  }

  async concepts(wanted: ReadonlySet<number>): Promise<Map<number, Concept>> {
    const found = new Map<number, Concept>()
    await this.#scanConcepts((id, vocabulary, code, cells) => {
      if (!wanted.has(id)) return
      if (vocabulary === '' || code === '' || /^\d[.,]\d+E\+\d+$/i.test(code))
        refuse(`the code of concept ${id} is missing or rounded; use the files as Athena sent them`)
      found.set(id, conceptOf(id, cells))
    })
    return found
  }

  /** Also adds the concepts that it finds to `concepts`. */
  async below(parents: Concept[], concepts: Map<number, Concept>): Promise<Vocabulary['below']> {
    const found = new Map<string, number[]>()
    if (parents.length === 0) return found
    const keys = new Set(parents.map((parent) => conceptKeys(parent)[0]))
    await this.#scanConcepts((id, vocabulary, code, cells) => {
      if (!/^(?:ICD|ATC|NDC)/.test(vocabulary)) return
      for (const key of conceptKeys({ vocabulary, code }).slice(1)) {
        if (!keys.has(key)) continue
        this.#keep(found, copied(key), id)
        concepts.set(id, conceptOf(id, cells))
      }
    })
    return found
  }
}

/** Throws `STUDY_INVALID` if the folder has no vocabulary, or a damaged one. */
export async function readVocabulary(
  path: string,
  items: readonly ConceptItem[],
  onProgress?: Reporter['onProgress'],
): Promise<Vocabulary> {
  const folder = new AthenaFolder(path, onProgress)
  const ids = await folder.ids(items.filter(({ id }) => id === undefined))
  const idsOf = (some: readonly ConceptItem[]): Set<number> =>
    new Set(some.flatMap((item) => conceptId(item, ids) ?? []))
  const wanted = idsOf(items)
  const ancestors = idsOf(items.filter((item) => item.includeDescendants))
  const descendants = await folder.descendants(ancestors)
  for (const list of descendants?.values() ?? []) for (const id of list) wanted.add(id)
  const sources = await folder.sources(wanted)
  for (const list of sources?.values() ?? []) for (const id of list) wanted.add(id)
  const concepts = await folder.concepts(wanted)
  const parents = [...concepts.values(), ...items].filter((each) => hasPrefixes(each.vocabulary))
  const below = await folder.below(parents, concepts)
  return { concepts, ids, descendants, sources, below, warnings: [...folder.warnings] }
}
