/** Asks again, at a download, whether the lines of one part are permitted. */
import { errorCode } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { RequestReading } from '../read/reading.ts'
import { permittedVersions, readableCharts, versionKey } from '../readable.ts'

/** The most that one `custody_readable` call names. */
const CALL_MAX = { charts: 64, records: 512 } as const

interface Asked {
  readonly subject?: string
  readonly version?: string
}

/**
 * For each patient, a set with those of her lines' versions that the caller may read now. A line
 * without a version needs any permitted record, so the whole chart is listed for it.
 */
export async function stillPermitted(
  context: GatewayContext,
  caller: Caller,
  lines: readonly Asked[],
): Promise<Map<string, Set<string>>> {
  const subjectsOf = (some: readonly Asked[]): Set<string> =>
    new Set(some.flatMap(({ subject }) => subject ?? []))
  const permitted = new Map([...subjectsOf(lines)].map((each) => [each, new Set<string>()]))
  let whole = subjectsOf(lines.filter(({ version }) => version === undefined))
  const named = lines.filter(({ subject }) => subject !== undefined && !whole.has(subject))
  try {
    for (const charts of inCalls(named as Required<Asked>[]))
      for (const { subject, records } of await readableCharts(context, caller, { charts }))
        for (const { record, version } of records)
          permitted.get(subject)!.add(versionKey(record, version))
  } catch (error) {
    // A node of release 0.3.0 does not know `charts`.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
    whole = subjectsOf(lines)
  }
  for (const subject of whole)
    permitted.set(subject, await permittedVersions(context, caller, subject))
  return permitted
}

/** Returns the ids of records that the caller may read now, in whichever version. */
export async function findOpenRecords(
  context: GatewayContext,
  caller: Caller,
  records: readonly { readonly subject: string; readonly record: string }[],
): Promise<Set<string>> {
  const distinct = new Map(
    records.map(({ subject, record }) => [record, { subject, version: record }]),
  )
  const permitted = await stillPermitted(context, caller, [...distinct.values()])
  return new Set(
    [...permitted.values()].flatMap((keys) => [...keys].map((key) => key.split('/', 1)[0]!)),
  )
}

function* inCalls(
  lines: readonly Required<Asked>[],
): Generator<{ subject: string; records: string[] }[]> {
  for (let at = 0; at < lines.length; at += CALL_MAX.records) {
    const bySubject = Map.groupBy(lines.slice(at, at + CALL_MAX.records), (line) => line.subject)
    const charts = [...bySubject].map(([subject, own]) => ({
      subject,
      records: own.map(({ version }) => version.split('/', 1)[0]!),
    }))
    while (charts.length > 0) yield charts.splice(0, CALL_MAX.charts)
  }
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
