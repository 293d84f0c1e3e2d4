/** `stele device check`: previews files of wearable data without a node. */
import type { Command } from 'commander'
import { listInputFiles } from '../../../host/input-files.ts'
import type { WearableReport } from '../interop/report.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'
import { FILES_HELP, readListedFile } from './wearable-files.ts'
import {
  wearableOptions,
  wearableOptionsOf,
  wearableSummary,
  type WearableFlags,
} from './wearable-options.ts'

export function registerDeviceCheck(device: Command): void {
  const command = device
    .command('check')
    .description(
      'preview wearable data: its measures, totals and what is not mapped; needs no node',
    )
    .argument('<file...>', FILES_HELP)
  wearableOptions(command)
    .option('--json', 'print the report of each file as JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele device check export.zip
  stele device check libreview.csv --time-zone Europe/Berlin
  stele device check fitbit.csv --time-zone America/Chicago --json
  stele device check points.ndjson --schemas openmhealth/schema --schemas ieee-1752

Nothing is stored or sent. Files of other formats in a folder are skipped with a warning.`,
    )
    .action(check)
}

async function check(
  paths: readonly string[],
  flags: WearableFlags & { readonly json?: boolean },
): Promise<void> {
  const options = await wearableOptionsOf(flags)
  const files: WearableReport[] = []
  const skipped: string[] = []
  for (const file of await listInputFiles(paths)) {
    try {
      files.push(await readListedFile(file, options, 'checking'))
    } catch (error) {
      if (!file.inFolder || errorCode(error) !== 'WEARABLE_FORMAT') throw error
      skipped.push(file.name)
      say(table([[`warning: skipped ${file.name}: ${(error as Error).message}`]]))
    }
  }
  if (files.length === 0) {
    throw new SteleError({ code: 'WEARABLE_FORMAT', message: 'the input holds no wearable data' })
  }
  if (flags.json === true) printJson({ files, skipped })
  else print(files.map(wearableSummary).join('\n\n'))
}
