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
}
