/** Small JSON files that say how far background work has come. Losing one only repeats work. */
import { readFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { replaceFile } from '../host/durable-file.ts'
import { isMissing, isUnreadable } from './disk.ts'

/** Undefined if the file is missing or damaged. */
export async function readProgress<T>(path: string): Promise<T | undefined> {
  try {
    const [json, checksum] = (await readFile(path, 'utf8')).split('\n')
    return json && checksum === String(crc32(json)) ? (JSON.parse(json) as T) : undefined
  } catch (error) {
    if (isMissing(error) || isUnreadable(error)) return undefined
    throw error
  }
}

export function progressBytes(value: unknown): Buffer {
  const json = JSON.stringify(value)
  return Buffer.from(`${json}\n${crc32(json)}\n`)
}

export function writeProgress(path: string, value: unknown): Promise<void> {
  return replaceFile(path, `${path}.new`, progressBytes(value))
}
