/**
 * Keeps held messages and the decisions on them as internal entries of the institution's own chart.
 * An entry's key is a prefix, `held` for a message or `seen` for a decision, and the message's id.
 */
import { createHmac } from 'node:crypto'
import { HELD_LIMITS } from '../../custodian-api/messages/held-messages.ts'
import { hasChartLimit } from '../../institution/charts/chart-room.ts'
import { appendEntries, changeChart, sendChartCall } from '../../institution/writes/chart-writes.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { latestVersion } from '../../institution/charts/stored-chart.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import { concatBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import {
  isInternalOf,
  newestOf,
  type QueuePrefix,
} from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'

const LABELS = { class: 'clinical', confidentiality: 'V', summary: false, internal: true } as const
/** The id is the 12 bytes after the 4 of the prefix. A keyed hash is cut in the same way. */
const idIn = (key: Uint8Array): string => toHex(key.subarray(4, 16))

export const queueFull = (): Refusal =>
  new Refusal(503, 'GATEWAY_QUEUE_FULL', 'the review queue is full; send the message again later')
const unreadable = (): Refusal =>
  new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the custodian cannot open the review queue')

export class HeldStore {
  readonly #institution: Institution
  readonly #signal: AbortSignal
  readonly #subject: Uint8Array

  constructor({ institution, signal }: GatewayContext) {
    this.#signal = signal
    this.#institution = institution
    this.#subject = institution.client.signer().id
  }

  /**
   * Derives the id of one patient's part of a message, which is the same for a resend. It is a
   * keyed hash, because the ledger shows it.
   */
  async idOf(message: Uint8Array, part: number): Promise<string> {
    const { keptInstitutionTagKey } = await import('../../institution/writes/institution-chart.ts')
    const key = await keptInstitutionTagKey(this.#institution, this.#subject)
    if (key === undefined) throw unreadable()
    const text = Buffer.from(message)
      .toString('latin1')
      .replaceAll(/[\r\n]+/g, '\r')
      .trim()
    return idIn(createHmac('sha256', key).update(`stele/held/v1 ${part} ${text}`).digest())
  }

  /** Lists the held messages or the decisions, oldest first. */
  async list(prefix: QueuePrefix): Promise<{ id: string; atMs: number }[]> {
    const { chart, rows } = await followChartLog(this.#institution.client, this.#subject, {
      signal: this.#signal,
    })
    return chart.entries
      .filter(
        (each) => each.state === 'live' && isInternalOf(prefix, each) && newestOf(each) === each,
      )
      .map(({ key, position }) => ({ id: idIn(key), atMs: Number(rows[position]!.timeMs) }))
  }

  /** Reads the descriptors of entries by id. Leaves out what the custodian cannot open. */
  async describe<T>(prefix: QueuePrefix, ids: readonly string[]): Promise<Map<string, T>> {
    const found = new Map<string, T>()
    const unreadRecords = ids.map((id) => this.#recordOf(prefix, id))
    while (unreadRecords.length > 0) {
      const request = { records: unreadRecords.splice(0, HELD_LIMITS.perRequest), isContent: false }
      for (const { record, bytes } of await this.#institution.custodian.readHeld(request))
        found.set(idIn(record), JSON.parse(new TextDecoder().decode(bytes)) as T)
    }
    return found
  }

  /** Reads the bytes of a held message. Throws a 503 if the custodian cannot open it. */
  async message(id: string): Promise<Uint8Array> {
    const request = { records: [this.#recordOf('held', id)], isContent: true }
    const [found] = await this.#institution.custodian.readHeld(request)
    if (found === undefined) throw unreadable()
    return found.bytes
  }

  /**
   * Stores a message once, or a new version of a decision. False means that the message was
   * destroyed before.
   */
  put(prefix: QueuePrefix, id: string, about: object, content: Uint8Array): Promise<boolean> {
    const record = this.#recordOf(prefix, id)
    return changeChart(this.#institution, this.#subject, async (chart) => {
      const found = chart.byId(record)
      // A message that was stored before is not stored again. It is live unless it was destroyed.
      if (prefix === 'held' && found.packed.length > 0) return found.packed[0]!.state === 'live'
      // Under protocol 2 a chart can fill up. Messages may take only half of it, since decisions
      // and the institution's own records need the rest.
      const isLarge = prefix === 'held' && chart.log.head.bytes > CHART_LIMITS.bytesMax / 2
      if (isLarge && (await hasChartLimit(this.#institution.client))) throw queueFull()
      const version = latestVersion(found) + 1
      const descriptor = utf8Bytes(JSON.stringify(about))
      const entries = [{ ...LABELS, tags: [], record, version, descriptor, content }]
      await appendEntries(this.#institution, chart, { kinds: [], entries, onStored() {} })
      return true
    })
  }

  /** Erases held messages, and keeps the decisions on them. Safe to repeat. */
  destroy(ids: readonly string[]): Promise<void> {
    const subject = this.#subject
    return changeChart(this.#institution, subject, async (chart) => {
      const records = ids
        .map((id) => this.#recordOf('held', id))
        .filter((record) => chart.byId(record).packed[0]?.state === 'live')
      if (records.length > 0)
        await sendChartCall(this.#institution.client, 'erase', { subject, records })
    })
  }

  #recordOf(prefix: QueuePrefix, id: string): Uint8Array {
    return idInChart(this.#subject, concatBytes(utf8Bytes(prefix), fromHex(id)))
  }
}
