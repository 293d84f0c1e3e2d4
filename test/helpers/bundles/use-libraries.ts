// Makes a test process start sooner: large libraries come from their bundle, and our own files are
// found without Node's search for links and package scopes.
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { librariesBundle } from './bundle.ts'

const ROOT = new URL('../../../', import.meta.url).href
const folder = librariesBundle()
const bundled = new Set(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).entries)
const isOurs = (url) => url?.startsWith(ROOT) && !url.includes('node_modules/', ROOT.length)

registerHooks({
  resolve(specifier, context, next) {
    if (!isOurs(context.parentURL) || !context.conditions.includes('import'))
      return next(specifier, context)
    if (bundled.has(specifier)) {
      const url = pathToFileURL(join(folder, `${specifier}.js`)).href
      return { url, format: 'module', shortCircuit: true }
    }
    if (!specifier.startsWith('.') || !specifier.endsWith('.ts')) return next(specifier, context)
    const url = new URL(specifier, context.parentURL).href
    return { url, format: 'module-typescript', shortCircuit: true }
  },
})
