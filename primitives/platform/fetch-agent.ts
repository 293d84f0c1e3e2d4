/** Finds the agent through which Node's own `fetch` sends. There is none until `fetch` has been loaded. */
export function defaultFetchAgent(): object | undefined {
  return Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.2'))
}
