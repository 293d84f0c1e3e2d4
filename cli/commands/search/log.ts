/** `stele search log`: who searched, for an institution's auditors. */
import type { Command } from 'commander'
import { listSearches } from '../../../client/actions/audit/list-searches.ts'
import type { LoggedSearch } from '../../../client/actions/audit/list-searches.ts'
import { requesterWords } from '../../../client/audit/sentence.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { gapText, timeText } from '../../support/text/audit-text.ts'
import { integer, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { print, printJson, say, table } from '../../support/output.ts'

interface LogOptions extends PersonOptions {
  readonly limit?: number
  readonly after?: string
}

const HELP = `
For auditors. Lists the searches by your institution's accounts and those of its index, newest first,
refused ones too. The terms are on no node, so the list has only their fields.

Examples:
  stele search log --wallet auditor.json
  stele search log --wallet auditor.json --limit 500 --json`

export function registerLog(search: Command): void {
  personOptions(
    search
      .command('log')
      .description('for auditors: show who searched, when and with what outcome'),
  )
    .option('--limit <n>', 'searches on a page (default: 50)', integer(1, 500))
    .option('--after <cursor>', 'continue after the page that printed this cursor')
    .addHelpText('after', HELP)
    .action(run)
}

function rowOf({ timeMs, height, requester, person, ...search }: LoggedSearch): string[] {
  const time = timeMs === null ? `block ${height}` : timeText(timeMs)
  const words = requesterWords(requester, person).replace(/,$/, '')
  // A vote to open the request names this account.
  const who = person?.kind === 'anonymous' ? `${words} (${toHex(requester)})` : words
  const { kind, purpose, fields, terms, outcome } = search
  return [time, who, kind, purpose, fields.join(','), String(terms), outcome]
}

function explainRefusal(cause: unknown): never {
  if (errorCode(cause) !== 'RPC_FORBIDDEN') throw cause
  const message =
    "the search log is for auditors: use an auditor's wallet. Patients see who found them with `stele audit`"
  throw new SteleError({ code: 'RPC_FORBIDDEN', message, cause })
}

async function run(options: LogOptions): Promise<void> {
  const { limit, after } = options
  const { client } = await openPerson(options)
  try {
    const { searches, next, gaps } = await listSearches(client, { limit, after }).catch(
      explainRefusal,
    )
    for (const gap of gaps) say(gapText(gap))
    if (options.json === true) return printJson({ searches, next })
    const heading = ['TIME', 'WHO', 'KIND', 'PURPOSE', 'FIELDS', 'TERMS', 'OUTCOME']
    print(searches.length === 0 ? 'no searches' : table([heading, ...searches.map(rowOf)]))
    if (next !== null) say(`there are older searches: see them with --after ${next}`)
  } finally {
    await client.transport.close()
  }
}
