/** `stele consent lift-limits`: ends the limits that a stopped sharing has kept. */
import type { Command } from 'commander'
import { liftLimits } from '../../../client/actions/directives.ts'
import { invalid } from '../../../client/consent-choices.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { findConsent, forOption, withPatient } from '../../support/consent-accounts.ts'
import type { AccountsOptions } from '../../support/consent-accounts.ts'
import { print, printJson } from '../../support/output.ts'
import { consentId } from '../../support/names/references.ts'

const HELP = `
When a consent with exceptions is revoked, the exceptions still narrow your earlier consents, the
network's default and break-glass until its last day. Ending them can open records. Safe to repeat.

Examples:
  stele consent list --directives --as ana
  stele consent lift-limits HEX --as ana`

export function registerLiftLimits(consent: Command): void {
  const command = forOption(consent.command('lift-limits'))
    .description('end the limits that a revoked consent has kept')
    .argument('<consent>', 'consent id or its prefix, from `stele consent list`', consentId)
  personOptions(command).addHelpText('after', HELP).action(run)
}

function run(id: Uint8Array, options: AccountsOptions, command: Command): Promise<void> {
  return withPatient(options, command, async (patient) => {
    const { at, consent } = await findConsent(patient, id)
    if (consent.status === 'active') throw invalid('consent', 'must be revoked first')
    const signed = { account: at.account, patient: at.patient }
    if (consent.keepsLimits) await liftLimits(patient.person.client, consent.id, signed)
    if (options.json === true) printJson({ consent: consent.id, keepsLimits: false })
    else print(consent.keepsLimits ? 'its limits have ended' : 'it keeps no limits')
  })
}
