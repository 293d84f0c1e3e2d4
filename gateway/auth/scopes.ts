/**
 * SMART scopes, such as `system/Observation.rs` and `patient/Observation.rs?category=laboratory`.
 * Version 1's `.read` and `.write` work too.
 */

/** Create, read, update, delete, search. */
export type Permission = 'c' | 'r' | 'u' | 'd' | 's'

/** The scopes that ask for launch context or for other tokens, and open no record. */
export const CONTEXT_SCOPES: readonly string[] =
  'openid fhirUser profile launch launch/patient offline_access online_access'.split(' ')

/** The search parameters that a granular scope may have, without modifiers. All are tokens. */
export const SCOPE_PARAMETERS: readonly string[] =
  'category code type status clinical-status _security _tag'.split(' ')

/** A search parameter, and values of which one must match. */
export type Condition = readonly [name: string, values: readonly string[]]

export interface ResourceScope {
  readonly level: 'patient' | 'user' | 'system'
  /** A resource type, or `*`. */
  readonly type: string
  readonly permissions: readonly Permission[]
  /** The query as written, with its `?`. Empty unless the scope is granular. */
  readonly query: string
  /** The parsed query. A resource must meet all of its conditions. */
  readonly conditions: readonly Condition[]
}

/** Matches `LEVEL/TYPE.PERMISSIONS`, and an optional `?QUERY`. */
const SCOPE = /^(patient|user|system)\/(\*|[A-Z][A-Za-z]+)\.(\*|read|write|c?r?u?d?s?)(\?[^&].*)?$/
const VERSION_1: Readonly<Record<string, string>> = { '*': 'cruds', read: 'rs', write: 'cud' }
/** Matches a search token: `code`, `system|code`, `system|` or `|code`, without escapes. */
const TOKEN = /^(?!\|?$)[^|\\]*(?:\|[^|\\]*)?$/

/**
 * Parses a resource scope. Returns undefined for a context scope, or one that is not understood.
 */
export function parseScope(text: string): ResourceScope | undefined {
  const [, level, type, letters = '', query = ''] = SCOPE.exec(text) ?? []
  const conditions = [...new URLSearchParams(query)].map(([name, values]): Condition => [
    name,
    values.split(','),
  ])
  const isUnderstood = ([name, values]: Condition): boolean =>
    SCOPE_PARAMETERS.includes(name) && values.every((value) => TOKEN.test(value))
  if (type === undefined || letters === '' || !conditions.every(isUnderstood)) return undefined
  const permissions = [...(VERSION_1[letters] ?? letters)] as Permission[]
  return { level: level as ResourceScope['level'], type, permissions, query, conditions }
}

export const resourceScopes = (text: string): ResourceScope[] =>
  text.split(/\s+/).flatMap((word) => parseScope(word) ?? [])

const isReading = (permission: Permission): boolean => permission === 'r' || permission === 's'
/** Whether a scope is limited neither to one patient nor by a query. */
const isUnrestricted = ({ level, query }: ResourceScope): boolean =>
  level !== 'patient' && query === ''

const covers = (scope: ResourceScope, type: string, permission: Permission): boolean =>
  [type, '*'].includes(scope.type) && scope.permissions.includes(permission)

/**
 * Whether a scope gives a system or staff this permission. Patient and granular scopes only read.
 */
const grants = (scope: ResourceScope, type: string, permission: Permission): boolean =>
  covers(scope, type, permission) && (isUnrestricted(scope) || isReading(permission))

/** Whether all that meets the conditions of `narrow` meets those of `wide`. */
const implies = (narrow: ResourceScope, wide: ResourceScope): boolean =>
  wide.conditions.every(([name, values]) =>
    narrow.conditions.some(
      ([narrowName, narrowValues]) =>
        narrowName === name && narrowValues.every((value) => values.includes(value)),
    ),
  )

export class Scopes {
  protected readonly grants: typeof grants = grants
  readonly #words: readonly string[]
  readonly #scopes: readonly ResourceScope[]

  /** Parses a list of scopes. One that is not understood grants nothing. */
  constructor(text: string) {
    this.#words = text.split(/\s+/)
    this.#scopes = resourceScopes(text)
  }

  /** Whether every resource of the type is allowed. Patient and granular scopes do not count. */
  allows(type: string, permission: Permission): boolean {
    return this.#scopes.some((each) => isUnrestricted(each) && grants(each, type, permission))
  }

  /**
   * Intersects these scopes with the requested ones, in version 2 syntax. A scope that is granted
   * whole keeps its spelling. Only a patient scope grants a patient scope, and it grants no other.
   */
  narrow(requested: string): string {
    const granted = requested.split(/\s+/).flatMap((word) => this.#narrowOne(word))
    return [...new Set(granted)].join(' ')
  }

  /** Returns the parts of one requested scope that are granted. */
  #narrowOne(word: string): string[] {
    if (CONTEXT_SCOPES.includes(word)) return this.#words.includes(word) ? [word] : []
    const asked = parseScope(word)
    if (asked === undefined) return []
    const available = this.#scopes.filter(
      ({ level }) => (level === 'patient') === (asked.level === 'patient'),
    )
    /** The requested permissions that some available scope grants on all of `part`. */
    const grantedPermissions = (part: ResourceScope): Permission[] =>
      asked.permissions.filter(
        (permission) =>
          this.grants(part, part.type, permission) &&
          available.some((each) => this.grants(each, part.type, permission) && implies(part, each)),
      )
    if (grantedPermissions(asked).length === asked.permissions.length) return [word]
    // It is not granted whole, so intersect it with each available scope: take the narrower type
    // and the narrower query, and the permissions that are granted there.
    return available.flatMap((each) => {
      const type = asked.type === '*' ? each.type : asked.type
      if (![type, '*'].includes(each.type)) return []
      const { query, conditions } = implies(each, asked) ? each : asked
      const allowed = grantedPermissions({ ...asked, type, query, conditions }).join('')
      return allowed === '' ? [] : [`${asked.level}/${type}.${allowed}${query}`]
    })
  }
}

/** Narrows what a person approves. Here patient scopes and granular scopes may write too. */
export class ApplicationScopes extends Scopes {
  protected override readonly grants: typeof grants = (scope, type, permission) =>
    scope.level === 'system' ? grants(scope, type, permission) : covers(scope, type, permission)
}

/** The most that an application can use unless it is registered with `mayWrite`. */
export const READ_ONLY_SCOPE: string = `patient/*.rs user/*.rs ${CONTEXT_SCOPES.join(' ')}`

export const hasWriteScope = (text: string): boolean =>
  resourceScopes(text).some(({ permissions }) => !permissions.every(isReading))

/** What an application may write. `write/rules/app-rules.ts` enforces its patient and queries. */
export class WriteScopes {
  readonly #scopes: readonly ResourceScope[]

  constructor(text: string) {
    this.#scopes = resourceScopes(text)
  }

  /** Whether at least some resources of the type may be written. */
  allows(type: string, permission: Permission): boolean {
    return !isReading(permission) && this.#scopes.some((each) => covers(each, type, permission))
  }

  /** Scopes that read just what this permission may write, so that one filter serves both. */
  asReading(permission: Permission): ReadScopes {
    const writing = this.#scopes.filter(({ permissions }) => permissions.includes(permission))
    const reading = writing.map(({ type, query }) => `user/${type}.r${query}`)
    const isConfined = false
    return new ReadScopes(reading.join(' '), isConfined)
  }
}

/**
 * What a token may read, with its patient and granular scopes. Its caller must enforce the limits.
 */
export class ReadScopes {
  readonly #scopes: readonly ResourceScope[]

  /** A patient scope grants nothing unless the caller is confined to a patient. */
  constructor(text: string, isConfined: boolean) {
    this.#scopes = resourceScopes(text).filter(({ level }) => isConfined || level !== 'patient')
  }

  get isGranular(): boolean {
    return this.#scopes.some(({ query }) => query !== '')
  }

  /** Returns a cache key that is equal only for tokens with equal limits. */
  nameOfLimits(permission: 'r' | 's'): string {
    return JSON.stringify(this.#scopes.map(({ type }) => [type, this.limitsOn(type, permission)]))
  }

  /** Whether at least some resources of the type may be read. */
  allows(type: string, permission: Permission): boolean {
    return isReading(permission) && this.#scopes.some((each) => grants(each, type, permission))
  }

  /**
   * Lists of conditions, of which a resource must meet one. Undefined if the type is allowed whole,
   * or not at all. Where the type has only the other permission, as for an include, that one counts.
   */
  limitsOn(type: string, permission: 'r' | 's'): (readonly Condition[])[] | undefined {
    const inOrderOfPreference = [permission, 'r', 's'] as const
    const deciding = inOrderOfPreference.find((each) => this.allows(type, each))
    if (deciding === undefined) return undefined
    const granting = this.#scopes.filter((each) => grants(each, type, deciding))
    const isAllowedWhole = granting.some(({ query }) => query === '')
    return isAllowedWhole ? undefined : granting.map((each) => each.conditions)
  }
}
