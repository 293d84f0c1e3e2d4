/** `stele device send` and `import`: the points of wearable files, as signed batches. */
import { statSync } from 'node:fs'
import type { Command } from 'commander'
import { flushDevices, sendBatch } from '../client/api.ts'
import { BatchSender, importSender, openImportDevice, type SentPoints } from '../client/import.ts'
import { listInputFiles, type ListedFile } from '../../../host/input-files.ts'
import type { WearableOptions } from '../interop/options.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { readDeviceKey } from './options.ts'
import {
  fetchSettings,
  portalOptions,
  withPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'
import { urlOf } from '../../../cli/support/rpc-connection.ts'
import { FILES_HELP, readListedFile } from './wearable-files.ts'
import { wearableOptions, wearableOptionsOf } from './wearable-options.ts'
import type { WearableFlags } from './wearable-options.ts'

const IMPORT_LABEL = 'Imported files'

interface Input {
  readonly files: readonly ListedFile[]
  readonly options: WearableOptions
}

interface Sent extends SentPoints {
  readonly unmapped: number
}

export function registerDeviceSend(device: Command): void {
  wearableOptions(device.command('send'))
    .description("send the points of files with a registered device's key; needs no wallet")
    .argument('<file...>', FILES_HELP)
    .requiredOption('--key <file>', "the device's key file, from `stele device key`")
    .requiredOption('--portal <url>', "address of the hospital's portal", urlOf)
    .option('--json', 'print JSON')
    .addHelpText(
      'after',
      '\nExample:\n  stele device send points.ndjson --key watch.key --portal https://portal.example.org',
    )
    .action(send)

  portalOptions(wearableOptions(device.command('import')))
    .description('store the points of files in your chart')
    .argument('<file...>', FILES_HELP)
    .addHelpText(
      'after',
      `
Examples:
  stele device import export.zip --as ana
  stele device import fitbit.csv --time-zone America/Chicago --as ana

The points belong to a device named "${IMPORT_LABEL}", whose key derives from your wallet.
It is safe to import a file again, also with another time zone. Where exports overlap, the newest counts.`,
    )
    .action(importFiles)
}

async function send(
  paths: readonly string[],
  flags: WearableFlags & { readonly key: string; readonly portal: string; readonly json?: boolean },
): Promise<void> {
  const signer = readDeviceKey(flags.key)
  const input = await checkInput(paths, flags)
  const { chain, member } = await fetchSettings(flags.portal)
  const at = { member, portal: new URL(flags.portal).origin }
  const sender = new BatchSender(signer, { chain, member }, (batch) => sendBatch(at, batch))
  report(await sendPoints(input, sender), 'sent', flags)
}

async function importFiles(
  paths: readonly string[],
  flags: WearableFlags & PortalOptions,
): Promise<void> {
  const input = await checkInput(paths, flags)
  await withPortal(flags, async ({ client, at }) => {
    const device = await openImportDevice(client, at, IMPORT_LABEL)
    const sent = await sendPoints(input, importSender(device))
    await flushDevices(client, at)
    report(sent, 'stored', flags)
  })
}

/** Reads each file once without sending, so that a damaged one stores nothing. A pipe cannot be. */
async function checkInput(paths: readonly string[], flags: WearableFlags): Promise<Input> {
  const options = await wearableOptionsOf(flags)
  const files: ListedFile[] = []
  for (const file of await listInputFiles(paths)) {
    try {
      if (statSync(file.name, { throwIfNoEntry: false })?.isFile() === true)
        await readListedFile(file, options, 'checking')
      files.push(file)
    } catch (error) {
      if (!file.inFolder || errorCode(error) !== 'WEARABLE_FORMAT') throw error
      say(table([[`warning: skipped ${file.name}: ${(error as Error).message}`]]))
    }
  }
  if (files.length > 0) return { files, options }
  throw new SteleError({ code: 'WEARABLE_FORMAT', message: 'the input holds no wearable data' })
}

async function sendPoints({ files, options }: Input, sender: BatchSender): Promise<Sent> {
  let unmapped = 0
  for (const file of files) {
    const read = await readListedFile(file, options, 'sending', (points) => sender.add(points))
    for (const { count } of read.unmapped) unmapped += count
    for (const note of read.notes) say(table([[`note: ${file.name}: ${note}`]]))
    // A batch shows how far its export reaches, so two exports must not share one.
    if (read.format !== 'open-mhealth') await sender.finish()
  }
  return { ...(await sender.finish()), unmapped }
}

function report(sent: Sent, verb: string, { json }: { readonly json?: boolean }): void {
  if (json === true) printJson(sent)
  else print(`${verb} ${sent.points} point${sent.points === 1 ? '' : 's'}`)
  if (sent.leftOut > 0)
    say(`warning: left out for a time in the future or before 1970: ${sent.leftOut}`)
  if (sent.unmapped > 0) say(`note: not mapped: ${sent.unmapped}; \`stele device check\` says why`)
}
