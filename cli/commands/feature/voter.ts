/** The options of a command with which a member votes, and the keys that they open. */
import type { Command } from 'commander'
import type { Institution } from '../../../institution/core/institution.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { offlineOption } from '../../support/options/key-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { governanceSigner } from '../member/member.ts'

export interface VoterOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly governance: string
  readonly governancePassphraseFile?: string
}

export const voterOptions = (command: Command): Command =>
  offlineOption(institutionOptions(command))
    .requiredOption('--governance <file>', "this member's governance key file")
    .option(
      '--governance-passphrase-file <file>',
      "file containing the governance key's passphrase (default: the institution's passphrase)",
    )

export async function withVoter<T>(
  options: VoterOptions,
  work: (institution: Institution, governanceKey: Signer) => Promise<T>,
): Promise<T> {
  const institution = await openDesk(options)
  try {
    const key = await governanceSigner(options)
    const membership = await institution.client.call('cluster_membership', {})
    mustBeGovernanceKey(key.publicKey, institution.member, membership)
    return await work(institution, key)
  } finally {
    await institution.close()
  }
}
