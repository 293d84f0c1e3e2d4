/** The `custody` methods: the state of key shares, packs to repair, and an institution's charts. */
import { custodianMember } from '../../contracts/charts/read.ts'
import {
  packs,
  recoveries,
  subjectCounts,
  subjects,
  successors,
} from '../../contracts/charts/tables.ts'
import { readAccount, readerOf, takesPart } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import type { Changes } from '../../host/changes.ts'
import { systemRandom } from '../../host/system.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { isLost } from '../../primitives/custody/pack-health.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import type { ClosedRecords, ClosingsQuery } from '../../rpc/methods/closings.ts'
import type { Compactable } from '../../rpc/methods/compaction.ts'
import type { CustodyPort, ReadableQuery } from '../../rpc/methods/custody.ts'
import type { CustodyCursor, WaitQuery } from '../../rpc/methods/custody-wait.ts'
import type { DamageQuery } from '../../rpc/methods/damage.ts'
import type { Caller } from '../../rpc/ports.ts'
import type {
  ChangedCharts,
  ChartClosings,
  CustodyStatus,
  CustodySubjects,
  PackRepairs,
  ReadableCharts,
  SubjectPlace,
} from '../../rpc/shapes/custody.ts'
import type { DamagedPacks } from '../../rpc/shapes/damage.ts'
import { closedAmong, listClosings } from '../charts/closings.ts'
import type { DamageScan } from '../charts/damage-scan.ts'
import { pageOf } from '../records/pack-index.ts'
import { allMembers, type PackInventory } from '../records/pack-inventory.ts'
import type { PackMonitor } from '../charts/pack-monitor.ts'
import type { SurveyedGroup as Group } from '../charts/survey.ts'
import { changedCharts, readableCharts } from '../charts/readable-charts.ts'
import { grantorsOf } from '../search/candidates.ts'
import { presentSources } from './charts/chart-reader.ts'
import { requireCharts } from './charts/chart.ts'
import type { Head } from './head.ts'
import type { NodeView } from './node-view.ts'
import { findObstacles } from './planned-change.ts'
import { Turns } from './turns.ts'
import { describeShares } from './network-shares.ts'

type CustodyNode = NodeView<
  'clock' | 'config' | 'detour' | 'executor' | 'rules' | 'store' | 'world'
> & { readonly changes: Changes }

const REPAIRS_PER_PAGE = 512
const SUBJECTS_PER_PAGE = 1_000

const holdingOf = ({ threshold, holders, live }: Group) => ({
  threshold,
  holders: [...holders],
  live: [...live],
})
const isInherited = ({ custodian, enroller }: Group): boolean => custodian !== enroller
const kindOf = (group: Group): string =>
  JSON.stringify([
    group.custodian,
    holdingOf(group),
    isLost(group),
    isInherited(group),
    group.predatesRekey,
  ])

export class NodeCustody implements CustodyPort {
  readonly #node: CustodyNode
  readonly #monitor: PackMonitor
  readonly #head: Head
  readonly #scan: DamageScan
  readonly #inventory: PackInventory
  readonly #turns = new Turns(32)
  /** Part of the cursor, because the count of changes starts again when the node does. */
  readonly #startId = toHex(systemRandom.bytes(8))

  constructor(
    node: CustodyNode,
    monitor: PackMonitor,
    head: Head,
    scan: DamageScan,
    inventory: PackInventory,
  ) {
    this.#node = node
    this.#monitor = monitor
    this.#head = head
    this.#scan = scan
    this.#inventory = inventory
  }

  get #reader(): Reader {
    return readerOf(this.#node.parts.world.view())
  }

  async status(caller: Caller): Promise<CustodyStatus> {
    this.#requireInstitution(caller)
    await this.#monitor.askVoters()
    const survey = await this.#monitor.survey()
    const { voters, answering, checking, custodians, groups } = survey
    const copying = await this.#monitor.copying(answering)
    const reader = this.#reader
    return {
      voters: [...voters],
      answering: [...answering],
      checking: [...checking],
      copying,
      groups: [...Map.groupBy(groups, kindOf).values()].map((alike) => {
        const { custodian, repairable, atRisk } = alike[0]!
        const count = alike.reduce((sum, each) => sum + each.count, 0)
        const lost = isLost(alike[0]!) && { lost: true }
        const inherited = isInherited(alike[0]!) && { inherited: true }
        return {
          custodian,
          packs: count,
          ...holdingOf(alike[0]!),
          repairable,
          atRisk,
          ...lost,
          ...inherited,
        }
      }),
      members: allMembers(reader).map((member) => {
        const found = reader.get(recoveries, member)
        const recovery = found && {
          number: found.number,
          key: toHex(found.key),
          from: Number(found.from),
          until: Number(found.until),
        }
        return {
          member,
          present: this.#node.parts.rules.members.voters.some((each) => each.member === member),
          custodianRunning: custodians.includes(member),
          successor: reader.get(successors, member) ?? null,
          recovery: recovery ?? null,
        }
      }),
      ...describeShares(reader, survey, this.#node.parts.clock.nowMs()),
      ...(survey.height === undefined && { isPartial: true }),
      ...findObstacles(reader, caller.member, { survey, copying }),
      asOf: this.#head.asOf,
    }
  }

  async damage(query: DamageQuery, caller: Caller): Promise<DamagedPacks> {
    this.#requireInstitution(caller)
    return this.#scan.page(caller.member, query)
  }

  async compactable(caller: Caller): Promise<Compactable> {
    this.#requireOwnInstitution(caller)
    const protocol = protocolAt(this.#reader, BigInt(this.#node.parts.executor.tip.height + 1))
    if (protocol < AUTHORITY_PROTOCOL) return { changes: 0, due: null }
    const { changes, due } = await this.#monitor.compactable(caller.member)
    return {
      changes,
      due: due ? { subject: toHex(due.subject), positions: [...due.positions] } : null,
    }
  }

  async repairs(skip: number, unless: string | undefined, caller: Caller): Promise<PackRepairs> {
    this.#requireOwnInstitution(caller)
    this.#monitor.custodianSeen()
    const { voters, answering, target, groups } = await this.#monitor.survey()
    // A departed member's packs have been without a custodian, so they come before any other.
    const due = groups
      .filter((each) => each.repairable && each.custodian === caller.member)
      .sort((a, b) => Number(isInherited(b)) - Number(isInherited(a)))
    const kinds = [...new Set(due.map(kindOf))].sort()
    const situation = [voters, answering, target.voters, target.incoming?.node, kinds]
    const state = toHex(sha256(utf8Bytes(JSON.stringify(situation))))
    const planned = this.#node.parts.rules.plan && { hasPlan: true }
    if (state === unless) return { state, items: [], ...planned }
    const reader = this.#reader
    const items = pageOf(due, skip, REPAIRS_PER_PAGE).map(({ pack, group }) => {
      const subject = toHex(reader.get(packs, fromHex(pack))!.subject)
      const rekeyed = group.predatesRekey && { predatesRekey: true }
      return { subject, pack, number: group.number, ...holdingOf(group), ...rekeyed }
    })
    return { state, items, ...planned }
  }

  async subjects(from: SubjectPlace | undefined, caller: Caller): Promise<CustodySubjects> {
    this.#requireInstitution(caller)
    const reader = this.#reader
    const lists = allMembers(reader)
      .filter((member) => custodianMember(reader, member) === caller.member)
      .map((member) => ({ member, count: reader.get(subjectCounts, member) ?? 0 }))
    const total = lists.reduce((sum, { count }) => sum + count, 0)
    const items: string[] = []
    for (const { member, count } of lists) {
      if (member < (from?.member ?? 0)) continue
      for (let at = member === from?.member ? from.position : 0; at < count; at++) {
        if (items.length === SUBJECTS_PER_PAGE)
          return { total, items, next: { member, position: at } }
        items.push(toHex(reader.get(subjects, member, at)!))
      }
    }
    return { total, items, next: null }
  }

  async readable(query: ReadableQuery, caller: Caller): Promise<ReadableCharts> {
    this.#requireInstitution(caller)
    if (readAccount(this.#reader, fromHex(query.reader))?.member !== caller.member)
      throw forbidden('an institution may ask only about its own accounts')
    const { asOf } = this.#head
    const sources = () => presentSources(this.#node.parts)
    const found = await readableCharts(sources, query, () => this.#turns.next())
    if (query.startsList !== true) return { ...found, asOf }
    const timeMs =
      asOf.height === 0 ? 0 : Number(this.#node.parts.store.block(asOf.height)!.header.timeMs)
    const asker = { requester: fromHex(query.reader), purpose: query.purpose }
    const grantors = await grantorsOf(this.#inventory, sources(), asker)
    return { ...found, asOf, list: { timeMs, grantors } }
  }

  async changed(after: number, caller: Caller, until = Infinity): Promise<ChangedCharts> {
    this.#requireInstitution(caller)
    const { store } = this.#node.parts
    return changedCharts(store, after, Math.min(until, store.height))
  }

  async closings(query: ClosingsQuery, caller: Caller): Promise<ChartClosings> {
    this.#requireInstitution(caller)
    return listClosings(
      { store: this.#node.parts.store, reader: this.#reader, pause: () => this.#turns.next() },
      query,
    )
  }

  async closed(
    subject: string,
    records: readonly string[],
    caller: Caller,
  ): Promise<ClosedRecords> {
    this.#requireInstitution(caller)
    return { records: closedAmong(this.#reader, fromHex(subject), records) }
  }

  async wait(
    { after, waitMs }: WaitQuery,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<CustodyCursor> {
    this.#requireOwnInstitution(caller)
    const { changes, parts } = this.#node
    const cursor = (): string | null =>
      parts.detour.isStale ? null : `${this.#startId}-${changes.count}`
    if (after === cursor()) await changes.after(changes.count, waitMs, signal)
    return { cursor: cursor() }
  }

  #requireOwnInstitution(caller: Caller): void {
    this.#requireInstitution(caller)
    const { config, rules } = this.#node.parts
    if (rules.members.voters.find(({ node }) => node === config.node)?.member !== caller.member)
      throw forbidden(
        'only the institution that runs this node may watch, repair or compact through it',
      )
  }

  #requireInstitution({ kind, member }: Caller): void {
    requireCharts(this.#node.parts)
    if (kind !== 'institution' || !takesPart(this.#reader, member))
      throw forbidden('only a member institution may ask about custody')
  }
}

function forbidden(message: string): SteleError {
  return new SteleError({ code: 'RPC_FORBIDDEN', message })
}
