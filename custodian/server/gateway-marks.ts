/** What the custodian remembers for a gateway that may lose its own data. */
import { concatBytes, equalBytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import {
  markEntry,
  type MarkRequest,
  type MarkAnswer,
} from '../../custodian-api/messages/gateway-marks.ts'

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
      if (equalBytes(id.subarray(0, 32), gateway)) kept.push(decode(markEntry, value))
    for (const each of newerThan(kept, keep))
      await files.put(concatBytes(gateway, each.name), encode(markEntry, each))
    return { hasAny, newer: newerThan(keep, kept) }
  })
}

function newerThan(known: MarkAnswer['newer'], others: MarkAnswer['newer']): MarkAnswer['newer'] {
  const revisions = new Map(known.map(({ name, revision }) => [name.join(), revision]))
  return others.filter(({ name, revision }) => revision > (revisions.get(name.join()) ?? 0))
}
