/** Keeps ciphertext in a temporary file between its encryption and its upload. */
import type { CipherSpool } from '../../client/cipher-spool.ts'
import { ScratchStore } from '../../host/scratch-store.ts'

/** Runs `use` with a maker of spools, and frees their space afterwards. */
export async function withScratchSpools<T>(
  use: (newSpool: () => CipherSpool) => Promise<T>,
): Promise<T> {
  const store = new ScratchStore()
  const newSpool = (): CipherSpool => {
    const places = new Map<string, { readonly offset: number; readonly length: number }>()
    return {
      put: async (section, index, chunk) => {
        places.set(`${section}/${index}`, { offset: store.append(chunk), length: chunk.length })
      },
      get: async (section, index) => {
        const { offset, length } = places.get(`${section}/${index}`)!
        return store.read(offset, length)
      },
    }
  }
  try {
    return await use(newSpool)
  } finally {
    store.close()
  }
}
