/** Merges streams that are each ascending by account. */
import { compareBytes, equalBytes } from '../../primitives/bytes.ts'

/** Yields all values of one account at a time, and holds one further value of each stream. */
export async function* byAccount<T extends { readonly subject: Uint8Array }>(
  streams: readonly AsyncIterator<T, undefined>[],
): AsyncGenerator<T[]> {
  const next: (T | undefined)[] = await Promise.all(
    streams.map(async (stream) => (await stream.next()).value),
  )
  for (;;) {
    let least: Uint8Array | undefined
    for (const each of next)
      if (each && (!least || compareBytes(each.subject, least) < 0)) least = each.subject
    if (least === undefined) return
    const values: T[] = []
    for (const [i, stream] of streams.entries()) {
      while (next[i] && equalBytes(next[i].subject, least)) {
        values.push(next[i])
        next[i] = (await stream.next()).value
      }
    }
    yield values
  }
}
