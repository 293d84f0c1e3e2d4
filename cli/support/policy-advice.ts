/** Tells an operator that the policy in force lacks roles of today's default. */
import { attempt } from '../../client/charts/own-accounts.ts'
import type { Client } from '../../client/create-client.ts'
import { SteleError } from '../../primitives/error.ts'
import { say } from './output.ts'

/** The command has done its work by now, so a failure here is only a note. */
export async function notePolicyUpgrade(client: Client): Promise<void> {
  const { findPolicyUpgrade } = await import('../../institution/core/policy-upgrade.ts')
  const upgrade = await attempt(() => findPolicyUpgrade(client), { attempts: 1 })
  if (upgrade === undefined) return
  if (upgrade instanceof SteleError)
    return say(`note: could not check whether the policy lacks treating roles (${upgrade.code})`)
  const lines = [
    'note: the access policy lacks roles that a new network allows to',
    ...upgrade.gains,
  ]
  say(lines.join('\n  '))
  say('To add them and keep your own rules, each member runs `stele policy upgrade`.')
}
