/** Asks again, at a download, whether the lines of one part are permitted. */
import { errorCode } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { RequestReading } from '../read/reading.ts'
import { permittedVersions, readableCharts, versionKey } from '../readable.ts'

/** The most records that one `custody_readable` call names. */
const RECORDS_MAX = 512

/**
 * A set with those of `versions` that the caller may read now. A line without a version needs any
 * permitted record, so the whole chart is listed for it.
 */
export async function stillPermitted(
  context: GatewayContext,
  caller: Caller,
  subject: string,
  versions: readonly (string | undefined)[],
): Promise<Set<string>> {
  const ids = versions.flatMap((version) => version?.split('/')[0] ?? [])
  if (ids.length < versions.length) return permittedVersions(context, caller, subject)
  const permitted = new Set<string>()
  try {
    for (let at = 0; at < ids.length; at += RECORDS_MAX) {
      const selection = { subject, changedAfter: 0, records: ids.slice(at, at + RECORDS_MAX) }
      const [chart] = await readableCharts(context, caller, selection)
      for (const { record, version } of chart?.records ?? [])
        permitted.add(versionKey(record, version))
    }
  } catch (error) {
    // A node of release 0.2.0 does not know `records`.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
    return permittedVersions(context, caller, subject)
  }
  return permitted
}

/**
 * Those of the permitted versions that links close to the token of the download. It may have fewer
 * scopes than the token of the kick-off, and a file may have lost its only citer within them.
 */
export async function outsideScopes(
  context: GatewayContext,
  caller: Caller,
  subject: string,
  keys: readonly string[],
): Promise<Set<string>> {
  const reading = new RequestReading(context, caller)
  const versions = keys.map((key) => {
    const [record, version] = key.split('/')
    return { subject, record: record!, version: Number(version) }
  })
  const withheld = (await reading.scopeLinks?.withheld(versions)) ?? new Set<string>()
  reading.requireSettled()
  return withheld
}
