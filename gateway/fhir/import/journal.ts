/**
 * Notes when each batch of a bulk import begins, and its results when it ends.
 *
 * A resumed import goes through its whole body again. A batch that had ended is answered from the
 * journal, so it overwrites nothing that was written since. A batch that had only begun is repeated,
 * and what its first run stored is counted as if the repetition had stored it.
 */
import { followChartLog } from '../../../client/charts/log-cache.ts'
import { splitNotes } from '../../../custodian-api/patients/patient-identity.ts'
import { retry } from '../../../institution/core/retry.ts'
import { throughOutage } from '../../../institution/load/pace.ts'
import { isOnChain, type Checkpoint } from '../../../institution/load/store-parts.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { isLedgerId } from '../ids.ts'
import { Lookups } from '../write/shared/lookups.ts'
import { checkEach } from '../write/shared/outcome.ts'
import { extractIdentity } from '../write/patients/find-patient.ts'
import type { WriteOutcome } from '../write/transact.ts'
import type { ParsedWrite } from '../write/shared/write.ts'
import { ImportJobs, interrupted, type ImportJob } from './jobs.ts'
import type { ImportControl } from './run.ts'

/** Reads a job's journal, and returns the function that stores each batch once across restarts. */
export async function openJournal(
  context: GatewayContext,
  caller: Caller,
  job: ImportJob,
  signal: AbortSignal,
): Promise<ImportControl['storeOnce']> {
  const { client } = context.institution
  const jobs = context.service(ImportJobs)
  const entries = await jobs.journal()

  /** The key of each batch that an earlier run has begun. */
  const begunBatchKeys = new Map<string, string>()
  let newestBlock: Checkpoint['block'] | undefined
  for (let number = 0; number < job.batches; number++) {
    signal.throwIfAborted()
    const key = `${job.id} ${number}`
    const entry = await entries.get(key)
    if (entry) begunBatchKeys.set(entry.batch, key)
    const endBlock = entry?.end?.block
    if (endBlock === undefined) continue
    if (newestBlock === undefined || endBlock.height > newestBlock.height) newestBlock = endBlock
  }
  // A recovery of the chain may have discarded what the journal calls stored. The import then
  // cannot resume.
  if (
    newestBlock &&
    !(await throughOutage(() => isOnChain(client, { block: newestBlock }), signal))
  )
    throw interrupted()

  async function head(): Promise<Checkpoint['block']> {
    const { committed } = await throughOutage(() => client.call('chain_head', {}), signal)
    return { height: committed.height, hash: committed.hash }
  }

  return async (batch, store) => {
    signal.throwIfAborted()
    const key = begunBatchKeys.get(batch) ?? (await jobs.nextKey(job, 'batches'))
    const earlier = await entries.get(key)
    if (earlier?.end) return earlier.end.stored

    // A repeated batch keeps the start of its first run.
    const begun = earlier?.begun ?? { timeMs: client.nowMs(), height: (await head()).height }
    const entry = { batch, begun, receivedMs: job.receivedMs, patients: [] }
    await entries.put(key, entry)
    const patients = new Set<string>()
    /** For a repeated batch, the patients enrolled since its first run began. */
    let enrolledByAllRuns: number | undefined
    const result = await store(async (writes, storeWrites) => {
      const screened = await screenPatients(context, caller, writes, job.receivedMs)
      const outcomes = (await storeWrites(screened.writes)).slice(0, writes.length)
      const charts = outcomes.flatMap(({ chartAccounts }) => [...chartAccounts])
      for (const account of [...screened.accounts, ...charts]) patients.add(account)
      if (earlier === undefined) return outcomes
      enrolledByAllRuns = await countEnrolled(context, outcomes, begun.height)
      return outcomes.map((outcome) => creditEarlierRun(outcome, begun.timeMs))
    })
    patients.delete(toHex(client.signer().id))
    const end = {
      stored: { ...result, enrolled: enrolledByAllRuns ?? result.enrolled },
      block: await head(),
    }
    await entries.put(key, { ...entry, patients: [...patients], end })
    return end.stored
  }
}

/**
 * Stores batches without a journal, for an import that its caller waits for and that never resumes.
 */
export function withoutJournal(
  context: GatewayContext,
  caller: Caller,
  receivedMs: number,
): ImportControl['storeOnce'] {
  return (_batch, store) =>
    store(async (writes, storeWrites) => {
      const screened = await retry(context.institution.client, () =>
        screenPatients(context, caller, writes, receivedMs),
      )
      return storeWrites(screened.writes)
    })
}

/**
 * Refuses each Patient who was erased after the body arrived, and with her the lines that cite her.
 * Her tombstone alone would take a line without a date for new care, and enrol her again.
 * Also returns the Patients' accounts, because a refused line has no chart but may be quoted.
 */
async function screenPatients(
  context: GatewayContext,
  caller: Caller,
  sent: readonly ParsedWrite[],
  receivedMs: number,
): Promise<{ readonly writes: ParsedWrite[]; readonly accounts: string[] }> {
  const { client, custodian } = context.institution
  const lookups = new Lookups(context, caller)
  const accounts: Uint8Array[] = []
  const patients = sent.map(({ write }) => write).filter(({ type }) => type === 'Patient')
  const { refusals } = await checkEach(patients, async (write) => {
    const identity = await extractIdentity(lookups, write)
    const tombstonesByIdentity = await custodian.tombstones({
      kind: 'person',
      value: splitNotes(identity),
    })
    // Her account's id may be all that names her, so look that up too. The custodian answers for
    // every account but the first, so the institution's own is put there.
    const tombstonesById = isLedgerId(write.id ?? '')
      ? await custodian.tombstones({
          kind: 'accounts',
          value: [client.signer().id, fromHex(write.id!)],
        })
      : []
    const erased = [...tombstonesByIdentity, ...tombstonesById].filter(
      ({ erasedMs }) => erasedMs >= receivedMs,
    )
    const liveAccounts = await custodian.findAccounts(identity)
    accounts.push(...erased.map(({ account }) => account), ...liveAccounts)
    if (erased.length === 0) return
    // The erasure of a duplicate does not close a chart that she had before it. So she is refused
    // only if she has no chart that is older than the erasure, or if the erased account is the one
    // named.
    const logs = await Promise.all(liveAccounts.map((account) => followChartLog(client, account)))
    const oldestChartMs = Math.min(...logs.map(({ rows }) => Number(rows[0]?.timeMs ?? Infinity)))
    if (erased.some((each) => oldestChartMs > each.erasedMs || tombstonesById.includes(each)))
      throw new Refusal(410, 'GATEWAY_RECORD_CLOSED', 'this patient was erased during the import')
  })
  const writes = sent.map(({ write, refusal }) => ({
    write,
    refusal: refusal ?? refusals.get(write),
  }))
  return { writes, accounts: accounts.map(toHex) }
}

/** How many accounts of the stored Patients are newer than the block. */
async function countEnrolled(
  { institution: { client } }: GatewayContext,
  outcomes: readonly WriteOutcome[],
  height: number,
): Promise<number> {
  const patients = outcomes.filter(
    ({ kind, write }) => kind === 'stored' && write.type === 'Patient',
  )
  let count = 0
  for (const account of new Set(patients.flatMap(({ chartAccounts }) => [...chartAccounts])))
    if ((await client.callSigned('identity_account', { account })).enrolledAt > height) count++
  return count
}

/** Reports an unchanged record as changed if it was stored after the batch first began. */
function creditEarlierRun(outcome: WriteOutcome, begunMs: number): WriteOutcome {
  if (outcome.kind !== 'stored') return outcome
  const { written } = outcome
  const isStoredSince = Date.parse(written.lastUpdated ?? '') >= begunMs
  if (written.isChanged || !isStoredSince) return outcome
  const status = written.version === 1 ? 201 : 200
  return { ...outcome, written: { ...written, isChanged: true, status } }
}
