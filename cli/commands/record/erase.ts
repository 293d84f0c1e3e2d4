/** `stele record erase`: destroys the keys of single records at every member. */
import type { Command } from 'commander'
import { eraseRecords, listErasures } from '../../../client/actions/erase.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../../primitives/calls/charts.ts'
import { collect } from '../../support/command-options.ts'
import {
  confirmErasure,
  ERASURE_DELAY_HELP,
  erasureOptions,
  requireWayToConfirm,
  withActor,
} from '../../support/erasure-options.ts'
import type { ErasureOptions } from '../../support/erasure-options.ts'
import { countOf, reportErasures } from '../../support/erasure-report.ts'
import { recordId } from '../../support/references.ts'
import { usage } from '../../support/usage.ts'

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
    const { client, subject } = actor
    const what = countOf(ids.length, 'record')
    if (options.yes !== true) {
      await listErasures(client, { subject }) // Asks nobody to confirm what would then be refused.
      const heading = `This erases ${what} of account ${toHex(subject)}, in every version:`
      await confirmErasure([heading, ...ids].join('\n  '))
    }
    const { isNew, erasures } = await eraseRecords(client, options.record, { subject })
    const text = isNew ? `Erased ${what}.` : `Already erased: ${what}.`
    await reportErasures(actor, erasures, options, { text, fields: { isNew } })
  })
}
