// Writes the type declarations of the package `stele-sdk`.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { compile } from '../compile-entries.js'
import { INLINED, packageName } from './bundle.js'

const IMPORT =
  /^(?:import|export) [^'"\n]*\bfrom ['"]([^'"\n]+)['"];$|\bimport\(['"]([^'"]+)['"]\)/gm
/** An import of `#hash` or the like. */
const SWITCHED = /(?<=\bfrom |\bimport\()['"](#\w+)['"]/g

/**
 * Copies the declarations that those of `sources` refer to into `folder`, and returns the packages
 * that they import. `portable` has the source file for `#hash` and the like. The compiler works in
 * `scratch`.
 */
export function declareSdk(sources, folder, { portable, scratch }) {
  compile(sources, {
    project: join(scratch, 'tsconfig.json'),
    compilerOptions: {
      outDir: scratch,
      emitDeclarationOnly: true,
      stripInternal: true,
      customConditions: ['browser'],
    },
  })
  const libraries = new Set()
  const reached = new Set(sources)
  for (const source of reached) {
    const path = source.replace(/\.[jt]s$/, '.d.ts')
    const text = readFileSync(join(scratch, path), 'utf8').replace(SWITCHED, (_, name) => {
      return `'./${relative(dirname(source), portable[name])}'`
    })
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
    for (const [, named, inline] of text.matchAll(IMPORT)) {
      const specifier = named ?? inline
      const library = packageName(specifier)
      if (INLINED.has(library))
        throw new Error(
          `a public type of ${source} needs ${library}; mark it or its user @internal`,
        )
      if (library === undefined) reached.add(join(dirname(source), specifier))
      else libraries.add(library)
    }
  }
  return libraries
}
