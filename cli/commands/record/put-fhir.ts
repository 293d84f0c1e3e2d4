/** `stele record put --fhir`: runs the import and reports on it. */
import type { UnderLabelledRecord } from '../../../institution/writes/earlier-labels.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import type {
  FhirImportOptions,
  FhirImportResult,
} from '../../../institution/ingest/fhir-import.ts'
import type { UnroutedPatient } from '../../../institution/identity/import-routing.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import type { ImportPlan } from '../../../interop/fhir/import/plan.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ImportSummary } from './import-summary.ts'
import { askYes, hasTerminal } from '../../support/confirm.ts'
import { print, printJson, say, table } from '../../support/output.ts'

const PROGRESS_STEP = 100
/** Open records listed as text. */
const LISTED = 50

export async function putFhir(
  institution: Institution,
  plan: ImportPlan,
  { json, ...routing }: FhirImportOptions & { readonly json: boolean },
): Promise<void> {
  const summary = new ImportSummary(plan)
  const institutionChart = institution.client.signer().id
  let stored = 0
  let earlyWarning: string | undefined
  const result = await importFhir(institution, plan, {
    ...routing,
    async onDoubled(warning) {
      // With --json, standard error has only the summary, which carries the warning.
      if (json) return
      earlyWarning = warning
      say(`warning: ${warning}`)
      // A script cannot answer, and goes on.
      if (!hasTerminal() || (await askYes('Store them as records of another system?'))) return
      throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message: 'no record was stored' })
    },
    onAccount(_subject, resources) {
      for (const resource of resources) summary.add(resource)
    },
    onProgress(subject, sent, total, all) {
      if (json || all.sent < PROGRESS_STEP || equalBytes(subject, institutionChart)) return
      // With several patients, the total depends on who has an account.
      say(plan.patients.length > 1 ? `${all.sent} stored` : `${sent} of ${total}`)
    },
    onStored(subject, { resourceType: type, confidentiality }, { record, version, height }, all) {
      stored = all.stored
      const isInInstitutionChart = equalBytes(subject, institutionChart)
      if (json) {
        const routed = (routing.subject === undefined || isInInstitutionChart) && { subject }
        printJson({ record, version, height, type, confidentiality, ...routed })
      } else if (all.sent === 0 && stored % PROGRESS_STEP === 0) {
        // Format 1 has no packs to report.
        say(`${stored} ${plan.patients.length > 1 ? 'stored' : `of ${all.offered}`}`)
      }
    },
  }).catch((error: unknown) => {
    if (stored > 0) {
      say(
        `${stored} records stored before the failure; run the same command again to store the rest`,
      )
    }
    throw error
  })

  const { unrouted, stillOpen } = result
  const hasNoAccount = unrouted.length > 0 && unrouted.length === plan.patients.length
  if (json) {
    // Programs read standard output as one line for each record.
    say(JSON.stringify(resultJson(plan, result, summary.warnings())))
  } else {
    if (!hasNoAccount) print(`${countText(result)}\n\n${summary.text()}`)
    for (const warning of result.warnings) if (warning !== earlyWarning) say(`warning: ${warning}`)
    if (unrouted.length > 0) say(unroutedText(plan, unrouted))
    if (stillOpen.length > 0) say(stillOpenText(stillOpen))
  }
  if (hasNoAccount) {
    throw new SteleError({
      code: 'PATIENT_NO_ACCOUNT',
      message: 'no patient of the input could be matched to an account',
      details: { patients: unrouted.length },
    })
  }
}

function countText(result: FhirImportResult): string {
  const { stored, newVersions, inDirectory, alreadyStored } = result.counts
  const { skipped, relabelled } = result
  const part = (before: string, count: number, text: string): string =>
    count > 0 ? `${before}${count} ${text}` : ''
  return [
    `${stored} record${stored === 1 ? '' : 's'} stored`,
    part(', ', newVersions, 'as new versions of existing records'),
    part(', ', inDirectory, "in the institution's directory"),
    part('; ', alreadyStored, 'already stored'),
    part('; ', skipped.withdrawn, 'withdrawn earlier and not stored again'),
    part('; ', skipped.erased, 'erased earlier and not stored again'),
    part('; ', result.refused, 'left out, because the patient forbids their collection'),
    part('; ', relabelled, 'of earlier imports closed, because they cite sensitive data'),
  ].join('')
}

function unroutedText(plan: ImportPlan, unrouted: readonly UnroutedPatient[]): string {
  const rows = unrouted.map(({ patient, accounts }) => {
    const identifier = patient.identifiers[0]
    return [
      patient.reference,
      patient.names[0] ?? '',
      identifier === undefined ? '' : `${identifier.system}|${identifier.value}`,
      String(plan.countOf(patient)),
      accounts.length === 0 ? 'none' : accounts.map(toHex).join(' '),
    ]
  })
  return [
    'warning: these patients have no account, or several, so their resources were not stored.',
    'State their identifiers with `stele identity patient`, and run this command again.',
    table([['PATIENT', 'NAME', 'IDENTIFIER', 'RESOURCES', 'ACCOUNTS'], ...rows]),
  ].join('\n')
}

function stillOpenText(open: readonly UnderLabelledRecord[]): string {
  const rows = open
    .slice(0, LISTED)
    .map(({ record, resource, source, confidentiality, needed }) => [
      record ?? 'not found',
      confidentiality ?? '-',
      needed,
      resource.trim(),
      source,
    ])
  return [
    'warning: these earlier records belong with sensitive data, but are still stored at a lower level.',
    'To close them, import the files that hold them again, with the same --source, or run `stele record repack`.',
    table([['RECORD', 'LEVEL', 'NEEDED', 'RESOURCE', 'SOURCE'], ...rows]),
    ...(open.length > LISTED ? [`… and ${open.length - LISTED} more; --json lists them all`] : []),
  ].join('\n')
}

function resultJson(
  plan: ImportPlan,

  result: FhirImportResult,
  planWarnings: readonly string[],
): object {
  const { stored, newVersions, inDirectory, alreadyStored } = result.counts
  const { unrouted, stillOpen, relabelled, skipped, warnings } = result
  return {
    stored,
    newVersions,
    alreadyStored,
    inDirectory,
    withdrawn: skipped.withdrawn,
    erased: skipped.erased,
    refused: result.refused,
    relabelled,
    unrouted: unrouted.map(({ patient, accounts }) => ({
      reference: patient.reference,
      identifiers: patient.identifiers,
      resources: plan.countOf(patient),
      accounts: accounts.map(toHex),
    })),
    stillOpen: stillOpen.map((open) => ({ ...open, subject: toHex(open.subject) })),
    warnings: [...planWarnings, ...warnings],
    warningGroups: plan.warningGroups,
  }
}
