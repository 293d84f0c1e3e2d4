/** `stele drug hash`: prints the event hashes of an EPCIS document without a node. */
import type { Command } from 'commander'
import { checkLimit } from '../interop/epcis/errors.ts'
import { openOneFile } from '../../../cli/support/input-file.ts'
import { print, printJson } from '../../../cli/support/output.ts'

/** Reads a file, or standard input for `-`, and stops at the size limit. */
export async function readEpcisFile(path: string): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of await openOneFile(path)) {
    checkLimit('bytes', (length += chunk.length))
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

export function registerDrugHash(drug: Command): void {
  drug
    .command('hash')
    .description('print the CBV 2.0 hash of each event, one on each line; needs no node')
    .argument('<file>', 'EPCIS 1.2 or 2.0 in XML or JSON-LD, or - for standard input')
    .option('--json', 'print { "hashes": [...] }')
    .addHelpText(
      'after',
      `
Examples:
  stele drug hash events.jsonld
  stele drug hash shipment.xml
  cat events.jsonld | stele drug hash - --json`,
    )
    .action(async (path: string, { json }: { readonly json?: boolean }) => {
      const { eventHashes } = await import('../interop/epcis/hash.ts')
      const hashes = eventHashes(await readEpcisFile(path))
      if (json === true) printJson({ hashes })
      else if (hashes.length > 0) print(hashes.join('\n'))
    })
}
