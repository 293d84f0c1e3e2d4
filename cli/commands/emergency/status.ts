/** `stele emergency status`: open emergencies with the time left, and a patient's choices. */
import type { Command } from 'commander'
import { getEmergencyChoices } from '../../../client/actions/emergency/emergency-choices.ts'
import { listEmergencies } from '../../../client/actions/emergency/emergency-reviews.ts'
import type { ListedEmergency } from '../../../client/actions/emergency/emergency-reviews.ts'
import { provenAccount } from '../../../client/charts/sources.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { timeText } from '../../support/text/audit-text.ts'
import { openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { Person } from '../../support/command-options.ts'
import { atEach, choicesText, patientAccounts } from './emergency-accounts.ts'
import type { WhoseOptions } from './emergency-accounts.ts'
import { short, spanText } from './emergency-text.ts'
import { noticeWarnings } from '../../support/text/notice-text.ts'
import { EXIT, print, printJson, say, table } from '../../support/output.ts'
import { isRelationGiven, openWholeWallet } from '../../support/patient-accounts.ts'
import { forOption } from '../../support/names/wards.ts'

const HELP = `
Lists the emergencies that concern you and are open or wait for a review.

Examples:
  stele emergency status --as rao
  stele emergency status --as ana`

export function registerEmergencyStatus(emergency: Command): void {
  personOptions(emergency.command('status'))
    .description("show open emergencies with the time left, and a patient's choices")
    .addOption(forOption('show this for a person whom you represent'))
    .addHelpText('after', HELP)
    .action(run)
}

async function hasPatientAccount(
  { client, wallet, relation }: Person,
  isOne: boolean,
): Promise<boolean> {
  for (const { index, account: id, acting } of wallet.relations) {
    if (id === undefined || acting || (isOne && index !== relation)) continue
    const { kind } = await provenAccount(client, id, { account: wallet.account(index) })
    if (kind === 'patient') return true
  }
  return false
}

function row(emergency: ListedEmergency, nowMs: number): string[] {
  const { id, subject, clinician, full, untilMs, reviewDueMs, reviews } = emergency
  const due = `${nowMs < reviewDueMs ? 'due by' : 'overdue since'} ${timeText(reviewDueMs)}`
  return [
    ...[id, subject, clinician].map(short),
    full ? 'whole chart' : 'summary',
    nowMs < untilMs ? spanText(untilMs - nowMs) : 'ended',
    reviews.map(({ outcome }) => outcome).join(', ') || due,
  ]
}

async function run(options: WhoseOptions, command: Command): Promise<void> {
  const isOne = isRelationGiven(command)
  const person = await (isOne ? openPerson : openWholeWallet)(options)
  const { client, wallet } = person
  try {
    const list = await listEmergencies(client, isOne ? {} : { wallet })
    const isPatient = options.for !== undefined || (await hasPatientAccount(person, isOne))
    const accounts = isPatient ? await patientAccounts(person, options, isOne) : []
    const choices = isPatient
      ? await atEach(client, accounts, (signed) => getEmergencyChoices(client, signed))
      : []
    const isAsked = ({ subject }: ListedEmergency): boolean =>
      options.for === undefined || accounts.some(({ patient }) => equalBytes(patient, subject))
    const nowMs = client.nowMs()
    const emergencies = list.emergencies
      .filter(isAsked)
      .filter(({ untilMs, reviews }) => nowMs < untilMs || reviews.length === 0)
      .map((each) => ({ ...each, leftMs: Math.max(0, each.untilMs - nowMs) }))
    for (const line of noticeWarnings(list)) say(line)
    if (list.unread.length > 0) process.exitCode = EXIT.incomplete
    if (options.json === true) return printJson({ choices, emergencies })
    for (const each of choices) print(choicesText(each))
    if (emergencies.length === 0) return print('no emergency is open or waits for a review')
    const heading = ['EMERGENCY', 'PATIENT', 'CLINICIAN', 'ACCESS', 'TIME LEFT', 'REVIEW']
    print(table([heading, ...emergencies.map((each) => row(each, nowMs))]))
  } finally {
    await client.transport.close()
  }
}
