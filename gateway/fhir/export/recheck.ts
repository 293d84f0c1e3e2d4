/** Checks at download time that the caller may still read the lines of an export. */
import { errorCode } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { RequestReading } from '../read/reading.ts'
import { permittedVersions, readableCharts, versionKey } from '../readable.ts'

/** The most that one `custody_readable` call names. */
const CALL_MAX = { charts: 64, records: 512 } as const

interface LineSource {
  readonly subject?: string
  readonly version?: string
}

const recordInKey = (key: string): string => key.split('/', 1)[0]!

/**
 * Returns, for each patient, the `versionKey` of each line that the caller may read now. A line
 * without a version needs any permitted record, so the whole chart is listed for it.
 */
export async function stillPermitted(
  context: GatewayContext,
  caller: Caller,
  lines: readonly LineSource[],
): Promise<Map<string, Set<string>>> {
  const subjectsOf = (some: readonly LineSource[]): Set<string> =>
    new Set(some.flatMap(({ subject }) => subject ?? []))
  const permitted = new Map([...subjectsOf(lines)].map((each) => [each, new Set<string>()]))
  let listedWhole = subjectsOf(lines.filter(({ version }) => version === undefined))
  const named = lines.filter(({ subject }) => subject !== undefined && !listedWhole.has(subject))
  try {
    for (const charts of splitIntoCalls(named as Required<LineSource>[]))
      for (const { subject, records } of await readableCharts(context, caller, { charts }))
        for (const { record, version } of records)
          permitted.get(subject)!.add(versionKey(record, version))
  } catch (error) {
    // A node of release 0.3.0 does not know `charts`, so each chart is then listed whole.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
    listedWhole = subjectsOf(lines)
  }
  for (const subject of listedWhole)
    permitted.set(subject, await permittedVersions(context, caller, subject))
  return permitted
}

/** Returns the ids of records that the caller may read now, in whichever version. */
export async function findReadableRecords(
  context: GatewayContext,
  caller: Caller,
  records: readonly { readonly subject: string; readonly record: string }[],
): Promise<Set<string>> {
  // `stillPermitted` reads only the record's id from a version's key, so the id can stand for one.
  const distinct = new Map(
    records.map(({ subject, record }) => [record, { subject, version: record }]),
  )
  const permitted = await stillPermitted(context, caller, [...distinct.values()])
  return new Set([...permitted.values()].flatMap((keys) => [...keys].map(recordInKey)))
}

function* splitIntoCalls(
  lines: readonly Required<LineSource>[],
): Generator<{ subject: string; records: string[] }[]> {
  for (let at = 0; at < lines.length; at += CALL_MAX.records) {
    const bySubject = Map.groupBy(lines.slice(at, at + CALL_MAX.records), (line) => line.subject)
    const charts = [...bySubject].map(([subject, chartLines]) => ({
      subject,
      records: chartLines.map(({ version }) => recordInKey(version)),
    }))
    while (charts.length > 0) yield charts.splice(0, CALL_MAX.charts)
  }
}

/**
 * Finds the permitted versions that this token may not read because of their links to other records
 * (see read/scope-links.ts). The download's token may have fewer scopes than the kick-off's, and a
 * file may have lost the only record within them that cites it.
 */
export async function findOutsideScopes(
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
  reading.requireNoOutage()
  return withheld
}
