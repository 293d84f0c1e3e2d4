/** Holds rows back, in encrypted temporary storage, until all of them are known. */
import { ScratchStore } from '../../host/scratch-store.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'

const BATCH_ROWS = 1_024

export type RowSink = (rows: readonly string[][]) => Promise<void>

/** Runs `produce` to its end, and only then passes its rows to `release`, in their order. */
export async function withHeldRows<T>(
  produce: (hold: RowSink) => Promise<T>,
  release: RowSink,
): Promise<T> {
  const store = new ScratchStore()
  const batches: { readonly position: number; readonly length: number }[] = []
  let newest: string[][] = []
  try {
    const result = await produce(async (rows) => {
      for (const row of rows) {
        newest.push(row)
        if (newest.length < BATCH_ROWS) continue
        const bytes = utf8Bytes(JSON.stringify(newest))
        batches.push({ position: store.append(bytes), length: bytes.length })
        newest = []
      }
    })
    for (const { position, length } of batches)
      await release(
        JSON.parse(new TextDecoder().decode(store.read(position, length))) as string[][],
      )
    await release(newest)
    return result
  } finally {
    store.close()
  }
}
