/** `stele record relabel`: shows how the present rules would label stored records, and applies that. */
import type { Command } from 'commander'
import { openKeyReader } from '../../../custodian/stores/read-keys.ts'
import { requireTagKey } from '../../../institution/enrolment/identity-check.ts'
import { findRoutes, resourceSelector } from '../../../institution/identity/import-routing.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { relabelChart, type RelabelResult } from '../../../institution/ingest/relabel.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import type { PlannedResource } from '../../../interop/fhir/import/plan.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import {
  importOptions,
  withPlan,
  type ImportOptions,
} from '../../support/options/import-options.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { accountId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'

interface Options
  extends ImportOptions, Partial<Record<'all' | 'withoutTopic' | 'yes' | 'json', boolean>> {
  readonly subject?: Uint8Array
  readonly fhir?: readonly string[]
  readonly source?: string
  readonly config: string
  readonly rpc: readonly string[]
}

export function registerRelabel(record: Command): void {
  const command = record
    .command('relabel')
    .description('label stored records again by the present rules')
    .option('--fhir <path...>', 'the FHIR files that were imported')
    .option('--source <name>', 'the --source that they had')
    .option('--subject <patient>', "the patient's name, identifier or account id", accountId)
    .option('--all', "every patient, without files; run it on the custodian's machine")
    .option('--without-topic', 'also lower levels that no sensitive topic explains')
    .option('--yes', 'change the labels (default: only list the changes)')
  institutionOptions(importOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele record relabel --config city-hospital/custodian.yaml --fhir export/
  stele record relabel --config city-hospital/custodian.yaml --all --yes

A lower level opens a record under existing consents, so give the same files and options as at the
import, and read the listing first. Without --fhir no level changes: restricted allergies are marked
for break-glass, and closed files get the tag by which a patient shares one alone.`,
    )
    .action(relabel)
}

async function relabel(options: Options): Promise<void> {
  const { subject, fhir, all = false, yes = false, withoutTopic = false } = options
  if (all === ((subject ?? fhir) !== undefined))
    throw usage('give --fhir or --subject, or else --all')
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const desk = await openInstitution(config, passphrase, options.rpc)
  const source = { ...IMPORTER, value: options.source ?? IMPORTER.value }
  let count = 0
  const run = async (account: Uint8Array, resources: PlannedResource[] = []): Promise<void> => {
    const tags = createTagDictionary(await requireTagKey(desk.custodian, account))
    try {
      const scope = { subject: account, tags, source }
      const result = await relabelChart(desk, scope, resources, { isPreview: !yes, withoutTopic })
      count += result.changed.length
      if (options.json) printJson({ subject: account, applied: yes, ...result })
      else report(toHex(account), result)
    } catch (error) {
      const code = errorCode(error) ?? ''
      if (subject || !/^(?:RPC_NOT_FOUND|IMPORT_CHART_(?:ERASED|FULL))$/.test(code)) throw error
      say(`warning: account ${toHex(account)} was not relabelled: ${code}`)
    }
  }
  try {
    await canPack(desk.client, { isRequired: true })
    if (all)
      for await (const each of (await openKeyReader(config, passphrase)).subjects()) await run(each)
    else if (fhir === undefined) await run(subject!)
    else
      await withPlan(fhir, { ...options, senders: desk.senders }, async (plan) => {
        const { routes, unrouted } = await findRoutes(desk, plan, { subject, source })
        const select = resourceSelector(plan, true)
        for (const route of routes)
          await run(
            route.subject,
            select(route).filter((each) => !each.isConverted),
          )
        if (unrouted.length > 0)
          say(`warning: no single account for ${countOf(unrouted.length, 'patient')}`)
        if (plan.conversions.length > 0)
          say('warning: records from HL7 v2 and C-CDA keep their levels')
      })
  } finally {
    await desk.close()
  }
  if (count === 0)
    say(`Nothing to relabel.${fhir ? ' Check that --source is that of the import.' : ''}`)
  else if (yes) say(`Relabelled ${countOf(count, 'record')}.`)
  else say(`Nothing was changed. To relabel ${countOf(count, 'record')}, add --yes.`)
}

function report(account: string, { changed, different, unexplained }: RelabelResult): void {
  const rows = changed.map(({ record, resource, from, to, getsStayCopy }) => [
    record,
    resource || '-',
    from === to
      ? `${to}, ${getsStayCopy ? 'new version for studies' : 'new tags'}`
      : `${from} to ${to}`,
  ])
  if (rows.length > 0) print(`Account ${account}\n${table([['RECORD', 'TYPE', 'LEVEL'], ...rows])}`)
  const note = (count: number, why: string): void => {
    if (count > 0)
      say(`note: account ${account}: kept the level of ${countOf(count, 'record')} ${why}`)
  }
  note(different, 'with several versions, with other content than the files, or in format 1')
  note(unexplained, 'closed without a topic, perhaps by the sender; see --without-topic')
}
