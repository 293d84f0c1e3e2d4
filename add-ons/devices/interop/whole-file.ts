/** Reads a small input into memory. */
import { joinBytes } from '../../../primitives/bytes.ts'
import { wearableError } from './errors.ts'

/** Throws `WEARABLE_TOO_LARGE` as soon as the input exceeds `bytesMax`. */
export async function readWhole(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const chunk of chunks) {
    parts.push(chunk)
    if ((length += chunk.length) <= bytesMax) continue
    throw wearableError('WEARABLE_TOO_LARGE', 'the file is larger than the limit', { bytesMax })
  }
  return joinBytes(parts)
}
