/** Reads users' JSON and YAML files, with or without a byte order mark. */
import { readFileSync } from 'node:fs'
import { decodeText } from '../primitives/marked-text.ts'

export { decodeText, markedEncoding } from '../primitives/marked-text.ts'

export function readTextFile(path: string): string {
  return decodeText(readFileSync(path))
}
