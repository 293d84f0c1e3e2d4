/** `stele network invite`: dials a newcomer's peer port, takes its card and proposes it. */
import type { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { membershipChange } from '../../../primitives/calls/membership.ts'
import { toJson } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { institutionPassphrase, openDesk } from '../../support/command-options.ts'
import { networkFingerprint } from '../../support/fingerprint.ts'
import { changeOfCard } from '../../support/membership-change.ts'
import { mustBePossible } from '../../support/membership-checks.ts'
import { say } from '../../support/output.ts'
import { ownFiles, voteCommand } from '../../support/own-files.ts'
import { commandText } from '../../support/text/command-text.ts'
import { proposeSafely } from '../member/member.ts'
import { dial } from './channel.ts'
import type { Code, MeetingPoint } from './code.ts'
import { joinError } from './errors.ts'
import { Inviter, type InviterOptions, type Plan } from './inviter.ts'
import { numbersOf } from './messages.ts'
import { FRESH, openProgress } from './progress.ts'
import { cardFingerprint, report } from './review.ts'

export type InviteOptions = InviterOptions & {
  readonly config: string
  readonly rpc: readonly string[]
}

async function keepDialing(
  code: Code,
  serve: (socket: Socket) => void,
): Promise<{ close(): void }> {
  const told = new Set<unknown>()
  const failed = (error: unknown): void => {
    const reason = errorCode(error)
    if (!told.has(reason))
      say(`${code.host}:${code.port} does not answer yet (${reason}); still trying`)
    told.add(reason)
  }
  const timer = setInterval(() => void dial(code).then(serve, failed), 1000)
  return { close: () => clearInterval(timer) }
}

export async function invite(place: MeetingPoint, options: InviteOptions): Promise<void> {
  const desk = await openDesk(options)
  await using _ = { [Symbol.asyncDispose]: () => desk.close() }
  await using progress = await openProgress(
    join(dirname(options.config), 'inviting.json'),
    options.startOver,
  )
  const { operator } = loadCustodianConfig(options.config)
  const { sign } = await readKeys(operator, 'operator', institutionPassphrase(options))
  const membership = () => desk.client.call('cluster_membership', {})
  const { open, underWay, needed } = await membership()
  if (progress.now.confirmed === null && (open ?? underWay) !== null) {
    const message = 'another proposal or change is not complete; see `stele member list`'
    throw new SteleError({ code: 'PREFLIGHT_UNSAFE', message })
  }
  const plan: Plan = {
    place,
    terms: `invite ${place.host}:${place.port}`,
    seats: 1,
    signer: createSigner(sign),
    connect: keepDialing,
    nextNumbers: () => membership().then((now) => ({ member: now.nextMember, node: now.nextNode })),
    async offerFor([card]) {
      const now = await membership()
      mustBePossible(changeOfCard('add', card!, now), now)
      const nodes = now.nodes.map(({ member, node, transportKey, addresses }) => {
        const { name } = now.members.find((each) => each.member === member)!
        return {
          member,
          node,
          name,
          transportKey: fromHex(transportKey),
          addresses: [...addresses],
        }
      })
      return { genesis: desk.client.chain.genesis, roster: { height: now.asOf.height, nodes } }
    },
    async conclude(_offer, [card]) {
      const { nodes, ...keys } = card!
      const change = { kind: 'add', value: { ...keys, node: nodes[0]! } } as const
      const earlier = (await membership()).proposals.find(
        (each) =>
          ['open', 'passed'].includes(each.state) &&
          isDeepStrictEqual(each.change, toJson(membershipChange, change)),
      )
      if (earlier === undefined && !isDeepStrictEqual(await plan.nextNumbers(), numbersOf(card!)))
        throw joinError('JOIN_CONFLICT', 'the membership has changed meanwhile; add --start-over')
      const proposal =
        earlier?.proposal ??
        toHex((await proposeSafely(desk, change, { ...options, days: 7 })).proposal)
      const network = networkFingerprint(desk.client.chain.id)
      const checks = ['--fingerprint', cardFingerprint(card!), '--network', network]
      const own = ownFiles(options.config)
      // A script runs the command of --json as it stands, in each voter's folder.
      const files = options.json === true ? { ...own, keys: ['--dir', '.'] } : own
      const vote = commandText(voteCommand(proposal.slice(0, 12), files, ...checks))
      report(options, 'done', {
        ...numbersOf(card!),
        chain: toHex(desk.client.chain.id),
        proposal,
        vote,
      })
    },
  }
  await new Inviter(plan, progress).run(options)
  await progress.save(FRESH)
  say(
    `The proposal needs ${needed} votes, and you have not voted yet. Each voter checks the fingerprint and the network with the newcomer, then runs the command above with its own folders.`,
  )
}
