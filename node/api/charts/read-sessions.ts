/**
 * The `visit` methods. A node may forget a read session at any time; the gateway then asks the
 * ledger again.
 */
import { LRUCache } from 'lru-cache'
import { authorityFor, type ChartUse } from '../../../contracts/access/authority.ts'
import type { GoneCode } from '../../../contracts/access/recheck.ts'
import { isDivided } from '../../../contracts/charts/volumes/volumes.ts'
import { readerOf, recordCount, type Reader } from '../../../contracts/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { SteleError } from '../../../primitives/error.ts'
import type {
  LinksQuestion,
  VisitPort,
  ReadSessionQuestion,
  RowsQuestion,
} from '../../../rpc/methods/visit.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type { VisitLinks, VisitRows, VisitState, VisitVersions } from '../../../rpc/shapes/visit.ts'
import { isOneImport, revisionOf, rowAt } from '../../charts/chart-walk.ts'
import { mergedField, mergedForReader } from '../../charts/merged-accounts.ts'
import { permittedOlderRecords } from '../../charts/older-records.ts'
import {
  finalPermit,
  permitChecks,
  releaseRefused,
  type PermitParts,
} from '../../charts/permits.ts'
import { planPages } from '../../charts/plan-pages.ts'
import { versionLinks } from '../../charts/version-links.ts'
import { ReadSessionWatch } from '../../charts/read-session-watch.ts'
import { presentSources } from './chart-reader.ts'
import type { NodeView } from '../node-view.ts'
import { chartsOfRound, mayReadBack } from './round-rows.ts'
import { Turns } from '../turns.ts'
import { unappliedField, type Backlogs } from './unapplied.ts'
import { sourcesOfNextBlock } from './volumes.ts'

type ReadSessionsNode = NodeView<keyof PermitParts | 'config' | 'rules'>

const WATCHES = { maxSize: 128 * 1024 * 1024, ttl: 600_000 } as const
const READING = { part: 'body', action: 'read', capacity: 'self' } as const
const ANY_KEY = new Uint8Array(32)

const nameOf = (use: Pick<ChartUse, 'requester' | 'subject' | 'purpose'>): string =>
  `${toHex(use.requester)} ${toHex(use.subject)} ${use.purpose}`

/** `visit_add` tells only whether the permit, its ground or one of its entries has ended. */
function reasonToRefuse(gone: GoneCode): GoneCode {
  if (gone === 'PERMIT_NONE' || gone === 'PERMIT_ENDED') return 'PERMIT_ENDED'
  return gone === 'ENTRY_CLOSED' ? gone : 'BASIS_GONE'
}

export class NodeReadSessions implements VisitPort {
  readonly #node: ReadSessionsNode
  readonly #backlogs: Backlogs
  readonly #turns = new Turns(32)
  readonly #volumeTurns = new Turns(1)
  /** Boxed, because the cache takes a new size only with a new value. */
  readonly #watches = new LRUCache<string, { readonly watch: ReadSessionWatch }>({
    ...WATCHES,
    sizeCalculation: ({ watch }) => watch.bytes,
  })

  constructor(node: ReadSessionsNode, backlogs: Backlogs) {
    this.#node = node
    this.#backlogs = backlogs
  }

  async check(question: ReadSessionQuestion, caller: Caller): Promise<VisitState> {
    this.#requireOwnInstitution(caller)
    const { parts } = this.#node
    const requester = fromHex(question.reader)
    const subject = fromHex(question.subject)
    const use = { ...READING, requester, subject, purpose: question.purpose, readerKey: ANY_KEY }
    const present = () => presentSources(parts)
    const pause = () => this.#turns.next()
    const mayRead = (): boolean => typeof authorityFor(present(), use) !== 'string'
    // The time of a denial must not count the chart's records.
    const listsOlder =
      question.older === true && recordCount(present().reader, subject) > 0 && mayRead()
    // First, so that a record that is repacked meanwhile is in one of the two lists.
    const older = listsOlder ? await permittedOlderRecords(present, use, pause) : []
    const name = nameOf(use)
    const watch =
      this.#current(name) ??
      ReadSessionWatch.start(parts.world.view(), use, BigInt(parts.clock.nowMs()))
    const isResumed = watch !== undefined && watch.id === question.visit
    const versions =
      isResumed && question.records && watch.holdPermitted(present(), question.records.map(fromHex))
    if (watch !== undefined) this.#watches.set(name, { watch })
    // A permitted read for the purpose BTG has no read session.
    const isPermitted = watch !== undefined || (use.purpose === 'BTG' && mayRead())
    const state = {
      visit: watch?.id ?? null,
      count: watch?.changes.length ?? 0,
      changed: isResumed ? watch.changes.slice(question.seen) : [],
      divided: watch !== undefined && isDivided(present().reader, subject),
      older: older.map((each) => ({ ...each, record: toHex(each.record) })),
      ...(watch && { revision: revisionOf(present().reader, subject) }),
      ...(isPermitted && unappliedField(this.#backlogs, present().reader, subject)),
      ...(versions && { versions }),
      ...(isResumed && question.tags && { tags: [...watch.tags] }),
      ...mergedField(subject, mergedForReader(present(), use)),
    }
    if (!isResumed || !question.pages) return state
    // The count is from before the plan, so the gateway learns of any change while it was made.
    const nextBlock = () => sourcesOfNextBlock(parts)
    return { ...state, pages: await planPages(nextBlock, use, () => this.#volumeTurns.next()) }
  }

  async add(request: string, session: string | undefined, caller: Caller): Promise<VisitVersions> {
    this.#requireOwnInstitution(caller)
    const { parts } = this.#node
    const permit = await finalPermit(parts, fromHex(request))
    const { decision } = permit
    const { capacity, localPurpose } = permit.opened
    const checks = permitChecks(parts)
    await checks.awaitTurn(permit)
    const view = parts.world.view()
    const judged = checks.judge(view, permit, BigInt(parts.clock.nowMs()))
    if ('gone' in judged) throw releaseRefused(decision.request, reasonToRefuse(judged.gone))
    const { authority, entries } = judged

    // A read-back is asked for as `self`.
    const isWatchedUse =
      decision.action === 'read' &&
      localPurpose === null &&
      ['self', 'custodian'].includes(capacity)
    const watch = isWatchedUse ? this.#current(nameOf(decision)) : undefined
    const kept = watch !== undefined && watch.id === session && watch.holdJudged(entries, authority)
    if (kept) this.#watches.set(nameOf(decision), { watch })
    const timeOf = visibleTimes(readerOf(view), decision.subject)
    const items = entries.map((entry) => ({
      record: toHex(recordIdOf(decision, entry)),
      version: entry.version,
      timeMs: timeOf(entry.position),
    }))
    return { kept, items }
  }

  async links({ subject, versions }: LinksQuestion, caller: Caller): Promise<VisitLinks> {
    this.#requireOwnInstitution(caller)
    const { reader } = presentSources(this.#node.parts)
    return { items: versionLinks(reader, fromHex(subject), versions) }
  }

  async rows({ keys, charts, readBack }: RowsQuestion, caller: Caller): Promise<VisitRows> {
    this.#requireOwnInstitution(caller)
    const { world } = this.#node.parts
    const view = world.view()
    const values = keys.map((key) => view.get(fromHex(key)))
    const sources = presentSources(this.#node.parts)
    return {
      values: values.map((value) => (value ? toHex(value) : null)),
      height: world.height,
      ...(charts && { charts: chartsOfRound(sources, charts, caller) }),
      ...(readBack && {
        readBack: readBack.filter((id) => mayReadBack(sources, fromHex(id), caller)),
      }),
    }
  }

  #current(name: string): ReadSessionWatch | undefined {
    const { world, clock } = this.#node.parts
    const watch = this.#watches.get(name)?.watch
    // Taken out first, so that a failure cannot leave a watch that has skipped a change.
    this.#watches.delete(name)
    if (!watch?.advance(world.view(), BigInt(clock.nowMs()))) return undefined
    this.#watches.set(name, { watch })
    return watch
  }

  #requireOwnInstitution({ kind, member }: Caller): void {
    const { config, rules } = this.#node.parts
    const own = rules.members.voters.find(({ node }) => node === config.node)?.member
    if (kind === 'institution' && member === own) return
    const message = 'only the institution that runs this node may follow read sessions at it'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
}

/** By position in the log. A pack becomes visible with the last pack of its import. */
function visibleTimes(reader: Reader, subject: Uint8Array): (position: number) => number {
  const revision = revisionOf(reader, subject)
  const times = new Map<number, number>()
  return (position) => {
    if (times.has(position)) return times.get(position)!
    const first = rowAt(reader, subject, position)
    let last = position
    while (last + 1 < revision && isOneImport(first, rowAt(reader, subject, last + 1))) last++
    const timeMs = Number(rowAt(reader, subject, last).timeMs)
    for (let at = position; at <= last; at++) times.set(at, timeMs)
    return timeMs
  }
}
