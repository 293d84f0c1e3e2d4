/**
 * Lists the public surface of a checkout, and finds the breaking changes between two such lists.
 *
 * An item is a path such as `command > consent > grant > --purpose > value TREAT`.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Commander from 'commander'
import { API } from 'typescript/sync'
import type * as Sdk from '../../client/index.ts'
import type * as Metrics from '../../docs/generate/metrics.ts'
import type * as Methods from '../../rpc/methods/index.ts'
import type * as Registry from '../../rpc/registry.ts'
import { importFrom } from './release.ts'
import { httpEntries } from './surface-http.ts'
import { input, path, present, schemaEntries, SEPARATOR } from './surface-items.ts'
import type { Entry, Schema, Surface } from './surface-items.ts'

/** Release 0.1.0 had no package entries, so its programs import these files. */
const PUBLIC_MODULES = [
  'client/index.ts',
  'node/custodian-config.ts',
  'node/custodian-keys.ts',
  'node/genesis-file.ts',
  'node/institution.ts',
  'node/keys.ts',
  'node/record-import.ts',
  'node/wallet-store.ts',
]

/** Describes each difference that can break a user of `released`. Additions are not reported. */
export function breakingChanges(released: Surface, current: Surface): string[] {
  const changes: string[] = []
  for (const [item, before] of Object.entries(released)) {
    const now = current[item]
    if (now === undefined) changes.push(`removed: ${item}`)
    else if (now === 'required' && before !== 'required') changes.push(`now required: ${item}`)
    else if (now === 'sometimes' && before === 'present') changes.push(`may be missing: ${item}`)
  }
  for (const [item, status] of Object.entries(current)) {
    if (status !== 'required' || item in released) continue
    // A new command, method or section may require whatever it needs.
    const parent = item.slice(0, item.lastIndexOf(SEPARATOR))
    if (parent in released) changes.push(`new and required: ${item}`)
  }
  return changes
}

export async function collectSurface(checkout: string): Promise<Surface> {
  const modules = PUBLIC_MODULES.filter((file) => existsSync(join(checkout, file))).map((file) => ({
    item: path('export', file),
    file,
  }))
  const entries = [
    ...(await programEntries(checkout)),
    ...(await rpcEntries(checkout)),
    ...(await exportEntries(checkout, modules)),
    ...(await actionEntries(checkout)),
    ...(await configEntries(checkout)),
    ...(await metricEntries(checkout)),
    ...(await packageEntries(checkout)),
    ...(await httpEntries(checkout)),
  ]
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Returns the help of every command that a user can find from `stele --help`. */
export async function collectHelp(checkout: string): Promise<string[]> {
  const helpOf = (command: Commander.Command): string[] => [
    command.helpInformation(),
    ...command.createHelp().visibleCommands(command).flatMap(helpOf),
  ]
  const { root, commands } = await loadCommands(checkout)
  const visible = root.createHelp().visibleCommands(root).flatMap(namesOf)
  const listed = [...commands].filter(([name]) => visible.includes(name))
  return [root.helpInformation(), ...listed.flatMap(([, command]) => helpOf(command))]
}

async function programEntries(checkout: string): Promise<Entry[]> {
  const { root, commands } = await loadCommands(checkout)
  return [
    ...ownEntries('command', root),
    ...[...commands].flatMap(([name, command]) => [
      ...commandEntries(path('command', name), command),
    ]),
  ]
}

/** Asks for the help of each command, because the entry point loads only what its arguments need. */
async function loadCommands(checkout: string) {
  const root = await loadProgram(checkout, '--help')
  const commands = new Map<string, Commander.Command>()
  for (const name of root.commands.flatMap(namesOf)) {
    const program = await loadProgram(checkout, name, '--help')
    const command = program.commands.find((each) => namesOf(each).includes(name))
    if (command !== undefined) commands.set(name, command)
  }
  return { root, commands }
}

/** Returns the command tree that the entry point builds, by intercepting the call that runs it. */
async function loadProgram(checkout: string, ...args: string[]): Promise<Commander.Command> {
  const commander = createRequire(join(checkout, 'package.json')).resolve('commander')
  const { Command } = (await import(pathToFileURL(commander).href)) as typeof Commander
  const { runCli } = await importFrom<{ runCli(argv: string[]): Promise<number> }>(
    checkout,
    'main/cli.ts',
  )
  const { parseAsync } = Command.prototype
  const programs: Commander.Command[] = []
  Command.prototype.parseAsync = async function (this: Commander.Command) {
    programs.push(this)
    return this
  }
  try {
    await runCli(['node', 'stele', ...args])
  } finally {
    Command.prototype.parseAsync = parseAsync
  }
  if (programs.length !== 1) throw new Error('runCli did not call parseAsync exactly once')
  return programs[0]!
}

/** An alias is listed as a command of its own, so a renamed command may keep its old name as one. */
const namesOf = (command: Commander.Command): string[] => [command.name(), ...command.aliases()]

function* commandEntries(item: string, command: Commander.Command): Generator<Entry> {
  yield* ownEntries(item, command)
  for (const child of command.commands) {
    for (const name of namesOf(child)) yield* commandEntries(path(item, name), child)
  }
}

function* ownEntries(item: string, command: Commander.Command): Generator<Entry> {
  yield present(item)
  // Users depend on the position of an argument. Its name appears only in the help text.
  for (const [i, argument] of command.registeredArguments.entries()) {
    const name = path(item, `argument ${i + 1}`)
    yield input(name, argument.required)
    yield* valueEntries(name, argument)
  }
  for (const option of command.options) {
    const name = path(item, option.long ?? option.short!)
    yield input(name, option.mandatory && option.defaultValue === undefined)
    if (option.short !== undefined) yield present(name, `short form ${option.short}`)
    if (option.required || option.optional) yield input(path(name, 'value'), option.required)
    yield* valueEntries(name, option)
  }
}

function* valueEntries(item: string, of: Commander.Argument | Commander.Option): Generator<Entry> {
  if (of.variadic) yield present(item, 'several values')
  for (const choice of of.argChoices ?? []) yield present(item, `choice ${choice}`)
}

async function rpcEntries(checkout: string): Promise<Entry[]> {
  const { methodList } = await importFrom<typeof Methods>(checkout, 'rpc/methods/index.ts')
  const { bindMethod } = await importFrom<typeof Registry>(checkout, 'rpc/registry.ts')
  return methodList.flatMap((method) => {
    // The server maps positional parameters with `positions`, whatever order OpenRPC lists.
    // No handler runs here, so the ports are never used.
    const { name, positions, access } = bindMethod(method, {} as never)
    const item = path('rpc', name)
    return [
      present(item),
      input(path(item, 'signature'), access === 'signed'),
      ...positions.map((parameter, i) => present(item, `position ${i + 1} is ${parameter}`)),
      ...schemaEntries(path(item, 'params'), method.params as Schema, 'input'),
      ...schemaEntries(path(item, 'result'), method.result as Schema, 'output'),
    ]
  })
}

async function configEntries(checkout: string): Promise<Entry[]> {
  const { configSchema } = await importFrom<{ configSchema: Schema }>(
    checkout,
    'node/config/config.ts',
  )
  const { custodianConfigSchema } = await importFrom<{ custodianConfigSchema: Schema }>(
    checkout,
    'custodian-api/config/config.ts',
  )
  return [
    ...schemaEntries(path('config', 'node'), configSchema, 'input'),
    ...schemaEntries(path('config', 'custodian'), custodianConfigSchema, 'input'),
  ]
}

interface PublicModule {
  readonly item: string
  /** Relative to the checkout. */
  readonly file: string
}

interface Manifest {
  readonly bin: Record<string, string>
  readonly exports: Record<string, string | { 'stele-source': string; default: string }>
}

/** Lists the package's entries by their public names, wherever their files are. */
async function packageEntries(checkout: string): Promise<Entry[]> {
  const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as Manifest
  const entries = Object.keys(manifest.bin).map((name) => present('package', `program ${name}`))
  const modules: PublicModule[] = []
  for (const [name, target] of Object.entries(manifest.exports)) {
    const item = path('package', join('stele', name))
    if (typeof target === 'string') {
      if (existsSync(join(checkout, target))) entries.push(present(item))
      continue
    }
    const file = target['stele-source']
    // An installed package loads `default`, which must be the build of the source that is listed.
    if (join(target.default) === join('dist', file.replace(/\.ts$/, '.js')))
      entries.push(present(item))
    modules.push({ item, file })
  }
  return [...entries, ...(await exportEntries(checkout, modules))]
}

async function exportEntries(checkout: string, modules: PublicModule[]): Promise<Entry[]> {
  const entries = declaredExportEntries(checkout, modules)
  for (const { item, file } of modules) {
    const names = Object.keys(await importFrom<object>(checkout, file))
    entries.push(...names.map((name) => present(item, name, 'at run time')))
  }
  return entries
}

async function actionEntries(checkout: string): Promise<Entry[]> {
  const { steleActions } = await importFrom<typeof Sdk>(checkout, 'client/index.ts')
  // Binding the actions does not use the client.
  return Object.keys(steleActions({} as never)).map((name) => present('client action', name))
}

/** Asks the compiler for the exports of the modules, which includes their types. */
function declaredExportEntries(checkout: string, modules: PublicModule[]): Entry[] {
  const folder = mkdtempSync(join(tmpdir(), 'stele-surface-'))
  const api = new API({ cwd: checkout })
  try {
    const config = join(folder, 'tsconfig.json')
    const files = modules.map(({ file }) => join(checkout, file))
    const compilerOptions = { module: 'nodenext', noLib: true, types: [] }
    writeFileSync(config, JSON.stringify({ compilerOptions, files }))
    const snapshot = api.createSnapshot({ openProjects: [config] })
    const { program, checker } = snapshot.getConfiguredProject(config)!
    return modules.flatMap(({ item, file }) => {
      const symbol = checker.getSymbolAtLocation(program.getSourceFile(join(checkout, file))!)!
      return checker.getExportsOfModule(symbol).map(({ name }) => present(item, name))
    })
  } finally {
    api.close()
    rmSync(folder, { recursive: true })
  }
}

async function metricEntries(checkout: string): Promise<Entry[]> {
  const { readMetrics } = await importFrom<typeof Metrics>(checkout, 'docs/generate/metrics.ts')
  return (await readMetrics()).flatMap(({ name, type, labels }) => [
    present('metric', name),
    present('metric', name, type),
    ...labels.map((label) => present('metric', name, `label ${label}`)),
  ])
}
