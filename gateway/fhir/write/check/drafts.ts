/**
 * Drafts the new version of each write: the resource with the server's id, time and references.
 *
 * A target is a write's record in one chart. A level is a confidentiality, which passes from a
 * record to those that cite it.
 */
import { findOutdatedResults } from '../../../../institution/ingest/store-fhir.ts'
import { forEachBounded } from '../../../../primitives/bounded.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import type { OpenChart } from '../shared/chart.ts'
import { deduplicationNames } from '../shared/lasting-names.ts'
import {
  checkEach,
  mergeRefusals,
  refuseAll,
  RefusedStep,
  type RefusalsByWrite,
} from '../shared/outcome.ts'
import { recordErased } from '../shared/refusals.ts'
import { rewrite } from '../shared/rewrite.ts'
import {
  allTargets,
  resourceToStore,
  type PlacedWrite,
  type WriteTarget,
  type WriteTargets,
} from '../shared/targets.ts'
import type { Warning, Write } from '../shared/write.ts'
import { labelWrites } from './labelled-writes.ts'
import type { WriteDraft } from './labels.ts'
import { keepLevels } from './left-out.ts'
import { resolveReferences } from './references.ts'
import { resolveRepeats } from './repeats.ts'
import { findTarget } from './targets.ts'
import type { CheckParts, DraftedWrites } from './draft-types.ts'

/** How many writes or charts of one request are checked at a time. */
export const CHECKS_AT_ONCE = 8

/** Opens the charts, and finds the record of each write in each of its charts. */
export async function findTargets(
  writesInCharts: readonly PlacedWrite[],
  { request, patients, charts }: CheckParts,
): Promise<WriteTargets | RefusedStep> {
  const { lookups, rules, options } = request
  const parts = { lookups, patients, takesAnyId: options.isImport === true }
  const byWrite = new Map(writesInCharts.map((placed) => [placed.write, placed]))
  const find = async (write: Write): Promise<WriteTarget[]> => {
    const placed = byWrite.get(write)!
    const found: WriteTarget[] = []
    for (const account of placed.chartAccounts) {
      const chart = await charts.open(account, lookups.tagKeys.get(account))
      found.push(await findTarget(placed, chart, parts))
    }
    const attributed = await rules.checkReplaced?.(write, found)
    return attributed ? found.map((target) => ({ ...target, attributed })) : found
  }
  const writes = [...byWrite.keys()]
  const { passed, refusals } = await checkEach(writes, find, CHECKS_AT_ONCE)
  return RefusedStep.ifAny(refusals) ?? new Map(writes.map((write) => [write, passed.get(write)!]))
}

/**
 * Drafts the writes. Refuses a record that is written twice or was erased, and a reference that
 * fails. A dry run finds those refusals, and makes no drafts.
 */
export async function draftWrites(
  found: WriteTargets,
  parts: CheckParts,
  { isDryRun = false } = {},
): Promise<DraftedWrites | RefusedStep> {
  const repeats = resolveRepeats(found)
  const { targets } = repeats
  const rewritten = await rewriteAll(targets, parts, isDryRun)
  const warnings = [...missingScopeWarnings(found), ...repeats.warnings, ...rewritten.warnings]
  const drafted = { targets, drafts: rewritten.drafts, warnings }
  const refusals = mergeRefusals([repeats.refusals, rewritten.refusals])
  const refused = (await refuseErased(drafted, refusals, parts)) ?? RefusedStep.ifAny(refusals)
  if (refused) return refused
  const outdated = await findOutdated(drafted)
  return keepStored(drafted, outdated, 'it does not replace the stored version, which stays')
}

/** Returns the writes without the drafts of `targetsToKeep`, and with a warning for each of those. */
export function keepStored(
  drafted: DraftedWrites,
  targetsToKeep: readonly WriteTarget[],
  message: string,
): DraftedWrites {
  if (targetsToKeep.length === 0) return drafted
  const targets = new Map(drafted.targets)
  const drafts = new Map(drafted.drafts)
  const warnings = [...drafted.warnings]
  for (const target of targetsToKeep) {
    const { write } = target.placed
    const targetsOfWrite = targets.get(write)!
    targets.set(
      write,
      targetsOfWrite.with(targetsOfWrite.indexOf(target), { ...target, keepsStored: true }),
    )
    drafts.delete(target)
    warnings.push({ write, message })
  }
  return { targets, drafts, warnings }
}

/**
 * Warns of each unconditional write that leaves its record as it is, for lack of the scope to
 * update.
 */
function missingScopeWarnings(targets: WriteTargets): Warning[] {
  return [...targets.keys()]
    .filter((write) => targets.get(write)![0]!.keepsStored && write.condition === undefined)
    .map((write) => ({
      write,
      message: `it exists, and stays as it is without the scope ${write.type}.u`,
    }))
}

/** Resolves the references of each target that gets a new version, and drafts that version. */
async function rewriteAll(
  targets: WriteTargets,
  { request, charts, unfiledPlaces }: CheckParts,
  isDryRun: boolean,
): Promise<Omit<DraftedWrites, 'targets'> & { readonly refusals: RefusalsByWrite }> {
  const { context, bundle, lookups } = request
  const lastUpdated = new Date(context.institution.client.nowMs()).toISOString()
  const institutionChart = (): Promise<OpenChart> => charts.open(request.institutionChart)
  const parts = { bundle, lookups, targets, unfiledPlaces, institutionChart }
  const drafts = new Map<WriteTarget, WriteDraft>()
  const warnings: Warning[] = []
  const draft = async (write: Write): Promise<void> => {
    for (const target of targets.get(write)!.filter(({ keepsStored }) => !keepsStored)) {
      const { chart, chartRecord } = target
      // A patch of an imported record keeps the id that the record had in its source.
      const id = write.patches?.source?.sourceId ?? target.id
      const replacements = await resolveReferences(target, parts)
      for (const message of replacements.warnings) warnings.push({ write, message })
      if (isDryRun) continue
      drafts.set(target, {
        ...rewrite(resourceToStore(target), { id, lastUpdated }, replacements),
        write,
        judgedFiles: replacements.judgedFiles,
        account: chart.account,
        record: toHex(chartRecord.record),
        otherNames: chart.isInstitutionChart
          ? deduplicationNames(write, chart)
          : (write.businessNames ?? []),
      })
    }
  }
  const { refusals } = await checkEach([...targets.keys()], draft, CHECKS_AT_ONCE)
  return { drafts, warnings, refusals }
}

/** Refuses new versions of erased records. Their levels still reach the records that cite them. */
async function refuseErased(
  drafted: DraftedWrites,
  earlier: RefusalsByWrite,
  parts: CheckParts,
): Promise<RefusedStep | undefined> {
  const erased = allTargets(drafted.targets).filter(({ isErased }) => isErased)
  if (erased.length === 0) return undefined
  const ofErased = refuseAll(
    erased.map(({ placed }) => placed.write),
    recordErased(),
  )
  const labelled = labelWrites(parts.request, drafted, [...drafted.drafts.keys()])
  if (labelled instanceof RefusedStep)
    return new RefusedStep(mergeRefusals([ofErased, labelled.refusals, earlier]))
  const refusals = mergeRefusals([ofErased, earlier])
  await keepLevels(labelled, refusals, parts)
  return new RefusedStep(refusals)
}

/**
 * Finds the drafts that the update rules rank below the stored version. A write with If-Match is
 * exempt, because its caller knows the version that it replaces.
 */
async function findOutdated({ drafts }: DraftedWrites): Promise<WriteTarget[]> {
  const all = [...drafts]
    .filter(([, { write }]) => write.ifMatch === undefined)
    .map(([target, { resource }]) => ({ target, place: target.chartRecord, resource }))
  const byChart = [...Map.groupBy(all, ({ target }) => target.chart)]
  const outdated: WriteTarget[] = []
  await forEachBounded(byChart, CHECKS_AT_ONCE, async ([{ institution, scope }, list]) => {
    for (const { target } of await findOutdatedResults(institution, scope, list))
      outdated.push(target)
  })
  return outdated
}
