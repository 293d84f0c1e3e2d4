/** What resolving a name may need: nodes, a signer, the context. Each is opened on first use. */
import { getStateProof } from '../../../client/actions/index.ts'
import type { Client } from '../../../client/create-client.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { memberRow } from '../../../primitives/calls/membership.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DEFAULT_RPC, openDesk, openNodes, openPerson } from '../command-options.ts'
import type { Person, PersonOptions } from '../command-options.ts'
import type { Context } from '../contexts/context-file.ts'
import { selectedContext } from '../contexts/context-selection.ts'
import type { ContextNeeds, ContextSelection } from '../contexts/context-selection.ts'
import { onlyMatch, Reference } from './references.ts'
import { usage } from '../usage.ts'

export interface LookupOptions extends ContextSelection {
  readonly subject?: Uint8Array
  readonly anonymous?: boolean
  readonly relation?: number | Reference
}

export class Lookup {
  /** The command's own options object, so resolved ids appear in it. */
  readonly options: LookupOptions
  readonly #needs: ContextNeeds
  #nodes: Client | undefined
  #person: Person | undefined
  #institution: Institution | undefined

  constructor(options: LookupOptions, needs: ContextNeeds) {
    this.options = options
    this.#needs = needs
  }

  async nodes(): Promise<Client> {
    const institution = await this.institution()
    if (institution !== undefined) return institution.client
    const { rpc = DEFAULT_RPC, genesis } = this.options
    return (this.#nodes ??= await openNodes({ rpc: [rpc].flat(), ...(genesis && { genesis }) }))
  }

  async institution(): Promise<Institution | undefined> {
    if (this.options.config === undefined) return undefined
    return (this.#institution ??= await openDesk(this.options as Parameters<typeof openDesk>[0]))
  }

  async person(): Promise<Person> {
    if (this.options.wallet !== undefined) {
      return (this.#person ??= await openPerson(this.options as PersonOptions))
    }
    throw usage('give a wallet, or the full id')
  }

  /** A client that signs as the acting person or institution, if there is one yet. */
  async signer(): Promise<Client | undefined> {
    const { actor } = this.#needs
    const { config, wallet, relation } = this.options
    if (config !== undefined) return this.nodes()
    if (actor === undefined || wallet === undefined || relation instanceof Reference) {
      return undefined
    }
    return (await this.person()).client
  }

  /** The member that acts, or that enrolled the acting person. */
  async ownMember(): Promise<number> {
    const institution = await this.institution()
    if (institution !== undefined) return institution.member
    const { wallet, relation } = await this.person()
    return wallet.relations[relation]!.member
  }

  /** The selected context, if it is about the network that the command talks to. */
  async context(): Promise<Context | undefined> {
    const context = selectedContext(this.options)
    const { chain } = await this.nodes()
    return context !== undefined && equalBytes(context.chain, chain.id) ? context : undefined
  }

  /** The name of a founding member. Later members are shown by number. */
  async memberName(member: number): Promise<string> {
    const { members } = (await this.nodes()).chain.genesis
    return members.find((each) => each.member === member)?.name ?? String(member)
  }

  /** The number of the member with this name. The ledger never gives a name to a second member. */
  async member(text: string): Promise<number> {
    if (/^\d{1,9}$/.test(text)) return Number(text)
    const name = text.toLowerCase()
    const nodes = await this.nodes()
    const founder = nodes.chain.genesis.members.find((each) => each.name === name)
    if (founder !== undefined) return founder.member

    const { members } = await nodes.call('cluster_membership', {})
    const matches = members
      .filter((each) => each.name === name)
      .map(({ member }) => ({ id: String(member), label: name }))
    const hint = `the members are ${members.map((each) => each.name).join(', ')}`
    const id = Number(onlyMatch(new Reference('member', text), matches, hint).id)

    // A node that lies about the number could direct a consent to its own institution.
    const signer = await this.signer()
    if (signer === undefined) return id
    const { value } = await getStateProof(signer, { kind: 'member', id })
    if (value !== undefined && decode(memberRow, value).name === name) return id
    throw new SteleError({
      code: 'USAGE_NAME_UNKNOWN',
      message: `the ledger does not prove that member ${id} is named "${name}"`,
    })
  }

  async close(): Promise<void> {
    await this.#institution?.close()
    await this.#person?.client.transport.close()
    await this.#nodes?.transport.close()
  }
}
