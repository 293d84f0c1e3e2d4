// Reads a record into a file. A packed file is streamed, so that its size does not matter.
import { createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { readPermitted, readRecord } from '../../../client/actions/read-record.ts'
import type { ReadOptions } from '../../../client/packs/read-types.ts'
import { openedOf, requestAccess } from '../../../client/actions/request-access.ts'
import type { AccessDecision, AccessInput } from '../../../client/actions/request-access.ts'
import { openChartPage } from '../../../client/actions/request-chart.ts'
import type { Client } from '../../../client/create-client.ts'
import { institutionChartOf } from '../../../client/packs/institution-record.ts'
import { entryStream } from '../../../client/packs/open-entries.ts'
import { mustBeWritable } from '../../../host/files.ts'

type Options = Required<Pick<ReadOptions, 'keyWaitMs'>>
type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/** The file appears only once all of it is verified. Returns the request's id and the size. */
export async function saveRecord(
  client: Client,
  input: AccessInput,
  path: string,
  options: Options,
): Promise<{ readonly request: Uint8Array; readonly bytes: number }> {
  const { access, pieces } = await openRecord(client, input, options)
  const temporary = `${path}.part-${process.pid}`
  const file = createWriteStream(temporary, { flags: 'wx', mode: 0o600 })
  try {
    await pipeline(pieces, file)
    // A download can take long enough for another file to take the name.
    mustBeWritable(path)
    await rename(temporary, path)
  } finally {
    await rm(temporary, { force: true })
  }
  return { request: access.request, bytes: file.bytesWritten }
}

async function openRecord(
  client: Client,
  input: AccessInput,
  options: Options,
): Promise<{ readonly access: AccessDecision; readonly pieces: Pieces }> {
  if (
    institutionChartOf(client.chain, input.record) !== undefined ||
    input.sections?.join() !== '1'
  ) {
    const { access, sections } = await readRecord(client, input, options)
    return { access, pieces: sections.map(({ plaintext }) => plaintext) }
  }
  const access = await requestAccess(client, input)
  const opened = access.decision.decision === 'deny' ? undefined : openedOf(access.receipt)
  if (opened === undefined) {
    const sections = await readPermitted(client, access, options)
    return { access, pieces: sections.map(({ plaintext }) => plaintext) }
  }
  const { entries } = await openChartPage(client, { ...access, opened }, options)
  return { access, pieces: entryStream(client, entries[0]!) }
}
