/** The `chart` methods: a chart's log for its keepers, and shares and ciphertext under a permit. */
import { partOf } from '../../../contracts/access/chart-decision.ts'
import { custodianMember } from '../../../contracts/charts/read.ts'
import { erasures, packs } from '../../../contracts/charts/tables.ts'
import { oversees, overseesAll } from '../../../contracts/guardians/oversight.ts'
import { readAccount, readerOf, takesPart } from '../../../contracts/index.ts'
import type { Reader } from '../../../contracts/index.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { fromHex, toBase64, toHex } from '../../../primitives/bytes.ts'
import type { EntryPart, OpenedPack } from '../../../primitives/calls/charts/chart-requests.ts'
import { dealing } from '../../../primitives/calls/charts/charts.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { CHARTS_PROTOCOL, HANDOFF_PROTOCOL, ROUNDS_PROTOCOL } from '../../../primitives/protocol.ts'
import { shareAnswer } from '../../../privacy/packs/share-messages.ts'
import type { ShareAnswer } from '../../../privacy/packs/share-messages.ts'
import type { ChartPort, DealParams } from '../../../rpc/methods/chart.ts'
import type { ChartNewsQuery, ChartsWithNews, NewRecords } from '../../../rpc/methods/chart-news.ts'
import type { OrdinaryAnswer, OrdinaryQuery } from '../../../rpc/methods/chart-ordinary.ts'
import type { OfferedPack, OfferedRound } from '../../../rpc/methods/chart-group.ts'
import type { ChartGaps } from '../../../rpc/shapes/damage.ts'
import type { TransactionGate } from '../../../rpc/methods/tx.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type {
  ChartChanges,
  ErasureCount,
  ErasureReceipts,
  ChartOriginals,
  SealedShares,
  ServedPacks,
  ShareHolders,
  ShareReceipts,
} from '../../../rpc/shapes/chart.ts'
import type { ChartAccess, ChartRecords } from '../../../rpc/shapes/chart-reader.ts'
import { nameEntries } from '../../charts/accepted-losses.ts'
import type {
  GroupStatus,
  KeptBoxes,
  StagedPacks,
  StagedRound,
} from '../../../rpc/shapes/chart-group.ts'
import type { ChartService } from '../../charts/chart-service.ts'
import { custodiansOf, listEnd } from '../../charts/erasure-state.ts'
import { finalPermit, releaseRefused, requireInForce } from '../../charts/permits.ts'
import type { EntryPermit, PermitParts } from '../../charts/permits.ts'
import { dealingOf } from '../../charts/share-holder.ts'
import { isRefusedCaller } from '../acting-kind.ts'
import { commitGroup, keepBoxes, stageGroup, stageRound } from './chart-group.ts'
import { ChartReader } from './chart-reader.ts'
import { chartState, listRows } from './chart-rows.ts'
import type { Head } from '../head.ts'
import type { NodeView } from '../node-view.ts'
import { ChartNews } from './news.ts'
import { listOriginals } from './originals.ts'

type ChartNode = NodeView<keyof PermitParts | 'config' | 'rules'>

/** As hex, this stays below the 10 MiB of a response. */
const SERVED_BYTES_MAX = 4 * 1024 * 1024

export const notFound = (): SteleError =>
  new SteleError({
    code: 'RPC_NOT_FOUND',
    message: 'there is no such thing, or the caller may not see it',
  })

type TipParts = Pick<PermitParts, 'executor' | 'world'>

/** Throws `UPGRADE_VOTE_MISSING` unless the next block runs the protocol that brings a feature. */
function requireProtocol({ executor, world }: TipParts, needed: number, feature: string): void {
  const protocol = protocolAt(readerOf(world.view()), BigInt(executor.tip.height + 1))
  if (protocol >= needed) return
  throw new SteleError({
    code: 'UPGRADE_VOTE_MISSING',
    message: `this network has not switched to ${feature} yet; its members must vote with \`stele member upgrade\``,
    details: { protocol, needed },
  })
}

export const requireCharts = (parts: TipParts): void =>
  requireProtocol(parts, CHARTS_PROTOCOL, 'charts')

export const requireHandoff = (parts: TipParts): void =>
  requireProtocol(parts, HANDOFF_PROTOCOL, 'the handoff of key shares')

/** Whether the caller is the subject, or acts for the institution that keeps the subject's chart. */
export function maySeeChart(
  reader: Reader,
  subject: Uint8Array,
  caller: Caller,
  nowMs: number,
): boolean {
  if (caller.account === toHex(subject)) return true
  const enroller = readAccount(reader, subject)?.member
  return (
    enroller !== undefined &&
    ['institution', 'auditor', 'service'].includes(caller.kind) &&
    custodianMember(reader, enroller) === caller.member &&
    takesPart(reader, caller.member) &&
    !isRefusedCaller(reader, subject, caller, nowMs)
  )
}

/** Whether the caller is a representative whom no refusal names, of any level. */
export function overseesChart(
  reader: Reader,
  subject: Uint8Array,
  caller: Caller,
  nowMs: number,
): boolean {
  return oversees(reader, subject, fromHex(caller.account), BigInt(nowMs))
}

/** Whether the caller may list the subject's records as a representative. A list shows every label. */
export const overseesWholeChart: typeof overseesChart = (reader, subject, caller, nowMs) =>
  overseesAll(reader, subject, fromHex(caller.account), BigInt(nowMs))

export class NodeChart implements ChartPort {
  readonly #node: ChartNode
  readonly #service: ChartService
  readonly #head: Head
  readonly #transactions: TransactionGate
  readonly #forReaders: ChartReader
  readonly #news: ChartNews

  constructor(node: ChartNode, service: ChartService, head: Head, transactions: TransactionGate) {
    this.#node = node
    this.#service = service
    this.#head = head
    this.#transactions = transactions
    this.#forReaders = new ChartReader(node.parts, service.backlogs)
    this.#news = new ChartNews(node.parts, service.backlogs)
  }

  get #reader(): Reader {
    return readerOf(this.#node.parts.world.view())
  }

  async changes(
    subject: string,
    from: number,
    caller: Caller,
    isPaged: boolean,
  ): Promise<ChartChanges> {
    requireCharts(this.#node.parts)
    const reader = this.#reader
    const id = fromHex(subject)
    if (!this.#mayList(id, caller)) throw notFound()
    return {
      ...chartState(reader, id),
      rows: listRows(reader, id, from, isPaged),
      asOf: this.#head.asOf,
    }
  }

  async originals(subject: string, from: number, caller: Caller): Promise<ChartOriginals> {
    requireCharts(this.#node.parts)
    const reader = this.#reader
    const id = fromHex(subject)
    if (!this.#mayList(id, caller)) throw notFound()
    return { items: listOriginals(reader, id, from) }
  }

  async holders(caller: Caller): Promise<ShareHolders> {
    this.#requireOwnInstitution(caller)
    const { answers, refusals } = await this.#service.network.keys()
    return {
      voters: this.#node.parts.rules.members.voters.length,
      ...this.#plan,
      items: answers.map(({ node, value }) => ({
        node,
        key: toHex(value.key),
        signature: toHex(value.signature),
      })),
      refusals: [...refusals],
    }
  }

  async deal(
    { subject, pack, number, shares }: DealParams,
    caller: Caller,
  ): Promise<ShareReceipts> {
    this.#requireOwnInstitution(caller)
    const place = { subject: fromHex(subject), pack: fromHex(pack), number }
    const deliveries = shares.map(({ node, sealed }) => ({
      ...place,
      node,
      sealed: fromHex(sealed),
    }))
    const { answers, refusals } = await this.#service.network.deliver(deliveries)
    const receipts = answers.map(({ node, value }) => ({ node, signature: toHex(value) }))
    return { receipts, refusals: [...refusals] }
  }

  async stage(offered: readonly OfferedPack[], caller: Caller): Promise<StagedPacks> {
    this.#requireOwnInstitution(caller)
    const items = await stageGroup(this.#service.stager, offered)
    return {
      voters: this.#node.parts.rules.members.voters.map(({ node }) => node),
      items,
      ...this.#plan,
    }
  }

  async round(offered: OfferedRound, caller: Caller): Promise<StagedRound> {
    const { parts } = this.#node
    this.#requireOwnInstitution(caller)
    requireProtocol(parts, ROUNDS_PROTOCOL, 'rounds of writes')
    const staged = await stageRound(this.#service.rounds, offered)
    const voters = parts.rules.members.voters.map(({ node }) => node)
    return { member: caller.member, voters, ...staged, ...this.#plan }
  }

  async keep(offers: readonly string[], caller: Caller): Promise<KeptBoxes> {
    this.#requireOwnInstitution(caller)
    requireHandoff(this.#node.parts)
    return keepBoxes(this.#service.network, offers)
  }

  async commit(
    transactions: readonly string[],
    caller: Caller,
    signal: AbortSignal,
  ): Promise<GroupStatus> {
    this.#requireOwnInstitution(caller)
    return commitGroup(this.#transactions, transactions, signal)
  }

  async shares(request: string, without: readonly number[], caller: Caller): Promise<SealedShares> {
    const { decision, opened } = await this.#permitOf(request, caller)
    const dealings = opened.packs.map((each) => {
      const found = dealingOf(this.#reader, each)
      if (found === undefined) throw releaseRefused(decision.request, 'ENTRY_CLOSED')
      return found
    })
    const holders = new Set(dealings.flatMap((each) => each.holders.map(({ node }) => node)))
    const incoming = this.#node.parts.rules.plan?.incoming?.node
    const asked = [...holders].filter((node) => node !== incoming && !without.includes(node))
    const isEnough = (answers: readonly ShareAnswer[]): boolean =>
      dealings.every(
        ({ threshold }, i) => answers.filter(({ held }) => held[i]).length >= threshold,
      )
    await this.#service.holder.awaitDetails(decision.request)
    const { answers, refusals } = await this.#service.network.collect(
      decision.request,
      asked,
      isEnough,
    )
    return {
      dealings: dealings.map((each) => toHex(encode(dealing, each))),
      // The connection tells who answered. A holder cannot pass its answer off as another's.
      answers: answers.map(({ node, value }) => toHex(encode(shareAnswer, { ...value, node }))),
      refusals: [...refusals],
    }
  }

  async entries(
    request: string,
    from: number,
    caller: Caller,
    encoding?: 'hex' | 'base64',
    isPartial = false,
  ): Promise<ServedPacks> {
    const page = await this.#pageOf(request, caller)
    const served: string[] = []
    let bytes = 0
    const opened = page.packs.slice(from)
    const wanted = opened.map(({ pack }) => ({ ...this.#reader.get(packs, pack)!, pack }))
    const { member } = readAccount(this.#reader, page.subject)!
    for await (const stored of this.#service.packs.loadAll(wanted, member, isPartial)) {
      const part = stored?.serve(opened[served.length]!.slots, page.part) ?? new Uint8Array()
      bytes += part.length
      if (served.length > 0 && bytes > SERVED_BYTES_MAX) break
      served.push(encoding === 'base64' ? toBase64(part) : toHex(part))
    }
    return { packs: served }
  }

  async gaps(request: string, caller: Caller): Promise<ChartGaps> {
    const permit = await this.#permitOf(request, caller)
    await requireInForce(this.#node.parts, permit)
    return { packs: nameEntries(this.#reader, permit.decision.subject, permit.opened.packs) }
  }

  async access(subject: string, purpose: Purpose, caller: Caller): Promise<ChartAccess> {
    requireCharts(this.#node.parts)
    return this.#forReaders.access(subject, purpose, caller)
  }

  async records(request: string, after: string | undefined, caller: Caller): Promise<ChartRecords> {
    const { outages } = this.#service
    const inOutage = outages.pageOf(request, caller.account)
    if (inOutage !== undefined) return outages.olderRecords(inOutage)
    return this.#forReaders.records(await this.#permitOf(request, caller), after)
  }

  async news(query: ChartNewsQuery, caller: Caller, signal: AbortSignal): Promise<ChartsWithNews> {
    requireCharts(this.#node.parts)
    return this.#news.mark(query, caller, signal)
  }

  async newRecords(
    request: string,
    after: number,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<NewRecords> {
    return this.#news.name(await this.#permitOf(request, caller), after, signal)
  }

  async ordinary(
    query: OrdinaryQuery,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<OrdinaryAnswer> {
    requireCharts(this.#node.parts)
    return { ordinary: await this.#forReaders.ordinary(query, caller, signal) }
  }

  async erasures(): Promise<ErasureCount> {
    const { count, last } = listEnd(this.#reader)
    return { count, last: last && toHex(last), asOf: this.#head.asOf }
  }

  async erasureReceipts(erasure: string, caller: Caller): Promise<ErasureReceipts> {
    const reader = this.#reader
    const id = fromHex(erasure)
    const row = reader.get(erasures, id)
    if (row === undefined) throw notFound()
    const nowMs = this.#node.parts.clock.nowMs()
    if (caller.kind !== 'institution' && !maySeeChart(reader, row.subject, caller, nowMs))
      throw notFound()
    const custodians = custodiansOf(reader, row)
    const voters = this.#node.parts.rules.members.voters.map(({ node }) => node)
    const asked = voters.filter((node) => !row.nodes.includes(node))
    const { answers, refusals } = await this.#service.network.erasureReceipts(id, asked)
    const receipts = answers.map(({ node, value }) => ({ node, signature: toHex(value) }))
    return { receipts, refusals: [...refusals], custodians }
  }

  /** Tells a writer that a planned change waits. The writer then asks for its proof. */
  get #plan(): { readonly plan?: string } {
    const { plan } = this.#node.parts.rules
    return plan === undefined ? {} : { plan: toHex(plan.proposal) }
  }

  #mayList(subject: Uint8Array, caller: Caller): boolean {
    const reader = this.#reader
    const nowMs = this.#node.parts.clock.nowMs()
    return (
      maySeeChart(reader, subject, caller, nowMs) ||
      overseesWholeChart(reader, subject, caller, nowMs)
    )
  }

  /** What a permit in force opens, or a read that the caller has just made in an outage. */
  async #pageOf(
    request: string,
    caller: Caller,
  ): Promise<{ subject: Uint8Array; part: EntryPart; packs: readonly OpenedPack[] }> {
    const inOutage = this.#service.outages.pageOf(request, caller.account)
    if (inOutage !== undefined) return { ...inOutage.read.body, packs: inOutage.grant!.packs }
    const permit = await this.#permitOf(request, caller)
    await requireInForce(this.#node.parts, permit)
    const { decision, opened } = permit
    return { subject: decision.subject, part: partOf(decision), packs: opened.packs }
  }

  async #permitOf(request: string, caller: Caller): Promise<EntryPermit> {
    const permit = await finalPermit(this.#node.parts, fromHex(request))
    if (toHex(permit.decision.requester) !== caller.account) throw notFound()
    return permit
  }

  #requireOwnInstitution(caller: Caller): void {
    const { config, rules } = this.#node.parts
    requireCharts(this.#node.parts)
    const own = rules.members.voters.find(({ node }) => node === config.node)?.member
    if (caller.kind === 'institution' && caller.member === own) return
    throw new SteleError({
      code: 'RPC_FORBIDDEN',
      message: 'only the institution that runs this node may deal shares through it',
    })
  }
}
