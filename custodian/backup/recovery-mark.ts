/** What the custodian's folder remembers of its last recovery. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'

/** A recovery that has not finished, or the height up to which the operator gave up lost keys. */
export type RecoveryMark = 'unfinished' | bigint

const pathIn = (directory: string): string => join(directory, 'recovery')

/** A damaged mark counts as unfinished. */
export async function readMark(directory: string): Promise<RecoveryMark> {
  if (!exists(pathIn(directory))) return 0n
  const text = await readFile(pathIn(directory), 'utf8')
  return /^\d+\n$/.test(text) ? BigInt(text) : 'unfinished'
}

export function writeMark(directory: string, mark: RecoveryMark): Promise<void> {
  return replaceFile(pathIn(directory), `${pathIn(directory)}.new`, utf8Bytes(`${mark}\n`))
}
