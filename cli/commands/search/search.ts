/** `stele search`: find records at all hospitals without showing the question to any node. */
import { writeFileSync } from 'node:fs'
import { Option } from 'commander'
import type { Command } from 'commander'
import { fetchHits, search } from '../../../client/actions/search.ts'
import type { SearchResult } from '../../../client/actions/search.ts'
import { chartBundle, parseResource } from '../../../client/charts/bundle.ts'
import type { ChartContents } from '../../../client/charts/types.ts'
import { parseQuery } from '../../../client/search/query.ts'
import { SEARCH_DEFAULTS } from '../../../client/search/look-up.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { QUESTION_LIMITS } from '../../../privacy/search/messages.ts'
import { anonymousDetails, anonymousOptions, goAnonymous } from '../../support/anonymous.ts'
import type { AnonymousFlags } from '../../support/anonymous.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import { counted } from '../../support/text/chart-text.ts'
import { collect, integer, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { memberNumber } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { catchUpAtOwnPortal, OWN_INDEX_WARNING } from './own-index.ts'
import {
  alternatives,
  hitTable,
  NO_HITS_NOTE,
  searchSummary,
  searchWarnings,
} from './search-text.ts'
import { registerSearchIndex } from './index.ts'
import { registerLog } from './log.ts'

type Conditions = readonly (readonly string[])[]

interface SearchCommandOptions extends AnonymousFlags {
  readonly code?: Conditions
  readonly type?: Conditions
  readonly category?: Conditions
  readonly since?: string
  readonly until?: string
  readonly purpose: Purpose
  readonly hospital?: readonly number[]
  readonly limit?: number
  readonly after?: string
  readonly fetch?: boolean
  readonly out?: string
  readonly details?: string
  readonly reason?: string
}

const FIELDS = ['code', 'type', 'category'] as const

const HELP = `
As in FHIR, a comma means OR and a further option means AND. Write \\, for a comma in a code.

Examples:
  stele search --code 'http://loinc.org|4548-4' --since 2025-03-01 --purpose HRESCH
  stele search --type Condition --code 'E10,E11' --reason 'diabetes registry'
  stele search --category laboratory --hospital city-hospital --limit 50 --fetch
  stele search --type Immunization --fetch --out shots.json
  stele search --type Observation --purpose HRESCH --anonymous

Only records that a consent lets you find are listed, and each patient who is found sees it in their
audit trail. If a hospital could not be searched or a hit could not be read, the rest is still
printed, and the exit code is 5.`

export function register(program: Command): void {
  const command = program
    .command('search')
    .description('search the encrypted records of all hospitals; no node learns the terms')
  anonymousOptions(detailsOptions(personOptions(command)), ['details', 'fetch', 'out', 'after'])
    .option(
      '--code <codes>',
      'system|code, or a code of any system; E11 also finds E11.9',
      collect(alternatives),
    )
    .option('--type <types>', 'FHIR resource type, such as Observation', collect(alternatives))
    .option('--category <codes>', 'FHIR category, such as laboratory', collect(alternatives))
    .option('--since <date>', 'first clinical day, as YYYY-MM-DD in UTC')
    .option('--until <date>', 'last clinical day')
    .addOption(
      new Option('--purpose <code>', 'why you search, as an HL7 purpose-of-use code')
        .choices(PURPOSES)
        .default('TREAT'),
    )
    .option(
      '--hospital <member>',
      'only this hospital, by name or number; repeatable',
      collect(memberNumber),
    )
    .option(
      '--limit <n>',
      `hits on a page (default: ${SEARCH_DEFAULTS.limit})`,
      integer(1, QUESTION_LIMITS.pageMax),
    )
    .option('--after <cursor>', 'continue after the page that printed this cursor')
    .option('--fetch', 'also read the records that were found')
    .addOption(
      new Option('--out <file>', 'read them, and write a FHIR Bundle to this new file').implies({
        fetch: true,
      }),
    )
    .addHelpText('after', HELP)
    .action(run)
  registerLog(command)
  registerSearchIndex(command)
}

async function run(options: SearchCommandOptions): Promise<void> {
  const { since, until, purpose, hospital: hospitals, limit, after, out } = options
  const where = FIELDS.flatMap((field) =>
    (options[field] ?? []).map((values) => ({ [field]: values })),
  )
  // A search costs budget and stays on the ledger, so what can fail here is checked before it.
  if (where.length === 0 && (since ?? until) === undefined) {
    throw usage('give at least one of --code, --type, --category, --since and --until')
  }
  parseQuery({ where, since, until })
  if (out !== undefined) mustBeWritable(out)
  const isAnonymous = options.anonymous === true
  const details = isAnonymous
    ? anonymousDetails(options.reason)
    : detailsOf({ reason: '', ...options })
  const person = await openPerson(options)
  try {
    const client = isAnonymous
      ? await goAnonymous(person, { kind: 'search', purpose }, options)
      : person.client
    // A signed request just before an anonymous search would tell the hospital who searches.
    const isCurrent = isAnonymous || (await catchUpAtOwnPortal(person, options))
    const result = await search(client, {
      where,
      since,
      until,
      purpose,
      hospitals,
      limit,
      after,
      details,
    })
    if (!isCurrent) say(OWN_INDEX_WARNING)
    const { hits } = result
    const read =
      options.fetch === true ? await fetchHits(client, { hits, purpose, details }) : undefined
    if (out !== undefined)
      writeFileSync(out, chartBundle({ ...read!, failed: result.failed }), {
        mode: 0o600,
        flag: 'wx',
      })
    report(result, read, options)
  } finally {
    await person.client.transport.close()
  }
}

function report(
  result: SearchResult,
  read: ChartContents | undefined,
  { json, out, anonymous, purpose }: SearchCommandOptions,
): void {
  const complete = result.complete && (read?.missing.length ?? 0) === 0
  const contents = new Map(read?.resources.map((each) => [toHex(each.record), each]))
  if (json === true) {
    const hits = result.hits.map((hit) => {
      const { bytes } = contents.get(toHex(hit.record)) ?? {}
      const resource = bytes && out === undefined ? parseResource(bytes)?.json : undefined
      return { ...hit, bytes: bytes?.length, resource }
    })
    printJson({ ...result, complete, hits, missing: read?.missing, out })
  } else {
    if (result.hits.length > 0) print(hitTable(result.hits, read && contents))
    print(searchSummary(result))
    if (result.hits.length === 0) say(NO_HITS_NOTE)
    if (anonymous === true)
      for (const id of new Set(result.hits.map(({ subject }) => toHex(subject))))
        say(`to read: stele chart --anonymous --subject ${id} --purpose ${purpose} --reason TEXT`)
    if (out !== undefined) print(`wrote ${counted(contents.size, 'resource')} to ${out}`)
    const how = anonymous === true ? 'raise --limit' : `see them with --after ${result.next}`
    if (result.next !== null) say(`there are more hits: ${how}`)
  }
  if (read?.resources.some(({ descriptor }) => descriptor.resourceType === 'Observation'))
    say('note: results are not checked against their reports; `stele chart` marks withdrawn ones')
  for (const line of searchWarnings(result, read)) say(line)
  if (!complete) process.exitCode = EXIT.incomplete
}
