/** Applies one patient's conversions in order, and starts again if another writer comes between. */
import type { Conversion } from '../../interop/conversion.ts'
import { fullUrlOf, resolverOf } from '../../interop/fhir/facets.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { withAnswers } from '../answers.ts'
import { collectionRule } from '../collection.ts'
import { requireTagKey } from '../identity-check.ts'
import type { ImportRun } from '../import-run.ts'
import { Overtaken } from '../pack-import.ts'
import { IMPORT_DEFAULTS, retry } from '../retry.ts'
import { readStoredChart } from '../stored-chart.ts'
import { keepBody, pending } from './bodies.ts'
import { CurrentChart } from './current-chart.ts'
import { draftUpdate, type Drafted } from './drafts.ts'
import { WorkingView } from './working-view.ts'

export interface ApplyOptions {
  readonly labeller: Labeller
  /** Keeps this process's other writers off the charts of these accounts, given in hex. */
  readonly lock?: <T>(accounts: string[], run: () => Promise<T>) => Promise<T>
}

/** Returns what became of the conversions that were no resends. */
export async function applyUpdates(
  run: ImportRun,
  account: Uint8Array,
  conversions: readonly Conversion[],
  { labeller, lock = (_accounts, task) => task() }: ApplyOptions,
): Promise<Drafted[]> {
  let accounts = [toHex(account)]
  const attempt = async (): Promise<Drafted[] | undefined> => {
    const parts = withAnswers(run.parts)
    const opened = await Promise.all(accounts.map((each, at) => open(parts, fromHex(each), at > 0)))
    const locked = accounts
    accounts = [...new Set([toHex(account), ...(opened[0]![0]!.stored.log.merged ?? [])])]
    if (accounts.join() !== locked.join()) return undefined
    const homes = opened.flat().map(({ subject, tagKey, stored }) => {
      const scope = { subject, tags: createTagDictionary(tagKey), source: run.options.source }
      return { subject, tagKey, chart: new CurrentChart(parts, stored, scope) }
    })
    const view = new WorkingView(homes.map(({ chart }) => chart))
    const drafted: Drafted[] = []
    for (const conversion of conversions) {
      const each = await draftUpdate(conversion, view, labeller)
      if (each !== undefined) drafted.push(each)
    }
    const changed = drafted.flatMap((each) => each.changed)
    // The originals go last, because they make a second delivery a resend.
    for (const { chart, ...route } of homes.toReversed()) {
      const own = changed.filter((each) => each.chart === chart).map(({ draft }) => draft)
      const newestFirst = [...Map.groupBy(own, ({ name }) => name).values()].flatMap((versions) =>
        versions.reverse(),
      )
      // Even with nothing to store, it finishes a relabelling that a crash cut short.
      await run.storePacks(route, newestFirst, {
        parts,
        atRevision: chart.stored.log.head.revision,
        resolve: resolverOf(drafted.flatMap(({ planned }) => planned)),
        onStored(resource, stored) {
          if (resource.resourceType === 'DocumentReference') return
          const text = Buffer.from(resource.bytes).toString()
          keepBody(stored, { text, fullUrl: fullUrlOf(resource) })
        },
      })
    }
    return drafted
  }
  const { client } = run.parts
  for (let deadline = Infinity; client.nowMs() < deadline;) {
    const drafted = await lock(accounts, attempt).catch(Overtaken.only)
    if (drafted !== undefined) return drafted
    deadline = Math.min(deadline, client.nowMs() + IMPORT_DEFAULTS.patienceMs)
  }
  throw pending('other writers keep changing the chart')
}

/** Empty for a merged account that was erased. */
async function open(parts: ImportRun['parts'], subject: Uint8Array, isMerged: boolean) {
  const [stored, known] = await Promise.all([
    readStoredChart(parts, subject),
    retry(parts.client, () => parts.door.tagKey(subject)),
    // Storing will need it.
    collectionRule(parts, subject),
  ])
  if (isMerged && (stored.log.head.erased || stored.log.chart.isClosed)) return []
  return [{ subject, stored, tagKey: known ?? (await requireTagKey(parts.door, subject)) }]
}
