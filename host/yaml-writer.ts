/** Changes one value of a YAML file, and keeps its comments. */
import { existsSync } from 'node:fs'
import { Document, parseDocument } from 'yaml'
import { utf8Bytes } from '../primitives/bytes.ts'
import { replaceFile } from './durable-file.ts'
import { readText } from './yaml.ts'

/** Without `keys`, the value is the whole file. */
export async function setYamlValue(
  path: string,
  keys: readonly string[],
  value: unknown,
): Promise<void> {
  const document: Document = existsSync(path) ? parseDocument(readText(path)) : new Document({})
  document.setIn(keys, document.createNode(value, { aliasDuplicateObjects: false }))
  await replaceFile(path, `${path}.new`, utf8Bytes(String(document)))
}
