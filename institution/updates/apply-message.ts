/**
 * Applies converted messages or documents to their patient's chart and to the institution chart.
 *
 * It runs in the custodian, and ingest/store-update.ts lists the whole path of a message. A draft
 * is a record version that is not stored yet. Providers, such as doctors and wards, go to the
 * institution chart.
 */
import { setImmediate } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import type { Conversion } from '../../interop/conversion.ts'
import { warningsOf } from '../../interop/fhir/import/converters.ts'
import { planImport, type PlannedResource } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { groupLines, WarningList } from '../../interop/fhir/import/warnings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { canPack, NO_PACKS } from '../charts/stored-chart.ts'
import { storeDrafts, type UpdateContext } from './apply-updates.ts'
import type { DraftedMessage } from './drafts.ts'
import type { AppliedMessage, AuthoredUpdate } from './messages.ts'
import { draftUnlessResent } from './resends.ts'
import { isOrdinaryMessage, isRestricted, mayJoin, willStoreEveryDraft } from './shared-pack.ts'
import { nameOf, type WorkingView } from './working-view.ts'

/**
 * The digests of what went into an institution chart lately. Most messages name the same few
 * doctors and wards.
 */
const storedProviders = new LRUCache<string, string>({ max: 20_000, ttl: 60_000 })

/** A message to apply. Without `by`, its author is that of the run. */
type Message = Pick<AuthoredUpdate, 'conversion'> & Partial<AuthoredUpdate>

/** Applies the first message, and as many after it as may share its pack. Returns their outcomes. */
export async function applyMessages(
  update: UpdateContext,
  messages: readonly Message[],
): Promise<AppliedMessage[]> {
  const { run, subject } = update
  const { parts } = run
  try {
    return await applyInOnePack(update, messages)
  } catch (error) {
    const needsFormatOne =
      NO_PACKS.includes(errorCode(error) ?? '') && !(await canPack(parts.client, { subject }))
    if (!needsFormatOne) throw error
    // The update rules need packs. Without them, the message replaces the records that it names.
    const { conversion } = messages[0]!
    const route = { subject, tagKey: await requireTagKey(parts.custodian, subject) }
    await run.storeFormatOne(route, (await planAsSent(update, conversion)).allResources())
    return [{ stored: run.counts.stored, warnings: listWarnings(run, conversion) }]
  }
}

/** Drafts and stores the messages that share the first one's pack, and then their providers. */
async function applyInOnePack(
  update: UpdateContext,
  messages: readonly Message[],
): Promise<AppliedMessage[]> {
  const { run } = update
  const { drafts, storedNames } = await storeDrafts(update, (view) =>
    draftPack(update, messages, view),
  )
  const applied: AppliedMessage[] = []
  for (const [at, drafted] of drafts.entries()) {
    const { conversion, by } = messages[at]!
    // Providers are stored after a resend too, since the first delivery may have ended before that.
    const isResend = drafted === undefined
    const candidates = isResend ? (await planAsSent(update, conversion)).shared() : drafted.fresh
    // `run.placed` names those that went into the patient's own chart.
    const providers = candidates
      .filter((each) => isForInstitutionChart(each) && !run.placed.has(each.name))
      .map((each) => (by ? { ...each, by } : each))
    const storedBefore = run.counts.stored
    const refusal = await storeProvidersUnlessRecent(run, providers)
    const providersStored = run.counts.stored - storedBefore
    const changed = isResend ? [] : drafted.changed
    const inChart = changed.filter(({ draft }) => storedNames.has(draft.name))
    const stored = inChart.length + providersStored
    applied.push({ stored, warnings: listWarnings(run, conversion, refusal) })
  }
  return applied
}

/** Drafts the messages in order, up to the first that needs a new pack. A resend has no draft. */
async function draftPack(
  { run, labeller }: UpdateContext,
  [first, ...following]: readonly Message[],
  view: WorkingView,
): Promise<(DraftedMessage | undefined)[]> {
  const drafts = [await draftUnlessResent(run, first!.conversion, view, labeller)]
  if (following.length === 0 || !isOrdinaryMessage(first!.conversion)) return drafts
  if (drafts[0] !== undefined && isRestricted(drafts[0])) return drafts
  if (!(await willStoreEveryDraft(view))) return drafts
  for (const { conversion, by } of following) {
    if (!isOrdinaryMessage(conversion)) break
    forgetNewProviders(view, drafts.at(-1))
    // Yield, so that the custodian's other work does not wait for a whole batch.
    await setImmediate()
    const next = await draftUnlessResent(run, conversion, view, labeller)
    const earlier = drafts.filter((each) => each !== undefined)
    if (next !== undefined && !mayJoin(earlier, next)) break
    drafts.push(next && by ? withAuthor(next, by) : next)
  }
  return drafts
}

/**
 * Takes a message's new providers out of the view, so that the next message does not take them for
 * records of this patient.
 */
function forgetNewProviders(view: WorkingView, drafted: DraftedMessage | undefined): void {
  if (drafted === undefined) return
  for (const { resource, draft, record } of drafted.changed)
    if (record === undefined && isForInstitutionChart(draft)) view.forget(nameOf(resource))
}

function withAuthor(drafted: DraftedMessage, by: AuthoredUpdate['by']): DraftedMessage {
  const changed = drafted.changed.map((each) => ({ ...each, draft: { ...each.draft, by } }))
  return { ...drafted, changed }
}

/** Plans a message's resources as a plain import would, without the update rules. */
function planAsSent(
  { labeller }: UpdateContext,
  { bundle }: Conversion,
): ReturnType<typeof planImport> {
  const open = async function* (): AsyncGenerator<Uint8Array> {
    yield bundle
  }
  const files = [{ name: 'the message', inFolder: false, open }]
  return planImport(files, { labeller, spool: memorySpool() })
}

/**
 * Lists the warnings for the sender. The rules' warnings stay out: they tell of the chart, which
 * the sender may have no right to read.
 */
function listWarnings(run: ImportRun, conversion: Conversion, refusal?: string): string[] {
  const warnings = new WarningList()
  warningsOf(conversion).forEach(warnings.add)
  if (refusal !== undefined) warnings.add({ kind: 'left-out', message: refusal })
  const barredCount = run.skipped.withdrawn + run.skipped.erased
  const message = `${barredCount} resources were not stored, because their records were withdrawn or erased`
  if (barredCount > 0) warnings.add({ kind: 'left-out', message })
  return warnings.groups().flatMap(groupLines)
}

/**
 * Stores providers in the institution chart, unless it got them lately. Returns the reason if it
 * refuses.
 */
async function storeProvidersUnlessRecent(
  run: ImportRun,
  providers: readonly PlannedResource[],
): Promise<string | undefined> {
  const institutionChart = toHex(run.parts.client.signer().id)
  const keyOf = ({ name }: PlannedResource): string => `${institutionChart} ${name}`
  if (providers.every((each) => storedProviders.get(keyOf(each)) === each.digest)) return undefined
  const refusal = await run.storeProviders(providers)
  if (refusal === undefined)
    for (const each of providers) storedProviders.set(keyOf(each), each.digest)
  return refusal
}
