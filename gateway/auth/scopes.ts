/** SMART scopes, such as `system/Observation.rs`. Version 1's `.read` and `.write` work too. */

/** Create, read, update, delete, search. */
export type Permission = 'c' | 'r' | 'u' | 'd' | 's'

const SCOPE = /^(?:system|user)\/(\*|[A-Z][A-Za-z]+)\.(\*|read|write|c?r?u?d?s?)$/
const VERSION_1: Readonly<Record<string, string>> = { '*': 'cruds', read: 'rs', write: 'cud' }

export class Scopes {
  /** Resource type, or `*` → permissions. */
  readonly #granted = new Map<string, string>()

  /** A scope that it does not understand, such as one with a query, grants nothing. */
  constructor(text: string) {
    for (const scope of text.split(/\s+/)) {
      const [, type, letters = ''] = SCOPE.exec(scope) ?? []
      if (type === undefined) continue
      this.#granted.set(type, (this.#granted.get(type) ?? '') + (VERSION_1[letters] ?? letters))
    }
  }

  allows(type: string, permission: Permission): boolean {
    return [type, '*'].some((each) => this.#granted.get(each)?.includes(permission) === true)
  }

  /** What both allow, as version 2 scopes. A scope that is granted whole keeps its spelling. */
  narrow(requested: string): string {
    const granted = requested.split(/\s+/).flatMap((scope) => {
      const [, asked, letters = ''] = SCOPE.exec(scope) ?? []
      if (asked === undefined) return []
      const wanted = [...(VERSION_1[letters] ?? letters)] as Permission[]
      if (wanted.length > 0 && wanted.every((each) => this.allows(asked, each))) return [scope]
      return (asked === '*' ? [...this.#granted.keys()] : [asked]).flatMap((type) => {
        const allowed = wanted.filter((each) => this.allows(type, each)).join('')
        return allowed === '' ? [] : [`${scope.split('/', 1)[0]}/${type}.${allowed}`]
      })
    })
    return [...new Set(granted)].join(' ')
  }
}
