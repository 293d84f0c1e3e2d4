/** A site's case report entries: commits them, and produces them after the data lock. */
import { findTrialForm } from '../client/forms.ts'
import type { EnteredTrialForm, TrialEntry } from '../client/types.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { canonicalJson } from '../../../primitives/request.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong } from '../../../gateway/core/contract-calls.ts'
import { badRequest } from '../../../gateway/core/refusal.ts'
import { newestDocument, type ProvenTrial } from './catalogue.ts'
import { requireFit } from './entry-values.ts'
import { refused } from './errors.ts'
import { CLOCK_TOLERANCE_MS } from './findings.ts'
import { send } from './trials-contract.ts'
import { idsOf, randomHex } from './participants.ts'
import { bodyHash, commitmentOf, entryKey, SiteStore, type Opening } from './site-store.ts'
import { newestOf, slotOf, withEnrolled, type Enrolled } from './stored-forms.ts'

const NO_ENTRY = {
  invited: 'the patient has not consented to this trial',
  'consent-due': 'the patient has not yet consented to the current version of the protocol',
  withdrawn: 'the patient has withdrawn from this trial',
} as const

/** Commits a form, or a correction on top of its stored values. A repeat changes nothing. */
export async function enter(
  context: GatewayContext,
  entry: TrialEntry,
  author: string,
): Promise<EnteredTrialForm> {
  if (entry.visitMs > context.institution.client.nowMs() + CLOCK_TOLERANCE_MS)
    throw badRequest('the visit is in the future')
  const outcome = await withEnrolled(context, entry, author, (enrolled) =>
    commit(context, enrolled, entry, author),
  )
  if ('state' in outcome) throw refused(NO_ENTRY[outcome.state])
  return outcome
}

/** The entry is on disk before its commitment goes to the ledger. */
async function commit(
  context: GatewayContext,
  { trial, patient, participant, link, addForm }: Enrolled,
  { form: given, visitMs, values: changes, reason, after }: TrialEntry,
  author: string,
): Promise<EnteredTrialForm> {
  const form = given.toLowerCase()
  const [newest] = await newestOf(context, link, [form])
  const revision = newest?.revision ?? 0
  const stored = newest?.content ?? undefined
  const values = { ...stored?.values, ...changes }
  const kept = Object.keys(values).filter((name) => !Object.hasOwn(changes, name))
  const outcome = { participant, ...(kept.length > 0 && { kept }) }
  if (stored?.visitMs === visitMs && canonicalJson(stored.values) === canonicalJson(values))
    return { isNew: false, ...outcome, revision }
  if ((after ?? revision) !== revision)
    throw refused(`the form ${form} is now at revision ${revision}; read it again`)
  if (newest !== undefined && reason === undefined)
    throw refused(`the form ${form} has been entered; give a reason to correct it (--reason)`)
  requireFit(findTrialForm(newestDocument(trial)?.protocol, form), values, stored?.values)

  const body = { salt: randomHex(), author, values, ...(reason !== undefined && { reason }) }
  const header = { salt: randomHex(), form, visitMs, body: bodyHash(body) }
  const commitment = commitmentOf({ header })
  await addForm(form)
  const entries = await context.service(SiteStore).entries()
  await entries.put(entryKey(trial.id, commitment), { patient, header, body })
  const slot = slotOf(context, link, form)
  await send(context, 'entry', { ...idsOf(link), slot, revision: revision + 1, commitment })
  const lost = newest?.content === null && { isEarlierLost: true as const }
  return { isNew: true, ...outcome, revision: revision + 1, ...lost }
}

/** Null for an entry that the site lacks. Values go only to the sponsor and the site itself. */
export async function openEntries(
  context: GatewayContext,
  trial: ProvenTrial,
  { commitments, member }: { readonly commitments: readonly string[]; readonly member: number },
): Promise<(Opening | null)[]> {
  if (trial.lockedMs === null) throw refused('the data are not locked yet')
  const entries = await context.service(SiteStore).entries()
  const kept = await Promise.all(
    commitments.map((commitment) => entries.get(entryKey(trial.id, fromHex(commitment)))),
  )
  const erased = await closedAmong(
    context,
    kept.flatMap((entry) => entry?.patient ?? []),
  )
  const withValues = member === trial.sponsor || member === context.institution.member
  return kept.map((entry) => {
    if (entry === undefined || erased.has(entry.patient)) return null
    return { header: entry.header, ...(withValues && { body: entry.body }) }
  })
}
