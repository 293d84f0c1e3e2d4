// Packs the browser-safe entries as the package `stele-sdk`, and prints the tarball's path.
// It reads only the sources, so it needs no earlier build. Usage: npm run pack:sdk [-- FOLDER]
import '../../main/require-node.js'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, normalize, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { bundleSdk } from './bundle.js'
import { declareSdk } from './declarations.js'

const ROOT = join(import.meta.dirname, '../..')
/** This entry reads key files and runs an institution's code, so only `stele` has it. */
const NODE_ENTRY = './node'

const stele = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value)]))
const builtPath = (source) => `./dist/${source.replace(/\.ts$/, '.js')}`

/** The source file of each entry, by its subpath. */
const entries = Object.fromEntries(
  Object.entries(stele.exports)
    .filter(([subpath, entry]) => subpath !== NODE_ENTRY && entry['stele-source'] !== undefined)
    .map(([subpath, entry]) => [subpath, normalize(entry['stele-source'])]),
)
const portable = mapValues(stele.imports, ({ browser }) => normalize(browser))

function testedVersion(library) {
  const version = stele.dependencies[library]
  if (version === undefined)
    throw new Error(`the SDK imports ${library}, which is not a dependency in package.json`)
  return version
}

function manifestWith(libraries) {
  const { version, license, type, engines } = stele
  return {
    name: 'stele-sdk',
    version,
    private: stele.private,
    description: 'Client for Stele, the ledger for sharing medical data, in Node and in browsers',
    license,
    type,
    engines,
    sideEffects: false,
    exports: { ...mapValues(entries, builtPath), './package.json': './package.json' },
    dependencies: Object.fromEntries(libraries.map((name) => [name, testedVersion(name)])),
  }
}

/** Fills `folder` with the files of the package. */
async function assemble(folder, scratch) {
  const sources = Object.values(entries)
  const dist = join(folder, 'dist')
  const imported = await bundleSdk(sources, dist)
  const named = declareSdk(sources, dist, { portable, scratch })
  const manifest = manifestWith([...new Set([...imported, ...named])].sort())
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  for (const name of ['LICENSE', 'NOTICE']) cpSync(join(ROOT, name), join(folder, name))
  cpSync(join(import.meta.dirname, 'README.md'), join(folder, 'README.md'))
}

const [wanted = '.'] = parseArgs({ allowPositionals: true }).positionals
// `npm run` changes to the checkout, and keeps the caller's folder in INIT_CWD.
const isNpmScript = process.env.npm_lifecycle_event === 'pack:sdk'
const destination = resolve(isNpmScript ? process.env.INIT_CWD : '.', wanted)
const cache = join(ROOT, 'node_modules/.cache')
for (const folder of [cache, destination]) mkdirSync(folder, { recursive: true })
const work = mkdtempSync(join(cache, 'sdk-'))
try {
  const folder = join(work, 'package')
  await assemble(folder, join(work, 'types'))
  const args = ['pack', folder, '--loglevel=error', '--pack-destination', destination]
  const tarball = execFileSync('npm', args, { encoding: 'utf8' }).trim()
  process.stdout.write(`${join(destination, tarball)}\n`)
} finally {
  rmSync(work, { recursive: true, force: true })
}
