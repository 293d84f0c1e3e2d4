/**
 * Lists the public surface of a checkout, and finds the breaking changes between two such lists.
 *
 * An item is a path such as `command > consent > grant > --purpose > value TREAT`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Commander from 'commander'
import { API } from 'typescript/unstable/sync'
import type * as Sdk from '../../client/index.ts'
import type * as Metrics from '../../docs/generate/metrics.ts'
import type * as Methods from '../../rpc/methods/index.ts'
import type * as Registry from '../../rpc/registry.ts'
import { importFrom } from './release.ts'

/** An input is `required` or `optional`. An output is `present` always, or only `sometimes`. */
export type Status = 'required' | 'optional' | 'present' | 'sometimes'
export type Surface = Readonly<Record<string, Status>>
type Entry = readonly [item: string, status: Status]

const SEPARATOR = ' > '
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
  const entries = [
    ...commandEntries('command', await loadProgram(checkout)),
    ...(await rpcEntries(checkout)),
    ...(await runtimeExportEntries(checkout)),
    ...declaredExportEntries(checkout),
    ...(await configEntries(checkout)),
    ...(await metricEntries(checkout)),
  ]
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

const path = (...parts: string[]): string => parts.join(SEPARATOR)
const present = (...parts: string[]): Entry => [path(...parts), 'present']
const input = (item: string, required: boolean): Entry => [item, required ? 'required' : 'optional']

/** Returns the command tree that the entry point builds, by intercepting the call that runs it. */
async function loadProgram(checkout: string): Promise<Commander.Command> {
  const commander = createRequire(join(checkout, 'package.json')).resolve('commander')
  const { Command } = (await import(pathToFileURL(commander).href)) as typeof Commander
  const { runCli } = await importFrom<{ runCli(argv: string[]): Promise<number> }>(
    checkout,
    'cli/main.ts',
    'node/cli.ts',
  )
  const { parseAsync } = Command.prototype
  const programs: Commander.Command[] = []
  Command.prototype.parseAsync = async function (this: Commander.Command) {
    programs.push(this)
    return this
  }
  try {
    await runCli(['node', 'stele', '--help'])
  } finally {
    Command.prototype.parseAsync = parseAsync
  }
  if (programs.length !== 1) throw new Error('runCli did not call parseAsync exactly once')
  return programs[0]!
}

function* commandEntries(item: string, command: Commander.Command): Generator<Entry> {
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
  // An alias is listed as a command of its own, so a renamed command may keep its old name as one.
  for (const child of command.commands) {
    for (const name of [child.name(), ...child.aliases()]) {
      yield* commandEntries(path(item, name), child)
    }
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
    'node/config.ts',
  )
  const { custodianConfigSchema } = await importFrom<{ custodianConfigSchema: Schema }>(
    checkout,
    'custodian/config.ts',
    'node/custodian-config.ts',
  )
  return [
    ...schemaEntries(path('config', 'node'), configSchema, 'input'),
    ...schemaEntries(path('config', 'custodian'), custodianConfigSchema, 'input'),
  ]
}

/** The parts of JSON Schema that name fields and choices. */
interface Schema {
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema | Schema[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  readonly const?: unknown
}
type Direction = 'input' | 'output'

function schemaEntries(item: string, schema: Schema, direction: Direction): Entry[] {
  return [present(item), ...fieldEntries(item, [schema], direction)]
}

function* fieldEntries(item: string, schemas: Schema[], direction: Direction): Generator<Entry> {
  const variants = schemas.flatMap(variantsOf)
  if (direction === 'input') {
    const choices = variants.flatMap((variant) => variant.enum ?? variant.const ?? [])
    for (const choice of choices) yield present(item, `choice ${String(choice)}`)
  }
  const objects = variants.filter((variant) => variant.properties !== undefined)
  for (const name of new Set(objects.flatMap((object) => Object.keys(object.properties!)))) {
    const field = path(item, name)
    const inner = objects.flatMap((object) => object.properties![name] ?? [])
    const always = objects.every((object) => object.required?.includes(name))
    if (direction === 'output') yield [field, always ? 'present' : 'sometimes']
    else yield input(field, always && inner.every((schema) => schema.default === undefined))
    yield* fieldEntries(field, inner, direction)
  }
}

/** Flattens unions and arrays. The fields of an array's elements count as fields of the array. */
function variantsOf(schema: Schema): Schema[] {
  const inner = schema.anyOf ?? schema.items
  return inner === undefined ? [schema] : [inner].flat().flatMap(variantsOf)
}

async function runtimeExportEntries(checkout: string): Promise<Entry[]> {
  const entries: Entry[] = []
  for (const module of PUBLIC_MODULES) {
    const names = Object.keys(await importFrom<object>(checkout, module))
    entries.push(...names.map((name) => present('export', module, name, 'at run time')))
  }
  // Binding the actions does not use the client.
  const { steleActions } = await importFrom<typeof Sdk>(checkout, 'client/index.ts')
  const actions = Object.keys(steleActions({} as never))
  return [...entries, ...actions.map((name) => present('client action', name))]
}

/** Asks the compiler for the exports of the public modules, which includes their types. */
function declaredExportEntries(checkout: string): Entry[] {
  const folder = mkdtempSync(join(tmpdir(), 'stele-surface-'))
  const api = new API({ cwd: checkout })
  try {
    const config = join(folder, 'tsconfig.json')
    const files = PUBLIC_MODULES.map((module) => join(checkout, module))
    const compilerOptions = { module: 'nodenext', noLib: true, types: [] }
    writeFileSync(config, JSON.stringify({ compilerOptions, files }))
    const { program, checker } = api.updateSnapshot({ openProjects: [config] }).getProject(config)!
    return PUBLIC_MODULES.flatMap((module) => {
      const symbol = checker.getSymbolAtLocation(program.getSourceFile(join(checkout, module))!)!
      return checker.getExportsOfModule(symbol).map(({ name }) => present('export', module, name))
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
