import { SteleError } from '../../primitives/error.ts'
import type { Algorithm, MissingCells, Policy } from '../../contracts/anonymization/kernel/index.ts'
import type { ReadOptions } from '../../interop/table/options.ts'
import { MISSING_KEPT } from './spec.ts'
import type { AttributeSpec, PartialSpec, ReleaseSpec } from './spec.ts'

/** What the command line says about a release; each replaces what a definition file says. */
export interface SpecOptions extends ReadOptions {
  readonly k?: number
  readonly l?: string
  readonly t?: string
  readonly beta?: string
  readonly qi?: readonly string[]
  readonly sensitive?: readonly string[]
  readonly keep?: readonly string[]
  readonly identifier?: readonly string[]
  /** False: each row counts as a person. */
  readonly person?: string | readonly string[] | false
  readonly algorithm?: 'local' | 'hierarchy' | 'strict' | 'relaxed' | 'datafly' | 'full-domain'
  /** Pairs of column and value. */
  readonly weight?: readonly (readonly [string, string])[]
  readonly maxLevel?: readonly (readonly [string, string])[]
  readonly maxWidth?: readonly (readonly [string, string])[]
  readonly suppression?: string
  readonly missing?: 'refuse' | 'drop-row' | 'keep'
  readonly statistics?: readonly string[]
}

const EMPTY: PartialSpec = { attributes: [], policy: {} }

/**
 * Joins a definition file and options. k and at least one quasi-identifier must come from one of them. `--l` and `--t` hold for every sensitive
 * attribute. Throws `DEFINITION_INVALID` naming what is missing.
 */
export function specFrom(file: PartialSpec | undefined, options: SpecOptions): ReleaseSpec {
  const base = file ?? EMPTY
  const attributes = withSettings(mergeAttributes(base.attributes, options), options)
  const sensitive = attributes.filter(({ role }) => role === 'sensitive').map(({ name }) => name)
  if (!attributes.some(({ role }) => role === 'quasi-identifier')) throw missing('--qi', 'name the columns that others may know about a person, such as --qi age,sex,zip')
  if ((options.l ?? options.t ?? options.beta) !== undefined && sensitive.length === 0) throw missing('--sensitive', '--l, --t and --beta protect sensitive columns; name them')
  const k = options.k ?? base.policy.k
  if (k === undefined) throw missing('--k', 'how many people every published combination fits at least, for instance --k 10')
  const policy: Policy = {
    ...base.policy, k,
    ...(options.l !== undefined && { diversity: sensitive.map((attribute) => ({ attribute, kind: 'distinct' as const, l: options.l! })) }),
    ...(options.t !== undefined && { closeness: sensitive.map((attribute) => ({ attribute, distance: 'equal' as const, t: options.t! })) }),
    ...(options.beta !== undefined && { likeness: sensitive.map((attribute) => ({ attribute, kind: 'basic' as const, beta: options.beta! })) }),
    ...(options.suppression !== undefined && { suppressionLimit: options.suppression }),
  }
  const missingCells = missingFrom(base.missing, options)
  const isQuasi = (column: string): boolean => attributes.some(({ name, role }) => name === column && role === 'quasi-identifier')
  const statistics = options.statistics === undefined ? base.statistics : { columns: [...new Set(options.statistics)], crossProducts: !options.statistics.some(isQuasi) }
  const columns = options.columns ?? base.columns
  const delimiter = options.delimiter ?? base.delimiter
  return {
    attributes, policy, algorithm: options.algorithm === undefined ? base.algorithm ?? ALGORITHMS.hierarchy : ALGORITHMS[options.algorithm],
    ...(missingCells && { missing: missingCells }), ...(statistics && { statistics }), ...(columns && { columns }), ...(delimiter !== undefined && { delimiter }),
    ...(options.person === false && { rowsArePeople: true }),
    reading: { ...options, missingMarkers: [...base.reading?.missingMarkers ?? [], ...options.missingMarkers ?? []] },
  }
}

const ALGORITHMS: Readonly<Record<NonNullable<SpecOptions['algorithm']>, Algorithm>> = {
  local: { name: 'local' }, hierarchy: { name: 'mondrian', mode: 'hierarchy' }, strict: { name: 'mondrian', mode: 'strict' }, relaxed: { name: 'mondrian', mode: 'relaxed' }, datafly: { name: 'datafly' }, 'full-domain': { name: 'full-domain', metric: 'loss' },
}

const missing = (option: string, rule: string): SteleError => new SteleError({ code: 'DEFINITION_INVALID', message: 'the release is not fully defined', details: { option, rule } })

function missingFrom(base: MissingCells | undefined, { missing: treatment, missingMarkers: markers }: SpecOptions): MissingCells | undefined {
  if (treatment === 'keep') return MISSING_KEPT
  if (treatment === undefined && (markers === undefined || base?.markers.length === 0)) return base
  return { markers: markers ?? (base === undefined || base.markers.length === 0 ? ['', '?'] : base.markers), treatment: treatment ?? base?.treatment ?? 'refuse' }
}

function withSettings(attributes: readonly AttributeSpec[], { weight = [], maxLevel = [], maxWidth = [] }: SpecOptions): AttributeSpec[] {
  for (const [option, pairs] of [['--weight', weight], ['--max-level', maxLevel], ['--max-width', maxWidth]] as const) {
    const stray = pairs.find(([column]) => !attributes.some(({ name, role }) => name === column && role === 'quasi-identifier'))
    if (stray !== undefined) throw new SteleError({ code: 'DEFINITION_INVALID', message: 'weights and limits are for quasi-identifiers', details: { option, column: stray[0], rule: 'name a column of --qi' } })
  }
  return attributes.map((attribute) => {
    const [heavy, level, width] = [weight, maxLevel, maxWidth].map((pairs) => new Map(pairs).get(attribute.name))
    return { ...attribute, ...(heavy !== undefined && { weight: Number(heavy) }), ...(level !== undefined && { maxLevel: Number(level) }), ...(width !== undefined && { maxWidth: width }) }
  })
}

function mergeAttributes(base: readonly AttributeSpec[], { qi = [], sensitive = [], keep = [], identifier = [], person }: SpecOptions): AttributeSpec[] {
  // The option replaces the definition's choice of the person.
  const merged = new Map(base.map((attribute) => [attribute.name, person !== undefined && attribute.person === true ? { ...attribute, person: false } : attribute]))
  const named = new Set<string>()
  const set = (names: readonly string[], role: AttributeSpec['role'], more: Partial<AttributeSpec> = {}): void => {
    for (const name of new Set(names)) {
      if (named.has(name)) throw new SteleError({ code: 'DEFINITION_INVALID', message: 'one column has two roles', details: { column: name, rule: 'a column stands in one of --qi, --sensitive, --keep, --identifier, --person' } })
      named.add(name)
      merged.set(name, { hierarchy: { kind: 'auto' }, ...merged.get(name), name, role, ...more })
    }
  }
  set(qi, 'quasi-identifier')
  set(sensitive, 'sensitive')
  set(keep, 'insensitive')
  set(identifier, 'identifier')
  if (person !== undefined && person !== false) set([person].flat(), 'identifier', { person: true })
  return [...merged.values()]
}
