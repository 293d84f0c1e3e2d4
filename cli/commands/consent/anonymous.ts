/** `stele consent anonymous`: lets the holders of a role find and read records without a name. */
import { Option, type Command } from 'commander'
import { compileDirective } from '../../../client/directives/choices.ts'
import { ROLES, type Role } from '../../../primitives/calls/attributes.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { forOption, withPatient } from '../../support/consent-accounts.ts'
import { choicesOf, dataOptions, periodOptions } from './consent-options.ts'
import type { RuleOptions } from './consent-options.ts'
import { usage } from '../../support/usage.ts'
import { dryRunOption, saveChanges, type SaveOptions } from './directive.ts'

interface Options extends SaveOptions, RuleOptions {
  readonly role: readonly Role[]
}

const HELP = `
Examples:
  stele consent anonymous --as ana --role researcher --purpose HRESCH --type Observation --days 90

Your audit trail then shows "an anonymous researcher" and their institution. No other consent opens
your records to an anonymous request. While you refuse any one person, nobody can ask anonymously,
because it could be that person. \`stele consent revoke\` ends it.`

export function registerAnonymous(consent: Command): void {
  const command = consent
    .command('anonymous')
    .description('let anyone with a role find and read your records without saying who they are')
    .addOption(
      new Option('--role <name...>', 'whom you allow')
        .choices(Object.keys(ROLES))
        .makeOptionMandatory(),
    )
    .addOption(
      new Option('--purpose <code...>', 'for what').choices(PURPOSES).makeOptionMandatory(),
    )
    .addOption(
      new Option('--action <verb...>', 'query only finds records; read opens them')
        .choices(['query', 'read'])
        .default(['query', 'read']),
    )
  personOptions(forOption(dryRunOption(periodOptions(dataOptions(command)))))
    .addHelpText('after', HELP)
    .action(allow)
}

async function allow(options: Options, command: Command): Promise<void> {
  if ((options.days ?? options.until) === undefined) throw usage('give --days or --until')
  const actors = options.role.map((role) => ({ role, anonymous: true }))
  const choices = { ...choicesOf(options), actors, effect: 'permit' } as const
  await withPatient(options, command, (patient) => {
    const nowMs = patient.person.client.nowMs()
    const changes = patient.accounts.map((at) => ({
      at,
      terms: compileDirective(choices, at.tags, nowMs),
    }))
    return saveChanges(patient, { changes }, options)
  })
}
