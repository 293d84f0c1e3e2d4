import { readFile } from 'node:fs/promises'
import t from 'tap'
import type { RpcMethod, RpcMethods } from '../../primitives/rpc-types.ts'
import { METHODS, type MethodMap } from '../../rpc/methods/index.ts'

// Goal: the client's types say what the server's schemas say. Method: the compiler compares them here (this file does not type-check otherwise), and the names
// in the generated file are compared with the server's own table.

/** What the server answers must be what the client expects. */
type ResultFits<M extends RpcMethod & keyof MethodMap> = MethodMap[M]['result'] extends RpcMethods[M]['result'] ? true : M
/** What the client may send must be what the server takes, `auth` aside. */
type ParamsFit<M extends RpcMethod & keyof MethodMap> = Mutable<RpcMethods[M]['params']> extends Omit<MethodMap[M]['params'], 'auth'> ? true : M
type Mutable<T> = T extends readonly (infer U)[] ? Mutable<U>[] : T extends object ? { -readonly [K in keyof T]: Mutable<T[K]> } : T

type Shared = RpcMethod & keyof MethodMap
const results: { [M in Shared]: ResultFits<M> } = everyTrue()
const params: { [M in Shared]: ParamsFit<M> } = everyTrue()

function everyTrue(): { [M in Shared]: true } {
  return Object.fromEntries(Object.keys(METHODS).map((name) => [name, true])) as { [M in Shared]: true }
}

/** The method names in the client's types, which have no value at run time. */
const source = await readFile(new URL('../../primitives/rpc-types.ts', import.meta.url), 'utf8')
const clientMethods = [...source.matchAll(/^ {2}(\w+): \{$/gm)].map(([, name]) => name)

t.test('client and server know the same methods, with parameters and results that fit', async (t) => {
  t.same(clientMethods.sort(), Object.keys(METHODS).sort())
  t.same(Object.keys(results), Object.keys(params))
})
