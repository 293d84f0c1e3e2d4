/** Changes and writes YAML files. */
import { existsSync } from 'node:fs'
import { Document, parse, parseDocument, stringify } from 'yaml'
import { replaceSetting } from './durable-file.ts'
import { readText } from './yaml.ts'

/** A file that has been checked already, as plain values without defaults or shared parts. */
export const plainYaml = (path: string): Record<string, unknown> =>
  JSON.parse(
    JSON.stringify(
      parse(readText(path).replaceAll(/\r(?!\n)/g, '\n'), { merge: true, maxAliasCount: -1 }),
    ),
  ) as Record<string, unknown>

/** Keys whose value is undefined are left out. */
/** Throws the parser's own error. */
export const yamlValue = (text: string): unknown => parse(text)

export const yamlText = (value: object): string => stringify(value)

/** Changes one value, and keeps the comments. Without `keys`, the value is the whole file. */
export async function setYamlValue(
  path: string,
  keys: readonly string[],
  value: unknown,
): Promise<void> {
  const document: Document = existsSync(path) ? parseDocument(readText(path)) : new Document({})
  document.setIn(keys, document.createNode(value, { aliasDuplicateObjects: false }))
  await replaceSetting(path, String(document))
}
