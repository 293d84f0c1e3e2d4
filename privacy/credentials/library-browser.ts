/** Loads Dock's proof library in a browser, as a chunk of its own. `#bbs` resolves to this file there. */
import type * as Dock from '@docknetwork/crypto-wasm'
import { factError } from '../record-proofs/errors.ts'

export type Library = typeof Dock

let loading: Promise<void> | undefined
let loaded: Library | undefined
let trap: Error | undefined

function fromBase64(text: string): Uint8Array {
  const binary = atob(text)
  const bytes = new Uint8Array(binary.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at)
  return bytes
}

async function load(): Promise<void> {
  // The package is CommonJS, and its exports are computed.
  const { default: library } = await import('@docknetwork/crypto-wasm')
  // It decodes its WebAssembly with `Buffer.from`, before its first pause.
  const scope = globalThis as { Buffer?: unknown }
  const isShimmed = scope.Buffer === undefined
  if (isShimmed) scope.Buffer = { from: fromBase64 }
  const started = library.initializeWasm()
  if (isShimmed) delete scope.Buffer
  await started
  loaded = library as Library
}

export async function loadLibrary(): Promise<void> {
  if (trap !== undefined) throw factError('FACT_LIBRARY_STOPPED', 'reload the page', trap)
  await (loading ??= load().catch((error: unknown) => {
    loading = undefined
    throw error
  }))
}

/** An instance that has trapped is not safe to call again, and a page cannot make another. */
export function withLibrary<T>(work: (library: Library) => T): T {
  if (trap !== undefined) throw trap
  if (loaded === undefined) throw new Error('call loadLibrary first')
  try {
    return work(loaded)
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) trap = error
    throw error
  }
}
