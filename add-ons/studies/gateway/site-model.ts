/**
 * A site's part in fitting a model: each step takes its session one message further.
 *
 * Sessions live in memory. If one is lost, all sites begin a new attempt with fresh keys. The rows
 * of a request never change, so a further attempt repeats the same totals and reveals nothing new.
 */
import { LRUCache } from 'lru-cache'
import { selections } from '../../../contracts/anonymization/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { keptFile } from '../../../datasets/federated/selection.ts'
import { closeSelections } from '../../../datasets/federated/steps.ts'
import type { Party } from '../datasets/models/channel.ts'
import { modelSession, type Session } from '../datasets/models/session.ts'
import { rowsAtRisk } from '../datasets/models/variables.ts'
import { systemRandom } from '../../../host/system.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { keyIdToPublicKey } from '../../../primitives/signature.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { openHistory } from './earlier-models.ts'
import { unpack } from './files.ts'
import { noteUse, stillWilling } from './model-patients.ts'
import { approvedRequest, storedRows } from './site-table.ts'
import type { ModelEnd, ParamsOf, Results } from './steps.ts'
import { fromBase64, studyFiles, studyOf, studyRows, toBase64, type Offered } from './stores.ts'
import { awaitLedger, readLedger } from './studies-contract.ts'

/** Consents are checked when a session begins, so it must not last long. */
const SESSION_MS = 900_000
const SESSIONS_MAX = 64

interface Attempt {
  readonly id: string
  readonly request: string
  readonly session: Session
  /** Ends the reservation of a session that is abandoned. */
  readonly release: () => void
  /** One for each turn so far. A repeated step gets the same answer. */
  readonly answers: Results['fit'][]
}

/** By study. The caller holds the study's lock. */
class Attempts extends LRUCache<string, Attempt> {
  constructor() {
    super({
      max: SESSIONS_MAX,
      ttl: SESSION_MS,
      ttlAutopurge: true,
      dispose: ({ release }) => release(),
    })
  }
}

export async function fit(
  context: GatewayContext,
  offered: Offered,
  params: ParamsOf<'fit'>,
): Promise<Results['fit']> {
  const { request } = params
  const ends = await studyFiles(context, 'fits')
  const key = `${offered.id} ${request}`
  const stored = await ends.get(key)
  if (stored !== undefined) return stored
  const attempts = context.service(Attempts)
  const answer = await takeTurn(context, offered, params).catch((error: unknown): ModelEnd => {
    attempts.delete(offered.id)
    if (!(error instanceof SteleError) || !error.code.startsWith('STUDY_MODEL_')) throw error
    return { kind: 'refused', code: error.code, message: error.message }
  })
  if (answer.kind === 'fitted' || answer.kind === 'refused') {
    attempts.delete(offered.id)
    await ends.put(key, answer)
    await (await studyRows(context)).delete(request)
  }
  return answer
}

async function takeTurn(
  context: GatewayContext,
  offered: Offered,
  { request, attempt: id, turn, messages }: ParamsOf<'fit'>,
): Promise<Results['fit']> {
  const attempts = context.service(Attempts)
  let attempt = attempts.get(offered.id)
  if (attempt?.id !== id || attempt.request !== request) {
    if (turn > 0) return { kind: 'lost' }
    attempt = { id, request, ...(await begin(context, offered, request)), answers: [] }
    attempts.set(offered.id, attempt)
  }
  const { session, answers } = attempt
  if (turn !== answers.length) return answers[turn] ?? { kind: 'lost' }
  // An erasure deletes the stored rows, and must also end the use of those in memory.
  await storedRows(context, request)
  const next = await session.next(
    messages.map(({ body, signed }) => ({ body: fromBase64(body), signed: fromBase64(signed) })),
  )
  // An attempt that expired during this turn may have reserved its patients afterwards.
  if (!attempts.has(offered.id)) attempt.release()
  if (next.done === true) return { kind: 'fitted', fit: next.value }
  const message = { body: toBase64(next.value.body), signed: toBase64(next.value.signed) }
  answers.push({ kind: 'message', message })
  return { kind: 'message', message }
}

async function begin(
  context: GatewayContext,
  offered: Offered,
  request: string,
): Promise<Pick<Attempt, 'session' | 'release'>> {
  const study = studyOf(offered)
  await approvedRequest(context, offered, request, 'model')
  const { file, readMs = 0, incomplete = 0 } = await storedRows(context, request)
  const kept = unpack(keptFile, file)
  // Rows are stored before the ledger accepts their selection, and it may have refused.
  await awaitLedger(context, (reader) => reader.get(selections, kept.request, kept.member))
  if (study.sites.length > 1) await closeSelections(context.institution.client, kept.request)
  const rows = kept.persons.map(({ row }) => row)
  const used = kept.persons.map(({ account }) => toHex(account))
  const history = await openHistory(context, offered, {
    request,
    accounts: used,
    patients: await stillWilling(context, offered, kept),
    atRisk: rowsAtRisk(study, rows),
    readMs,
  })
  await noteUse(context, offered, used, readMs)
  const party = await partyOf(context, study.sites, request)
  return {
    session: modelSession(party, study, { rows, incomplete, history }),
    release: () => history.release(),
  }
}

async function partyOf(
  context: GatewayContext,
  members: readonly number[],
  request: string,
): Promise<Party> {
  const { client, member } = context.institution
  const chain = client.chain.id
  const sites = await readLedger(context, (reader) =>
    members.map((site) => {
      const { signKeys = [] } = reader.get(accounts, genesisAccountId(chain, site)) ?? {}
      return { member: site, keys: signKeys.flatMap(({ key }) => keyIdToPublicKey(key) ?? []) }
    }),
  )
  const { signer } = client.signer()
  return { chain, request: fromHex(request), member, signer, sites, random: systemRandom }
}
