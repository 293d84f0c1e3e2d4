/** `stele consent deny`: a standing refusal, which wins over every consent. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { compileDirective } from '../../../client/directives/choices.ts'
import type { ActorChoice } from '../../../client/directives/choices.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import type { Role, Specialty } from '../../../primitives/calls/attributes.ts'
import { ACTIONS } from '../../../primitives/calls/labels.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { collect } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { forOption, scopeWarnings, withPatient } from '../../support/consent-accounts.ts'
import type { Patient } from '../../support/consent-accounts.ts'
import { choicesOf, dataOptions, hasAny, periodOptions } from './consent-options.ts'
import type { RuleOptions } from './consent-options.ts'
import { accountId, memberNumber } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { dryRunOption, saveChanges } from './directive.ts'
import type { SaveOptions } from './directive.ts'
import { allHospitalsOption } from './everywhere.ts'

interface DenyOptions extends SaveOptions, RuleOptions {
  readonly account?: readonly Uint8Array[]
  readonly member?: readonly number[]
  readonly group?: string
  readonly role?: readonly Role[]
  readonly specialty?: readonly Specialty[]
  readonly collection?: boolean
  readonly everything?: boolean
}

const HELP = `
Examples:
  stele consent deny --as ana --account rao                    not this person
  stele consent deny --as ana --topic hiv                      nobody sees HIV data
  stele consent deny --as ana --purpose HRESCH                 no research
  stele consent deny --as ana --collection --topic genetics    do not store genetic data

A refusal covers all your hospitals, unless --relation names one. --member says whose staff to refuse.

All options must hold at once: --topic hiv --type Observation refuses only HIV test results. For
"this or that", run the command twice. A refusal lasts until you revoke it, unless you give an end.
Emergency access overrides it, unless it names the clinician or the purpose BTG.`

const COLLECTION_WARNING =
  'a new limit on collection withdraws the choice that lets break-glass open sensitive current medicines and a pregnancy; to allow that, run `stele emergency allow-current` afterwards'

export function registerDeny(consent: Command): void {
  const command = consent
    .command('deny')
    .description('refuse access or collection, whatever any other consent says, and print the id')
    .option('--account <person...>', 'refuse these people', collect(accountId))
    .option('--member <member...>', 'refuse the staff of these institutions', collect(memberNumber))
    .option('--group <name>', 'with --member: only this group of its staff')
    .addOption(new Option('--role <name...>', 'refuse these roles').choices(Object.keys(ROLES)))
    .addOption(
      new Option('--specialty <name...>', 'refuse these specialties').choices(
        Object.keys(SPECIALTIES),
      ),
    )
  dataOptions(command)
    .addOption(new Option('--purpose <code...>', 'only for these purposes').choices(PURPOSES))
    .addOption(new Option('--action <verb...>', 'only these actions').choices(ACTIONS))
    .addOption(
      new Option(
        '--collection',
        'forbid storing such data from now on, instead of access to it',
      ).conflicts(['action', 'purpose', 'account', 'group', 'role', 'specialty']),
    )
    .option('--everything', 'confirm a refusal that names no person, data, purpose or action')
  periodOptions(command).addOption(allHospitalsOption('at every hospital, which is the default'))
  personOptions(forOption(dryRunOption(command)))
    .addHelpText('after', HELP)
    .action(deny)
}

function actorsOf(options: DenyOptions): ActorChoice[] | undefined {
  const { account = [], member = [], group, role = [], specialty = [] } = options
  if (group !== undefined && member.length === 0) throw usage('--group needs --member')
  const actors = [
    ...account.map((each) => ({ account: each })),
    ...member.map((each) => ({ member: each, ...(group !== undefined && { group }) })),
    ...role.map((each) => ({ role: each })),
    ...specialty.map((each) => ({ specialty: each })),
  ]
  return actors.length > 0 ? actors : undefined
}

async function deny(options: DenyOptions, command: Command): Promise<void> {
  const { from, until, days, ...limits } = { ...choicesOf(options), actors: actorsOf(options) }
  if (hasAny(limits) === (options.everything === true))
    throw usage('name whom or what to refuse, or else give --everything')
  const actions = options.collection === true ? (['collect'] as const) : limits.actions
  const choices = { ...limits, actions, from, until, days, effect: 'deny' } as const
  const refuse = async (patient: Patient): Promise<void> => {
    const nowMs = patient.person.client.nowMs()
    const changes = patient.accounts.map((at) => ({
      at,
      terms: compileDirective(choices, at.tags, nowMs),
    }))
    const warnings = [
      ...(await scopeWarnings(patient, changes[0]!.at, command)),
      ...(actions?.includes('collect') ? [COLLECTION_WARNING] : []),
    ]
    return saveChanges(patient, { changes, warnings }, options)
  }
  await withPatient(options, command, refuse, 'all')
}
