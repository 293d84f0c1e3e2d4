/** `stele consent import` and `export`: consents as FHIR R4 Consent resources. */
import { writeFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import { consentAsFhir, documentOf } from '../../../client/directives/documents.ts'
import { earlierVersion } from '../../../client/directives/import-checks.ts'
import { meansTheSame } from '../../../client/directives/stored.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Actor } from '../../../primitives/calls/directives/directives.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { findConsent, forOption, withPatient } from '../../support/consent-accounts.ts'
import type { AccountsOptions } from '../../support/consent-accounts.ts'
import { usage } from '../../support/usage.ts'
import { compileFile, fileOptions, readConsentFile } from './consent-file.ts'
import type { CompiledFile, ConsentFile, FileOptions } from './consent-file.ts'
import { namesIn } from './consent-text.ts'
import { print, printJson, say } from '../../support/output.ts'
import { consentId } from '../../support/names/references.ts'
import { dryRunOption, saveChanges } from './directive.ts'
import type { Change, SaveOptions } from './directive.ts'
import { allHospitalsOption } from './everywhere.ts'

interface ImportOptions extends SaveOptions, FileOptions {
  readonly asNew?: boolean
}

const IMPORT_HELP = `
Examples:
  stele consent import consent.json --as ana --dry-run
  stele consent import consent.json --as ana --actor Practitioner/17=rao --actor Organization/3=city-hospital
  stele consent import consent.json --as ana --actor Group/on-call=city-hospital --actor Group/9=role:nurse

An actor needs no --actor if the file gives its account id, a member's name, or as its display a full
name from a staff directory. Importing the same file again changes nothing.`

const EXPORT_HELP = `
Examples:
  stele consent export HEX --as ana --out consent.json

An imported Consent comes back as it was, if this wallet imported it and it has not been amended with
options. Any other consent is rebuilt from the ledger.`

export function registerImport(consent: Command): void {
  const importing = consent
    .command('import')
    .description('sign a FHIR R4 Consent, say what it means, and print the consent id')
    .argument('<file>', 'one Consent as JSON, at most 1 MiB, or - for standard input')
  fileOptions(importing)
    .option('--as-new', 'keep an earlier Consent that has the same id, and add this one')
    .addOption(allHospitalsOption('at every hospital; safe to repeat'))
  personOptions(forOption(dryRunOption(importing)))
    .addHelpText('after', IMPORT_HELP)
    .action(importConsent)
  const exporting = consent
    .command('export')
    .description('write a grant or a directive as a FHIR R4 Consent')
    .argument('<consent>', 'consent id or its prefix, from `stele consent list`', consentId)
    .option('--out <file>', 'write to this new file (default: standard output)')
  personOptions(forOption(exporting)).addHelpText('after', EXPORT_HELP).action(exportConsent)
}

async function importConsent(
  path: string,
  options: ImportOptions,
  command: Command,
): Promise<void> {
  const file = await readConsentFile(path)
  await withPatient(options, command, async (patient) => {
    const { compiled, warnings } = await compileFile(patient, patient.accounts, file, options)
    const nowMs = patient.person.client.nowMs()
    const changes = compiled.map((each) =>
      options.asNew === true ? each : changeOf(each, file, nowMs),
    )
    await saveChanges(patient, { changes, warnings }, options)
  })
}

/** A newer version beside the old one would leave the old one in force. */
function changeOf({ at, known, terms }: CompiledFile, file: ConsentFile, nowMs: number): Change {
  const earlier = earlierVersion(file.document, known)
  if (earlier === undefined) return { at, terms }
  const original = documentOf(earlier, known.tags)
  const isCopy = original === undefined || isDeepStrictEqual(JSON.parse(original), file.document)
  if (isCopy && meansTheSame(earlier.terms, terms, nowMs))
    return { at, terms: earlier.terms, replaces: earlier }
  throw usage(
    `another version of this Consent is stored; replace it with \`stele consent amend ${toHex(earlier.id)} --file FILE\`, or keep both with --as-new`,
  )
}

async function exportConsent(
  id: Uint8Array,
  options: AccountsOptions & { readonly out?: string },
  command: Command,
): Promise<void> {
  const { out, json } = options
  if (out !== undefined) mustBeWritable(out)
  await withPatient(options, command, async (patient) => {
    const { at, consent } = await findConsent(patient, id)
    const nameOf = await namesIn(patient.person.client, [consent.terms])
    const nameActor = (actor: Actor): { display: string } | undefined => {
      const display = nameOf(actor)
      return display === undefined ? undefined : { display }
    }
    const { text, isOriginal } = consentAsFhir(consent, { ...at, nameActor })
    if (!isOriginal && consent.terms.document !== null)
      say(
        'note: this wallet does not have the imported file, so the Consent was rebuilt from the ledger',
      )
    if (out === undefined) return void process.stdout.write(text)
    writeFileSync(out, text, { mode: 0o600, flag: 'wx' })
    if (json === true) printJson({ consent: id, out, original: isOriginal })
    else print(`wrote ${out}`)
  })
}
