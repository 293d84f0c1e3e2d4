// Features keep to their folders: the rules on add-ons, on the gateway and on cli/support/.
// Each check runs on the source, and on the source with one wrong file added.
import { readFile } from 'node:fs/promises'
import { posix } from 'node:path'
import t from 'tap'
import { readSources, ROOT } from '../docs/generate/sources.ts'
import { importsOf } from './imports.ts'
import { isUpdateFallback, keepsAddOnsApart, keepsRowOrder, mayImport, rowOf } from './layout.ts'

const sources = (await readSources()).filter(({ room }) => !['examples', 'bench'].includes(room))
const codeOf = new Map(sources.map(({ path, code }) => [path, code]))
const manifest = JSON.parse(await readFile(new URL('package.json', ROOT), 'utf8'))

/** `stele/portal` → `client/portal/index.ts`, and so on. */
const ENTRIES = new Map(
  Object.entries(manifest.exports)
    .filter(([, paths]) => paths['stele-source'])
    .map(([name, paths]) => [posix.join('stele', name), posix.normalize(paths['stele-source'])]),
)
const isEntry = (path) => [...ENTRIES.values()].includes(path)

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

/** An entry exports add-ons too, so an import through it counts for the file behind each name. */
function throughEntries(link) {
  if (!isEntry(link.target)) return [link]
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
      .filter(({ from }) => !isEntry(from))
      .flatMap(throughEntries)
      .filter(({ from, target, typeOnly }) => !keepsAddOnsApart(from, target, typeOnly))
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

/** The folders that lie on a cycle. A subfolder is a folder of its own. */
function cyclicFolders(list) {
  const arrows = list
    .filter(({ from }) => /^(gateway|custodian|custodian-api|institution)\//.test(from))
    .filter(({ from, target }) => !isUpdateFallback(from, target))
    .map(({ from, target }) => [posix.dirname(from), posix.dirname(target)])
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
    files.filter((path) => path.startsWith('cli/commands/')),
    (path) => path.split('/')[2],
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
    ['gateway/drugs/x.ts', 'add-ons/trials/gateway/trials-contract.ts'],
    ['gateway/coin/x.ts', 'add-ons/studies/gateway/stores.ts'],
    ['contracts/trials/x.ts', 'contracts/coin/contract.ts'],
    ['datasets/studies/x.ts', 'add-ons/trials/client/types.ts'],
    ['cli/commands/drug/x.ts', 'add-ons/devices/cli/options.ts'],
  ])
    t.strictSame(addOnFaults(link(from, target)), [place({ from, target })])
  t.strictSame(addOnFaults(link('cli/commands/claim/x.ts', 'add-ons/coin/client/payments.ts')), [])
})

t.test('the core may import an add-on only in its lists', async (t) => {
  const target = 'contracts/coin/contract.ts'
  for (const from of ['contracts/access/x.ts', 'node/api/x.ts', 'cli/support/x.ts'])
    t.strictSame(addOnFaults(link(from, target, 'type { X }')), [place({ from, target })])
  t.strictSame(addOnFaults(link('contracts/protocols.ts', target)), [])
})

t.test('the core may import the types of a study, and nothing else of it', async (t) => {
  const from = 'client/portal/x.ts'
  const target = 'add-ons/studies/client/study-types.ts'
  t.strictSame(addOnFaults(link(from, target, 'type { Study }')), [])
  t.strictSame(addOnFaults(link(from, target)), [place({ from, target })])
  t.equal(addOnFaults(link(from, 'add-ons/studies/client/studies.ts', 'type { X }')).length, 1)
})

t.test('an entry of the package hides no add-on', async (t) => {
  const faultsOf = (from, clause) =>
    addOnFaults(linksOf(from, `import ${clause} from 'stele/portal'`))
  t.strictSame(faultsOf('portal/home/x.ts', '{ callPortal, requestStudy as ask }'), [
    'portal/home/x.ts imports add-ons/studies/client/studies.ts',
  ])
  t.strictSame(faultsOf('portal/drugs/x.ts', 'type { Bill }'), [
    'portal/drugs/x.ts imports add-ons/claims/client/types.ts',
  ])
  t.ok(faultsOf('portal/home/x.ts', '* as all').length > 0)
  t.strictSame(faultsOf('portal/home/x.ts', '{ callPortal, type Study }'), [])
  t.strictSame(faultsOf('portal/studies/x.ts', '{ requestStudy }'), [])
  const byPath = link('cli/support/x.ts', 'client/credentials/index.ts', '{ anonymousStudyClient }')
  t.strictSame(addOnFaults(byPath), ['cli/support/x.ts imports add-ons/studies/client/anonymous.ts'])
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
      ['gateway/drugs/x.ts', 'gateway/portal-routes.ts'],
      ['custodian/keys/x.ts', 'custodian/stores/master-key.ts'],
      ['custodian/search/x.ts', 'institution/updates/serve.ts'],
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
