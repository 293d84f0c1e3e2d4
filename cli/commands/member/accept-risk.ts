/** `stele member accept-risk`: votes to let a planned change go on without a member's confirmation. */
import type { Command } from 'commander'
import { sendAndWait } from '../../../client/actions/index.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import { HANDED_OVER } from '../../../custodian-api/messages/handover-report.ts'
import { awaitsHandover } from '../../../institution/core/departure-effects.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { checkShares } from '../../../institution/core/share-check.ts'
import { waiverEffects, type ShareSituation } from '../../../institution/core/share-effects.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { riskAcceptanceBytes } from '../../../primitives/calls/planned-change.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { memberText } from '../../support/membership-progress.ts'
import { print, printJson, say } from '../../support/output.ts'
import { memberNumber } from '../../support/names/references.ts'
import { lossOption, refuseLosses, type LossOptions } from './check-change.ts'
import { membershipUsage } from './terms.ts'

interface Options extends LossOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly member: number
}

const HELP = `
Examples:
  stele member accept-risk --member 3 --config city-hospital/custodian.yaml --governance governance.json

It takes as many votes as a change of members. That member's packs may then have no spare holder
until its custodian has dealt them again. \`stele member list\` shows whom the change waits for.`

/** `command` has the options of an institution and of its governance key. */
export function registerAcceptRisk(
  command: Command,
  governanceKey: (options: Options) => Promise<Signer>,
): void {
  lossOption(command)
    .description('vote to let a planned change go on without waiting for one member')
    .requiredOption('--member <member>', 'the name or number of that member', memberNumber)
    .addHelpText('after', HELP)
    .action(async (options: Options) => {
      const key = await governanceKey(options)
      const institution = await openDesk(options)
      await acceptRisk(institution, key, options).finally(() => institution.close())
    })
}

async function acceptRisk(
  { client, member: voter }: Institution,
  key: Signer,
  options: Options,
): Promise<void> {
  const { member, acceptLoss } = options
  await catchUp(client, {})
  const membership = await client.call('cluster_membership', {})
  const { plan, needed } = membership
  if (plan === undefined || plan.stage === 'leaving')
    throw membershipUsage('no planned change is waiting')
  if (member >= membership.nextMember) throw membershipUsage(`no member has number ${member}`)
  mustBeGovernanceKey(key.publicKey, voter, membership)

  const assess = (situation: ShareSituation) => waiverEffects(member, situation)
  const { losses, risks } = await checkShares(client, {
    membership,
    assess,
    acceptLoss,
    shouldSettle: true,
  })
  for (const risk of risks) say(`warning: ${risk}`)
  if (member === plan.member && awaitsHandover(plan))
    say(`warning: unless its gateway has passed on ${HANDED_OVER}, those patients lose the way in`)
  refuseLosses(losses, options)

  const proposal = fromHex(plan.proposal)
  const signature = key.sign(riskAcceptanceBytes(client.chain.id, proposal, member))
  await sendAndWait(client, {
    contract: 'membership',
    call: 'acceptRisk',
    args: { proposal, member, signature },
  })
  await catchUp(client, {})
  const after = (await client.call('cluster_membership', {})).plan
  const decided = after === undefined || after.waived.includes(member)
  if (options.json === true) return printJson({ proposal: plan.proposal, member, decided })
  const votes = after?.riskVotes.find((each) => each.member === member)?.voters.length
  const name = memberText(membership, member)
  print(
    decided
      ? `the change no longer waits for ${name}`
      : `voted; ${votes} of the ${needed} members needed accept the risk of ${name}`,
  )
}
