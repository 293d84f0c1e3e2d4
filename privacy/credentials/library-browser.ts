/** Loads Dock's proof library in a browser. `#bbs` resolves to this file there. */
import type * as Dock from '@docknetwork/crypto-wasm'

export type Library = typeof Dock

let loaded: Library | undefined

export async function loadLibrary(): Promise<void> {
  const library = await import('@docknetwork/crypto-wasm')
  await library.initializeWasm()
  loaded = library
}

export function withLibrary<T>(work: (library: Library) => T): T {
  if (loaded === undefined) throw new Error('call loadLibrary first')
  return work(loaded)
}
