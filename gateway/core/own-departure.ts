/**
 * Knows when this member has left the network. From then on the gateway only tells its callers who
 * keeps the charts. The knowledge is stored, so it outlasts a restart and the member's own node.
 */
import { withTransport } from '../../client/create-client.ts'
import type { OwnDepartureNotice } from '../../client/gateway/settings.ts'
import { institutionsOf } from './addresses.ts'
import type { GatewayContext } from './context.ts'
import { agreedKeeper, askForKeeper, followEveryNode, hasLeft } from './find-departure.ts'
import type { Keeper, MemberNode } from './find-departure.ts'
import { InstitutionNames } from './institution-names.ts'
import { NO_PATIENTS } from './lifetime.ts'
import { OwnNode } from './own-node.ts'
import { Refusal } from './refusal.ts'
import type { Store } from './store.ts'

const PAUSE_MS = 3_000
const CALL_MS = 3_000
const KEY = 'departure'

interface Departure {
  /** Absent while the members have named no successor, or too few have answered. */
  readonly keeper?: Keeper
}

export class OwnDeparture {
  readonly #context: GatewayContext
  #departure: Departure | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Undefined while this member takes part. */
  get notice(): Pick<OwnDepartureNotice, 'successor'> | undefined {
    if (this.#departure === undefined) return undefined
    const { keeper } = this.#departure
    if (keeper === undefined) return {}
    const { member } = keeper
    const name = this.#context.service(InstitutionNames).of(member) ?? keeper.name
    const portal = institutionsOf(this.#context).find((each) => each.member === member)?.portal
    return { successor: { member, name, ...(portal !== undefined && { portal }) } }
  }

  /** What a caller is told. It is a 503, so that a sender keeps its message until it is redirected. */
  get refusal(): Refusal | undefined {
    const { notice } = this
    if (notice === undefined) return undefined
    const { successor } = notice
    const advice =
      successor === undefined
        ? 'no successor is known yet; keep your messages, and ask the other members'
        : `its charts have passed to member ${successor.member} (${successor.name}); send requests there`
    const message = `this institution has left the network, and ${advice}`
    return new Refusal(503, 'GATEWAY_MEMBER_LEFT', message, { ...notice })
  }

  /** Throws `GATEWAY_MEMBER_LEFT` once this member has left. */
  requireMember(): void {
    const { refusal } = this
    if (refusal !== undefined) throw refusal
  }

  /** Call it before the gateway serves requests. */
  async start(): Promise<void> {
    this.#departure = await (await this.#store()).get(KEY)
    this.#context.every("checking this member's place in the network", PAUSE_MS, () => this.#look())
  }

  async #look(): Promise<void> {
    const { institution, signal, logger } = this.#context
    const { client, member: own } = institution
    const options = { signal, timeoutMs: CALL_MS, retries: 0 }
    if (this.#departure === undefined && (await this.#isOwnNodeReady())) return
    const ownClient = this.#context.service(OwnNode).client
    const ownNode = ownClient === undefined ? [] : [{ member: own, client: ownClient }]
    await followEveryNode([...ownNode, ...this.#otherNodes()], options)
    if (!hasLeft(client.chain, own)) return

    const present = new Set(client.chain.members.voters.map(({ member }) => member))
    const presentNodes = this.#otherNodes().filter(({ member }) => present.has(member))
    // The own node stopped at the removal, so it knows of no later succession.
    const keeper =
      agreedKeeper(await askForKeeper(presentNodes, own, options), present.size) ??
      this.#departure?.keeper ??
      (await askForKeeper(ownNode, own, options))[0]
    const departure = keeper !== undefined && present.has(keeper.member) ? { keeper } : {}
    if (JSON.stringify(departure) === JSON.stringify(this.#departure)) return
    await (await this.#store()).put(KEY, departure)
    this.#departure = departure
    logger.warn({ successor: departure.keeper?.member }, 'this member has left the network')
  }

  /** A removed node is never ready, so the others are not asked while this one is. */
  async #isOwnNodeReady(): Promise<boolean> {
    const { institution, signal } = this.#context
    const options = { signal, timeoutMs: CALL_MS, retries: 0 }
    const { client } = this.#context.service(OwnNode)
    const info = await client?.call('node_info', {}, options).catch(() => undefined)
    return info?.member === institution.member && info.leader !== null && !info.unready?.length
  }

  /** One node for each of the other members whose address is known. */
  #otherNodes(): MemberNode[] {
    const { client, member: own } = this.#context.institution
    const transports = client.transport.nodes()
    const byMember = new Map(institutionsOf(this.#context).map((each) => [each.member, each.node]))
    return [...byMember].flatMap(([member, node]) => {
      const transport = transports.find(({ name }) => name === node)
      if (member === own || transport === undefined) return []
      return [{ member, client: withTransport(client, transport) }]
    })
  }

  #store(): Promise<Store<Departure>> {
    return this.#context.store('own-departure', NO_PATIENTS)
  }
}
