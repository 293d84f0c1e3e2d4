/** What the custodian remembers for a gateway that may lose its own data. */
import { concatBytes, equalBytes } from '../../primitives/bytes.ts'
import { array, boolean, bytes, decode, encode, fixedBytes } from '../../primitives/codec.ts'
import { optional, struct, u32, type Infer } from '../../primitives/codec.ts'
import type { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'

const entry = struct({ name: fixedBytes(32), revision: u32, value: bytes({ max: 250_000 }) })
const entries = array(entry, { max: 8192 })

/** `gateway` is a secret of the gateway's key file. Without `keep`, nothing is written. */
export const markRequest = struct({ gateway: fixedBytes(32), keep: optional(entries) })
/** `hasAny`: some gateway has left its mark. `newer`: entries that `keep` lacks or has older. */
export const markAnswer = struct({ hasAny: boolean, newer: entries })
export type MarkRequest = Infer<typeof markRequest>
export type MarkAnswer = Infer<typeof markAnswer>

const MARK = new Uint8Array(1)
const locks = new KeyedLock()

export function answerMark(
  files: EncryptedFiles,
  { gateway, keep }: MarkRequest,
): Promise<MarkAnswer> {
  return locks.run('marks', async () => {
    const hasAny = (await files.get(MARK)) !== undefined
    if (keep === null) return { hasAny, newer: [] }
    if (!hasAny) await files.put(MARK, MARK)
    const kept = []
    for await (const { id, value } of files.entries())
      if (equalBytes(id.subarray(0, 32), gateway)) kept.push(decode(entry, value))
    for (const each of newerThan(kept, keep))
      await files.put(concatBytes(gateway, each.name), encode(entry, each))
    return { hasAny, newer: newerThan(keep, kept) }
  })
}

function newerThan(known: MarkAnswer['newer'], others: MarkAnswer['newer']): MarkAnswer['newer'] {
  const revisions = new Map(known.map(({ name, revision }) => [name.join(), revision]))
  return others.filter(({ name, revision }) => revision > (revisions.get(name.join()) ?? 0))
}
