/**
 * Follows names through a bundled program without running it, to list the code that a function can
 * reach. It understands what contracts are built from: constants, object literals with spreads,
 * and functions that return such an object. It ignores conditions, so it may list too much.
 */
import type { ESTree } from 'rolldown/utils'

type Node = ESTree.Node
type Scope = ReadonlyMap<string, Term>

/** An expression, with the meanings of the names in it. */
export interface Term {
  readonly node: Node
  readonly scope: Scope
}

/** Adds to `outer` the names that these statements declare. */
export function declare(statements: readonly Node[], outer: Scope = new Map()): Scope {
  const scope = new Map(outer)
  for (const node of statements) {
    if (node.type === 'FunctionDeclaration' || node.type === 'ClassDeclaration')
      scope.set(node.id!.name, { node, scope })
    if (node.type !== 'VariableDeclaration') continue
    for (const { id, init } of node.declarations)
      if (id.type === 'Identifier' && init) scope.set(id.name, { node: init, scope })
  }
  return scope
}

/** The value of a term that is a string or a number. */
export function literal(term: Term | undefined): unknown {
  const node = term && resolve(term).node
  return node?.type === 'Literal' ? node.value : undefined
}

const keyName = (node: Node, isComputed: boolean, scope: Scope): unknown =>
  node.type === 'Identifier' && !isComputed ? node.name : literal({ node, scope })

/** A property of a term that is an object. As in JavaScript, the last definition wins. */
export function property(term: Term | undefined, name: unknown): Term | undefined {
  if (term === undefined || name === undefined) return undefined
  const { node, scope } = resolve(term)
  if (node.type !== 'ObjectExpression') return undefined
  for (const each of node.properties.toReversed()) {
    if (each.type === 'SpreadElement') {
      const inherited = property({ node: each.argument, scope }, name)
      if (inherited !== undefined) return inherited
    } else if (keyName(each.key, each.computed, scope) === name) return { node: each.value, scope }
  }
  return undefined
}

/** The definition that a name or a property access refers to, if it is known. */
function definition({ node, scope }: Term): Term | undefined {
  if (node.type === 'Identifier') return scope.get(node.name)
  if (node.type !== 'MemberExpression') return undefined
  return property({ node: node.object, scope }, keyName(node.property, node.computed, scope))
}

/** The expression that a call returns in its last statement. */
function returned(call: ESTree.CallExpression, scope: Scope): Term | undefined {
  const { node, scope: closure } = resolve({ node: call.callee, scope })
  if (node.type !== 'FunctionDeclaration' && node.type !== 'ArrowFunctionExpression')
    return undefined
  const inner = new Map(closure)
  for (const [i, parameter] of node.params.entries()) {
    const hasDefault = parameter.type === 'AssignmentPattern'
    const target = hasDefault ? parameter.left : parameter
    if (target.type !== 'Identifier') return undefined
    const argument = call.arguments[i]
    if (argument !== undefined) inner.set(target.name, { node: argument, scope })
    else if (hasDefault) inner.set(target.name, { node: parameter.right, scope: closure })
  }
  const body = node.body!
  if (body.type !== 'BlockStatement') return { node: body, scope: inner }
  const last = body.body.at(-1)
  if (last?.type !== 'ReturnStatement' || last.argument === null) return undefined
  return { node: last.argument, scope: declare(body.body, inner) }
}

/** Each call is evaluated once, so that `reach` recognises the scope of its result. */
const results = new WeakMap<Scope, Map<Node, Term | undefined>>()

function resolve(term: Term): Term {
  const { node, scope } = term
  if (node.type !== 'CallExpression') {
    const found = definition(term)
    return found === undefined ? term : resolve(found)
  }
  const known = results.get(scope) ?? new Map<Node, Term | undefined>()
  results.set(scope, known)
  if (!known.has(node)) known.set(node, returned(node, scope))
  const result = known.get(node)
  return result === undefined ? term : resolve(result)
}

const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value

function childrenOf(node: Node): Node[] {
  const children: Node[] = []
  for (const value of Object.values(node)) {
    if (Array.isArray(value)) children.push(...value.filter(isNode))
    else if (isNode(value)) children.push(value)
  }
  return children
}

/** Leaves out the names of properties, and literals that are only compared. */
function operands(node: Node): Node[] {
  if (node.type === 'MemberExpression' && !node.computed) return [node.object]
  if (node.type === 'Property' && !node.computed) return [node.value]
  const children = childrenOf(node)
  if (node.type === 'BinaryExpression') return children.filter(({ type }) => type !== 'Literal')
  return children
}

/** Lists every expression and statement that `start` contains or refers to, at any depth. */
export function reach(start: Term): Term[] {
  const reached: Term[] = []
  const seen = new Map<Scope, Set<Node>>()
  const pending = [start]
  for (let term = pending.pop(); term !== undefined; term = pending.pop()) {
    const { node, scope } = term
    const nodes = seen.get(scope) ?? new Set<Node>()
    if (nodes.has(node)) continue
    seen.set(scope, nodes.add(node))
    reached.push(term)
    const found = definition(term)
    if (found !== undefined) pending.push(found)
    else pending.push(...operands(node).map((child) => ({ node: child, scope })))
  }
  return reached
}
