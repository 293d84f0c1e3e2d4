// Builds the portal into dist/portal, unless its sources are unchanged. The same sources give the
// same bytes.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { alsoIn, CATALOGUE, translated, TRANSLATIONS } from './portal-language.js'

const root = join(import.meta.dirname, '..')
const target = join(root, 'dist/portal')
/** docs/patients/README.md names them, and portal/tsconfig.json has the library that they share. */
const OLDEST_BROWSERS = ['chrome120', 'edge120', 'firefox128', 'safari17.4', 'ios17.4']
const STAMP = 'SOURCES'
const FOLDERS = [
  'main',
  'add-ons',
  'portal',
  'client',
  'clinical',
  'interop',
  'privacy',
  'primitives',
]
const IMPORT_LIBRARIES = '@zip.js/zip.js ajv-formats csv-parse saxes typebox xmlchars'.split(' ')
const SCREENS = /^(?:main\/|add-ons\/[^/]+\/)?portal\//

const hash = createHash('sha256')
const files = FOLDERS.filter((folder) => existsSync(join(root, folder))).flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`),
)
for (const path of [
  ...files.filter((each) => /\.\w+$/.test(each)).sort(),
  'package.json',
  'NOTICE',
  'scripts/build-portal.js',
])
  hash.update(`${path}\0`).update(readFileSync(join(root, path)))
const stamp = `${hash.digest('hex')}\n`
const isBuilt = () =>
  existsSync(join(target, STAMP)) && readFileSync(join(target, STAMP), 'utf8') === stamp

if (!isBuilt()) {
  const { build, defaultClientConditions } = await import('vite')
  const outDir = `${target}.${process.pid}`
  const options = {
    configFile: false,
    root: join(root, 'portal'),
    base: './',
    plugins: TRANSLATIONS.map(alsoIn),
    logLevel: 'error',
    resolve: { conditions: ['stele-source', ...defaultClientConditions] },
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    worker: {
      format: 'es',
      rolldownOptions: { treeshake: { moduleSideEffects: (id) => id.includes('/unpdf/') } },
    },
    build: {
      outDir,
      emptyOutDir: false,
      license: { fileName: 'licenses.txt' },
      target: OLDEST_BROWSERS,
      // The content security policy allows no `data:` URL.
      assetsInlineLimit: 0,
      modulePreload: { polyfill: false },
      reportCompressedSize: false,
      chunkSizeWarningLimit: 1000,
      rolldownOptions: {
        input: ['index.html', 'viewer.html'].map((page) => join(root, 'portal', page)),
        output: {
          // The first screens list hundreds of chunks. Shared ones get one name, which compresses well.
          chunkFileNames: ({ isDynamicEntry }) =>
            `assets/${isDynamicEntry ? '[name]' : 'shared'}-[hash].js`,
        },
        // The SDK has no side effects on import, so a page loads only the functions that it uses.
        treeshake: {
          moduleSideEffects: (id) => SCREENS.test(relative(root, id)) && !id.startsWith(CATALOGUE),
        },
      },
    },
  }
  rmSync(outDir, { recursive: true, force: true })
  for (const language of TRANSLATIONS) {
    await build({ ...options, plugins: [translated(language), options.plugins] })
    for (const page of readdirSync(outDir).filter((name) => name.endsWith('.html')))
      renameSync(join(outDir, page), join(outDir, `${page}.${language}`))
  }
  await build(options)
  // Vite's list lacks what only a worker imports: PDF.js and its decoders.
  const unpdf = join(root, 'node_modules/unpdf')
  const notices = readdirSync(join(unpdf, 'dist/licenses')).map((name) => `dist/licenses/${name}`)
  for (const name of ['LICENSE', ...notices.sort()]) {
    const notice = `\n## unpdf: ${name}\n\n${readFileSync(join(unpdf, name), 'utf8')}`
    writeFileSync(join(outDir, 'licenses.txt'), notice, { flag: 'a' })
  }
  // It also lacks the libraries of the worker that reads wearables' files. saxes ships no licence text.
  for (const name of IMPORT_LIBRARIES) {
    const folder = join(root, 'node_modules', name)
    const { license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
    const terms = file ? readFileSync(join(folder, file), 'utf8') : `${license}, by ${author}\n`
    writeFileSync(join(outDir, 'licenses.txt'), `\n## ${name}\n\n${terms}`, { flag: 'a' })
  }
  // The portal shows codes and their names, so its readers get the owners' notices too.
  const owners = `\n## NOTICE\n\n${readFileSync(join(root, 'NOTICE'), 'utf8')}`
  writeFileSync(join(outDir, 'licenses.txt'), owners, { flag: 'a' })
  writeFileSync(join(outDir, STAMP), stamp)
  // Another process may have built the same sources meanwhile, and may be reading them.
  if (isBuilt()) rmSync(outDir, { recursive: true })
  else {
    rmSync(target, { recursive: true, force: true })
    renameSync(outDir, target)
  }
}
