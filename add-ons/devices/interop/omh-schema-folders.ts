/** Loads published Open mHealth and IEEE 1752 schemas from the user's folders. It needs Node. */
import { readdir, readFile } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { MissingRefError, type ValidateFunction } from 'ajv'
import draft04 from 'ajv-draft-04'
import formats from 'ajv-formats'
import { errorCode } from '../../../primitives/error.ts'
import { asObject, type JsonObject } from '../../../interop/fhir/json.ts'
import { wearableError } from './errors.ts'
import { brokenRule, type SchemaSet } from './omh-schemas.ts'

const SCHEMA_FILE = /-\d+\.(?:\d+|x)\.json$/
const IEEE = 'https://w3id.org/ieee/ieee-1752-schema/'
const OMH = 'https://w3id.org/openmhealth/schemas/'

/**
 * Loads the files named NAME-VERSION.json in the folders and their subfolders. Nothing is fetched.
 * The published schemas mix drafts 4 and 7, and their ids do not match the references to them.
 * So each is loaded as draft 4, under an address that ends in its file name.
 */
export async function loadSchemas(folders: readonly string[]): Promise<SchemaSet> {
  const schemas = new Map<string, JsonObject>()
  for (const folder of folders) {
    const names = await readdir(folder, { recursive: true }).catch(unusable(folder))
    const paths = names
      .filter((name) => SCHEMA_FILE.test(name))
      .map((name) => resolve(folder, name))
    if (paths.length === 0) {
      const message = 'the folder holds no schema with a name like heart-rate-2.0.json'
      throw wearableError('WEARABLE_SCHEMAS', message, { path: folder })
    }
    for (const path of paths.sort()) schemas.set(path, await readSchema(path).catch(unusable(path)))
  }
  const ajv = new draft04.default({
    strict: false,
    strictNumbers: true,
    validateSchema: false,
    logger: false,
  })
  formats.default(ajv)
  const addresses = new Set<string>()
  for (const [folder, files] of Map.groupBy(schemas, ([path]) => dirname(path))) {
    const namespace =
      files.map(([, schema]) => namespaceOf(schema)).find(Boolean) ?? basename(folder)
    for (const [path, { $schema: _draft, $id: _id, ...schema }] of files) {
      const id = addressOf(namespace, basename(path))
      if (!addresses.has(id)) ajv.addSchema({ ...schema, id })
      addresses.add(id)
    }
  }
  return {
    checkFor: ({ namespace, name, version }) => {
      const address = addressOf(namespace, `${name}-${version}.json`)
      if (!addresses.has(address)) return undefined
      try {
        const validate = ajv.getSchema(address) as ValidateFunction
        return (value) => (validate(value) ? undefined : brokenRule(validate.errors!))
      } catch (error) {
        const [message, details] =
          error instanceof MissingRefError
            ? ['a schema refers to one that no folder holds', { missing: error.missingRef }]
            : ['a schema is invalid', { rule: (error as Error).message.slice(0, 200) }]
        throw wearableError('WEARABLE_SCHEMAS', message, { schema: address, ...details })
      }
    },
  }
}

const addressOf = (namespace: string, file: string): string =>
  namespace === 'ieee' ? IEEE + file : `${OMH}${encodeURIComponent(namespace)}/${file}`

/** Only some schemas have an id. It tells the namespace of all those in its folder. */
function namespaceOf({ $id: id }: JsonObject): string | undefined {
  if (typeof id !== 'string') return undefined
  if (id.startsWith(IEEE)) return 'ieee'
  return id.startsWith(OMH) ? id.slice(OMH.length).split('/')[0] : undefined
}

async function readSchema(path: string): Promise<JsonObject> {
  const schema = asObject(JSON.parse(new TextDecoder().decode(await readFile(path))))
  if (schema === undefined) throw new SyntaxError('not an object')
  return schema
}

const unusable =
  (path: string) =>
  (cause: unknown): never => {
    const details = { path, reason: errorCode(cause) ?? 'not a JSON object' }
    throw wearableError('WEARABLE_SCHEMAS', 'the schemas cannot be read', details)
  }
