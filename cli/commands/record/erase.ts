/** `stele record erase`: destroys the keys of single records at every member. */
import type { Command } from 'commander'
import { eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { previewErasure } from '../../../client/links/preview-erasure.ts'
import { eraseConfirmed } from '../../../client/links/erase-confirmed.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../../primitives/calls/charts/charts.ts'
import { collect } from '../../support/command-options.ts'
import {
  confirmErasure,
  ERASURE_DELAY_HELP,
  erasureOptions,
  requireWayToConfirm,
  withActor,
} from '../../support/options/erasure-options.ts'
import type { ErasureOptions } from '../../support/options/erasure-options.ts'
import { countOf, reportErasures } from '../../support/text/erasure-report.ts'
import { recordId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { erasureLines, repeatingLines } from './linked-text.ts'
import { NOT_THE_PATIENT, searchOwnCharts } from './repeating.ts'

export function registerErase(record: Command): void {
  const command = record
    .command('erase')
    .description('erase records in all their versions, at every member; this cannot be undone')
    .requiredOption(
      '--record <id...>',
      `record ids or their prefixes, from \`stele record list\`; at most ${CHART_LIMITS.recordsPerCallMax}`,
      collect(recordId),
    )
    .option('--yes', 'do not ask for confirmation')
  erasureOptions(command)
    .addHelpText(
      'after',
      `
Examples:
  stele record erase --wallet ana.json --record HEX
  stele record erase --config city-hospital/custodian.yaml --subject HEX --record HEX --yes --wait 60

A record takes with it the message or document that it came in, and the files and drugs that no other
record cites. The command lists them before it asks. If the patient confirms the list, they are
erased at once. With --yes or --config they close, and the custodian destroys them.
For the patient, it also reads her chart and lists the records whose text may repeat the fact.

The custodian need not be running. Repeating the command is safe. Earlier readers keep what they
have read. \`stele patient erasures\` shows which members have confirmed.
${ERASURE_DELAY_HELP}`,
    )
    .action(erase)
}

async function erase(
  options: ErasureOptions & { readonly record: readonly Uint8Array[] },
  command: Command,
): Promise<void> {
  const ids = [...new Set(options.record.map(toHex))]
  if (ids.length > CHART_LIMITS.recordsPerCallMax) {
    throw usage(`give at most ${CHART_LIMITS.recordsPerCallMax} records at a time`)
  }
  requireWayToConfirm(options)
  await withActor(command, async (actor) => {
    const { client, subject, person, accounts = [] } = actor
    const what = countOf(ids.length, 'record')
    const preview = await previewErasure(client, options.record, { subject, accounts })
    const found = person ? await searchOwnCharts(client, accounts, ids, preview) : NOT_THE_PATIENT
    const linked = { ...preview, ...found }
    // The list is one node's word, so only a patient who has seen it signs for it.
    const namesLinked = person !== undefined && options.yes !== true
    const lines = [...erasureLines(linked, namesLinked), ...repeatingLines(found)]
    if (options.yes !== true) {
      const heading = `This erases ${what} of account ${toHex(subject)}, in every version:`
      await confirmErasure([heading, ...ids.map((id) => `  ${id}`), ...lines].join('\n'))
    }
    const { isNew, erasures } = namesLinked
      ? await eraseConfirmed(client, options.record, linked.erased, accounts)
      : await eraseRecords(client, options.record, { subject })
    const done = isNew ? `Erased ${what}.` : `Already erased: ${what}.`
    const text = [done, ...(options.yes === true ? lines : [])].join('\n')
    await reportErasures(actor, erasures, options, { text, fields: { isNew, linked } })
  })
}
