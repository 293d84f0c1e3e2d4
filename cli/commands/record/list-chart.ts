/** `stele record list` for a clinician: the records that a consent opens, from their descriptors. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { Client } from '../../../client/create-client.ts'
import { detailsOptions } from '../../support/audit-details-file.ts'
import { cell, chartWarnings, summaryOf } from '../../support/text/chart-text.ts'
import { EXIT, print, printJson, say, table } from '../../support/output.ts'
import { recordsUnderConsent } from '../../support/records-under-consent.ts'
import type { ConsentListOptions } from '../../support/records-under-consent.ts'

export type { ConsentListOptions }

export function consentListOptions(command: Command): Command {
  return detailsOptions(command).addOption(
    new Option('--purpose <code>', 'for a clinician: why you list, as an HL7 purpose-of-use code')
      .choices(PURPOSES)
      .default('TREAT'),
  )
}

/** Prints what `recordsUnderConsent` finds. */
export async function listUnderConsent(
  client: Client,
  options: ConsentListOptions,
  refusal: unknown,
): Promise<void> {
  const chart = await recordsUnderConsent(client, options, refusal)
  const { resources, missing } = chart
  if (options.json === true) {
    printJson([...resources, ...missing.map((each) => ({ ...each, descriptor: null }))])
  } else {
    const rows = resources.map((each) => {
      const { resourceType, date } = each.descriptor
      const cells = [resourceType, date?.slice(0, 10), summaryOf(each).title].map(cell)
      return [toHex(each.record), String(each.version), ...cells]
    })
    const unread = missing.map(({ record }) => [toHex(record), '', 'unknown', '', ''])
    print(table([['RECORD', 'VERSION', 'TYPE', 'DATE', 'DESCRIPTION'], ...rows, ...unread]))
  }
  for (const line of chartWarnings(chart)) say(line)
  if (missing.length > 0 || chart.unapplied) process.exitCode = EXIT.incomplete
}
