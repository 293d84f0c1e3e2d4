/** Reads the imports of a source file. */
import { posix } from 'node:path'
import type { Source } from '../docs/generate/sources.ts'

export interface Import {
  readonly from: Source
  readonly line: number
  readonly specifier: string
  readonly typeOnly: boolean
  readonly target: string | undefined
  /** What stands before `from`, such as `{ a, type B }` or `*`. Empty for a dynamic import. */
  readonly names: string
  readonly isExport: boolean
}

/** Import and export declarations, and dynamic imports of a literal. */
const IMPORT =
  /(?:^|[;}\s])(import|export)(\s+type)?\s*(\*(?:\s+as\s+\w+)?|\{[^}]*\}|\w+(?:\s*,\s*(?:\{[^}]*\}|\*\s+as\s+\w+))?)\s*from\s*['"]([^'"]+)['"]|(?:^|\n)\s*import\s*['"]([^'"]+)['"]|\bimport\(\s*[`'"]([^`'"]+)[`'"]\s*\)/g

export function importsOf(source: Source): Import[] {
  return [...source.code.matchAll(IMPORT)].map((match) => {
    const specifier = match[4] ?? match[5] ?? match[6] ?? ''
    const names = match[3] ?? ''
    const typeOnly =
      match[2] !== undefined ||
      (names.startsWith('{') &&
        names
          .slice(1, -1)
          .split(',')
          .filter((name) => name.trim() !== '')
          .every((name) => name.trim().startsWith('type ')))
    const target = specifier.startsWith('.')
      ? posix.normalize(posix.join(posix.dirname(source.path), specifier))
      : undefined
    return {
      from: source,
      line: source.code.slice(0, match.index).split('\n').length,
      specifier,
      typeOnly,
      target,
      names,
      isExport: match[1] === 'export',
    }
  })
}
