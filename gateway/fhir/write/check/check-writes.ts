/** Runs the checks that need a request's charts, in order, and returns what is to be committed. */
import { Unfiled } from '../../unfiled.ts'
import { provisionalAccounts } from '../patients/find-patient.ts'
import { recordIdentities } from '../placement/enrolment.ts'
import { allChartAccounts, type Placement } from '../placement/placement.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { OpenCharts } from '../shared/chart.ts'
import { RefusedStep } from '../shared/outcome.ts'
import { unfiledEntryToDrop, type UnfiledPlaces } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'
import type { Written } from '../shared/written.ts'
import type { Versions } from '../store/commit.ts'
import { checkDeletions, recordsToDelete, withdraw } from '../store/withdrawals.ts'
import { draftWrites, findTargets } from './drafts.ts'
import { prepareChanges, requireStored, type PreparedWrites } from './prepare.ts'
import { draftStandalone, type PlacedStandalone } from './standalone.ts'

/** A request whose remaining writes have all passed. */
export interface CheckedRequest extends PreparedWrites {
  /** What the caller will be told of the writes to the catalogue and the uploads. */
  readonly standaloneResults: ReadonlyMap<Write, Written>
  /** What is left to do under the locks. Without it, each chart is free as soon as it is stored. */
  readonly afterCommit?: (versions: Versions) => Promise<void>
}

/** Checks the writes under the locks of their charts. It stores no resource. */
export async function checkWrites(
  request: AdmittedRequest,
  placement: Placement,
  standalone: PlacedStandalone,
  charts: OpenCharts,
): Promise<CheckedRequest | RefusedStep> {
  const { context, caller, rules } = request
  const { pending, patients, writesInCharts } = placement
  const parts = { request, patients, charts, unfiledPlaces: standalone.unfiledPlaces }

  const targets = await findTargets(writesInCharts, parts)
  if (targets instanceof RefusedStep) return targets
  if (writesInCharts.some(({ write }) => standalone.refusals.has(write)))
    return new RefusedStep(standalone.refusals)

  const drafted = await draftWrites(targets, parts)
  if (drafted instanceof RefusedStep) return drafted

  const againstRules = await rules.checkTargets(drafted.targets)
  if (againstRules) return againstRules

  const prepared = await prepareChanges(drafted, parts)
  if (prepared instanceof RefusedStep) return prepared

  const badDeletions = await checkDeletions(context, pending, prepared.targets)
  if (badDeletions) return badDeletions

  const unfiledDrafts = await draftStandalone(request, standalone, prepared.targets)
  if (unfiledDrafts instanceof RefusedStep) return unfiledDrafts

  // These two come last, because each records something when it passes.
  const contradicted = await recordIdentities(request, placement, prepared.targets)
  if (contradicted) return contradicted
  const overQuota = await rules.chargeQuota?.(prepared.changed)
  if (overQuota) return overQuota

  const { entries, results } = unfiledDrafts
  const checked = { ...prepared, standaloneResults: results }
  const moved = writesInCharts.flatMap((each) => unfiledEntryToDrop(each) ?? [])
  const deleted = recordsToDelete(pending)
  if (entries.length + moved.length + deleted.length === 0) return checked
  return {
    ...checked,
    async afterCommit(versions) {
      requireStored(prepared, versions)
      const unfiled = context.service(Unfiled)
      for (const entry of entries) await unfiled.put(entry)
      for (const entry of moved) await unfiled.drop(entry)
      await withdraw(context, caller, deleted)
    },
  }
}

/** Tries the checks with empty charts for the new patients, so that a bad request enrols nobody. */
export async function checkBeforeEnrolment(
  request: AdmittedRequest,
  { patients, writesInCharts }: Placement,
  unfiledPlaces: UnfiledPlaces,
): Promise<RefusedStep | undefined> {
  const charts = new OpenCharts(request.context.institution)
  // Only a patient's chart that exists needs the full check.
  const existing = allChartAccounts(writesInCharts)
  existing.delete(request.institutionChart)
  for (const account of provisionalAccounts(patients)) {
    charts.addEmpty(account)
    existing.delete(account)
  }
  const parts = { request, patients, charts, unfiledPlaces }

  const targets = await findTargets(writesInCharts, parts)
  if (targets instanceof RefusedStep) return targets
  const drafted = await draftWrites(targets, parts, { isDryRun: existing.size === 0 })
  if (drafted instanceof RefusedStep) return drafted
  if (existing.size === 0) return undefined
  const prepared = await prepareChanges(drafted, parts, existing)
  return prepared instanceof RefusedStep ? prepared : undefined
}
