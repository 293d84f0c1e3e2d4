/** The `family` methods. They find petitions and wards in the index of notices. */
import { answers, standingAnswer } from '../../../contracts/emergency/answers.ts'
import { hasLapsed, hasRepresentationLapsed } from '../../../contracts/guardians/lapses.ts'
import {
  familyOf,
  isStandingGuardian,
  standingRepresentation,
} from '../../../contracts/guardians/read.ts'
import { families, nominations, petitions } from '../../../contracts/guardians/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import type { Reader } from '../../../contracts/index.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import {
  actingRepresentatives,
  guardiansEvents,
  petitionState,
} from '../../../primitives/calls/guardians.ts'
import { notice } from '../../../primitives/calls/notices.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import type { Schema } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { FAMILY_LIST_LIMITS, isOpenPetition } from '../../../primitives/rows/family-rows.ts'
import { tagKeyDelivery, tagKeyRequest } from '../../../privacy/tag-key-delivery.ts'
import type { FamilyPort, InheritedQuery } from '../../../rpc/methods/family.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type {
  InheritedAppointments,
  PetitionList,
  TagKeyAnswer,
  TagKeyRequests,
  TagKeyTaken,
  WardList,
} from '../../../rpc/shapes/family.ts'
import { PAGE_LIMITS, readPage, type IndexReader } from '../../../state/db/indexes.ts'
import type { TagKeyRelay } from '../../charts/tag-key-relay.ts'
import type { TrailRows } from '../../trail/trail-rows.ts'
import { requireCharts } from '../charts/chart.ts'
import { presentSources } from '../charts/chart-reader.ts'
import type { Head } from '../head.ts'
import type { NodeView } from '../node-view.ts'
import { mayProve } from '../proof-rights.ts'
import { listInherited } from './inherited.ts'

type FamilyNode = NodeView<'clock' | 'executor' | 'world'>

interface About {
  readonly subject: Uint8Array
  readonly petition?: Uint8Array
}

const notFound = (): SteleError =>
  new SteleError({
    code: 'RPC_NOT_FOUND',
    message: 'there is no such patient, or the caller may not act for them',
  })

export class NodeFamily implements FamilyPort {
  readonly #node: FamilyNode
  readonly #relay: TagKeyRelay
  readonly #trail: TrailRows
  readonly #head: Head

  constructor(node: FamilyNode, relay: TagKeyRelay, trail: TrailRows, head: Head) {
    this.#trail = trail
    this.#relay = relay
    this.#node = node
    this.#head = head
  }

  get #reader(): Reader {
    return readerOf(this.#node.parts.world.view())
  }

  get #nowMs(): bigint {
    return BigInt(this.#node.parts.clock.nowMs())
  }

  async petitions(hex: string, caller: Caller): Promise<PetitionList> {
    requireCharts(this.#node.parts)
    const subject = fromHex(hex)
    if (!mayProve(this.#reader, families.keyOf(subject), caller, this.#nowMs)) throw notFound()
    const { asOf } = this.#head
    const items = new Set<string>()
    const room = { open: FAMILY_LIST_LIMITS.openMax, closed: FAMILY_LIST_LIMITS.closedMax }
    const notices = this.#trail.skippingUnreadable()
    for await (const { petition: id, subject: of } of this.#events(notices, subject)) {
      if (id === undefined || !equalBytes(of, subject) || items.has(toHex(id))) continue
      const found = this.#reader.get(petitions, id) ?? this.#reader.get(nominations, id)!
      const family = familyOf(this.#reader, subject)
      const kind = isOpenPetition(petitionState(found, family, this.#nowMs)) ? 'open' : 'closed'
      if (room[kind]-- > 0) items.add(toHex(id))
      // Whatever came before a petition of an earlier epoch is closed too.
      if (room.open <= 0 || (room.closed <= 0 && found.epoch < family.epoch)) break
    }
    // Released clients can read only petitions, so nominations have a list of their own.
    const nominated = [...items].filter((id) => this.#reader.get(nominations, fromHex(id)))
    const lapsed = this.#listLapsed(subject)
    const answer = this.#findRestoredAnswer(subject, caller)
    return {
      items: [...items].filter((id) => !nominated.includes(id)),
      ...(nominated.length > 0 && { nominations: nominated }),
      ...(lapsed.length > 0 && { lapsed }),
      ...(answer && { standingAnswer: answer }),
      ...(notices.isIncomplete && { incomplete: true }),
      asOf,
    }
  }

  /** The answer in force, if it is not the stored one and the caller may have that one proven. */
  #findRestoredAnswer(subject: Uint8Array, caller: Caller): string | undefined {
    const sources = presentSources(this.#node.parts)
    const stored = sources.reader.get(answers, subject)
    if (stored === undefined) return undefined
    if (!mayProve(sources.reader, answers.keyOf(subject), caller, this.#nowMs)) return undefined
    const { state } = standingAnswer(sources, subject)
    return state === stored.state ? undefined : state
  }

  #listLapsed(subject: Uint8Array): NonNullable<PetitionList['lapsed']> {
    const sources = presentSources(this.#node.parts)
    const family = familyOf(sources.reader, subject)
    const guardians = (family.circle?.guardians ?? [])
      .filter((account) => hasLapsed(sources, subject, account, 'guardian'))
      .map((account) => ({ account: toHex(account), role: 'guardian' as const }))
    const representatives = actingRepresentatives(family, sources.timeMs)
      .filter((each) => hasRepresentationLapsed(sources, subject, each))
      .map(({ account }) => ({ account: toHex(account), role: 'representative' as const }))
    return [...guardians, ...representatives]
  }

  async wards(caller: Caller): Promise<WardList> {
    requireCharts(this.#node.parts)
    const { asOf } = this.#head
    const own = fromHex(caller.account)
    const seen = new Set<string>()
    const items: string[] = []
    const notices = this.#trail.skippingUnreadable()
    for await (const { subject } of this.#events(notices, own)) {
      if (seen.has(toHex(subject))) continue
      seen.add(toHex(subject))
      const sources = presentSources(this.#node.parts)
      const acts =
        isStandingGuardian(sources.reader, subject, own) ||
        standingRepresentation(sources, subject, own) !== undefined
      if (acts && items.push(toHex(subject)) === FAMILY_LIST_LIMITS.wardsMax) break
    }
    return { items, ...(notices.isIncomplete && { incomplete: true }), asOf }
  }

  inherited(query: InheritedQuery, caller: Caller): Promise<InheritedAppointments> {
    return listInherited(this.#node, this.#trail, query, caller)
  }

  async tagKey(subject: string, sealKey: string, caller: Caller): Promise<TagKeyAnswer> {
    requireCharts(this.#node.parts)
    const request = {
      subject: fromHex(subject),
      recipient: fromHex(caller.account),
      sealKey: fromHex(sealKey),
    }
    const giver = this.#relay.giverOf(request)
    if (giver === undefined) throw notFound()
    const delivery = await this.#relay.ask(request, giver)
    return { delivery: delivery && toHex(encode(tagKeyDelivery, delivery)) }
  }

  async tagKeyRequests(caller: Caller): Promise<TagKeyRequests> {
    requireCharts(this.#node.parts)
    // A custodian may use another institution's node for a while, and must not log an error then.
    const requests = this.#isOwnInstitution(caller) ? this.#relay.unanswered() : []
    return { items: requests.map((each) => toHex(encode(tagKeyRequest, each))) }
  }

  async tagKeyAnswer(delivery: string, caller: Caller): Promise<TagKeyTaken> {
    if (this.#isOwnInstitution(caller))
      return { taken: this.#relay.answer(decode(tagKeyDelivery, fromHex(delivery))) }
    const message = 'only the institution that runs this node may answer here'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }

  #isOwnInstitution({ kind, member }: Caller): boolean {
    return kind === 'institution' && member === this.#relay.member
  }

  /** The events of the `guardians` contract that an account was told of, newest first. */
  async *#events(notices: IndexReader, owner: Uint8Array): AsyncGenerator<About> {
    const { world } = this.#node.parts
    const query = { space: 'noticeByAccount', order: 'newest', owner } as const
    const bounds = { atHeight: world.height, limit: PAGE_LIMITS.rowsMax }
    let after: string | undefined
    do {
      const page = await readPage(notices, { ...query, ...bounds, after })
      for (const { value } of page.rows) {
        const { contract, name, data } = decode(notice, value)
        // `identity` emits the notice of a lock, which concerns no petition and no ward.
        if (contract !== 'guardians' || name === 'lockChanged') continue
        yield decode(guardiansEvents[name as keyof typeof guardiansEvents] as Schema<About>, data)
      }
      after = page.next ?? undefined
    } while (after !== undefined)
  }
}
