// Goal: the package works for someone who installs it into an empty project outside the checkout.
// Method: the real npm. Needs the npm registry or cache.
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { SOURCES, versionOfSources } from '../../host/build-version.ts'
import { bySize } from '../helpers/runner/size.ts'
import { SLOW_HEARTBEAT } from '../helpers/networks/up.ts'
import { compileIn } from './compile-in.ts'
import { checkNotices, checkVersions } from './contents.ts'
import { followGuide } from './follow-guide.ts'
import { openGuide } from './guide.ts'
import { runExamples } from './run-examples.ts'
import { runIn } from './run-in.ts'
import { LETTER } from './threads.ts'
import { useProgram } from './use-program.ts'
import { userEnvironment } from './user-environment.ts'

t.setTimeout(1_800_000)

const ROOT = resolve(import.meta.dirname, '../..')
const folder = mkdtempSync(join(tmpdir(), 'st-package-'))
t.teardown(() => rmSync(folder, { recursive: true, force: true }))

const env = { ...userEnvironment(), ...SLOW_HEARTBEAT }

const run = (cwd, ...line) => runIn(cwd, env, ...line)
const stele = (project, ...args) => run(project, join(project, 'node_modules/.bin/stele'), ...args)
const tsc = (project, ...args) => compileIn(project, env, ...args)

const filesLike = (...patterns) =>
  globSync(patterns, { cwd: ROOT }).filter((path) => statSync(join(ROOT, path)).isFile())

const git = (...args) => run(ROOT, 'git', ...args)
const isCommitted =
  existsSync(join(ROOT, '.git')) &&
  (await git('status', '--porcelain', '-uno', '--', '.', ':!package-lock.json')) === ''
const commit = isCommitted ? (await git('rev-parse', 'HEAD')).trim() : undefined

/**
 * For a git URL, npm clones the commit, installs and builds it, and packs the result. The full size
 * lets npm do all that. CI has done the first steps for its own clone, so it only packs that build.
 */
function whatToPack() {
  if (isCommitted && bySize({ usual: false, full: true })) return [`git+file://${ROOT}#${commit}`]
  const built = join(ROOT, 'dist/VERSION')
  const isBuilt = existsSync(built) && readFileSync(built, 'utf8').trim() === versionOfSources(ROOT)
  return isBuilt ? ['.', '--ignore-scripts'] : ['.']
}

t.test('installed from a tarball', async (t) => {
  const [packed] = Object.values(
    JSON.parse(
      await run(ROOT, 'npm', 'pack', ...whatToPack(), '--json', '--pack-destination', folder),
    ),
  )
  const paths = packed.files.map(({ path }) => path)
  t.ok(paths.includes('docs/errors.md'), 'the manual is shipped')
  const wanted = [
    'CHANGELOG.md',
    'ops/systemd/stele.service',
    'docs/operators/installation.md',
    ...filesLike('ops/**', 'docs/**/*.md', 'docs/examples/*', 'docs/images/*'),
  ]
  t.strictSame(
    wanted.filter((path) => !paths.includes(path)),
    [],
    'the package has ops/, the changelog, and every page with its examples',
  )
  const WHOLE_FOLDERS = /^(dist|ops|docs\/examples|docs\/images)\/|^docs\/.*\.md$/
  t.strictSame(paths.filter((path) => !WHOLE_FOLDERS.test(path)).sort(), [
    'CHANGELOG.md',
    'LICENSE',
    'NOTICE',
    'README.md',
    'docs/policy.cedarschema',
    'examples/claims/ana.837',
    'examples/claims/plan.yaml',
    'examples/claims/visit.837',
    'examples/claims/visit.json',
    'examples/drugs/1-manufacturer.jsonld',
    'examples/drugs/2-wholesaler.jsonld',
    'examples/drugs/3-pharmacy.jsonld',
    'examples/drugs/4-clinic.jsonld',
    'examples/features/claims.yaml',
    'examples/features/coin.yaml',
    'examples/features/drugs.yaml',
    'examples/patient.json',
    'examples/policy/psychiatry.cases.yaml',
    'examples/policy/psychiatry.cedar',
    'examples/python/canonical.py',
    'examples/python/consent.py',
    'examples/python/key_file.py',
    'examples/python/ledger.py',
    'examples/python/requirements.txt',
    'examples/python/verify.py',
    'examples/study/atlas/confirmed-diabetes.json',
    'examples/study/atlas/stroke.json',
    'examples/study/blood-sugar.yaml',
    'examples/study/code-sets/metformin.csv',
    'examples/study/code-sets/type-2-diabetes.json',
    'examples/study/infarction.yaml',
    'examples/study/metformin.yaml',
    'examples/study/readmission.yaml',
    'examples/study/respiratory.yaml',
    'examples/study/stroke.yaml',
    'examples/study/sugar-model.yaml',
    'examples/trial/protocol.yaml',
    'examples/trial/results.yaml',
    'node/stele',
    'package.json',
  ])
  const compiled = new Set(paths.flatMap((path) => /^dist\/([^/]+)\//.exec(path)?.[1] ?? []))
  t.strictSame(
    [...compiled].filter((name) => !['program', 'docs', ...SOURCES].includes(name)),
    [],
    'the version covers every folder',
  )

  const guide = await openGuide(folder, { ...env, npm_config_prefer_offline: 'true' })
  await guide.follow('Install the package')
  const project = guide.prefix
  checkVersions(t, ROOT, project)
  checkNotices(t, project)
  await run(project, 'npm', 'pkg', 'set', 'type=module')
  const built = await stele(project, '--version')
  t.equal(built, `${versionOfSources(ROOT)}\n`)
  const skip = !isCommitted && 'this copy has uncommitted changes, or is no git checkout'
  t.ok(built.endsWith(`+g${commit?.slice(0, 10)}\n`), 'the package names its commit', { skip })
  t.match(await stele(project, '--help'), /^ +demo\b/m)

  await t.test('the installation guide', (t) =>
    followGuide(t, guide, { restores: bySize({ usual: false, full: true }) }),
  )

  // No network runs meanwhile, because even an idle one takes processor time.
  const programs = [...filesLike('docs/examples/*.ts'), 'test/package/low-level-record.ts']
  for (const path of programs) copyFileSync(join(ROOT, path), join(project, basename(path)))
  const examples = programs.map((path) => basename(path))
  const forBundler = ['--module', 'preserve', '--moduleResolution', 'bundler', '--noEmit']
  // The declarations themselves are checked once, under Node's stricter rules.
  const bundled = await tsc(project, ...forBundler, '--skipLibCheck', ...examples)
  const checked = await tsc(project, '--module', 'nodenext', ...examples)
  t.equal(bundled, checked, 'a bundler finds the same declarations as Node')

  await t.test('every process and thread runs, and so do the examples', async (t) => {
    const network = await useProgram(t, project, env)
    await runExamples(t, project, env, network)
    await network.stop()
  })

  await t.test('the SDK has the thread that reads a PDF', async (t) => {
    const script = `import { createLabeller } from 'stele/node'
      const verdict = createLabeller().judge('DocumentReference', ${JSON.stringify(LETTER)})
      console.log(verdict.confidentiality)`
    writeFileSync(join(project, 'label.js'), script)
    t.equal(await run(project, 'node', 'label.js'), 'N\n')
  })

  await t.test('a browser bundle takes the portable halves', async (t) => {
    const stdin = { contents: "export * from 'stele'", resolveDir: project }
    const { metafile } = await build({
      stdin,
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      platform: 'browser',
      logLevel: 'silent',
    })
    const inputs = Object.keys(metafile.inputs).join('\n')
    t.match(inputs, 'stele/dist/primitives/platform/signature-browser.js')
    t.notMatch(inputs, /-native/)
  })
})
