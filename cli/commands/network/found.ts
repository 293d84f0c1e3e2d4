/** `stele network found`: collects the founders' cards on the peer port, and makes the genesis file. */
import { toHex } from '../../../primitives/bytes.ts'
import { composeGenesis } from '../../support/member-file.ts'
import { say } from '../../support/output.ts'
import { listen } from './channel.ts'
import { joinError } from './errors.ts'
import { Inviter, type InviterOptions, type Plan } from './inviter.ts'
import { openParty, type PartyOptions } from './party.ts'
import { openProgress } from './progress.ts'
import { report } from './review.ts'

export type FoundOptions = PartyOptions &
  InviterOptions & { readonly network: string; readonly members: number }

const FIRST = { member: 1, node: 1 }

export async function found(options: FoundOptions): Promise<void> {
  const { network, members } = options
  const party = await openParty(options)
  await using progress = await openProgress(party.progressPath, options.startOver)
  const terms = `found ${network} with ${members} members`
  if (party.chain !== undefined && progress.now.terms !== terms)
    throw joinError('JOIN_CONFLICT', 'this folder already belongs to a network')
  const [, , host, , port] = party.address.split('/')
  const own = party.card(FIRST)
  const plan: Plan = {
    place: { isFounding: true, host: host!, port: Number(port) },
    terms,
    seats: members - 1,
    signer: party.signer,
    connect: (_, serve) => listen(party.address, serve),
    async nextNumbers() {
      const member = progress.now.guests.length + 2
      return { member, node: member }
    },
    async offerFor(guests) {
      const all = [own, ...guests]
      if (new Set(all.map(({ nodes }) => nodes[0]!.addresses[0])).size < all.length)
        throw joinError('JOIN_REFUSED', 'another founder has the same address')
      return {
        genesis: composeGenesis(network, 'production', Date.now(), all).genesis,
        roster: null,
      }
    },
    conclude: (offer) => party.complete(offer, FIRST),
  }
  if (party.numbers === undefined || progress.now.done.length < plan.seats)
    await new Inviter(plan, progress).run(options)
  report(options, 'done', { ...FIRST, chain: toHex(progress.now.confirmed!) })
  say(
    'The network is founded. Take the offline folder off this machine, then start with `stele run`.',
  )
}
