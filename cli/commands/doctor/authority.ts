/** Says which rules wait for the vote on protocol 3, and afterwards which approvals are missing. */
import { AUTHORITY_PROTOCOL, CHARTS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { RpcClusterStatus } from '../../../primitives/rpc-types.ts'
import type { Answer } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'

/** What protocol 2 allows, and no node can refuse by itself. */
const UNTIL_THE_VOTE: readonly string[] = [
  'the operator key alone can add a read-back account, which reads every chart',
  'the operator key alone can erase every chart at once',
  "a representative or guardian whom a wallet's thief appointed outlasts the recovery",
  "a suspended guardian's approval counts, and a guardian whom a refusal names can take the account",
  "an unjustified break-glass does not end the clinician's other emergencies",
  "a refusal that names one of a person's two accounts does not cover the other",
  'a privacy officer whose role is withdrawn stays an auditor',
  'a record of a full chart cannot be given a higher level',
  'an erasure that repeats an id slows its chart, and many rules can make a large chart unreadable',
  'a large chart under many consent rules can cost too much to be read',
  "a fee confirmer's coins do not count against its monthly cap",
]

const APPROVE = 'Run `stele identity read-back approve` or `withdraw` with --account.'
const FINDINGS: Readonly<Record<string, readonly [text: string, next: string]>> = {
  'carried-over': [
    'reads every chart without an approval',
    'Run `stele member upgrade` to confirm it or stop it.',
  ],
  'keys-changed': ['has a key that is not approved, and is refused', APPROVE],
}

export function checkAuthority(answer: Answer<RpcClusterStatus>): Finding[] {
  if ('reason' in answer) return []
  const { protocol = 1, unapprovedReadBack = [] } = answer.value
  // Protocol 1 has none of the features that these rules are about.
  if (protocol < CHARTS_PROTOCOL) return []
  if (protocol < AUTHORITY_PROTOCOL) {
    const next = 'This ends when the members have run `stele member upgrade`.'
    const { warn } = findingsOf('authority')
    return UNTIL_THE_VOTE.map((rule) => warn(`until protocol ${AUTHORITY_PROTOCOL}, ${rule}`, next))
  }
  const found = findingsOf('read-back')
  if (unapprovedReadBack.length === 0) return [found.ok('no read-back account lacks an approval')]
  return unapprovedReadBack.map(({ account, standing }) => {
    const [text, next] = FINDINGS[standing] ?? ['is not approved, and is refused', APPROVE]
    return found.warn(`read-back account ${account} ${text}`, next)
  })
}
