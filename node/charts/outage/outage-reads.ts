/**
 * Serves break-glass and reads at a hospital's own node during an outage (ADR 0197).
 *
 * The node judges a page, and hands it to the custodian, which journals it and seals its keys to the
 * reader. The node checks the page again before it passes them on. It never has a key itself.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import { ChartIndex } from '../../../contracts/charts/volumes/chart-index.ts'
import { isSignedWithin } from '../../../contracts/emergency/outages.ts'
import { groupOf } from '../../../contracts/identity/merges/groups.ts'
import { accountsOfPerson } from '../../../contracts/identity/persons.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { EMERGENCY_LIMITS } from '../../../primitives/calls/emergency.ts'
import {
  judgedOutageRead,
  localEmergencyId,
  outageReadId,
} from '../../../primitives/calls/outages.ts'
import type { JudgedOutageRead, LocalEmergency } from '../../../primitives/calls/outages.ts'
import type { OutageReadBody } from '../../../primitives/calls/outages.ts'
import { encode } from '../../../primitives/codec.ts'
import { REQUEST_TOLERANCE_MS } from '../../../primitives/request.ts'
import { isSignedRead, outageOrder, selectionHash } from '../../../privacy/outage-messages.ts'
import type { OutageRequest } from '../../../privacy/outage-messages.ts'
import type { ChartRecords } from '../../../rpc/shapes/chart-reader.ts'
import type { OutageEmergency, OutagePage, OutageStatus } from '../../../rpc/shapes/outage.ts'
import { mergedField, mergedForReader } from '../merged-accounts.ts'
import { permittedOlderRecords } from '../older-records.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import { CustodianLine } from './custodian-line.ts'
import { findDeclarationFault, findOutOfScope, isKeptBy, isStillOpen } from './judge.ts'
import { judgePage, statesOf, type States } from './judge.ts'
import { LocalRules, type Declared } from '../../chain/outage-rules.ts'
import { OutageMode, type ModeParts } from './outage-mode.ts'
import { readRefused } from './refusals.ts'
import type { Logger } from '../../../primitives/ports.ts'

const ACCESS_MS = Number(EMERGENCY_LIMITS.accessMs)
/** How long a read waits for blocks that the node has stored but not executed. */
const CATCH_UP_MS = 2_000
/** A reader fetches the ciphertext of a page within this time. */
const PAGES = { max: 1_024, ttl: 5 * 60_000 } as const

type Parties = Pick<OutageReadBody, 'reader' | 'subject'>
type Parts = ModeParts & Pick<NodeParts, 'ledger' | 'rules'>

const isFor = (each: Declared, { reader, subject }: Parties): boolean =>
  each.clinician === toHex(reader) && each.subject === toHex(subject)

export class OutageReads {
  readonly rules: LocalRules
  readonly mode: OutageMode
  readonly line: CustodianLine
  readonly #parts: Parts
  readonly #logger: Logger
  /** The permitted pages that have been answered, by the id of their read. */
  readonly #pages = new LRUCache<string, JudgedOutageRead>(PAGES)

  constructor(parts: Parts, logger: Logger, signal: AbortSignal) {
    this.#parts = parts
    this.#logger = logger
    this.rules = new LocalRules(parts.config.dataDir)
    this.mode = new OutageMode(parts, this.rules, logger)
    this.line = new CustodianLine(signal)
  }

  async open(): Promise<void> {
    await this.rules.open()
    if (this.rules.current !== undefined) return
    this.#logger.error(
      { path: this.rules.path },
      "this file is damaged, so no chart opens in an outage; delete it, restart, and repeat the officers' restrictions",
    )
  }

  async status(): Promise<OutageStatus> {
    await this.mode.noteOutage()
    return this.mode.status(this.line.isAway)
  }

  /** Begins a clinician's emergency, or takes its second step. Throws `OUTAGE_READ_REFUSED`. */
  async declare(parties: Parties, full: boolean): Promise<OutageEmergency> {
    const { member, sinceMs: outageSinceMs } = await this.#requireOpen()
    const states = this.#states(parties)
    if (!isKeptBy(states, parties.subject, member)) throw readRefused('other-chart')
    if (this.#isRestricted(states, 'reader', parties)) throw readRefused('restricted')
    const result = findDeclarationFault(states, parties, BigInt(outageSinceMs))
    if (result !== undefined) throw readRefused('ineligible', { result })
    const nowMs = this.#parts.clock.nowMs()
    let isNew = false
    await this.rules.update(({ emergencies }) => {
      const open = emergencies.filter(({ sinceMs }) => nowMs < sinceMs + ACCESS_MS)
      // One that is about to end is not used again, because reading takes time.
      const earlier = open.find(
        (each) => isFor(each, parties) && nowMs + REQUEST_TOLERANCE_MS < each.sinceMs + ACCESS_MS,
      )
      isNew = earlier === undefined
      const declared = {
        clinician: toHex(parties.reader),
        subject: toHex(parties.subject),
        sinceMs: earlier?.sinceMs ?? nowMs,
        full: full || earlier?.full === true,
      }
      return { emergencies: [...open.filter((each) => !isFor(each, parties)), declared] }
    })
    const emergency = this.#emergencyOf(parties)!
    return {
      id: toHex(localEmergencyId(parties, emergency)),
      sinceMs: Number(emergency.sinceMs),
      full: emergency.full,
      isNew,
      ...this.#mergedField({ ...parties, purpose: 'BTG' }, emergency),
    }
  }

  /** A denial is journalled and returned too. Throws `OUTAGE_READ_REFUSED`. */
  async read({ read, page, details }: OutageRequest): Promise<OutagePage> {
    const { clock, rules } = this.#parts
    const { body } = read
    const { member, sinceMs } = await this.#requireOpen()
    const readAtMs = BigInt(clock.nowMs())
    const isSigned =
      isSignedWithin(body, readAtMs) &&
      equalBytes(body.selectionHash, selectionHash(page)) &&
      isSignedRead(rules.chain, read)
    if (!isSigned) throw readRefused('unsigned')
    const emergency = body.capacity === 'emergency' ? this.#emergencyOf(body) : null
    const states = this.#states(body, emergency)
    const reason = findOutOfScope(states, body, member)
    if (reason !== undefined) throw readRefused(reason)
    const permit = this.#isClosedLocally(states, body) ? undefined : judgePage(states, body, page)
    const log = new ChartIndex(states.served.reader, body.subject)
    const places = (permit?.entries ?? []).map(({ position, slot }) => ({ position, slot }))
    const entries = (permit?.entries ?? []).map((entry) => ({
      record: toHex(recordIdOf(body, entry)),
      version: entry.version,
      timeMs: Number(log.row(entry.position).timeMs),
    }))
    const grant = permit ? { bases: permit.bases, packs: permit.packs, more: permit.more } : null
    const beganMs = sinceMs < readAtMs ? BigInt(sinceMs) : readAtMs
    const judged = { read, readAtMs, sinceMs: beganMs, emergency, grant }
    const id = toHex(outageReadId(rules.chain, body))
    const keys = await this.line.ask(id, encode(outageOrder, { judged, details }))
    const answer = { judged: toHex(encode(judgedOutageRead, judged)), entries, keys }
    if (grant === null) return answer
    // This check comes last, so that whatever has closed during the custodian's work still counts.
    await this.#requireOpen()
    const later = this.#states(body, emergency)
    if (this.#isClosedLocally(later, body) || !isStillOpen(later, body, places))
      throw readRefused('closed')
    this.#pages.set(id, judged)
    return { ...answer, ...this.#mergedField(body, emergency) }
  }

  /** The page of a read that this account has just made. Its ciphertext is of no use without the keys. */
  pageOf(id: string, account: string): JudgedOutageRead | undefined {
    const judged = this.#pages.get(id)
    return judged && toHex(judged.read.body.reader) === account ? judged : undefined
  }

  /** The format 1 records that the reader of a page may open. They cannot open, and so are missing. */
  async olderRecords({ read: { body }, emergency }: JudgedOutageRead): Promise<ChartRecords> {
    await this.#requireOpen()
    const use = { ...body, requester: body.reader }
    const findIn = (state: keyof States): ReturnType<typeof permittedOlderRecords> =>
      permittedOlderRecords(
        () => this.#states(body, emergency)[state],
        use,
        () => sleep(0),
      )
    const stillOpen = new Set((await findIn('newest')).map(({ record }) => toHex(record)))
    const found = (await findIn('final')).map((each) => ({ ...each, record: toHex(each.record) }))
    const items = found.filter(({ record }) => stillOpen.has(record))
    return { items, next: null, atSecondStep: false }
  }

  /** Resolves with the newest block executed, so that `#states` may be called before the next `await`. */
  async #requireOpen(): Promise<{ readonly member: number; readonly sinceMs: number }> {
    const { executor, ledger } = this.#parts
    await this.mode.noteOutage()
    const deadline = performance.now() + CATCH_UP_MS
    while (executor.tip.height < ledger.lastHeight()) {
      if (performance.now() > deadline) throw readRefused('unavailable')
      await sleep(5)
    }
    const { reading, member, sinceMs } = this.mode.status(this.line.isAway)
    if (reading !== 'open') throw readRefused(reading)
    return { member, sinceMs: sinceMs! }
  }

  #states(parties: Parties, emergency: LocalEmergency | null = null): States {
    const views = this.mode.views()
    if (views === undefined) throw readRefused('unavailable')
    return statesOf(views, BigInt(this.#parts.clock.nowMs()), parties, emergency)
  }

  #emergencyOf(parties: Parties): LocalEmergency | null {
    const nowMs = this.#parts.clock.nowMs()
    const found = this.rules.current!.emergencies.find((each) => isFor(each, parties))
    const isOpen =
      found !== undefined && found.sinceMs <= nowMs && nowMs < found.sinceMs + ACCESS_MS
    return isOpen ? { sinceMs: BigInt(found.sinceMs), full: found.full } : null
  }

  /** A bar holds for all of a person's accounts, and a closed chart for those merged with it. */
  #isRestricted({ final, newest }: States, kind: 'reader' | 'chart', parties: Parties): boolean {
    const named = [final, newest].flatMap((sources) =>
      kind === 'reader'
        ? accountsOfPerson(sources, parties.reader)
        : groupOf(sources.reader, parties.subject).map(({ account }) => account),
    )
    return this.rules.current!.restrictions.some(
      (each) => each.kind === kind && named.some((id) => equalBytes(id, fromHex(each.account))),
    )
  }

  #isClosedLocally(states: States, parties: Parties): boolean {
    return (
      this.#isRestricted(states, 'reader', parties) || this.#isRestricted(states, 'chart', parties)
    )
  }

  #mergedField(
    { reader, subject, purpose }: Parties & Pick<OutageReadBody, 'purpose'>,
    emergency: LocalEmergency | null,
  ): { merged?: string[] } {
    const { newest } = this.#states({ reader, subject }, emergency)
    return mergedField(subject, mergedForReader(newest, { requester: reader, subject, purpose }))
  }
}
