/** Finds the agent through which Node's own `fetch` sends. */

/**
 * `undiciVersion` is that of the running Node. Undici 8, which Node 26 has, keeps its agent under
 * a new symbol, and an adapter under the old one. There is no agent until `fetch` has been loaded.
 */
export function defaultFetchAgent(undiciVersion = '0'): object | undefined {
  const generation = Number.parseInt(undiciVersion) >= 8 ? 2 : 1
  return Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${generation}`))
}
