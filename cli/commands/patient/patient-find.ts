/** `stele patient find`: a patient's accounts at all hospitals, by identifier or by name. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { findPatient } from '../../../client/actions/find-patient.ts'
import type { FindPatientInput, FoundPatient } from '../../../client/actions/find-patient.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES, purposeCovers } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { LOOKUP_BUDGETS, SEARCH_BUDGETS } from '../../../primitives/calls/search.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { searchError } from '../../../privacy/search/errors.ts'
import { parseTerm } from '../../../privacy/search/terms.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import type { DetailsOptions } from '../../support/audit-details-file.ts'
import { counted } from '../../support/text/chart-text.ts'
import { collect, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { EXIT, plain, print, printJson, say, suggest, table } from '../../support/output.ts'
import { memberNumber } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'

interface FindOptions extends PersonOptions, DetailsOptions {
  readonly emergency?: boolean
  readonly purpose?: Purpose
  readonly born?: string
  readonly hospital?: readonly number[]
}

const FEW_LEFT = 10

const HELP = `
Examples:
  stele patient find 'http://hl7.org/fhir/sid/us-ssn|999-12-3456' --as rao --reason referral
  stele patient find MRN-1001 --hospital city-hospital --as rao --emergency --reason unconscious
  stele patient find 'Ana Silva' --born 1984-06-02 --as rao --emergency --reason unconscious

Without --emergency it finds only accounts that have a consent for you. No node learns the identifier.
The lookup appears in the audit trail of each account found. You have ${LOOKUP_BUDGETS.person.account} lookups a day, and ${SEARCH_BUDGETS.emergency.account} more
for emergencies. If a hospital could not be searched, the exit code is 5.`

export function registerFind(patient: Command): void {
  const treatment = PURPOSES.filter((purpose) => purposeCovers('TREAT', purpose))
  detailsOptions(personOptions(patient.command('find')))
    .description(
      "find a patient's accounts at all hospitals by a number or, in an emergency, by name",
    )
    .argument('<system|value>', "the identifier in quotes, one --hospital's own number, or a name")
    .option(
      '--born <date>',
      'the birth date that goes with a name, as YYYY-MM-DD; needs --emergency',
    )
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

function soughtOf(
  text: string,
  { born, emergency, hospital }: FindOptions,
): Pick<FindPatientInput, 'identifier' | 'person'> {
  if (born !== undefined) {
    if (emergency !== true) throw usage('only --emergency finds a patient by name')
    return { person: { name: text, birthDate: born } }
  }
  if (text.includes('|')) parseTerm('identifier', text)
  else if (hospital?.length !== 1) {
    const message = 'give system|value, a number with its one --hospital, or a name with --born'
    throw searchError('SEARCH_TERM_INVALID', message)
  }
  return { identifier: text }
}

async function run(text: string, options: FindOptions): Promise<void> {
  const { emergency = false, purpose, hospital: hospitals } = options
  const sought = soughtOf(text, options)
  const details = detailsOf(options)
  const { client } = await openPerson(options)
  const input = { ...sought, emergency, purpose, hospitals, details, survivors: !emergency }
  const found = await findPatient(client, input)
    .catch((error: unknown) => {
      throw errorCode(error) === 'CLIENT_SEARCH_BUDGET_SPENT' ? spent(emergency, error) : error
    })
    .finally(() => client.transport.close())
  if (options.json === true) printJson(found)
  else if (found.accounts.length === 0)
    print(
      `no patient found: nobody has this ${sought.person ? 'name and birth date' : 'identifier'}, or you may not find them`,
    )
  else {
    const rows = found.accounts.map(({ subject, source }) => [toHex(subject), source.name])
    print(table([['ACCOUNT', 'HOSPITAL'], ...rows]))
    const ids = rows.map(([id]) => id)
    // Opened together, the charts of namesakes would look like one person's.
    const charts = sought.identifier?.includes('|') ? [ids.join(' ')] : ids
    const steps = emergency
      ? charts.map((chart) => `emergency open ${chart}`)
      : [`chart --subject ${ids[0]}`]
    for (const next of steps) suggest(`stele ${next} --reason TEXT`)
  }
  findWarnings(found, sought.person !== undefined).forEach((line) => say(line))
  if (!found.complete) process.exitCode = EXIT.incomplete
}

function spent(emergency: boolean, cause: unknown): SteleError {
  const { account } = emergency ? SEARCH_BUDGETS.emergency : LOOKUP_BUDGETS.person
  const kind = emergency ? 'emergency lookups' : 'lookups'
  const stillWorks = emergency ? 'A known account id' : 'A known account id, or --emergency,'
  const message = `nothing was looked up: you have used today's ${account} ${kind}, or your institution has used all of its own. They renew at midnight UTC. ${stillWorks} still works`
  return new SteleError({ code: 'CLIENT_SEARCH_BUDGET_SPENT', message, cause })
}

export function findWarnings(
  { accounts, failed, unindexed, faults, remaining }: FoundPatient,
  isByName = false,
): string[] {
  const doubt = isByName
    ? 'name and birth date, and may belong to namesakes; open each alone, and check its details'
    : 'identifier, and may belong to different people; check each name and birth date'
  return [
    ...failed.map(({ name, code }) => `incomplete: ${plain(name)} could not be searched (${code})`),
    ...unindexed.map(({ name }) => `note: ${plain(name)} has no search index`),
    ...faults.map(({ node, code }) => `warning: node ${node} gave a wrong answer (${code})`),
    ...(accounts.length > 1 ? [`warning: ${accounts.length} accounts have this ${doubt}`] : []),
    ...(remaining !== null && remaining < FEW_LEFT
      ? [`note: ${counted(remaining, 'lookup')} left today`]
      : []),
  ]
}
