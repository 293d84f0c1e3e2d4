// Bundles the SDK once, and the portal's screens once for each language.
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import { translated } from '../../../scripts/portal-language.js'

const PORTAL = join(import.meta.dirname, '../../../portal')
const ROUTE_GLOB = /import\.meta\.glob<.*\)(?=,\n)/
const WORKER = '/pdf-worker.js'
const SPANISH = translated('es')

const listRoutes = () =>
  globSync('*/routes.ts', { cwd: PORTAL })
    .sort()
    .map((path) => `require('../${path}').routes`)

/** Does what Vite does for the built portal, and takes the SDK from sdk-in-page.js. */
const portalPlugin = (language) => ({
  name: 'portal',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^stele(?:\/|$)|\?worker&url$/ }, ({ path }) => ({
      path,
      namespace: 'given',
    }))
    onLoad({ filter: /./, namespace: 'given' }, ({ path }) => ({
      contents: path.startsWith('stele')
        ? `module.exports = window.sdk['${path}']`
        : `export default '${WORKER}'`,
    }))
    // A file `x.es.ts` gets its own copy of the modules that it imports, with the Spanish text.
    onResolve({ filter: /^\..*\.tsx?$/ }, ({ path, importer, namespace }) => {
      const isCopy = namespace === 'copy' || importer.endsWith('.es.ts')
      if (!isCopy && language === 'en') return undefined
      const found = SPANISH.resolveId(path, importer) ?? join(dirname(importer), path)
      return { path: found, namespace: isCopy ? 'copy' : 'file' }
    })
    onLoad({ filter: /\/portal\/.*\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8').replace(ROUTE_GLOB, () => `[${listRoutes()}]`)
      const contents = SPANISH.transform(source, path) ?? source
      return { contents, loader: 'ts', resolveDir: dirname(path) }
    })
  },
})

async function bundle(entry, outdir, options = {}) {
  const { outputFiles } = await build({
    entryPoints: [entry],
    outdir,
    bundle: true,
    write: false,
    format: 'esm',
    conditions: ['stele-source'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    logLevel: 'error',
    ...options,
  })
  return outputFiles.map(({ path, contents }) => [path, contents])
}

const pageIn = (language) => `<!doctype html><html lang="${language}"><meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1"><title>Stele</title>
  <link rel="stylesheet" href="portal-in-page.css">
  <script type="module" src="/sdk-in-page.js"></script>
  <script type="module" src="portal-in-page.js"></script>
  <div id="app"></div>`

/** Returns the content of each path. The portal is at `/en/` and `/es/`. */
export async function bundlePortal() {
  const screens = join(import.meta.dirname, 'portal-in-page.js')
  const icon = readFileSync(join(PORTAL, 'public/icon.svg'))
  const bundles = await Promise.all([
    bundle(join(import.meta.dirname, 'sdk-in-page.js'), '/', { splitting: true }),
    bundle(join(PORTAL, 'documents/pdf-worker.ts'), '/'),
    ...['en', 'es'].map(async (language) => [
      ...(await bundle(screens, `/${language}`, { plugins: [portalPlugin(language)] })),
      [`/${language}/`, pageIn(language)],
      [`/${language}/icon.svg`, icon],
    ]),
  ])
  return new Map(bundles.flat())
}
