/** A site's case report entries: commits them, and produces them after the data lock. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { slotRow, trialKeys } from '../../../primitives/calls/trials.ts'
import { canonicalJson } from '../../../primitives/request.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { prove, closedAmong } from '../../../gateway/core/contract-calls.ts'
import { badRequest } from '../../../gateway/core/refusal.ts'
import type { ProvenTrial } from './catalogue.ts'
import { refused } from './errors.ts'
import { CLOCK_TOLERANCE_MS } from './findings.ts'
import { send } from './trials-contract.ts'
import { idsOf, Participants, randomHex, stateOf } from './participants.ts'
import { bodyHash, commitmentOf, entryKey, SiteStore, type Opening } from './site-store.ts'

export interface NewEntry {
  readonly trial: string
  readonly patient: string
  readonly form: string
  readonly visitMs: number
  readonly values: Readonly<Record<string, string>>
  /** Needed for a correction. */
  readonly reason?: string
}

export interface Entered {
  readonly isNew: boolean
  readonly participant: number
  readonly revision: number
}

const NO_ENTRY = {
  invited: 'the patient has not consented to this trial',
  'consent-due': 'the patient has not yet consented to the current version of the protocol',
  withdrawn: 'the patient has withdrawn from this trial',
} as const

/** The entry is on disk before its commitment goes to the ledger. A repeat changes nothing. */
export async function enter(
  context: GatewayContext,
  { form: given, visitMs, values, reason, ...names }: NewEntry,
  author: string,
): Promise<Entered> {
  if (visitMs > context.institution.client.nowMs() + CLOCK_TOLERANCE_MS)
    throw badRequest('the visit is in the future')
  const participants = context.service(Participants)
  const store = context.service(SiteStore)
  const { trial, patient } = await participants.resolve(names.trial, names.patient)
  return store.withPatient(patient, async ({ links }) => {
    const link = links.find((each) => each.trial === toHex(trial.id))
    if (link === undefined) throw refused(NO_ENTRY.invited)
    const [row] = await participants.rowsOf([link])
    const state = stateOf(trial, link, row)
    if (state !== 'enrolled') throw refused(NO_ENTRY[state])

    const form = given.toLowerCase()
    const ids = idsOf(link)
    const entries = await store.entries()
    const slot = context.secret(`trial slot ${link.participant} ${form}`)
    const key = trialKeys.slots(trial.id, ids.participant, slot)
    const [newest] = await prove(context, slotRow, [key], 'final')
    const kept = newest && (await entries.get(entryKey(trial.id, newest.commitment)))
    const participant = row!.number
    const revision = newest?.revision ?? 0
    if (
      kept?.header.visitMs === visitMs &&
      canonicalJson(kept.body.values) === canonicalJson(values)
    )
      return { isNew: false, participant, revision }
    if (newest !== undefined && reason === undefined)
      throw refused(`the form ${form} has been entered; give a reason to correct it (--reason)`)

    const body = { salt: randomHex(), author, values, ...(reason !== undefined && { reason }) }
    const header = { salt: randomHex(), form, visitMs, body: bodyHash(body) }
    const commitment = commitmentOf({ header })
    await entries.put(entryKey(trial.id, commitment), { patient, header, body })
    await send(context, 'entry', { ...ids, slot, revision: revision + 1, commitment })
    return { isNew: true, participant, revision: revision + 1 }
  })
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
