// Compiles the package's entries file by file into dist/, with their types, threads and data.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { followLinks } from './source-links.js'

const ROOT = join(import.meta.dirname, '..')
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')
const PROJECT = join(ROOT, 'node_modules/.cache/tsconfig.package.json')
/** The launcher starts the bundle, and the build itself asks for the version. */
const TOOLS = ['main/launch.js', 'host/compile-cache.js', 'host/build-version.ts']

/**
 * Compiles the files and what they import, and returns the checkout's own among them. The compiler's
 * project file is written to `project`, which must lie in the checkout.
 */
export function compile(paths, { project = PROJECT, compilerOptions } = {}) {
  mkdirSync(dirname(project), { recursive: true })
  const base = join(ROOT, 'tsconfig.build.json')
  const files = paths.map((path) => join(ROOT, path))
  writeFileSync(project, JSON.stringify({ extends: base, compilerOptions, include: [], files }))
  // Each further thread would infer the same types again.
  const args = [TSC, '-p', project, '--singleThreaded', '--listFiles']
  const options = { env: { GOGC: '200', ...process.env }, encoding: 'utf8', maxBuffer: 2 ** 26 }
  try {
    return execFileSync(process.execPath, args, options)
      .split('\n')
      .map((path) => relative(ROOT, path))
      .filter((path) => path.endsWith('.ts') && !path.includes('node_modules/'))
  } catch (cause) {
    const problems = cause.stdout?.match(/^.*\berror\b.*$/gm) ?? []
    throw new Error(['the compiler failed', ...problems].join('\n'), { cause: cause.code })
  }
}

export function compileEntries() {
  const { type, exports, imports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  let waiting = [
    ...Object.values(exports).flatMap((entry) => entry['stele-source'] ?? []),
    ...Object.values(imports).flatMap((conditions) => Object.values(conditions)),
    ...TOOLS,
  ]
  const compiled = new Set()
  // The compiler follows imports only, so the threads of what it compiled need another round.
  while (waiting.length > 0) {
    const found = compile(waiting).filter((path) => !compiled.has(path))
    const threads = []
    for (const path of found) {
      compiled.add(path)
      followLinks(path, readFileSync(join(ROOT, path), 'utf8'), (kind, target) => {
        if (kind === 'thread') threads.push(target)
        else cpSync(join(ROOT, target), join(ROOT, 'dist', target))
      })
    }
    waiting = threads.filter((path) => !compiled.has(path))
  }
  // `#hash` and the like resolve through the nearest package.json, so dist/ gets its own.
  const manifest = JSON.stringify({ type, imports }, null, 2).replaceAll('.ts"', '.js"')
  writeFileSync(join(ROOT, 'dist/package.json'), `${manifest}\n`)
}
