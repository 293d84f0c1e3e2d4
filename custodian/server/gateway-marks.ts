/**
 * Keeps copies of a gateway's marks, which are small named values with a revision, in case the
 * gateway loses its own data.
 */
import { concatBytes, equalBytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import {
  markEntry,
  type MarkRequest,
  type MarkAnswer,
} from '../../custodian-api/messages/gateway-marks.ts'

/** The id and content of the file that shows that some gateway has kept marks here. */
const HAS_MARKS = new Uint8Array(1)
const locks = new KeyedLock()

export const hasMarks = async (files: EncryptedFiles): Promise<boolean> =>
  (await files.get(HAS_MARKS)) !== undefined

/**
 * Stores those of the gateway's marks that are newer than the copies here, and returns the copies
 * that are newer than the gateway's. With `keep` null, it only says whether marks were ever kept.
 */
export function answerMark(
  files: EncryptedFiles,
  { gateway, keep }: MarkRequest,
): Promise<MarkAnswer> {
  return locks.run('marks', async () => {
    const hasAny = await hasMarks(files)
    if (keep === null) return { hasAny, newer: [] }
    if (!hasAny) await files.put(HAS_MARKS, HAS_MARKS)
    const kept = []
    for await (const { id, value } of files.entries())
      if (equalBytes(id.subarray(0, 32), gateway)) kept.push(decode(markEntry, value))
    for (const each of newerThan(kept, keep))
      await files.put(concatBytes(gateway, each.name), encode(markEntry, each))
    return { hasAny, newer: newerThan(keep, kept) }
  })
}

/** Lists those of `others` that have a higher revision than the same name has in `known`. */
function newerThan(known: MarkAnswer['newer'], others: MarkAnswer['newer']): MarkAnswer['newer'] {
  const revisions = new Map(known.map(({ name, revision }) => [name.join(), revision]))
  return others.filter(({ name, revision }) => revision > (revisions.get(name.join()) ?? 0))
}
