/** `stele patient find`: a patient's accounts at all hospitals, by identifier. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { findPatient } from '../../../client/actions/find-patient.ts'
import type { FoundPatient } from '../../../client/actions/find-patient.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES, purposeCovers } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { SEARCH_BUDGETS } from '../../../primitives/calls/search.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { parseTerm } from '../../../privacy/search/terms.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import type { DetailsOptions } from '../../support/audit-details-file.ts'
import { counted } from '../../support/chart-text.ts'
import { collect, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { EXIT, plain, print, printJson, say, suggest, table } from '../../support/output.ts'
import { memberNumber } from '../../support/references.ts'

interface FindOptions extends PersonOptions, DetailsOptions {
  readonly emergency?: boolean
  readonly purpose?: Purpose
  readonly hospital?: readonly number[]
}

const FEW_LEFT = 10

const HELP = `
Examples:
  stele patient find 'http://hl7.org/fhir/sid/us-ssn|999-12-3456' --as rao --reason referral
  stele patient find 'https://hospital.example/mrn|4711' --as rao --emergency --reason unconscious

Without --emergency it finds only accounts that have a consent for you. No node learns the identifier.
The lookup appears in the audit trail of each account found. You have ${SEARCH_BUDGETS.patient.account} lookups a day, and ${SEARCH_BUDGETS.emergency.account} more
for emergencies. If a hospital could not be searched, the exit code is 5.`

export function registerFind(patient: Command): void {
  const treatment = PURPOSES.filter((purpose) => purposeCovers('TREAT', purpose))
  detailsOptions(personOptions(patient.command('find')))
    .description("find a patient's accounts at all hospitals by a national or hospital identifier")
    .argument('<system|value>', 'the identifier, in quotes')
    .option('--emergency', 'find the patient without a consent, for break-glass')
    .addOption(
      new Option('--purpose <code>', 'an HL7 purpose-of-use code (default: TREAT)')
        .choices(treatment)
        .conflicts('emergency'),
    )
    .option('--hospital <member>', 'only this hospital, repeatable', collect(memberNumber))
    .addHelpText('after', HELP)
    .action(run)
}

async function run(identifier: string, options: FindOptions): Promise<void> {
  const { emergency = false, purpose, hospital: hospitals } = options
  parseTerm('identifier', identifier)
  const details = detailsOf(options)
  const { client } = await openPerson(options)
  const input = { identifier, emergency, purpose, hospitals, details, survivors: !emergency }
  const found = await findPatient(client, input)
    .catch((error: unknown) => {
      throw errorCode(error) === 'CLIENT_SEARCH_BUDGET_SPENT' ? spent(emergency, error) : error
    })
    .finally(() => client.transport.close())
  if (options.json === true) printJson(found)
  else if (found.accounts.length === 0)
    print('no patient found: nobody has this identifier, or you may not find them')
  else {
    const rows = found.accounts.map(({ subject, source }) => [toHex(subject), source.name])
    print(table([['ACCOUNT', 'HOSPITAL'], ...rows]))
    const ids = rows.map(([id]) => id)
    const next = emergency ? `emergency open ${ids.join(' ')}` : `chart --subject ${ids[0]}`
    suggest(`stele ${next} --reason TEXT`)
  }
  findWarnings(found).forEach((line) => say(line))
  if (!found.complete) process.exitCode = EXIT.incomplete
}

function spent(emergency: boolean, cause: unknown): SteleError {
  const { account, member } = SEARCH_BUDGETS[emergency ? 'emergency' : 'patient']
  const kind = emergency ? 'emergency lookups' : 'lookups'
  const message = `nothing was looked up: you have used today's ${account} ${kind}, or your institution its ${member}. A known account id still works`
  return new SteleError({ code: 'CLIENT_SEARCH_BUDGET_SPENT', message, cause })
}

export function findWarnings({
  accounts,
  failed,
  unindexed,
  faults,
  remaining,
}: FoundPatient): string[] {
  return [
    ...failed.map(({ name, code }) => `incomplete: ${plain(name)} could not be searched (${code})`),
    ...unindexed.map(({ name }) => `note: ${plain(name)} has no search index`),
    ...faults.map(({ node, code }) => `warning: node ${node} gave a wrong answer (${code})`),
    ...(accounts.length > 1
      ? [
          `warning: ${accounts.length} accounts have this identifier, and may belong to different people; check each name and birth date`,
        ]
      : []),
    ...(remaining !== null && remaining < FEW_LEFT
      ? [`note: ${counted(remaining, 'lookup')} left today`]
      : []),
  ]
}
