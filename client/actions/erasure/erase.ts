/** Erases records or a whole chart, and tells which members have carried that out. */
import { isRefusal, type DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { announcedBy, undoneBy } from '../../../primitives/calls/charts/announcements.ts'
import { historyOf, isStoredAsInternal } from '../../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../../primitives/calls/charts/charts.ts'
import { memberRow } from '../../../primitives/calls/membership.ts'
import { decode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { followChartLog } from '../../charts/log-cache.ts'
import { fetchRows } from '../../charts/log-pages.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { invalidCall } from '../../invalid.ts'
import { resultOf } from '../../failed-call.ts'
import { proveAnnounced } from '../../packs/announced-erasures.ts'
import { withRoom } from '../../packs/chart-index.ts'
import { collectConfirmations } from '../../packs/erasure-receipts.ts'
import type { Confirmations } from '../../packs/erasure-receipts.ts'
import { keepMeanings } from '../../directives/keep-meanings.ts'
import { hasEffect } from '../../directives/stored.ts'
import { listConsents, revokeConsent } from '../consent.ts'
import { listDirectives } from '../directives.ts'
import { getStateProof } from '../get-state-proof.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import { getMergeStatus } from '../merges.ts'

const POLL_MS = 500

export interface Erasure {
  /** The id of its transaction. */
  readonly id: Uint8Array
  readonly height: number
  readonly timeMs: number
  /** It erases everything of the subject. */
  readonly all: boolean
  /** Empty if `all`. */
  readonly records: readonly Uint8Array[]
  /** Its records are closed, but their keys are kept until its delay ends. It can still be undone. */
  readonly waiting: boolean
}

export interface Erased {
  /** False if everything named had been erased before. */
  readonly isNew: boolean
  /** The erasures that cover what was named, oldest first. */
  readonly erasures: readonly Erasure[]
}

export interface SubjectOptions extends SignedOptions {
  /** The patient's account. Default: the signing account. */
  readonly subject?: Uint8Array
}

/**
 * The erasures of a chart, oldest first, without those of the custodian's own data and those that
 * were undone. Throws `UPGRADE_VOTE_MISSING`.
 */
export async function listErasures(
  client: Client,
  { subject, ...options }: SubjectOptions = {},
): Promise<Erasure[]> {
  const of = subject ?? client.signer(options.account).id
  const { head, rows, chart } = await followChartLog(client, of, options)
  const isCustodiansOwn = (record: Uint8Array): boolean => {
    const history = historyOf(chart, record)
    return history.length > 0 && !history[0]!.original && history.every(isStoredAsInternal)
  }
  // An erasure that had to wait has several rows, all under the id of its announcement.
  const found = new Map<string, Erasure>()
  for (const row of rows) {
    const { transaction: id, change } = row
    const earlier = found.get(toHex(id))
    for (const undone of undoneBy(row) ?? []) found.delete(toHex(undone))
    const records = change.kind === 'erasure' ? change.value.records : announcedBy(row)
    if (records === undefined) continue
    const waiting = change.kind !== 'erasure' && !head.erased
    const isFurtherPart = earlier !== undefined && change.kind !== 'erasure'
    found.set(toHex(id), {
      id,
      height: earlier?.height ?? Number(row.height),
      timeMs: earlier?.timeMs ?? Number(row.timeMs),
      all: records.length === 0,
      records: isFurtherPart ? [...earlier.records, ...records] : records,
      waiting,
    })
  }
  return [...found.values()].filter(({ all, records }) => all || !records.every(isCustodiansOwn))
}

/**
 * Erases up to 256 records in all their versions, for the patient or the institution that keeps the
 * chart. It returns when the records are closed. The patient's own erasure cannot be undone; any
 * other is `waiting` at first (docs/staff/erasure.md). A repeat changes nothing.
 * It names no other record: the custodian later destroys what `previewErasure` lists.
 * Throws `CLIENT_TX_FAILED` with the result `RECORD_UNKNOWN` or `ERASE_NOT_PERMITTED`.
 */
export async function eraseRecords(
  client: Client,
  named: readonly Uint8Array[],
  { subject: given, ...options }: SubjectOptions = {},
): Promise<Erased> {
  const subject = given ?? client.signer(options.account).id
  const records = [...new Map(named.map((record) => [toHex(record), record])).values()]
  if (records.length === 0 || records.length > CHART_LIMITS.recordsPerCallMax) {
    const rule = `must have 1 to ${CHART_LIMITS.recordsPerCallMax} records`
    throw invalidCall('records', rule)
  }
  const call = { contract: 'charts', call: 'erase', args: { subject, records } } as const
  const { isNew, erasures } = await erase(client, subject, options, () =>
    withRoom(client, subject, options, () =>
      sendAndWait(client, call, { ...options, everywhere: true }),
    ),
  )
  const covering = records.map((record) =>
    erasures.findLast((each) => each.all || each.records.some((id) => equalBytes(id, record))),
  )
  return { isNew, erasures: erasures.filter((each) => covering.includes(each)) }
}

/**
 * Erases everything of a patient's account, and closes its chart. It may wait, as `eraseRecords`
 * may. If the patient signs, it also revokes the account's live consents. A repeat finishes what an interruption left.
 * With an account from `wallet.account`, her refusals keep their meaning in her next account.
 */
export async function erasePatient(
  client: Client,
  { subject: given, ...options }: SubjectOptions = {},
): Promise<Erased & { readonly revoked: readonly Uint8Array[] }> {
  const own = client.signer(options.account).id
  const subject = given ?? own
  if (equalBytes(subject, own)) await keepMeanings(client, options)
  const call = { contract: 'charts', call: 'eraseAll', args: { subject } } as const
  const { isNew, erasures } = await erase(client, subject, options, () =>
    sendAndWait(client, call, { ...options, everywhere: true }),
  )
  const consents = equalBytes(subject, own) ? await listConsents(client, options) : []
  const revoked = consents
    .filter(({ status, until }) => status === 'active' && until > client.nowMs())
    .map(({ id }) => fromHex(id))
  // A directive that only refuses stays. One that permits could still carry a data set release.
  const directives = equalBytes(subject, own) ? await listDirectives(client, options) : []
  for (const { id, status, terms } of directives) {
    if (status !== 'active' || !hasEffect(terms, 'permit')) continue
    // Its refusals may also protect the records of a merged account.
    const mayStay = isRefusal(terms) && !mayExport(terms)
    if (!mayStay || (await getMergeStatus(client, own, options)).changes === 0) revoked.push(id)
  }
  for (const consent of revoked) await revokeConsent(client, consent, options)
  return { isNew, erasures: erasures.filter(({ all }) => all), revoked }
}

const mayExport = ({ rules }: DirectiveTerms): boolean =>
  rules.some(
    (rule) =>
      rule.effect === 'permit' &&
      [rule, rules[0]!].every(({ actions }) => actions.length === 0 || actions.includes('export')),
  )

/** The call is sent even if the log shows it as done, because the log is only a node's word. */
async function erase(
  client: Client,
  subject: Uint8Array,
  options: SignedOptions,
  send: () => Promise<unknown>,
): Promise<Erased> {
  // Without the vote, this explains more than the refusal of an unknown contract would.
  // It asks for no row, so that a long log does not delay the erasure.
  await fetchRows(client, subject, 0xffff_ffff, options)
  let isNew = true
  try {
    await send()
  } catch (error) {
    const result = resultOf(error)
    if (result !== 'ALREADY_DONE' && result !== 'CHART_ERASED') throw error
    isNew = false
  }
  return { isNew, erasures: await listErasures(client, { ...options, subject }) }
}

export interface MemberConfirmation {
  readonly member: number
  readonly name: string
  /**
   * Whether its node has destroyed its shares and blobs. `recorded`: its receipt is on the ledger.
   * `signed`: it gave a valid receipt just now. `unreachable`: it did not answer.
   */
  readonly node: 'recorded' | 'signed' | 'pending' | 'unreachable'
  /** Null if its custodian never had keys of these records. */
  readonly custodian: 'recorded' | 'pending' | null
}

export interface ErasureStatus {
  readonly by: 'patient' | 'custodian'
  /** Members destroy keys, and confirm that, only once it is `final`. */
  readonly state: 'waiting' | 'undone' | 'final'
  /** While it waits: the end of its delay. */
  readonly dueMs: number | null
  /** Every current member's node has confirmed, and every custodian that had keys. */
  readonly complete: boolean
  readonly members: readonly MemberConfirmation[]
}

/**
 * Which members have carried out an erasure. It needs no custodian, and verifies every
 * confirmation. With `waitMs` it asks until all have confirmed, and then returns what it has.
 */
export async function getErasureStatus(
  client: Client,
  erasure: Uint8Array,
  { waitMs = 0, ...options }: SignedOptions & { readonly waitMs?: number } = {},
): Promise<ErasureStatus> {
  const deadline = client.nowMs() + waitMs
  const collect = async () => {
    const found = await collectProgress(client, erasure, options)
    const { row, missing, custodians, state } = found
    const complete =
      state === 'final' &&
      missing.length === 0 &&
      custodians.every((member) => row.custodians.includes(member))
    return { ...found, complete }
  }
  const { row, receipts, missing, custodians, complete, state, dueMs } = await poll(collect, {
    until: (found) => found.complete || found.state === 'undone' || client.nowMs() >= deadline,
    pauseMs: POLL_MS,
    signal: options.signal,
  })
  const nodeState = (node: number): MemberConfirmation['node'] => {
    const lack = missing.find((each) => each.node === node)
    if (lack !== undefined) return lack.code === 'UNREACHABLE' ? 'unreachable' : 'pending'
    return receipts.some((each) => each.node === node) ? 'signed' : 'recorded'
  }
  const custodianState = (member: number): MemberConfirmation['custodian'] => {
    if (row.custodians.includes(member)) return 'recorded'
    return custodians.includes(member) ? 'pending' : null
  }
  const members = client.chain.members.voters.map(async ({ node, member }) => ({
    member,
    name: await nameOf(client, member, options),
    node: nodeState(node),
    custodian: custodianState(member),
  }))
  return { by: row.by, state, dueMs, complete, members: await Promise.all(members) }
}

/** An erasure that is not final has no confirmations, so every node is missing. */
async function collectProgress(
  client: Client,
  erasure: Uint8Array,
  options: SignedOptions,
): Promise<
  Omit<Confirmations, 'row'> &
    Pick<ErasureStatus, 'state' | 'dueMs'> & {
      row: Pick<Confirmations['row'], 'by' | 'custodians'>
    }
> {
  const whenFinal = async () => {
    const found = await collectConfirmations(client, erasure, options)
    return { ...found, state: 'final', dueMs: null } as const
  }
  try {
    return await whenFinal()
  } catch (error) {
    if (errorCode(error) !== 'RPC_NOT_FOUND' && errorCode(error) !== 'CLIENT_PROOF_MISMATCH')
      throw error
    const row = await proveAnnounced(client, erasure, options)
    if (row === undefined) throw error
    if (row.state === 'final') return whenFinal()
    return {
      row: { by: row.by, custodians: [] },
      state: row.state,
      dueMs: row.state === 'waiting' ? Number(row.dueMs) : null,
      receipts: [],
      missing: client.chain.members.voters.map(({ node }) => ({ node, code: 'ERASURE_PENDING' })),
      custodians: [row.member],
    }
  }
}

async function nameOf(client: Client, id: number, options: SignedOptions): Promise<string> {
  const founder = client.chain.genesis.members.find(({ member }) => member === id)
  if (founder !== undefined) return founder.name
  const { value } = await getStateProof(client, { kind: 'member', id }, options)
  return value === undefined ? `member ${id}` : decode(memberRow, value).name
}
