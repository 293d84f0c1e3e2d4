// Features keep to their folders: the rules on add-ons, on the gateway and on cli/support/.
// Each check runs on the source, and on the source with one wrong file added.
import { readdir, readFile } from 'node:fs/promises'
import { posix } from 'node:path'
import t from 'tap'
import { pathInLayer } from '../docs/generate/layers.ts'
import { readSources, ROOT } from '../docs/generate/sources.ts'
import { importsOf } from './imports.ts'
import { ADD_ONS, keepsAddOnsApart, keepsRowOrder, mayImport, rowOf } from './layout.ts'

const sources = (await readSources()).filter(({ room }) => !['examples', 'bench'].includes(room))
const codeOf = new Map(sources.map(({ path, code }) => [path, code]))
const manifest = JSON.parse(await readFile(new URL('package.json', ROOT), 'utf8'))

/** `stele/portal` → `main/sdk/portal.ts`, and so on. */
const ENTRIES = new Map(
  Object.entries(manifest.exports)
    .filter(([, paths]) => paths['stele-source'])
    .map(([name, paths]) => [posix.join('stele', name), posix.normalize(paths['stele-source'])]),
)

function linksOf(path, code) {
  return importsOf({ path, code })
    .map((link) => ({ ...link, from: path, target: link.target ?? ENTRIES.get(link.specifier) }))
    .filter(({ target }) => target !== undefined)
}

/** The names in `{ a, type B as C }`. Undefined for an import of the whole module. */
function namesOf({ names, typeOnly }) {
  if (!names.startsWith('{')) return undefined
  return [...names.matchAll(/(type\s+)?([\w$]+)(?:\s+as\s+([\w$]+))?/g)].map(
    ([, type, name, alias]) => ({ name, alias: alias ?? name, typeOnly: typeOnly || !!type }),
  )
}

const DECLARED =
  /\bexport\s+(?:async\s+)?(?:function\*?|const|let|class|interface|type)\s+([\w$]+)/g
const LISTED = /\bexport\s+(?:type\s+)?(\{[^}]*\})(?!\s*from\b)/g
const origins = new Map()

/** Each name that a file exports → the file that defines it. */
function originsOf(path) {
  if (origins.has(path)) return origins.get(path)
  const code = codeOf.get(path)
  const found = new Map([...code.matchAll(DECLARED)].map(([, name]) => [name, path]))
  origins.set(path, found)
  for (const [, names] of code.matchAll(LISTED))
    for (const { alias } of namesOf({ names })) found.set(alias, path)
  for (const link of linksOf(path, code).filter(({ isExport }) => isExport)) {
    const theirs = originsOf(link.target)
    const names = namesOf(link) ?? [...theirs.keys()].map((name) => ({ name, alias: name }))
    for (const { name, alias } of names) found.set(alias, theirs.get(name))
  }
  return found
}

/** The portal imports the package by name. That counts for the file behind each imported name. */
function throughEntries(link) {
  if (!ENTRIES.has(link.specifier)) return [link]
  const exported = originsOf(link.target)
  const names =
    namesOf(link) ?? [...exported.keys()].map((name) => ({ name, typeOnly: link.typeOnly }))
  return names.map(({ name, typeOnly }) => {
    if (exported.get(name) === undefined) throw new Error(`${link.target} exports no ${name}`)
    return { ...link, target: exported.get(name), typeOnly }
  })
}

const links = sources.flatMap(({ path, code }) => linksOf(path, code))
const paths = [...codeOf.keys()]
const distinct = (list) => [...new Set(list)]
const place = ({ from, target }) => `${from} imports ${target}`

const addOnFaults = (list) =>
  distinct(
    list
      .flatMap(throughEntries)
      .filter(({ from, target }) => !keepsAddOnsApart(from, target))
      .map(place),
  )

const orderFaults = (list) =>
  list.filter(({ from, target }) => !keepsRowOrder(from, target)).map(place)

/** `start` and all that it leads to. */
function reach(start, next) {
  const reached = new Set(start)
  for (const each of reached) for (const other of next(each)) reached.add(other)
  return reached
}

/** The folders of the services that lie on a cycle. A subfolder is a folder of its own. */
function cyclicFolders(list) {
  const services = /^(gateway|custodian|custodian-api|institution)\//
  return onCycles(
    list.filter(({ from }) => services.test(pathInLayer(from))),
    posix.dirname,
  )
}

const cyclicTopFolders = (list) =>
  onCycles(list.flatMap(throughEntries), (path) => path.split('/')[0])

function onCycles(list, folderOf) {
  const arrows = distinct(list.map(({ from, target }) => `${folderOf(from)} ${folderOf(target)}`))
    .map((arrow) => arrow.split(' '))
    .filter(([own, other]) => own !== other)
  const next = (folder) => arrows.filter(([own]) => own === folder).map(([, other]) => other)
  const folders = distinct(arrows.map(([own]) => own))
  return folders.filter((folder) => reach(next(folder), next).has(folder)).sort()
}

/** The files of `cli/support/` that fewer than two commands use. All commands use `main.ts`. */
function unshared(files, list) {
  const byFile = Map.groupBy(list, ({ from }) => from)
  const next = (path) => (byFile.get(path) ?? []).map(({ target }) => target)
  const commands = Map.groupBy(
    files.filter((path) => pathInLayer(path).startsWith('cli/commands/')),
    (path) => pathInLayer(path).split('/')[2],
  )
  const used = [...commands.values()].map((own) => reach([...own, 'cli/main.ts'], next))
  return files.filter(
    (path) => path.startsWith('cli/support/') && used.filter((all) => all.has(path)).length < 2,
  )
}

/** An import from one file to another, both given from the root. */
const link = (from, target, clause = '{ x }') =>
  linksOf(from, `import ${clause} from './${posix.relative(posix.dirname(from), target)}'`)

t.test('add-ons and the core keep apart', async (t) => {
  t.strictSame(addOnFaults(links), [])
})

t.test('an add-on may import no other, except coin if it pays', async (t) => {
  for (const [from, target] of [
    ['add-ons/drugs/gateway/x.ts', 'add-ons/trials/gateway/trials-contract.ts'],
    ['add-ons/coin/gateway/x.ts', 'add-ons/studies/gateway/stores.ts'],
    ['add-ons/studies/custodian/x.ts', 'add-ons/genomics/custodian/genomes.ts'],
    ['contracts/trials/x.ts', 'contracts/coin/contract.ts'],
    ['add-ons/studies/datasets/x.ts', 'add-ons/trials/client/types.ts'],
    ['add-ons/drugs/cli/x.ts', 'add-ons/devices/cli/options.ts'],
  ])
    t.strictSame(addOnFaults(link(from, target)), [place({ from, target })])
  t.strictSame(addOnFaults(link('add-ons/claims/cli/x.ts', 'add-ons/coin/client/payments.ts')), [])
})

t.test('only the list of protocols may import the contract of an add-on', async (t) => {
  const target = 'contracts/coin/contract.ts'
  for (const from of ['contracts/access/x.ts', 'node/api/x.ts', 'cli/support/x.ts'])
    t.strictSame(addOnFaults(link(from, target, 'type { X }')), [place({ from, target })])
  t.strictSame(addOnFaults(link('contracts/protocols.ts', target)), [])
})

t.test('only main/ may import add-ons/, even for types', async (t) => {
  const target = 'add-ons/coin/client/payments.ts'
  const core = paths.filter((path) => !/^(add-ons|main)\//.test(path))
  t.strictSame(
    core.filter((from) => addOnFaults(link(from, target, 'type { X }')).length === 0),
    [],
  )
  t.strictSame(addOnFaults(link('main/x.ts', target)), [])
})

t.test('the top-level folders form no cycle', async (t) => {
  t.strictSame(cyclicTopFolders(links), [])
  const back = link('institution/updates/x.ts', 'custodian/updates/updates.ts', 'type { X }')
  t.strictSame(cyclicTopFolders([...links, ...back]), ['custodian', 'institution'])
})

t.test('each add-on has a README, and stands in the lists of main/', async (t) => {
  t.strictSame(await readdir(new URL('add-ons/', ROOT)), ADD_ONS)
  for (const name of ADD_ONS) {
    t.match(await readFile(new URL(`add-ons/${name}/README.md`, ROOT), 'utf8'), /^# /)
    for (const list of ['main/add-ons.ts', 'main/portal/add-ons.ts', 'main/sdk/portal.ts'])
      t.ok(codeOf.get(list).includes(`/add-ons/${name}/`), `${list} has ${name}`)
  }
})

t.test('an entry of the package hides no add-on', async (t) => {
  const faultsOf = (from, clause) =>
    addOnFaults(linksOf(from, `import ${clause} from 'stele/portal'`))
  t.strictSame(faultsOf('portal/home/x.ts', '{ callPortal, requestStudy as ask }'), [
    'portal/home/x.ts imports add-ons/studies/client/studies.ts',
  ])
  t.strictSame(faultsOf('add-ons/drugs/portal/x.ts', 'type { Bill }'), [
    'add-ons/drugs/portal/x.ts imports add-ons/claims/client/types.ts',
  ])
  t.ok(faultsOf('portal/home/x.ts', '* as all').length > 0)
  t.strictSame(faultsOf('portal/home/x.ts', '{ callPortal, type Standing }'), [])
  t.strictSame(faultsOf('add-ons/studies/portal/x.ts', '{ requestStudy }'), [])
  const byPath = link('cli/support/x.ts', 'main/sdk/credentials.ts', '{ anonymousClient }')
  t.strictSame(addOnFaults(byPath), ['cli/support/x.ts imports main/sdk/credentials.ts'])
})

t.test(
  'each row of gateway/, custodian/ and institution/ imports only rows below it',
  async (t) => {
    t.strictSame(
      paths.filter((path) => rowOf(path) === -1),
      [],
    )
    t.strictSame(orderFaults(links), [])
    t.equal(rowOf('gateway/new/x.ts'), -1)
    for (const [from, target] of [
      ['gateway/core/x.ts', 'gateway/auth/tokens.ts'],
      ['gateway/config/x.ts', 'gateway/core/schemas.ts'],
      ['gateway/portal/x.ts', 'gateway/fhir/http.ts'],
      ['add-ons/drugs/gateway/x.ts', 'gateway/portal-routes.ts'],
      ['custodian/keys/x.ts', 'custodian/stores/master-key.ts'],
      ['custodian/search/x.ts', 'custodian/updates/updates.ts'],
      ['institution/writes/x.ts', 'institution/ingest/fhir-import.ts'],
    ])
      t.strictSame(orderFaults(link(from, target)), [place({ from, target })])
  },
)

t.test('the folders inside the gateway, the custodian and its clients form no cycle', async (t) => {
  t.strictSame(cyclicFolders(links), [])
  const back = link('gateway/fhir/read/x.ts', 'gateway/fhir/search/query.ts')
  t.strictSame(cyclicFolders([...links, ...back]), [
    'gateway/fhir/patients',
    'gateway/fhir/read',
    'gateway/fhir/search',
    'gateway/fhir/us-core',
  ])
})

t.test('cli/support/ holds only what two commands use, and imports no command', async (t) => {
  t.strictSame(unshared(paths, links), [])
  const helper = 'cli/support/x.ts'
  const usedBy = (...files) =>
    unshared([...paths, helper], [...links, ...files.flatMap((from) => link(from, helper))])
  t.ok(usedBy('add-ons/drugs/cli/drug.ts', 'add-ons/drugs/cli/packs.ts').includes(helper))
  t.notOk(usedBy('add-ons/drugs/cli/drug.ts', 'cli/commands/chart/chart.ts').includes(helper))
  // architecture.test.ts applies this to every import.
  t.notOk(mayImport(helper, 'cli/commands/chart/chart.ts', true))
})

t.test("of the portal, only an add-on's worker runs that add-on's readers", async (t) => {
  const reader = 'add-ons/devices/interop/read.ts'
  const worker = 'add-ons/devices/portal/import-worker.ts'
  t.ok(mayImport(worker, reader, false))
  t.notOk(mayImport('add-ons/devices/portal/devices.tsx', reader, false))
  t.notOk(mayImport('portal/documents/pdf-worker.ts', reader, false))
  t.notOk(mayImport(worker, 'add-ons/devices/client/api.ts', false))
})
