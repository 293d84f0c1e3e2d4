/** Finds a single record in either format, and applies withdrawals and erasures to format 1. */
import { flagsOf, historyOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { firstHalf, isIdInChart, isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { foldRecords } from '../charts/fold-records.ts'
import { heads, marks } from '../charts/tables.ts'
import { ChartIndex } from '../charts/volumes/chart-index.ts'
import { IndexedEntries } from '../charts/volumes/entries.ts'
import { resolveSections } from './facts.ts'
import type { Asked } from './facts.ts'
import { sectionLabels, UNKNOWN_SECTION } from './section-labels.ts'
import type { UseSources } from './verdict.ts'

export interface Located {
  readonly version: number
  /** The labels of what is asked for, and of its corrections. All must pass. */
  readonly items: readonly Labelled[]
  /** Set if the version asked for is in a pack. */
  readonly entry?: ChartEntry
  /** The record's entry key, if the version is in format 1 and the record goes on in packs. */
  readonly continuedAs?: Uint8Array
}

/** The newest packed version comes last. The version asked for is among them if it exists. */
function packedVersions(
  { reader, protocol }: UseSources,
  { subject, record, version }: Asked,
): readonly ChartEntry[] {
  if (protocol < VOLUMES_PROTOCOL)
    return historyOf(foldRecords(reader, subject, [firstHalf(record)]), record)
  const found = new IndexedEntries(new ChartIndex(reader, subject)).byId(record)
  return found === undefined ? [] : (found.version(version) ?? found.newest).history
}

/** Undefined if the record, the version or a section does not exist, or is closed to everyone. */
export function locateRecord(sources: UseSources, asked: Asked): Located | undefined {
  const { reader } = sources
  const found = resolveSections(reader, asked, sectionLabels, UNKNOWN_SECTION)
  const older = found && { version: found.version, items: found.sections }
  if (reader.get(heads, asked.subject) === undefined) return older

  const mark = reader.get(marks, asked.record)
  const mayBePacked = mark?.continued === true || isIdInChart(asked.subject, asked.record)
  const history = mayBePacked ? packedVersions(sources, asked) : []
  const newest = history.at(-1)
  const entry =
    asked.version === 0 ? newest : history.find(({ version }) => version === asked.version)
  if (entry !== undefined) {
    const exists = entry.state === 'live' && !isInternal(flagsOf(entry))
    // A packed record has a descriptor and a body: sections 0 and 1.
    if (!exists || asked.sections.some((number) => number > 1)) return undefined
    return { version: entry.version, items: [entry, newest!], entry }
  }
  if (older === undefined || (mark?.state ?? 'live') !== 'live') return undefined
  // A packed version is a correction: it closes the versions in format 1 too.
  return newest === undefined
    ? older
    : { ...older, items: [...older.items, newest], continuedAs: newest.key }
}
