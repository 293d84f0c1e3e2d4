/** Turns what a decision opened into records, using the chart's log. It needs no access request. */
import { bisect } from '../../primitives/collections/bisect.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import type { WithdrawalReason } from '../../primitives/calls/charts/charts.ts'
import type { originsBySlot } from '../../primitives/calls/charts/compactions.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { CoarseClass, Confidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags, isInternal, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { RpcRecordVersion } from '../../primitives/rpc-types.ts'
import { tag } from '../../privacy/tags.ts'
import type { ChartLog } from '../actions/get-chart-log.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'

/** One version of a record, with the labels that it had when it was opened. */
export interface AuditRecord {
  readonly record: Uint8Array
  readonly version: number
  /** The FHIR resource type. Null without the tag key, or if the record has none. */
  readonly type: string | null
  readonly class: CoarseClass
  readonly confidentiality: Confidentiality
  /** The custodian's own data, which only a recovery opens. */
  readonly internal: boolean
  readonly storedAt: number
  /** What became of it. `replaced`: a newer version exists. */
  readonly state: 'current' | 'replaced' | 'withdrawn' | 'erased'
  readonly reason: WithdrawalReason | null
}

/** By `bytesToText` of a compacted pack: where the log has the entry in each of its slots. */
export type Origins = ReadonlyMap<string, ReturnType<typeof originsBySlot>>

/** The labels that a row gives to an entry are item `at` of `labels`. */
interface Labelling extends Pick<ChartEntry, 'labels' | 'at' | 'position'> {
  readonly height: bigint
}

export class OpenedRecords {
  readonly #subject: Uint8Array
  readonly #log: ChartLog | undefined
  readonly #positions = new Map<string, number>()
  /** By entry key, oldest first. */
  readonly #relabellings = new Map<string, Labelling[]>()
  readonly #types: ReadonlyMap<string, string>
  /** By labelling, so that the decisions of a trail share their records. */
  readonly #described = new Map<number, AuditRecord>()

  constructor(subject: Uint8Array, log: ChartLog | undefined, tagKey: Uint8Array | undefined) {
    this.#subject = subject
    this.#log = log
    log?.rows.slice(0, log.head.revision).forEach(({ change, height }, position) => {
      if (change.kind === 'pack') this.#positions.set(bytesToText(change.value.pack), position)
      if (change.kind !== 'relabel') return
      change.value.keys.map(bytesToText).forEach((name, at) => {
        if (!this.#relabellings.has(name)) this.#relabellings.set(name, [])
        this.#relabellings.get(name)!.push({ labels: change.value, at, position, height })
      })
    })
    this.#types = new Map(
      tagKey &&
        RESOURCE_TYPES.map((type) => [
          bytesToText(tag(tagKey, 'type', RESOURCE_TYPE_SYSTEM, type)),
          type,
        ]),
    )
  }

  /** A pack that a decision names and the log lacks is a compacted one. */
  isCompacted(pack: Uint8Array): boolean {
    return this.#log !== undefined && !this.#positions.has(bytesToText(pack))
  }

  /** Leaves out slots that the log does not have, and a logged pack with another root. */
  packed({ packs }: Pick<OpenedEvent, 'packs'>, height: number, origins?: Origins): AuditRecord[] {
    return packs.flatMap(({ pack, root, slots }) => {
      const position = this.#positions.get(bytesToText(pack))
      const moved = origins?.get(bytesToText(pack))
      return slots.flatMap((slot) => {
        const place = position === undefined ? moved?.get(slot) : { position, slot }
        const entry = place && this.#entryAt(place.position, place.slot)
        if (entry === undefined || (!moved && !equalBytes(entry.pack.root, root))) return []
        return this.#describe(entry, this.#labellingAt(entry, height))
      })
    })
  }

  /** The format 1 record of a permit, given the record's versions. */
  single(
    decision: Pick<DecisionEvent, 'record' | 'version' | 'sections'>,
    versions: readonly RpcRecordVersion[],
  ): AuditRecord[] {
    const { record, version } = decision
    const found = versions.find(
      (each) => each.version === version && each.subject === toHex(this.#subject),
    )
    const sections = decision.sections.flatMap((number) => found?.sections[number] ?? [])
    const last = sections.at(-1)
    if (found === undefined || last === undefined) return []
    const levels = new Set(sections.map(({ confidentiality }) => confidentiality))
    const isReplaced = versions.some((each) => each.version > version)
    return [
      {
        record,
        version,
        type: this.#typeOf(sections.flatMap(({ tags }) => tags.map(fromHex))),
        class: last.class,
        confidentiality: CONFIDENTIALITIES.findLast((level) => levels.has(level))!,
        internal: false,
        storedAt: found.provenance.recordedAt,
        state: found.state ?? (isReplaced ? 'replaced' : 'current'),
        reason: found.reason ?? null,
      },
    ]
  }

  #entryAt(position: number, slot: number): ChartEntry | undefined {
    const { entries } = this.#log!.chart
    const order = (at: number): number =>
      entries[at]!.position - position || entries[at]!.slot - slot
    const at = bisect(entries.length, (each) => order(each) >= 0)
    return at < entries.length && order(at) === 0 ? entries[at] : undefined
  }

  /** As in `foldChart`, new labels reach only the newest version, and never internal data. */
  #labellingAt(entry: ChartEntry, height: number): Labelling {
    const { pack, position, history } = entry
    const end = history[entry.version - history[0]!.version + 1]?.position ?? Infinity
    let found: Labelling = {
      labels: pack.labels,
      at: pack.slots.indexOf(entry.slot),
      position,
      height: 0n,
    }
    for (const each of this.#relabellings.get(bytesToText(entry.key)) ?? []) {
      if (each.height > height || each.position > end || isInternal(found.labels.flags[found.at]!))
        break
      if (each.position > position) found = each
    }
    return found
  }

  #describe(entry: ChartEntry, { labels, at, position }: Labelling): AuditRecord {
    const name = position * PACK_LIMITS.slots + at
    const known = this.#described.get(name)
    if (known !== undefined) return known
    const { chart, rows } = this.#log!
    const { class: coarse, confidentiality, internal } = decodeFlags(labels.flags[at]!)
    const age = entry === newestOf(entry) ? 'current' : 'replaced'
    const record: AuditRecord = {
      record: recordIdOf(chart, entry),
      version: entry.version,
      type: this.#typeOf(labels.indexes[at]!.map((index) => labels.tags[index]!)),
      class: coarse,
      confidentiality,
      internal,
      storedAt: Number(rows[entry.position]!.timeMs),
      state: entry.state === 'live' ? age : entry.state,
      reason: entry.state === 'withdrawn' ? (entry.reason ?? null) : null,
    }
    this.#described.set(name, record)
    return record
  }

  #typeOf(tags: readonly Uint8Array[]): string | null {
    return tags.map((each) => this.#types.get(bytesToText(each))).find(Boolean) ?? null
  }
}
