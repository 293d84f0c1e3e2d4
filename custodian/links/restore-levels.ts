/**
 * Raises the confidentiality of stored records that cite an erased or uncollected record whose
 * level the custodian did not keep. It never lowers a level, and is safe to repeat.
 *
 * It remembers a level for each such name as a verdict in the account's labels, and then raises the
 * records that cite it. The level is known if the erased record's labels show it, and is otherwise
 * guessed (`lost-levels.ts`). A name dangles if none of her records has it.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { collectPages } from '../../client/pages.ts'
import { provenValues } from '../../client/proven-rows.ts'
import { verdictUnder } from '../../custodian-api/labels/items.ts'
import { hashName, termOf } from '../../custodian-api/labels/names.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { taggerOf } from '../../institution/charts/resource-entry.ts'
import { readStoredChart } from '../../institution/charts/stored-chart.ts'
import { withAnswers } from '../../institution/core/answers.ts'
import { findErasedLevels } from '../../institution/tombstones/consult.ts'
import { entriesNamed, type LogKeys } from '../../institution/tombstones/logged-levels.ts'
import { ImportRun } from '../../institution/writes/import-run.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { directiveRow, directiveTerms } from '../../primitives/calls/directives/directives.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { earlierDirectiveKey } from '../../primitives/rows/family-rows.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import {
  gapsOfErasures,
  gapsOfVersions,
  guessLevels,
  REASON_TYPES,
  type NamedLevel,
  type Gap,
} from './lost-levels.ts'
import type { RememberedResource } from '../../custodian-api/patients/patient-file.ts'
import { CurrentChart } from '../../institution/updates/current-chart.ts'

type LevelServices = ImportRun['parts'] &
  Pick<CustodianKeys, 'packs'> & { readonly keys: Pick<CustodianKeys, 'tagKey' | 'patients'> }

interface Account extends Required<LogKeys> {
  readonly log: ChartLog
}

/**
 * Restores the levels in the first log's chart. The other logs are those of the accounts merged
 * with it.
 */
export async function restoreLevels(
  services: LevelServices,
  logs: readonly ChartLog[],
): Promise<void> {
  const [log] = logs
  if (log === undefined || log.head.erased || log.chart.isClosed) return
  const { subject } = log.chart
  const { labels } = services.keys.patients
  const tagKey = await services.keys.tagKey(subject)
  const { resources } = await labels.all(subject)
  if (tagKey === undefined || resources.length === 0) return

  const run = new ImportRun(withAnswers(services), { source: IMPORTER, indexSoon: true })
  const route = { subject, tagKey }
  const chart = await readStoredChart(run.parts, subject, log)
  const listNames = (): string[] => resources.flatMap(({ cites }) => cites)
  const erasedLevels = await findErasedLevels(chart, run.scopeOf(route), listNames)
  const currentChart = new CurrentChart(run.parts, chart, run.scopeOf(route))
  const guessedLevels = await guessDanglingLevels(services, currentChart, logs, resources)
  const knownLevels = Array.from(erasedLevels, ([name, level]) => ({ name, level }))
  const levels = [...knownLevels, ...guessedLevels]
  // If she was erased meanwhile, the verdicts would begin a new log of her labels.
  if (levels.length === 0 || (await services.keys.tagKey(subject)) === undefined) return
  const verdicts = levels.map(({ name, level }) => verdictUnder(hashName(name), level))
  await labels.add(subject, { verdicts, resources: [] }, 'unsaved')
  await run.raiseCitingRecords(route)
}

/** Guesses a level for each cited name that none of her records has, in any state. */
async function guessDanglingLevels(
  services: LevelServices,
  chart: CurrentChart,
  logs: readonly ChartLog[],
  resources: readonly RememberedResource[],
): Promise<NamedLevel[]> {
  const accounts: Account[] = []
  for (const log of logs) {
    const tagKey = await services.keys.tagKey(log.chart.subject)
    if (tagKey === undefined) continue
    const tags = createTagDictionary(tagKey)
    accounts.push({ log, tagOf: taggerOf(tags), fingerprintKey: fingerprintKeyOf(tags) })
  }
  const gaps = (await Promise.all(accounts.map((each) => readGaps(services, each)))).flat()
  if (gaps.length === 0) return []
  const rememberedNames = new Set<string>()
  for (const { log } of accounts) {
    const remembered = await services.keys.patients.labels.all(log.chart.subject)
    for (const name of remembered.resources.flatMap(({ citedAs }) => citedAs))
      rememberedNames.add(termOf(name))
  }
  const isLogged = (name: string): boolean =>
    accounts.some((each) => entriesNamed(each.log, each, REASON_TYPES, name).length > 0)
  const isDangling = (name: string): boolean =>
    !rememberedNames.has(termOf(name)) && !isLogged(name)
  const guessed: NamedLevel[] = []
  for (const each of resources)
    guessed.push(...(await guessLevels({ chart, gaps, isDangling }, each)))
  return guessed
}

/**
 * Reads when records may have gone missing from an account: under her limits on collection, or by
 * erasure.
 */
async function readGaps({ client }: LevelServices, { log, tagOf }: Account): Promise<Gap[]> {
  const patient = toHex(log.chart.subject)
  const directives = await collectPages((page) =>
    client.callSigned('consent_directives', { ...page, patient }),
  ).catch((error: unknown) => {
    // `RPC_NOT_FOUND` means that the account is another institution's, so no directive is listed.
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return []
  })
  const earlierKeys = directives.map(({ id, version }) =>
    Array.from({ length: version - 1 }, (_, at) => earlierDirectiveKey(fromHex(id), at + 1)),
  )
  const rowOf = await provenValues(client, earlierKeys.flat(), {})
  return directives
    .flatMap(({ status, keepsLimits = false, terms, changedAtMs }, at) => {
      const earlierVersions = earlierKeys[at]!.flatMap((key) => rowOf(key) ?? [])
        .map((bytes) => decode(directiveRow, bytes))
        // A revocation is the last version, so each of these was in force.
        .map((row) => ({ terms: row.terms, sinceMs: Number(row.sinceMs), isBinding: true }))
      const newestVersion = {
        terms: decode(directiveTerms, fromHex(terms)),
        sinceMs: changedAtMs,
        isBinding: status === 'active' || keepsLimits,
      }
      return gapsOfVersions([...earlierVersions, newestVersion], tagOf)
    })
    .concat(gapsOfErasures(log, tagOf))
}
