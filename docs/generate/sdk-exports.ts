/** Lists the values that a module exports, by following its re-exports through the source. */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import type { ESTree } from 'rolldown/utils'
import { ROOT } from './sources.ts'

export interface Definition {
  /** The file that defines the value, from the root. */
  readonly path: string
  /** Undefined unless the value is declared as a function. Optional parameters end in `?`. */
  readonly parameters: readonly string[] | undefined
  /** Its doc comment on one line, or an empty string. */
  readonly comment: string
}

type Exports = ReadonlyMap<string, Definition>

const nameOf = (node: ESTree.ModuleExportName): string =>
  node.type === 'Literal' ? node.value : node.name

function parameterName(node: ESTree.Node): string {
  if (node.type === 'AssignmentPattern') return `${parameterName(node.left)}?`
  if (node.type === 'RestElement') return `...${parameterName(node.argument)}`
  if (node.type === 'Property') return parameterName(node.key)
  if (node.type === 'ObjectPattern') return `{ ${node.properties.map(parameterName).join(', ')} }`
  if (node.type !== 'Identifier') return '…'
  const { name, optional } = node
  return optional ? `${name}?` : name
}

function commentBefore(text: string, offset: number): string {
  const before = text.slice(0, offset).trimEnd()
  if (!before.endsWith('*/')) return ''
  return before
    .slice(before.lastIndexOf('/**') + '/**'.length, -'*/'.length)
    .replaceAll(/\s*\n\s*\*?\s*/g, ' ')
    .trim()
}

/** The values that a declaration names, each with its function, class or initializer. */
function declaredValues(node: ESTree.Node | null): [string, ESTree.Node][] {
  if (node?.type === 'FunctionDeclaration' || node?.type === 'ClassDeclaration')
    return [[node.id!.name, node]]
  if (node?.type !== 'VariableDeclaration') return []
  return node.declarations.flatMap(({ id, init }): [string, ESTree.Node][] =>
    id.type === 'Identifier' && init !== null ? [[id.name, init]] : [],
  )
}

function parseExports(path: string): Exports {
  const text = readFileSync(new URL(path, ROOT), 'utf8')
  const { body } = parseAst(text, { lang: 'ts' })
  const exportsAt = (source: ESTree.StringLiteral): Exports =>
    listExports(posix.join(path, '..', source.value))
  const importSource = (name: string): ESTree.StringLiteral | undefined =>
    body
      .filter((node) => node.type === 'ImportDeclaration')
      .find(({ specifiers }) => specifiers.some(({ local }) => local.name === name))?.source

  const found = new Map<string, Definition>()
  for (const node of body) {
    if (node.type === 'ExportAllDeclaration' && node.exportKind !== 'type')
      for (const [name, definition] of exportsAt(node.source)) found.set(name, definition)
    if (node.type !== 'ExportNamedDeclaration' || node.exportKind === 'type') continue
    for (const [name, value] of declaredValues(node.declaration)) {
      const isFunction =
        value.type === 'FunctionDeclaration' || value.type === 'ArrowFunctionExpression'
      const parameters = isFunction ? value.params.map(parameterName) : undefined
      found.set(name, { path, parameters, comment: commentBefore(text, node.start) })
    }
    for (const { local, exported, exportKind } of node.specifiers) {
      const source = node.source ?? importSource(nameOf(local))
      if (exportKind === 'type') continue
      const definition = source?.value.startsWith('.')
        ? exportsAt(source).get(nameOf(local))
        : { path, parameters: undefined, comment: '' }
      if (definition !== undefined) found.set(nameOf(exported), definition)
    }
  }
  return found
}

const parsed = new Map<string, Exports>()

/** Maps each exported name to its definition. `path` is relative to the root. Types are left out. */
export function listExports(path: string): Exports {
  if (!parsed.has(path)) parsed.set(path, parseExports(path))
  return parsed.get(path)!
}
