/** A site receives a study, and its steward decides on it. */
import { EventEmitter, once } from 'node:events'
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { provenStanding } from '../../../client/portal/standing.ts'
import type { OfferedStudy } from '../client/study-types.ts'
import { studyId, type Offer } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { timeoutSignal } from '../../../primitives/async/timeout-signal.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { forbidden, Refusal } from '../../../gateway/core/refusal.ts'
import { parseSentStudy } from './sent-study.ts'
import { STEP_WAIT_MS, type Results } from './steps.ts'
import { siteNamesOf } from './site-names.ts'
import { offeredStudies, studyOf, valuesIn, type Offered } from './stores.ts'

/** Undecided studies of one institution. */
const WAITING_MAX = 100

class Decisions extends EventEmitter {
  constructor() {
    super()
    this.setMaxListeners(0)
  }
}

/** Stores a new study. It waits a while for the decision, so that the caller need not poll. */
export async function receiveOffer(
  context: GatewayContext,
  offer: Offer,
): Promise<Results['offer']> {
  const id = studyId(offer)
  const store = await offeredStudies(context)
  const signal = AbortSignal.any([context.signal, timeoutSignal(STEP_WAIT_MS / 2)])
  const decided = Promise.allSettled([once(context.service(Decisions), id, { signal })])
  const { decision } = await store.exclusive(id, async () => {
    const offered = (await store.get(id)) ?? (await describe(context, id, offer))
    if ((await store.get(id)) === undefined) await store.put(id, offered)
    return offered
  })
  if (decision === 'waiting') await decided
  return { decision: (await store.get(id))!.decision }
}

async function describe(context: GatewayContext, id: string, offer: Offer): Promise<Offered> {
  const { client, member } = context.institution
  const study = parseSentStudy(offer.text)
  if (JSON.stringify(study) !== offer.text || !study.sites.includes(member))
    throw studyError('STUDY_INVALID', 'the study is incomplete, or is not for this institution')
  const waiting = (await valuesIn(offeredStudies(context))).filter(
    (each) => each.offer.owner === offer.owner && each.decision === 'waiting',
  )
  if (waiting.length >= WAITING_MAX)
    throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many studies are waiting for the steward')
  const [directory] = await getDirectories(client, {
    members: [offer.owner],
    accounts: [fromHex(offer.requester)],
    signal: context.signal,
  })
  const requester = await provenStanding(client, fromHex(offer.requester))
  const unnamed =
    requester?.kind === 'anonymous'
      ? 'An anonymous researcher'
      : 'A researcher who is not in the staff directory'
  return {
    id,
    offer,
    receivedMs: Date.now(),
    researcher: directory?.staff[0]?.name ?? unnamed,
    institution: directory?.name ?? `Member ${offer.owner}`,
    decision: 'waiting',
    releases: [],
  }
}

/** Throws unless `caller` sent the study and the steward's approval still stands. */
export async function approvedStudy(
  context: GatewayContext,
  caller: number,
  id: string,
): Promise<Offered> {
  const offered = await (await offeredStudies(context)).get(id)
  if (offered?.offer.owner !== caller) throw forbidden('the caller has sent no such study')
  if (offered.decision === 'approved') return offered
  throw studyError('STUDY_DECLINED', 'its steward does not approve the study')
}

export function viewOf(context: GatewayContext, offered: Offered): OfferedStudy {
  const { offer, releases: _releases, ...rest } = offered
  const study = studyOf({ offer })
  return { ...rest, study, siteNames: siteNamesOf(context, study) }
}

export const listOffers = async (context: GatewayContext): Promise<Offered[]> =>
  (await valuesIn(offeredStudies(context))).toSorted((a, b) => b.receivedMs - a.receivedMs)

/** A name must be unambiguous, or a steward could approve another text than the one they read. */
export function pickOffer(offers: readonly Offered[], wanted: string): Offered {
  const isMeant = (each: Offered): boolean =>
    studyOf(each).name === wanted || (wanted.length >= 8 && each.id.startsWith(wanted))
  const found = offers.filter(isMeant)
  const waiting = found.filter(({ decision }) => decision === 'waiting')
  const [first, second] = waiting.length > 0 ? waiting : found
  if (first === undefined) throw studyError('STUDY_UNKNOWN', 'no study has this name or id')
  if (second === undefined) return first
  const ids = found.map(({ id }) => id.slice(0, 8)).join(', ')
  throw studyError(
    'STUDY_UNKNOWN',
    `several studies have this name; give an id, newest first: ${ids}`,
  )
}

export async function changeOffer(
  context: GatewayContext,
  id: string,
  change: (offered: Offered) => Partial<Offered>,
): Promise<Offered> {
  const store = await offeredStudies(context)
  return store.exclusive(id, async () => {
    const before = (await store.get(id))!
    const after = { ...before, ...change(before) }
    await store.put(id, after)
    return after
  })
}

export async function decide(
  context: GatewayContext,
  id: string,
  approve: boolean,
): Promise<OfferedStudy> {
  const decision = approve ? 'approved' : 'declined'
  const offered = await changeOffer(context, id, () => ({ decision }))
  context.service(Decisions).emit(id)
  return viewOf(context, offered)
}
