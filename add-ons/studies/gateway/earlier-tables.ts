/** Finds this institution's patients in an earlier table, made by a study or by `stele dataset`. */
import { readFile } from 'node:fs/promises'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { StudyFile } from '../client/study-types.ts'
import type { PlacedPerson } from '../../../contracts/anonymization/overlap-part.ts'
import { documentHash } from '../../../contracts/anonymization/document.ts'
import { releases } from '../../../contracts/anonymization/tables.ts'
import { readForm } from '../../../datasets/federated/files.ts'
import { placed, placesFile, PLACES_ENDING } from '../../../datasets/federated/overlaps.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { keptFile } from '../../../datasets/federated/selection.ts'
import { equalBytes, fromHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { toJson } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { EARLIER_RELEASES } from '../../../gateway/database/move.ts'
import { awaitLedger } from './studies-contract.ts'
import { fromBase64, offeredStudies, studyFiles, toBase64, valuesIn } from './stores.ts'

/** In `dataDir`. An operator puts the documents and `--kept-out` files of `stele dataset` there. */
const { folder: FOLDER, table: TABLE } = EARLIER_RELEASES

export async function earlierTable(
  context: GatewayContext,
  release: string,
): Promise<{ readonly document: string; readonly persons: PlacedPerson[] }> {
  const places = await (await studyFiles(context, 'placed')).get(release)
  const document = await (await studyFiles(context, 'document')).get(release)
  if (places === undefined || document === undefined) return fromFolder(context, release)
  const persons = Object.entries(places).map(([account, classIndex]) => ({
    account: fromHex(account),
    classIndex,
  }))
  return { document, persons }
}

/** Those in the folder, and those that `stele gateway move` has stored. */
export async function* operatorFiles(
  context: GatewayContext,
): AsyncGenerator<[string, Uint8Array]> {
  const { config, storage } = context
  const folder = join(config.file(config.dataDir), FOLDER)
  const names = existsSync(folder) ? readdirSync(folder) : []
  for (const name of names) yield [join(folder, name), await readFile(join(folder, name))]
  if (!(await storage.has(TABLE))) return
  for await (const { value } of (await storage.open(TABLE, context.secret(TABLE))).entries()) {
    const end = value.indexOf('/'.charCodeAt(0))
    const name = new TextDecoder().decode(value.subarray(0, end))
    if (!names.includes(name)) yield [name, value.subarray(end + 1)]
  }
}

async function fromFolder(
  context: GatewayContext,
  release: string,
): ReturnType<typeof earlierTable> {
  const { client, member } = context.institution
  const documents: Uint8Array[] = []
  const kept = []
  for await (const [path, bytes] of operatorFiles(context)) {
    if (path.endsWith('.json'))
      kept.push(await readForm(path, keptFile, 'a --kept-out file', bytes))
    else documents.push(bytes)
  }
  const claimed = await awaitLedger(context, (reader) => reader.get(releases, fromHex(release)))
  try {
    const persons = await placed(remoteState(client, 'final'), fromHex(release), member, {
      documents,
      kept,
    })
    const document = documents.find((each) => equalBytes(documentHash(each), claimed.document))!
    return { document: toBase64(document), persons }
  } catch (cause) {
    if (errorCode(cause) !== 'DATASET_FILE_MISSING') throw cause
    const message = `its gateway needs the document and the --kept-out file of the earlier release ${release.slice(0, 16)} in the folder ${FOLDER}`
    throw new SteleError({ code: 'DATASET_FILE_MISSING', message, cause })
  }
}

/** The other direction: what `stele dataset overlap` needs of the tables that studies made. */
export async function exportTables(context: GatewayContext): Promise<StudyFile[]> {
  const files: StudyFile[] = []
  for (const release of (await valuesIn(offeredStudies(context))).flatMap(
    (each) => each.releases,
  )) {
    const { state } = await awaitLedger(context, (reader) => reader.get(releases, fromHex(release)))
    if (state !== 'accepted') continue
    const { document, persons } = await earlierTable(context, release)
    const places = {
      release: fromHex(release),
      persons: persons.map(({ account, classIndex }) => ({ account, place: classIndex + 1 })),
    }
    const name = release.slice(0, 16)
    files.push(
      { name: `${name}.document`, bytes: fromBase64(document) },
      { name: name + PLACES_ENDING, bytes: utf8Bytes(JSON.stringify(toJson(placesFile, places))) },
    )
  }
  return files
}
