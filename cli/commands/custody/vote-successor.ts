/** `stele custody vote-successor`: names a removed member's successor, and that successor's key. */
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { successionKeys } from '../../../contracts/charts/tables.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { successionBytes } from '../../../primitives/calls/charts/charts.ts'
import { successionKeyBytes } from '../../../primitives/calls/planned-change.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { PLANS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcCustodyStatus, RpcMembership } from '../../../primitives/rpc-types.ts'
import { createSigner, type Signer } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { commandText } from '../../support/text/command-text.ts'
import { nextText, successionStep } from '../../support/membership-progress.ts'
import { print, printJson, say } from '../../support/output.ts'
import { configOptions, ownFiles } from '../../support/own-files.ts'
import { readGovernance, type GovernanceOptions } from './custody-recover.ts'

interface Options extends GovernanceOptions {
  readonly offline?: string
  readonly departed: number
  readonly successor: number
}

function findMistake(
  { departed, successor, config, governance, offline }: Options,
  { members }: RpcCustodyStatus,
  membership: RpcMembership,
): string | undefined {
  const leaver = members.find(({ member }) => member === departed)
  if (leaver === undefined) return `no member has number ${departed}`
  if (
    successor === departed ||
    !members.some(({ member, present }) => member === successor && present)
  )
    return '--successor must name a present member that stays'
  const planned = membership.plan?.member === departed ? membership.plan.successor : null
  const named = leaver.successor ?? planned
  if (named !== null)
    return named === successor ? undefined : `member ${named} is already the successor`
  if (!leaver.present) return undefined
  const remove = commandText([
    ...['member', 'remove', '--member', String(departed), '--successor', String(successor)],
    ...configOptions(config),
    ...(offline === undefined ? ['--governance', governance] : ['--offline', offline]),
  ])
  const first = runsProtocol(membership, PLANS_PROTOCOL)
    ? ''
    : 'First switch to protocol 5 with `stele member upgrade`. '
  return `member ${departed} has not left yet\n${first}One vote removes it and names its successor, in the safe order:\n  ${remove}`
}

/** Puts the custodian's recovery key on the ledger. A vote counts without it, so a stopped custodian only warns. */
async function nameKey(
  { client, custodian, member }: Institution,
  governance: Signer,
  departed: number,
): Promise<void> {
  const key = await custodian.successionKey({ departed }).catch((error: unknown) => {
    if (errorCode(error) !== 'CUSTODIAN_UNREACHABLE') throw error
    say(
      'warning: your custodian does not answer, so no recovery key was named; start it, and run this again',
    )
  })
  if (key === undefined) return
  const named = await remoteState(client, 'linearizable').read((reader) =>
    reader.get(successionKeys, departed, member),
  )
  if (named !== undefined && equalBytes(named.key, key)) return
  const statement = { departed, number: (named?.number ?? 0) + 1, key }
  const signature = governance.sign(successionKeyBytes(client.chain.id, statement))
  await sendAndWait(client, {
    contract: 'charts',
    call: 'nameSuccessionKey',
    args: { ...statement, signature },
  })
  say(`named the key with which your custodian recovers the charts of member ${departed}`)
}

async function vote(institution: Institution, options: Options): Promise<void> {
  const { client, member } = institution
  const { departed, successor } = options
  const readCustody = (): Promise<RpcCustodyStatus> =>
    client.callSigned('custody_status', { consistency: 'linearizable' })
  const governance = createSigner(await readGovernance(options, institution))
  const before = await readCustody()
  const membership = await client.call('cluster_membership', {})
  const message = findMistake(options, before, membership)
  if (message !== undefined)
    throw new SteleError({ code: 'USAGE_MEMBERSHIP', message, details: { departed, successor } })

  const leaver = before.members[departed - 1]!
  const hasPlans = runsProtocol(membership, PLANS_PROTOCOL)
  const isOpen =
    leaver.successor === null || membership.successions?.some((each) => each.departed === departed)
  if (hasPlans && isOpen && member === successor) await nameKey(institution, governance, departed)
  if (!leaver.present && leaver.successor === null) {
    const signature = governance.sign(successionBytes(client.chain.id, departed, successor))
    await sendAndWait(client, {
      contract: 'charts',
      call: 'voteSuccessor',
      args: { departed, successor, signature },
    })
  }

  const { members, successions = [] } = await readCustody()
  const decided = leaver.present || members[departed - 1]!.successor === successor
  const next = decided
    ? successions
        .filter((each) => each.departed === departed)
        .map((each) => successionStep(each, ownFiles(options.config)))
    : []
  if (options.json === true) return printJson({ departed, successor, decided, next })
  print(
    decided ? `member ${successor} succeeds member ${departed}` : 'voted; more votes are needed',
  )
  if (decided && !hasPlans) say(`member ${successor} now runs: stele custody recover`)
  else for (const line of nextText(next)) say(line)
}

export async function voteSuccessor(options: Options): Promise<void> {
  const institution = await openDesk(options)
  await vote(institution, options).finally(() => institution.close())
}
