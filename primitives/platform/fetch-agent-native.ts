/** Finds the agent through which Node's own `fetch` sends. Only Node loads this file. */

/** Undici 8, which Node 26 has, keeps its agent under a new symbol and an adapter under the old. */
const INTERFACE = Number.parseInt(process.versions['undici'] ?? '0') >= 8 ? 2 : 1
const AGENT = Symbol.for(`undici.globalDispatcher.${INTERFACE}`)

/** Undefined until the process has used `fetch` or one of its classes. */
export const defaultFetchAgent = (): object | undefined => Reflect.get(globalThis, AGENT)
