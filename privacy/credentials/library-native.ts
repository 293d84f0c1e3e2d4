/** Loads Dock's proof library in Node, on first use. `#bbs` resolves to this file there. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type * as Dock from '@docknetwork/crypto-wasm'

export type Library = typeof Dock

/** Part of consensus: presentations are verified by exactly this version. */
const VERSION = '0.35.0'

let compiled: WebAssembly.Module | undefined
let loaded: Library | undefined

function load(): Library {
  const require = createRequire(import.meta.url)
  const folder = dirname(require.resolve('@docknetwork/crypto-wasm'))
  const { version } = JSON.parse(readFileSync(join(folder, '../package.json'), 'utf8'))
  if (version !== VERSION) throw new Error(`found crypto-wasm ${version}, need ${VERSION}`)
  compiled ??= new WebAssembly.Module(require(join(folder, 'dock_crypto_wasm_bs64.js')))
  // The package's own start is asynchronous, and a contract cannot wait.
  const core = require(join(folder, 'init_wasm.js'))
  core.wasm.initSync({ module: compiled })
  core.requireWasmInitialized = (): void => {}
  const library = require(folder) as Library
  // The next load must give a new instance.
  for (const path of Object.keys(require.cache))
    if (path.startsWith(folder)) delete require.cache[path]
  return library
}

/** Only a browser has to wait. */
export async function loadLibrary(): Promise<void> {}

/** An instance that has trapped is not safe to call again, so it is replaced. */
export function withLibrary<T>(work: (library: Library) => T): T {
  loaded ??= load()
  try {
    return work(loaded)
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) loaded = undefined
    throw error
  }
}
