/** Reads what moved visits left behind in the wrong patient's chart, where it is only withdrawn. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { readEntries } from '../../institution/charts/read-entries.ts'
import { parseResource } from '../../institution/tombstones/fingerprints.ts'
import { isMessage, visitNumbersIn } from '../../institution/updates/move-excerpts.ts'
import { visitName } from '../../institution/updates/move-notes.ts'
import { visitsNamedIn } from '../../institution/updates/visit-records.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import {
  historyOf,
  placeNumberOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import type { FollowUpParts } from './erase-in-batches.ts'

export interface WithdrawnVersion {
  readonly record: Uint8Array
  readonly entry: ChartEntry
}

/** A record of a moved visit, as it was first stored in the wrong chart. */
export interface FirstCopy extends WithdrawnVersion {
  /** Undefined if it is no FHIR resource, or cannot be opened. */
  readonly resource: Resource | undefined
}

export interface LeftVisit {
  /** The visit's records that are neither erased nor waiting for their erasure. */
  readonly copies: readonly FirstCopy[]
  /** The visit numbers in its records, from `visitName`. */
  readonly names: readonly string[]
  /** A record that is neither erased nor lost did not open, so a later attempt may find more. */
  readonly isIncomplete: boolean
}

/**
 * Lists the chart's withdrawals with the reason `wrong-patient`, even those that were undone since.
 * Each is given as the versions that were newest when it withdrew their records.
 */
export function listMisfiled({ chart, rows }: ChartLog): WithdrawnVersion[][] {
  const withdrawals: WithdrawnVersion[][] = []
  // A large visit takes several calls, of which all but the last are full.
  let isContinued = false
  for (const [position, { change }] of rows.entries()) {
    if (change.kind !== 'withdrawal' || change.value.reason !== 'wrong-patient') continue
    if (!isContinued) withdrawals.push([])
    for (const record of change.value.records) {
      const entry = historyOf(chart, record).findLast((each) => each.position < position)
      if (entry !== undefined) withdrawals.at(-1)!.push({ record, entry })
    }
    isContinued = change.value.records.length === CHART_LIMITS.recordsPerCallMax
  }
  return withdrawals
}

/** Opens the versions of one such withdrawal, to learn which visit they belong to. */
export async function readLeftVisit(
  { client, keys, signal }: FollowUpParts,
  { chart, lost }: ChartLog,
  versions: readonly WithdrawnVersion[],
): Promise<LeftVisit> {
  const unerased = versions.filter(({ entry }) => entry.state !== 'erased')
  const entries = unerased.map(({ entry }) => entry)
  const opened = new Map<ChartEntry, Resource | undefined>()
  for await (const { entry, bytes } of readEntries({ client, packs: keys.packs, signal }, entries))
    opened.set(entry, bytes && parseIfJson(bytes))
  const resources = [...opened.values()].filter((each) => each !== undefined)
  return {
    copies: unerased
      .filter(({ record }) => !chart.waiting.has(bytesToText(record)))
      .map((version) => ({ ...version, resource: opened.get(version.entry) })),
    names: [...new Set(resources.flatMap(listVisitNames))],
    isIncomplete: entries.some((entry) => !opened.has(entry) && !lost?.has(placeNumberOf(entry))),
  }
}

/** Parses a FHIR resource. Undefined for a plain file, which is not JSON. */
function parseIfJson(bytes: Uint8Array): Resource | undefined {
  try {
    return parseResource({ bytes })
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

const listVisitNames = (resource: Resource): string[] =>
  isMessage(resource)
    ? visitNumbersIn(resource).map((value) => visitName({ value }))
    : visitsNamedIn(resource)
