/** Signs the request of a restore without a backup, and tells the operator what the voters must do. */
import { recoveryKeys } from '../../../custodian/backup/recovery.ts'
import { rebuildBytes, type RebuildRequest } from '../../../primitives/calls/rebuild.ts'
import { recoveryApproval } from '../../../primitives/calls/recovery-approval.ts'
import type { GenesisMember } from '../../../primitives/genesis.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { print, printJson } from '../../support/output.ts'
import { ownFiles } from '../../support/own-files.ts'
import { rebuildFingerprint, requestText } from '../../support/rebuild-request.ts'
import { commandText } from '../../support/text/command-text.ts'
import type { Session } from './restore-session.ts'

const REQUEST_MS = 7 * DAY_MS

/** The printed command lacks the fingerprint, so that a voter must hear it from the hospital. */
export const FINGERPRINT_FLAGS = ['--fingerprint', 'FINGERPRINT'] as const

export const fingerprintAdvice = (fingerprint: string): string =>
  `Each must then call you, and put in place of FINGERPRINT what you read out: ${fingerprint}\nDo not send that with the command. The call is how they know that it is you, and their votes release all your keys.`

/** The member's own ballot asks the others to end the delay. They decide whether they do. */
export function askForRebuild(
  { desk, governance, options, configPath }: Session,
  card: GenesisMember,
  membership: RpcMembership,
): void {
  const chain = desk.client.chain.id
  const { member, operatorKey, operatorSealKey } = card
  const { node: old, keyRecovery } = membership.members.find((each) => each.member === member)!
  const { publicKey } = recoveryKeys(governance, chain, keyRecovery!)
  const request: RebuildRequest = {
    replacement: { member, old: old!, node: card.nodes[0]! },
    operator: { operatorKey, operatorSealKey },
    text: recoveryApproval(chain, member, keyRecovery!, publicKey),
    until: BigInt(desk.client.nowMs() + REQUEST_MS),
  }
  const signature = createSigner(governance).sign(rebuildBytes(chain, request))
  const change = { kind: 'replace', value: request.replacement } as const
  const fingerprint = rebuildFingerprint(change, request.operator)
  const command = [
    ...['member', 'rebuild', requestText({ request, signature })],
    ...[...FINGERPRINT_FLAGS, '--end-delay', ...ownFiles(configPath).keys],
  ]
  if (options.json === true) return printJson({ event: 'requested', fingerprint, command })
  const others = membership.members.filter((each) => each.active && each.member !== member)
  const names = others.map(({ name }) => name).join(', ')
  print(
    `\nSend this command to the operators of ${names}. It holds no secret, and ${membership.needed - 1} of them must run it with their own files:\n\n      ${commandText(command)}\n\n${fingerprintAdvice(fingerprint)}\n`,
  )
}
