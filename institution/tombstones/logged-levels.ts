/**
 * Reads the levels of erased records from a chart's log, by testing a cited name against their tags.
 * This covers the records that have no remnant: those that release 0.4.0 or earlier erased, and those
 * whose remnant was lost with the custodian's folder before its backup.
 *
 * A remnant is the level that the custodian keeps of an erased record. A packed level is a
 * confidentiality and its topics as a set of bits, so `|` joins two, and 0 adds nothing.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { entryKeyIn, qualifierOf } from '../../custodian-api/labels/names.ts'
import { identifierKey } from '../../custodian-api/patients/patient-identity.ts'
import { LEVEL_BY_SENSITIVITY } from '../../interop/fhir/sensitivity-table.ts'
import { unpackLevel } from '../../interop/fhir/import/spread.ts'
import { bytesToText, fromHex } from '../../primitives/bytes.ts'
import {
  flagsOf,
  newestOf,
  type Chart,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { everTagged } from '../charts/log-index.ts'
import { instanceOf, type Tagger } from '../charts/resource-entry.ts'
import { levelOf } from '../charts/stored-chart.ts'
import { packedLevelOf, typed } from '../charts/tagged-chart.ts'
import { fingerprintTag } from './fingerprints.ts'

/** Without a tag key the types are unknown. These are the ones that senders cite by a bare number. */
const NUMBERED_TYPES = [
  'Encounter',
  'EpisodeOfCare',
  'Condition',
  'DocumentReference',
  'ServiceRequest',
  'MedicationRequest',
]

/** A name of the form `Type?identifier=system|value`. The type may be missing. */
const IDENTIFIER_SEARCH = /^(\w*)\?identifier=([^|]*)\|(.*)$/s

export interface ErasedEntries {
  /** The last version of each erased record above the normal level. */
  readonly entries: ReadonlySet<ChartEntry>
  readonly types: readonly string[]
}

const erasedEntriesCache = new WeakMap<Chart, ErasedEntries & { readonly asOf: string }>()

/**
 * Lists a chart's erased restricted records, and their types. A chart whose erasure waits counts as
 * erased, because merged accounts no longer consult it.
 */
export function erasedEntries({ chart }: ChartLog, tagOf: Tagger | undefined): ErasedEntries {
  const asOf = `${chart.lastErasure} ${chart.isClosed} ${tagOf === undefined}`
  if (erasedEntriesCache.get(chart)?.asOf === asOf) return erasedEntriesCache.get(chart)!
  const entries = chart.entries
    .filter((entry) => (entry.state === 'erased' || chart.isClosed) && newestOf(entry) === entry)
    .filter((entry) => !isInternal(flagsOf(entry)) && !isWithinConfidentiality(levelOf(entry), 'N'))
  const types = tagOf
    ? RESOURCE_TYPES.filter((type) => entries.some((entry) => hasTag(entry, tagOf(typed(type)))))
    : NUMBERED_TYPES
  erasedEntriesCache.set(chart, { asOf, entries: new Set(entries), types })
  return erasedEntriesCache.get(chart)!
}

/**
 * The keys with which a log's tags can be tested. Of a chart that was erased altogether, only the
 * fingerprint key may be left.
 */
export interface LogKeys {
  readonly fingerprintKey: Uint8Array | null
  readonly tagOf?: Tagger
}

/**
 * The packed level that erased records pass on under each name, or 0. A plain name passes on the
 * record's level. A name with the qualifier `labelled` passes on only a level that its sender set,
 * and one with any other qualifier passes on nothing.
 */
export function loggedLevels(log: ChartLog, keys: LogKeys, names: readonly string[]): number[] {
  const { entries, types } = erasedEntries(log, keys.tagOf)
  return names.map((name) => {
    const qualifier = qualifierOf(name)
    const isLabel = qualifier === 'labelled ' && keys.tagOf !== undefined
    const passesLevel = qualifier === '' || isLabel
    if (entries.size === 0 || !passesLevel) return 0
    return entriesNamed(log, keys, types, name.slice(qualifier.length))
      .filter((entry) => entries.has(newestOf(entry)))
      .map((entry) => packedLevelOf(newestOf(entry), keys.tagOf))
      .filter((level) => !isLabel || !isExplainedByTopic(level))
      .reduce((all, level) => all | level, 0)
  })
}

/**
 * Whether one of the level's topics accounts for its confidentiality. Any other level was set by
 * the sender.
 */
function isExplainedByTopic(level: number): boolean {
  const { confidentiality, sensitivities } = unpackLevel(level)
  return sensitivities.some((each) => LEVEL_BY_SENSITIVITY[each] === confidentiality)
}

/** The entries, in any state, that a cited name may mean. `types` are tried if it has none. */
export function entriesNamed(
  log: ChartLog,
  { fingerprintKey, tagOf }: LogKeys,
  types: readonly string[],
  name: string,
): readonly ChartEntry[] {
  const [, type, system, value] = IDENTIFIER_SEARCH.exec(name) ?? []
  if (value !== undefined) {
    if (fingerprintKey === null) return []
    // A name drops the scheme of its system, and a fingerprint keeps it. So both are tried.
    const identifierKeys = [system!, `http://${system}`].map((each) =>
      identifierKey({ system: each, value }),
    )
    return (type ? [type] : types)
      .flatMap((each) => identifierKeys.map((number) => `${each} ${number}`))
      .flatMap((text) => everTagged(log, fingerprintTag(fingerprintKey, text)))
  }
  const key = entryKeyIn(name)
  if (key) {
    const history = log.chart.histories.get(bytesToText(fromHex(key)))
    if (history) return history
  }
  if (tagOf === undefined) return []
  const spellings = new Set([name, ...types.map((each) => name.replace(/^urn:uuid:/, `${each}/`))])
  return [...spellings].flatMap((each) => everTagged(log, tagOf(instanceOf(each))))
}
