/** The commands with which a patient limits or widens break-glass. */
import type { Command } from 'commander'
import { setEmergencyChoices } from '../../../client/actions/emergency/emergency-choices.ts'
import type { EmergencyChoices } from '../../../client/actions/emergency/emergency-choices.ts'
import { openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { atEach, choicesText, patientAccounts } from './emergency-accounts.ts'
import type { WhoseOptions } from './emergency-accounts.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { isRelationGiven, openWholeWallet } from '../../support/patient-accounts.ts'
import { forOption } from '../../support/names/wards.ts'

interface ChoiceOptions extends WhoseOptions {
  readonly veryRestricted?: boolean
}

type Change = Partial<EmergencyChoices>

export function registerEmergencyChoices(emergency: Command): void {
  const add = (name: string, what: string, change: (options: ChoiceOptions) => Change): Command =>
    personOptions(emergency.command(name).description(what))
      .addOption(forOption())
      .addHelpText(
        'after',
        `
It applies to all accounts of the wallet, or to the one in --relation. Repeat it after you enrol at
another hospital. \`stele emergency status\` shows the present choice.

Example:
  stele emergency ${name} --as ana`,
      )
      .action((options: ChoiceOptions, command: Command) => run(change(options), options, command))
  add('opt-out', 'refuse break-glass, even when your life is in danger', () => ({ optedOut: true }))
  add('opt-in', 'allow break-glass again (the default)', () => ({ optedOut: false }))
  add(
    'allow-restricted',
    'let break-glass open restricted data, such as psychiatry',
    (options) => ({
      level: options.veryRestricted === true ? 'V' : 'R',
    }),
  ).option('--very-restricted', 'also open level V')
  add('deny-restricted', 'keep all restricted data closed in emergencies, even allergies', () => ({
    level: 'N',
  }))
  add(
    'allow-restricted-allergies',
    'undo deny-restricted, so that allergies at level R open again (the default)',
    () => ({ allergiesRefused: false }),
  )
  add(
    'allow-current',
    'let break-glass open sensitive allergies, current medicines and a current pregnancy',
    () => ({ allergiesRefused: false, currentAllowed: true }),
  )
  add('deny-current', 'keep sensitive medicines and a pregnancy closed in emergencies', () => ({
    currentAllowed: false,
  }))
}

async function run(change: Change, options: ChoiceOptions, command: Command): Promise<void> {
  const isOne = isRelationGiven(command)
  const person = await (isOne ? openPerson : openWholeWallet)(options)
  const { client } = person
  try {
    const accounts = await patientAccounts(person, options, isOne)
    const choices = await atEach(client, accounts, (signed) =>
      setEmergencyChoices(client, change, signed),
    )
    if (options.json === true) printJson(choices)
    else for (const each of choices) print(choicesText(each))
    if (change.optedOut === true)
      say('Without a consent, clinicians now cannot see allergies or medication in an emergency.')
    if (change.level === 'R' || change.level === 'V')
      say(
        'In an emergency, this also overrides refusals that do not name emergencies or the clinician.',
      )
    if (change.currentAllowed === false && choices.some(({ level }) => level !== 'N')) {
      say('incomplete: allow-restricted still opens them; run `stele emergency deny-restricted`')
      process.exitCode = EXIT.incomplete
    }
    if (change.optedOut === false && choices.some(({ optedOut }) => optedOut)) {
      say('incomplete: another consent still refuses break-glass; amend or revoke it')
      process.exitCode = EXIT.incomplete
    }
  } finally {
    await client.transport.close()
  }
}
