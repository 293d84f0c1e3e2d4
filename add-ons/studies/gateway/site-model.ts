/**
 * A site's part in fitting a model: each step takes its session one message further. The main model
 * and each sensitivity analysis have a session of their own.
 *
 * Sessions live in memory. If one is lost, all sites begin a new attempt with fresh keys. The rows
 * of a request never change, so a further attempt repeats the same totals and reveals nothing new.
 */
import { LRUCache } from 'lru-cache'
import { selections } from '../../../contracts/anonymization/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { keptFile, type KeptFile } from '../../../datasets/federated/selection.ts'
import { closeSelections } from '../../../datasets/federated/steps.ts'
import type { Party } from '../datasets/models/channel.ts'
import { modelSession, type Session } from '../datasets/models/session.ts'
import { listAnalyses } from '../datasets/models/analyses.ts'
import { keepAnalysedColumns } from '../datasets/models/flow.ts'
import { analysisId } from '../datasets/models/plan.ts'
import type { RowsByPatient } from '../datasets/models/variables.ts'
import { studyError } from '../datasets/errors.ts'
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
import {
  fromBase64,
  studyFiles,
  studyOf,
  studyRows,
  toBase64,
  type Offered,
  type SelectedAnalysis,
} from './stores.ts'
import { awaitLedger, readLedger } from './studies-contract.ts'

/** Consents are checked when a session begins, so it must not last long. */
const SESSION_MS = 900_000
const SESSIONS_MAX = 64
/** These end one analysis for good. Any other error ends the study's attempt. */
const REFUSAL_CODE = /^STUDY_(MODEL_|COHORT_SMALL$|BUDGET_SPENT$)/

interface Attempt {
  readonly id: string
  readonly request: string
  /** Zero for the main model, and then one for each sensitivity analysis. */
  readonly position: number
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
  const { request, sensitivity: position = 0 } = params
  const ends = await studyFiles(context, 'fits')
  const key = `${offered.id} ${analysisId(request, position)}`
  const stored = await ends.get(key)
  if (stored !== undefined) return stored
  const attempts = context.service(Attempts)
  const answer = await takeTurn(context, offered, params).catch((error: unknown): ModelEnd => {
    attempts.delete(offered.id)
    if (!(error instanceof SteleError) || !REFUSAL_CODE.test(error.code)) throw error
    return { kind: 'refused', code: error.code, message: error.message }
  })
  if (answer.kind === 'fitted' || answer.kind === 'refused') {
    attempts.delete(offered.id)
    await ends.put(key, answer)
    const isLast = position === listAnalyses(studyOf(offered)).length - 1
    const isMainRefused = position === 0 && answer.kind === 'refused'
    if (isLast || isMainRefused) await (await studyRows(context)).delete(request)
  }
  return answer
}

async function takeTurn(
  context: GatewayContext,
  offered: Offered,
  { request, sensitivity: position = 0, attempt: id, turn, messages }: ParamsOf<'fit'>,
): Promise<Results['fit']> {
  const attempts = context.service(Attempts)
  let attempt = attempts.get(offered.id)
  if (attempt?.id !== id || attempt.request !== request || attempt.position !== position) {
    if (turn > 0) return { kind: 'lost' }
    attempt = {
      id,
      request,
      position,
      ...(await begin(context, offered, request, position)),
      answers: [],
    }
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
  position: number,
): Promise<Pick<Attempt, 'session' | 'release'>> {
  const study = studyOf(offered)
  await approvedRequest(context, offered, request, 'model')
  const analysis = listAnalyses(study)[position]
  if (analysis === undefined)
    throw studyError('STUDY_TERMS_DIFFER', 'the study has no such analysis')
  const { file, readMs = 0, incomplete = 0, analyses } = await storedRows(context, request)
  const planned = analyses?.[position]
  if (planned?.refusal !== undefined) throw new SteleError(planned.refusal)
  const kept = unpack(keptFile, file)
  // Rows are stored before the ledger accepts their selection, and it may have refused.
  await awaitLedger(context, (reader) => reader.get(selections, kept.request, kept.member))
  if (study.sites.length > 1) await closeSelections(context.institution.client, kept.request)
  const id = analysisId(request, position)
  const { rows, history } = await openHistory(context, {
    studyId: offered.id,
    request: id,
    analysis,
    rows: keepAnalysedColumns(study, analysis, plannedRows(kept, planned)),
    eligibleHash: planned?.eligibleHash,
    presentAccounts: await stillWilling(context, offered, kept),
    readMs,
  })
  await noteUse(context, offered, [...rows.keys()], readMs)
  const session = modelSession(await partyOf(context, study.sites, id), analysis, {
    rows: [...rows.values()],
    incomplete: planned?.flow.incomplete ?? incomplete,
    flow: planned?.flow,
    history,
  })
  return { session, release: () => history.release() }
}

/** Release 0.4 stored no plan, and only the rows of its one model. */
function plannedRows({ persons }: KeptFile, planned: SelectedAnalysis | undefined): RowsByPatient {
  const rows = new Map(persons.map(({ account, row }) => [toHex(account), row]))
  if (planned === undefined) return rows
  return new Map(planned.accounts.map((account) => [account, rows.get(account)!]))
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
