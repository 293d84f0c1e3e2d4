/** `stele search index`: has the custodian bring its search index up to date, and reports on it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Option } from 'commander'
import type { Command } from 'commander'
import type { IndexStatus } from '../../../custodian-api/messages/index-status.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import { SteleError } from '../../../primitives/error.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import { print, printJson, say } from '../../support/output.ts'

const POLL_MS = 250

interface IndexOptions {
  readonly status?: boolean
  readonly rebuild?: boolean
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

export function registerSearchIndex(search: Command): void {
  const command = search
    .command('index')
    .description("index this institution's existing records, or show the state of its index")
    .addOption(new Option('--status', 'only show the state').conflicts('rebuild'))
    .option('--rebuild', 'make new search keys and index everything again')
  institutionOptions(command)
    .addHelpText(
      'after',
      `
Examples:
  stele search index --config city-hospital/custodian.yaml
  stele search index --config city-hospital/custodian.yaml --status --json

The custodian does the work and must be running. It goes on if you stop this command, and after a
restart. Imports are indexed without this command. During --rebuild, searches miss what is not
indexed again yet. Format 1 records need \`stele record repack\` first.`,
    )
    .action(index)
}

async function index(options: IndexOptions): Promise<void> {
  // Only here: checking a configuration loads many modules.
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const institution = await openInstitution(config, passphrase, options.rpc)
  try {
    const status = await (options.status === true
      ? institution.custodian.index('status')
      : follow(institution, options))
    if (options.json === true) printJson(status)
    else print(describe(status))
  } finally {
    await institution.close()
  }
}

async function follow(
  { client, custodian }: Institution,
  options: IndexOptions,
): Promise<IndexStatus> {
  await canPack(client, { isRequired: true })
  let status = await custodian.index(options.rebuild === true ? 'rebuild' : 'scan')
  for (
    let shown = '';
    status.busy || status.waiting > 0;
    status = await custodian.index('status')
  ) {
    if (status.failure !== null) {
      throw new SteleError({
        code: 'CUSTODIAN_INDEX_PENDING',
        message: `indexing is held up by ${status.failure}; the custodian keeps trying`,
        details: { reason: status.failure },
        retryable: true,
      })
    }
    const line = `${countOf(status.records, 'record')} indexed, ${countOf(status.waiting, 'patient')} to go`
    if (options.json !== true && status.waiting > 0 && line !== shown) say((shown = line))
    await sleep(POLL_MS)
  }
  return status
}

function describe(status: IndexStatus): string {
  const { records, segments, dealing, holders, waiting, unreadable, formatOne, failure } = status
  return [
    `${countOf(records, 'record')} indexed in ${countOf(segments, 'segment')}`,
    dealing > 0 && `Keys: dealing ${dealing}, held by nodes ${holders.join(', ')}`,
    waiting > 0 && `Waiting: ${countOf(waiting, 'patient')}`,
    status.busy && 'A scan or a merge is under way.',
    unreadable > 0 &&
      `Not indexed: ${countOf(unreadable, 'record')} whose key or blob is missing; see stele custody status`,
    (formatOne ?? 0) > 0 &&
      `Not indexed: ${countOf(formatOne!, 'record')} in format 1; run stele record repack --all`,
    failure !== null && `The last attempt failed with ${failure}.`,
  ]
    .filter((line) => line !== false)
    .join('\n')
}
