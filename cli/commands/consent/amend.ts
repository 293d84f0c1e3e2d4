/** `stele consent amend`: changes a grant or a directive, by options or from a FHIR Consent. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { amendTerms } from '../../../client/directives/amend.ts'
import { matchTarget } from '../../../client/directives/targets.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { RULE_ACTIONS } from '../../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { personOptions } from '../../support/options/network-options.ts'
import {
  findConsent,
  forOption,
  scopeWarnings,
  withPatient,
} from '../../support/consent-accounts.ts'
import type { Patient } from '../../support/consent-accounts.ts'
import { usage } from '../../support/usage.ts'
import { compileFile, fileOptions, readConsentFile } from './consent-file.ts'
import type { FileOptions } from './consent-file.ts'
import { choicesOf, dataOptions, exceptionOptions, hasAny } from './consent-options.ts'
import { periodOptions } from './consent-options.ts'
import type { RuleOptions } from './consent-options.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import { consentId } from '../../support/names/references.ts'
import { dryRunOption, saveChanges } from './directive.ts'
import type { Change, SaveOptions } from './directive.ts'
import { allHospitalsOption } from './everywhere.ts'

interface AmendOptions extends SaveOptions, RuleOptions, FileOptions {
  readonly file?: string
  readonly clearExceptions?: boolean
}

const HELP = `
Examples:
  stele consent amend HEX --as ana --until 2027-06-30
  stele consent amend HEX --as ana --except-topic psychiatry
  stele consent amend HEX --as ana --file consent.json --dry-run

Each option replaces that part of the consent, and the rest stays. Exceptions are added to those it
has. A file replaces everything. A grant that gains exceptions becomes a directive with a new id.

The same consent at your other hospitals changes too, unless --relation names one. If the grantee has
only a different consent there, the command names it, leaves it and exits with 5.`

export function registerAmend(consent: Command): void {
  const command = consent
    .command('amend')
    .description('change a grant or a directive, say what it now means, and print its id')
    .argument('<consent>', 'consent id or its prefix, from `stele consent list`', consentId)
  dataOptions(command)
    .addOption(new Option('--purpose <code...>', 'the purposes').choices(PURPOSES))
    .addOption(new Option('--action <verb...>', 'the actions').choices(RULE_ACTIONS))
    .addOption(
      new Option('--confidentiality-max <level>', 'the highest level').choices(CONFIDENTIALITIES),
    )
  exceptionOptions(periodOptions(command))
    .option('--clear-exceptions', 'remove the exceptions that it has so far')
    .option('--file <file>', 'a FHIR R4 Consent that replaces it, instead of the options above')
  fileOptions(command).addOption(allHospitalsOption('at every hospital, which is the default'))
  personOptions(forOption(dryRunOption(command)))
    .addHelpText('after', HELP)
    .action(amend)
}

async function amend(id: Uint8Array, options: AmendOptions, command: Command): Promise<void> {
  const amendment = { ...choicesOf(options), clearExceptions: options.clearExceptions }
  if (hasAny(amendment) === (options.file !== undefined))
    throw usage('give either the options to change, or --file')
  if (options.file === undefined && (options.actor ?? options.samePerson) !== undefined)
    throw usage('--actor and --same-person need --file')
  const file = options.file === undefined ? undefined : await readConsentFile(options.file)
  const change = async (patient: Patient): Promise<void> => {
    const { targets, unamended, warnings } = await targetsOf(patient, id, command)
    if (file === undefined) {
      const nowMs = patient.person.client.nowMs()
      const changes = targets.map((each) => ({
        ...each,
        terms: amendTerms(each.terms, amendment, each.at.tags, nowMs),
      }))
      return saveChanges(patient, { changes, warnings, unamended }, options)
    }
    const accounts = targets.map(({ at }) => at)
    const read = await compileFile(patient, accounts, file, options)
    const changes = targets.map((each, i) => ({ ...each, terms: read.compiled[i]!.terms }))
    warnings.push(...read.warnings)
    return saveChanges(patient, { changes, warnings, unamended }, options)
  }
  await withPatient(options, command, change, 'all')
}

/** The counterparts at the chosen accounts, and last the consent itself, each with its present terms. */
async function targetsOf(
  patient: Patient,
  id: Uint8Array,
  command: Command,
): Promise<{ targets: Change[]; unamended: Uint8Array[]; warnings: string[] }> {
  const { client } = patient.person
  const { at, consent, all } = await findConsent(patient, id)
  if (consent.status === 'revoked') throw usage('the consent was revoked; give a new one')
  if (!all.includes(at)) {
    const name = await hospitalName(client, at.member)
    throw usage(`the consent belongs to the account at ${name}, which is erased or was not chosen`)
  }
  const matches = matchTarget(all, { consent: id }, client.nowMs())!
  const ofGrantee = matchTarget(all, { granteeOf: id }, client.nowMs())!
  const warnings = await scopeWarnings(patient, at, command)
  const targets: Change[] = []
  const unamended: Uint8Array[] = []
  for (const [i, other] of all.entries()) {
    if (other === at) continue
    targets.push(...matches[i]!.map((each) => ({ at: other, terms: each.terms, replaces: each })))
    if (matches[i]!.length > 0) continue
    const name = await hospitalName(client, other.member)
    const different = ofGrantee[i]!.map((each) => each.id)
    unamended.push(...different)
    warnings.push(
      different.length === 0
        ? `the account at ${name} has no consent with the same terms, so nothing changes there`
        : `at ${name} the same grantee keeps other terms, under ${different.map(toHex).join(' and ')}; amend or revoke that separately`,
    )
  }
  targets.push({ at, terms: consent.terms, replaces: consent })
  return { targets, unamended, warnings }
}
