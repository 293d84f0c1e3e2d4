// Looks at and damages the objects of a log, from outside its owner.
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { ObjectLog } from '../../storage/object-log.ts'
import { HEADER_BYTES } from '../../storage/segment-format.ts'

/** The objects of the store in `folder`. Each value starts at `at` in the file `path`. */
export async function objectsIn(folder: string) {
  const log = new ObjectLog({ directory: join(folder, 'objects') })
  return Array.fromAsync(log.keys(), (key) => {
    const { path, offset } = log.stat(key)!
    return { key, path, at: offset + HEADER_BYTES, value: Buffer.from(log.get(key)!) }
  })
}

export function flipByte(path: string, at: number): void {
  const fd = openSync(path, 'r+')
  writeSync(fd, Uint8Array.of(readFileSync(path)[at]! ^ 1), 0, 1, at)
  closeSync(fd)
}
