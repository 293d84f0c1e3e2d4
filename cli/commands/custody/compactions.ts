/** `stele custody compactions` and `undo-compaction`. */
import type { Command } from 'commander'
import { toHex } from '../../../primitives/bytes.ts'
import { hexBytes, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson } from '../../support/output.ts'
import type { CustodyOptions } from './custody-recover.ts'

export function registerCompactions(custody: Command): void {
  institutionOptions(
    custody.command('compactions').description('list the compactions that can still be undone'),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele custody compactions --config city-hospital/custodian.yaml

The custodian joins small packs in the background. The old packs stay for 7 days.`,
    )
    .action(list)
  institutionOptions(
    custody
      .command('undo-compaction')
      .description('give up a compacted pack, so that readers get the old packs again')
      .requiredOption(
        '--pack <id>',
        'the pack that `stele custody compactions` lists',
        hexBytes(32),
      ),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele custody undo-compaction --pack "$PACK" --config city-hospital/custodian.yaml

No record is lost. A running custodian undoes by itself every compaction that it did not make.`,
    )
    .action(undo)
}

async function list(options: CustodyOptions): Promise<void> {
  const { openCompactions, readCompactionQueues } =
    await import('../../../custodian/compaction/open-compactions.ts')
  const desk = await openDesk(options)
  const items = []
  try {
    for (const queue of await readCompactionQueues(desk.client, desk.member)) {
      for await (const { pack, subject, state, activation } of openCompactions(
        desk.client,
        queue,
      )) {
        const due = activation && new Date(Number(activation.dueMs)).toISOString()
        items.push({ pack: toHex(pack), subject: toHex(subject), state, due })
      }
    }
  } finally {
    await desk.close()
  }
  if (options.json === true) return printJson({ items })
  if (items.length === 0) print('no compaction is open')
  for (const { pack, subject, state, due } of items)
    print(
      `${pack}  ${state}  chart ${subject}${due === null ? '' : `  old packs stay until ${due}`}`,
    )
}

async function undo(options: CustodyOptions & { readonly pack: Uint8Array }): Promise<void> {
  const { settle } = await import('../../../custodian/compaction/open-compactions.ts')
  const desk = await openDesk(options)
  await settle(desk.client, 'undoCompaction', options.pack).finally(() => desk.close())
  const pack = toHex(options.pack)
  if (options.json === true) printJson({ undone: pack })
  else print(`compaction ${pack} is undone`)
}
