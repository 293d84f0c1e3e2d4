/** Keeps ciphertext in a temporary file between its encryption and its upload. */
import type { CipherSpool } from '../../client/cipher-spool.ts'
import { ScratchStore } from '../../host/scratch-store.ts'

/** Runs `use` with a maker of spools, and frees their space afterwards. */
export async function withScratchSpools<T>(
  use: (newSpool: () => CipherSpool) => Promise<T>,
): Promise<T> {
  const store = new ScratchStore()
  const newSpool = (): CipherSpool => {
    const places = new Map<string, readonly [number, number]>()
    return {
      put: async (section, index, chunk) => {
        places.set(`${section}/${index}`, [store.append(chunk), chunk.length])
      },
      get: async (section, index) => store.read(...places.get(`${section}/${index}`)!),
    }
  }
  try {
    return await use(newSpool)
  } finally {
    store.close()
  }
}
