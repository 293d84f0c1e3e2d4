/** Votes a Cedar policy of 100 rules into force, for the benchmark of decisions under it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkPolicy } from '../cedar/check.ts'
import { proposePolicy, votePolicy } from '../client/actions/policy.ts'
import { chainFromGenesis } from '../client/chain.ts'
import { createClient } from '../client/create-client.ts'
import { http } from '../client/transports/http.ts'
import { readKeys } from '../keystore/keys.ts'
import { ROLES, SPECIALTIES } from '../primitives/calls/attributes.ts'
import { COARSE_CLASSES } from '../primitives/calls/labels.ts'
import { createSigner } from '../primitives/signature.ts'
import type { BenchNetwork } from './network.ts'
import type { Institutions } from './transactions.ts'

export const POLICY_RULES = 100

/** Every fourth rule forbids. Several rules permit a licensed physician to read for treatment. */
function policySource(): string {
  const roles = Object.keys(ROLES)
  const specialties = Object.keys(SPECIALTIES)
  const pick = (words: readonly string[], i: number): string => words[i % words.length]!
  const rule = (i: number): string =>
    i % 4 === 3
      ? `forbid (principal, action, resource)
when { principal.specialty == Specialty::"${pick(specialties, i)}" && resource.level == Level::"V" }
unless { resource.class == Class::"${pick(COARSE_CLASSES, i)}" };`
      : `permit (principal, action, resource)
when { principal.role == Role::"${pick(roles, i)}" && principal.licence == Licence::"active" }
when { context.purpose in Purpose::"TREAT" };`
  return Array.from({ length: POLICY_RULES }, (_, i) => `@id("r${i}")\n${rule(i)}\n`).join('')
}

export async function votePolicyIn(
  network: BenchNetwork,
  { genesis, accounts }: Institutions,
): Promise<void> {
  const source = policySource()
  checkPolicy(source)
  const chain = chainFromGenesis(genesis)
  const clients = accounts.map((account, i) =>
    createClient({ transport: http(network.nodes[i]!.process.rpc), chain, account }),
  )
  const { id: proposal } = await proposePolicy(clients[0]!, {
    source,
    untilMs: Date.now() + 600_000,
  })
  for (const [i, { name }] of genesis.members.entries()) {
    const folder = join(network.directory, name)
    const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
    const { governance } = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
    const governanceKey = createSigner(governance)
    const { state } = await votePolicy(clients[i]!, { proposal, vote: 'yes', governanceKey })
    if (state === 'passed') return
  }
  throw new Error('the policy did not pass')
}
