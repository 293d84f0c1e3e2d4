/** Merges and unmerges patients. The ledger shows only the institution, so this records who asked. */
import { randomUUID } from 'node:crypto'
import { getMergeStatus, mergeAccounts, unmergeAccounts } from '../../client/actions/merges.ts'
import { resultOf } from '../../client/failed-call.ts'
import type { ComparedPatients, MergeAction } from '../../client/portal/patient-merges.ts'
import type {
  PatientDetails,
  PatientMerge,
  PatientPair,
} from '../../client/portal/patient-merges.ts'
import { NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import { readShownIdentity } from '../../institution/identity/name-in-use.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from './context.ts'
import { closedAmong } from './contract-calls.ts'
import { FeedOrder } from './feed-order.ts'
import { chartLock, withLocks } from './locks.ts'
import { Refusal } from './refusal.ts'

const PAIRS_LISTED_MAX = 25
const REFUSAL_TEXTS: Readonly<Record<string, string>> = {
  MERGE_INVALID: 'these must be two patients of this institution, and neither may be erased',
  MERGES_TOO_MANY: 'the patient has too many merged accounts, or too many merges that wait',
  KEPT_REFUSALS_TOO_MANY: 'earlier unmerges have left too many refusals; release them first',
  UPGRADE_VOTE_MISSING: "merges need protocol 3, for which the network's members must vote",
}

type MergeLogEntry = PatientPair & MergeAction

const openMergeStore = (context: GatewayContext) =>
  context.store<MergeLogEntry>('merges', { patientsOf: 'kept' })
const pairName = ({ from, into }: PatientPair): string => [from, into].sort().join()

/** Stores who asked for a merge or unmerge, and returns the key of that entry. */
export async function recordMerge(
  context: GatewayContext,
  request: Omit<MergeLogEntry, 'timeMs'>,
): Promise<string> {
  const key = randomUUID()
  const store = await openMergeStore(context)
  await store.put(key, { ...request, timeMs: Date.now() })
  return key
}

/**
 * Merges or unmerges two patients, and is safe to repeat. It records who asked first, so that no
 * merge lacks its author after a crash.
 */
export async function changeMerge(
  context: GatewayContext,
  request: Omit<MergeLogEntry, 'timeMs'>,
): Promise<ComparedPatients> {
  const { institution, locks, signal } = context
  const { from, into } = request
  const send = request.action === 'merge' ? mergeAccounts : unmergeAccounts
  await context.service(FeedOrder).awaitQueued(() => ({ accounts: [from, into] }))
  const key = await recordMerge(context, request)
  try {
    await withLocks(locks, [from, into].map(chartLock), async () => {
      await send(institution.client, { from: fromHex(from), into: fromHex(into) }, { signal })
    })
  } catch (error) {
    const code = resultOf(error) ?? errorCode(error) ?? ''
    if (REFUSAL_TEXTS[code] === undefined) throw error
    // The ledger has refused for good, so nothing happened that needs an author.
    const store = await openMergeStore(context)
    await store.delete(key)
    throw new Refusal(422, code, REFUSAL_TEXTS[code])
  }
  return comparePair(context, request)
}

/** Describes two of this institution's patients, and whether they are merged or a merge waits. */
export async function comparePair(
  context: GatewayContext,
  pair: PatientPair,
): Promise<ComparedPatients> {
  const { client } = context.institution
  const statusOf = (account: string) =>
    getMergeStatus(client, fromHex(account), {
      signal: context.signal,
      consistency: 'linearizable',
    })
  const [from, into] = await Promise.all([statusOf(pair.from), statusOf(pair.into)])
  // `merged` is absent for an account that stands alone, and `questions` are merges that wait.
  const mergedWithTarget = into.merged ?? [pair.into]
  const isMergeAsked = from.questions.some(({ other }) => mergedWithTarget.includes(other))
  const unmergedState = isMergeAsked ? 'waiting' : 'separate'
  return {
    from: await patientDetails(context, pair.from),
    into: await patientDetails(context, pair.into),
    state: mergedWithTarget.includes(pair.from) ? 'merged' : unmergedState,
    keptRefusals: from.kept + into.kept,
  }
}

/** Reads a patient's identity from the custodian. It is empty if her chart is closed. */
export async function patientDetails(
  context: GatewayContext,
  account: string,
): Promise<PatientDetails> {
  const isClosed = (await closedAmong(context, [account])).has(account)
  const identity = isClosed
    ? NO_IDENTITY
    : await readShownIdentity(context.institution.custodian, fromHex(account))
  const { names, birthDates, identifiers, deceased } = identity
  return { account, names, birthDates, identifiers, deceased }
}

/**
 * Lists the pairs that were last merged or unmerged here. The states come from the ledger, so they
 * also show what the patient or a sender did since.
 */
export async function listMerges(context: GatewayContext): Promise<PatientMerge[]> {
  const all: MergeLogEntry[] = []
  const store = await openMergeStore(context)
  for await (const [, each] of store.entries()) all.push(each)
  all.sort((a, b) => b.timeMs - a.timeMs)
  const newestPairs = [...Map.groupBy(all, pairName).values()].slice(0, PAIRS_LISTED_MAX)
  return Promise.all(
    newestPairs.map(async (pairHistory) => ({
      ...(await comparePair(context, pairHistory[0]!)),
      actions: pairHistory.toReversed().map(({ action, by, timeMs }) => ({ action, by, timeMs })),
    })),
  )
}
