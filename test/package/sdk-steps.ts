// Checks the package `stele-sdk` in an empty project, and runs its README's program with Node.
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../helpers/runner/jobs.ts'
import { compileIn } from './compile-in.ts'
import { runIn } from './run-in.ts'
import { PRINTED, saveFromReadme } from './sdk-project.ts'

const read = (...path) => readFileSync(join(...path), 'utf8')
const STELE = JSON.parse(read(ROOT, 'package.json'))
/** The source of each entry but `stele/node`, by its name in the small package. */
const ENTRIES = Object.entries(STELE.exports)
  .filter(([subpath, entry]) => subpath !== './node' && entry['stele-source'] !== undefined)
  .map(([subpath, entry]) => [`stele-sdk${subpath.slice(1)}`, entry['stele-source']])
const CLIENT_CODE =
  /^dist\/(?:client|clinical|primitives|privacy|add-ons\/[^/]+\/(?:client|clinical|primitives|privacy)|vendor|_virtual)\//

function checkContents(t, project) {
  const folder = join(project, 'node_modules/stele-sdk')
  const files = globSync('**', { cwd: folder, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(folder.length + 1))
  t.strictSame(
    files.filter((path) => !CLIENT_CODE.test(path) || path.endsWith('-native.js')).sort(),
    [
      'LICENSE',
      'NOTICE',
      'README.md',
      'dist/licenses.txt',
      'dist/main/sdk/credentials.d.ts',
      'dist/main/sdk/credentials.js',
      'dist/main/sdk/portal.d.ts',
      'dist/main/sdk/portal.js',
      'package.json',
    ],
    'it has no server code',
  )
  for (const library of ['@lhncbc/ucum-lhc', 'msgpackr'])
    t.match(read(folder, 'dist/licenses.txt'), `## ${library} ${STELE.dependencies[library]} `)

  const { packages } = JSON.parse(read(project, 'package-lock.json'))
  const intruding = Object.entries(packages).filter(([, each]) => each.bin || each.hasInstallScript)
  t.strictSame(intruding, [], 'no package has a command or an install script')
  t.strictSame(globSync('node_modules/**/*.node', { cwd: project }), [], 'or a native module')
  t.has(STELE.dependencies, packages['node_modules/stele-sdk'].dependencies, 'the tested versions')
}

async function checkExports(t, project, env) {
  const script = `const names = {}
    for (const entry of process.argv.slice(1)) names[entry] = Object.keys(await import(entry))
    console.log(JSON.stringify(names))`
  const args = ['--input-type=module', '--eval', script, ...ENTRIES.map(([name]) => name)]
  const exported = JSON.parse(await runIn(project, env, 'node', ...args))
  for (const [name, source] of ENTRIES)
    t.strictSame(exported[name], Object.keys(await import(join(ROOT, source))), name)
}

/** The project has no types of Node, as that of a page has none. */
async function checkTypes(t, project, env) {
  const lines = [
    ...ENTRIES.map(([name], i) => `export * as entry${i} from '${name}'`),
    "import { toHex } from 'stele-sdk'",
    '// @ts-expect-error The types must not have become `any`.',
    'toHex(1)',
  ]
  writeFileSync(join(project, 'entries.mts'), lines.join('\n'))
  const check = (...flags) =>
    compileIn(project, env, '--noEmit', '--checkJs', ...flags, 'entries.mts', 'first-record.mjs')
  const forNode = await check('--module', 'nodenext')
  // The declarations themselves are checked once, under Node's stricter rules.
  const bundler = ['--module', 'preserve', '--moduleResolution', 'bundler', '--skipLibCheck']
  const forBundler = await check(...bundler)
  t.equal(forBundler, forNode, 'a bundler finds the same declarations as Node')
}

/** These libraries load only on first use. */
async function checkLazyLibraries(t, project, env) {
  const script = `const dist = './node_modules/stele-sdk/dist'
    const { loadUnits } = await import(dist + '/clinical/units/load.js')
    const { loadLibrary, withLibrary } = await import(dist + '/privacy/credentials/library-browser.js')
    await loadLibrary()
    const element = withLibrary((bbs) => bbs.generateFieldElementFromNumber(7))
    console.log((await loadUnits())(2, 'kg', 'g'), element.length)`
  const args = ['--input-type=module', '--eval', script]
  t.equal(await runIn(project, env, 'node', ...args), '2000 32\n')
}

/** These checks need no network. */
export async function checkSdkPackage(t, project, env) {
  saveFromReadme(project, 'first-record.mjs')
  await t.test('it holds only the client', async (t) => checkContents(t, project))
  await t.test('it exports what `stele` does', (t) => checkExports(t, project, env))
  await t.test('its types check', (t) => checkTypes(t, project, env))
  await t.test('units and proofs work', (t) => checkLazyLibraries(t, project, env))
}

/** The addresses are those of City Hospital on a network of `stele up`. */
export async function runSdkProgram(t, project, env, { node, portal, chainId }) {
  const constants = { NODE: `'${node}'`, PORTAL: `'${portal}'`, CHAIN_ID: `'${chainId}'` }
  const runProgram = () => runIn(project, env, 'node', 'first-record.mjs')
  saveFromReadme(project, 'first-record.mjs', constants)
  t.match(await runProgram(), PRINTED, "the README's program shares and audits a record")

  saveFromReadme(project, 'first-record.mjs', { ...constants, CHAIN_ID: `'${'0'.repeat(64)}'` })
  await t.rejects(runProgram(), { message: /CLIENT_CHAIN_MISMATCH/ }, 'it refuses another genesis')
}
