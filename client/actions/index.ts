import type { Client } from '../create-client.ts'
import * as actions from './all.ts'

export * from './all.ts'

type Action = (client: Client, ...rest: never[]) => unknown
type Bound<A> = A extends (client: Client, ...rest: infer R) => infer T ? (...rest: R) => T : never

/** These stay functions: binding would lose their type parameters. */
const UNBOUND = ['sendTransaction', 'sendAndWait'] as const

type BoundActions = { -readonly [Name in keyof typeof actions as Exclude<Name, (typeof UNBOUND)[number]>]: Bound<(typeof actions)[Name]> }

/**
 * All actions but `sendTransaction` and `sendAndWait`, for `createClient(…).extend(steleActions)`. Bundles that want only some import those functions and call them with the client.
 */
export function steleActions(client: Client): BoundActions {
  const bound = Object.entries<Action>(actions)
    .filter(([name]) => !UNBOUND.some((unbound) => unbound === name))
    .map(([name, action]) => [name, (...rest: never[]): unknown => action(client, ...rest)])
  return Object.fromEntries(bound) as BoundActions
}
