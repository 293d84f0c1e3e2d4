/** The file `recovery` in the custodian's folder, which says how the last key recovery ended. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'

/** A recovery that has not finished, or the height up to which the operator gave up lost keys. */
export type RecoveryMark = 'unfinished' | bigint

const pathIn = (directory: string): string => join(directory, 'recovery')

/** Reads the mark, which is 0 if there was no recovery. A damaged mark counts as unfinished. */
export async function readRecoveryMark(directory: string): Promise<RecoveryMark> {
  if (!exists(pathIn(directory))) return 0n
  const text = await readFile(pathIn(directory), 'utf8')
  return /^\d+\n$/.test(text) ? BigInt(text) : 'unfinished'
}

export function writeRecoveryMark(directory: string, mark: RecoveryMark): Promise<void> {
  return replaceFile(pathIn(directory), `${pathIn(directory)}.new`, utf8Bytes(`${mark}\n`))
}
