/**
 * Applies one patient's updates, such as HL7 v2 messages, to the current records. It runs in the
 * custodian, because merging reads records that the writer may not see.
 *
 * An update never overwrites a version that it has not read. Each attempt has these steps:
 *
 * 1. Open the patient's chart, and those of the accounts merged with it.
 * 2. Draft the inputs in order. Each sees the drafts before it, and a resend gives no draft.
 * 3. Store each chart's drafts against the revision of step 1. If another writer has come between,
 *    start again from step 1, until a timeout.
 * 4. Pass confidentiality levels between the merged accounts.
 *
 * Step 3 is not atomic across charts. The chart that takes the original messages must be stored
 * last, because a stored original makes the next delivery count as a resend. Step 2 runs again in
 * each attempt, so it must store nothing.
 *
 * `storeDrafts` runs these steps. A message of the feed reaches it from apply-message.ts, on the
 * path that ingest/store-update.ts lists. All other inputs reach it through `applyUpdates`.
 */
import { setImmediate } from 'node:timers/promises'
import type { PatientFacts } from '../../interop/conversion.ts'
import { fullUrlOf, resolverOf } from '../../interop/fhir/facets.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import {
  isDeathTiedToVisit,
  isFromNonRegistrar,
  lastRegistrationMs,
  wasRevived,
} from '../../interop/updates/patient-stamps.ts'
import { withAnswers } from '../core/answers.ts'
import { collectable, collectionRule } from '../writes/collection.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import { untilStored } from '../writes/chart-writes.ts'
import { retry } from '../core/retry.ts'
import { readStoredChart } from '../charts/stored-chart.ts'
import { cacheBody } from './bodies.ts'
import { CurrentChart } from './current-chart.ts'
import type { Drafted } from './drafts.ts'
import type { SentConversion } from './messages.ts'
import { draftUnlessResent } from './resends.ts'
import { WorkingView } from './working-view.ts'
import { entryMakerOf, type ResourceDraft } from '../writes/pack-import.ts'

/** What every operation on one patient's account needs. `run` counts what is stored. */
export interface UpdateContext {
  readonly run: ImportRun
  readonly subject: Uint8Array
  readonly labeller: Labeller
}

/**
 * Applies the messages or documents of a file import. Returns the names of the new versions, and
 * the rules' warnings, which name only resource types.
 */
export async function applyConversions(
  update: UpdateContext,
  conversions: readonly SentConversion[],
): Promise<{ names: string[]; warnings: string[] }> {
  const drafted = await applyUpdates(update, conversions, (conversion, view, labeller) =>
    draftUnlessResent(update.run, conversion, view, labeller),
  )
  return {
    names: drafted.flatMap(({ changed }) => changed.map(({ draft }) => draft.name)),
    warnings: drafted.flatMap(({ warnings }) => warnings),
  }
}

/**
 * Whether a message's value for a field of the Patient must be ignored. That is so if its sender
 * may not change the field, or if registration has stated the field after `atMs`.
 */
export async function isOutdated(
  { run, subject }: UpdateContext,
  { field, atMs, ...source }: PatientFacts & { readonly field: string; readonly atMs: number },
): Promise<boolean> {
  const { chart } = await openChart(run, subject)
  const [patient] = await chart.read(chart.ofType('Patient'))
  const isOfDeath = field === 'deceased'
  // A cancelled discharge (`readmits` names its visit) takes back only a death in that visit.
  if (isOfDeath && source.readmits !== undefined && !isDeathTiedToVisit(patient?.resource, source))
    return true
  // `leads` says that the sender counts as the registration system.
  const isRegistration = source.leads && !isFromNonRegistrar(patient?.resource, source)
  if (!isRegistration) {
    // Another sender may only report a death, and not once a death has been taken back.
    const mayReportDeath = isOfDeath && !source.isAlive && !wasRevived(patient?.resource)
    if (!mayReportDeath) return true
  }
  return atMs < lastRegistrationMs(patient?.resource, field)
}

/**
 * Drafts each input with `draftInput`, and stores all. Returns the drafts of those that were no
 * resends. File imports, moved visits, rereadings and the effects of FHIR writes use it.
 */
export async function applyUpdates<Input>(
  update: UpdateContext,
  inputs: readonly Input[],
  draftInput: (input: Input, view: WorkingView, labeller: Labeller) => Promise<Drafted | undefined>,
): Promise<Drafted[]> {
  const { drafts } = await storeDrafts(update, async (view) => {
    const drafted: Drafted[] = []
    for (const input of inputs) {
      // Yield, so that the custodian's other work does not wait for a whole batch.
      await setImmediate()
      const each = await draftInput(input, view, update.labeller)
      if (each !== undefined) drafted.push(each)
    }
    return drafted
  })
  return drafts
}

/**
 * Opens the charts, drafts and stores, until no other writer comes between. Returns the last
 * attempt's drafts, and the names of the records that got a version. It also counts in `run` what
 * was stored, and the documents that the patient's collection rule kept out.
 */
export function storeDrafts<Draft extends Drafted | undefined>(
  { run, subject }: UpdateContext,
  draftAll: (view: WorkingView) => Promise<Draft[]>,
): Promise<{ readonly drafts: Draft[]; readonly storedNames: ReadonlySet<string> }> {
  return untilStored(run.parts.client, async () => {
    // Each attempt has a new cache of the node's answers, which its steps share.
    const parts = withAnswers(run.parts)
    const { accounts, mergedSubjects } = await openMergedCharts(run, subject, parts)

    const view = new WorkingView(accounts.map(({ chart }) => chart))
    const drafts = await draftAll(view)
    const drafted = drafts.flatMap((each): Drafted[] => (each === undefined ? [] : [each]))
    const resolve = resolverOf(drafted.flatMap(({ planned }) => planned))
    const forbidden = await findForbiddenDocuments(parts, view.receivingChart, drafted, resolve)
    const changed = drafted.flatMap((each) => each.changed)

    const storedNames = new Set<string>()
    for (const account of withReceiverLast(accounts, view.receivingChart)) {
      const names = await storeInChart(run, account, { changed, forbidden, resolve })
      for (const name of names) storedNames.add(name)
    }
    run.refused += forbidden.size
    await run.shareLabels([subject, ...mergedSubjects])
    return { drafts, storedNames }
  })
}

type OpenedChart = Awaited<ReturnType<typeof openChart>>

/** Opens the patient's chart, and then those of the accounts that are merged with it. */
async function openMergedCharts(
  run: ImportRun,
  subject: Uint8Array,
  parts: OpenedChart['parts'],
): Promise<{ readonly accounts: OpenedChart[]; readonly mergedSubjects: readonly Uint8Array[] }> {
  // Storing will need the patient's collection rule, so it is fetched meanwhile.
  const [ownChart] = await Promise.all([
    openChart(run, subject, parts),
    collectionRule(parts, subject),
  ])
  const accounts = [ownChart]
  const mergedSubjects = await otherAccounts(parts, subject)
  for (const merged of mergedSubjects) accounts.push(await openChart(run, merged, parts))
  return { accounts, mergedSubjects }
}

/**
 * Orders the accounts for storing. The chart that receives the original messages comes last,
 * because they make a second delivery a resend.
 */
function withReceiverLast(accounts: readonly OpenedChart[], receiver: CurrentChart): OpenedChart[] {
  return [
    ...accounts.filter(({ chart }) => chart !== receiver),
    ...accounts.filter(({ chart }) => chart === receiver),
  ]
}

interface Changes extends Pick<Drafted, 'changed'> {
  readonly forbidden: ReadonlySet<ResourceDraft>
  readonly resolve: ReturnType<typeof resolverOf>
}

/**
 * Finds the documents that hold something which the patient has forbidden to collect. An original
 * also holds resources that change no record, and storing would never look at those.
 */
async function findForbiddenDocuments(
  parts: OpenedChart['parts'],
  { scope }: CurrentChart,
  drafted: readonly Drafted[],
  resolve: Changes['resolve'],
): Promise<Set<ResourceDraft>> {
  const forbidden = new Set<ResourceDraft>()
  for (const { planned, changed } of drafted) {
    const allowed = new Set(await collectable(parts, scope, planned, { format: 2, resolve }))
    for (const [at, { draft }] of changed.entries())
      if (draft.resourceType === 'DocumentReference' && !allowed.has(planned[at]!))
        forbidden.add(draft)
  }
  return forbidden
}

/**
 * Stores the changes that belong to one chart. Returns the names of the records that got a version.
 */
async function storeInChart(
  run: ImportRun,
  { parts, route, chart }: OpenedChart,
  { changed, forbidden, resolve }: Changes,
): Promise<Set<string>> {
  const chartDrafts = changed.filter((each) => each.chart === chart).map(({ draft }) => draft)
  const allowedDrafts = chartDrafts.filter((draft) => !forbidden.has(draft))
  const newestFirst = [...Map.groupBy(allowedDrafts, ({ name }) => name).values()].flatMap(
    (versions) => versions.reverse(),
  )
  const storedNames = new Set<string>()
  // Even with nothing to store, it finishes a relabelling that a crash cut short.
  await run.storePacks(route, newestFirst, {
    parts,
    scope: chart.scope,
    sharesLater: true,
    forbidden: chartDrafts.filter((draft) => forbidden.has(draft)),
    atRevision: chart.stored.log.head.revision,
    resolve: (reference) => resolve(reference) ?? chart.authorOf(reference),
    onStored(resource, stored) {
      storedNames.add((resource as ResourceDraft).name)
      if (resource.resourceType === 'DocumentReference') return
      const text = Buffer.from(resource.bytes).toString()
      cacheBody(route.subject, stored, { text, fullUrl: fullUrlOf(resource) })
    },
  })
  return storedNames
}

/** Reads an account's chart log and tag key. No record is decrypted yet. */
export async function openChart(
  run: ImportRun,
  subject: Uint8Array,
  parts = withAnswers(run.parts),
) {
  const stored = await readStoredChart(parts, subject)
  const route = {
    subject,
    tagKey: await retry(parts.client, () => requireTagKey(parts.custodian, subject)),
  }
  const scope = run.scopeOf(route)
  // The rules look for the same tags that storing then gives.
  const { tagOf } = entryMakerOf(parts, scope)
  return { parts, route, chart: new CurrentChart(parts, stored, scope, tagOf) }
}
