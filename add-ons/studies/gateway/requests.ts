/** What a researcher does with a study: request it, follow it and cancel it. */
import { randomBytes } from 'node:crypto'
import type { StudyRequest } from '../client/studies.ts'
import type { Study, StudyStatus } from '../client/study-types.ts'
import { releaseRequests } from '../../../contracts/anonymization/tables.ts'
import { requests } from '../../../contracts/credentials/tables.ts'
import { studyId } from '../datasets/definition.ts'
import { isSameRequest, withCodeRules } from '../datasets/code-checks.ts'
import { studyError } from '../datasets/errors.ts'
import { demandLevelFits } from '../datasets/level.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { institutionsOf } from '../../../gateway/core/addresses.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import type { Signer } from '../../../gateway/core/signatures.ts'
import { CheckBudget } from './check-budget.ts'
import { Coordinator } from './coordinator.ts'
import { awaitLedger, defineVersion } from './studies-contract.ts'
import { parseSentStudy } from './sent-study.ts'
import { requestedStudies, studyOf, valuesIn, type Requested } from './stores.ts'

const LOCK = 'study requests'
/** The labeller is slow on thousands of codes, so a longer study meets it only in `prepare`. */
const EARLY_LEVEL_CHARACTERS_MAX = 50_000

/** A table is not started until the researcher's request is on the ledger. */
const isStarted = ({ run }: Requested): boolean => run !== undefined
export const isRunning = (each: Requested): boolean => isStarted(each) && each.end === undefined

const allStudies = async (context: GatewayContext): Promise<Requested[]> =>
  (await valuesIn(requestedStudies(context))).toSorted((a, b) => b.requestedMs - a.requestedMs)

export const ownStudies = async (context: GatewayContext, signer: Signer): Promise<Requested[]> =>
  (await allStudies(context)).filter(
    (each) => each.offer.requester === toHex(signer.account) && isStarted(each),
  )

/** A name means its newest study. */
export async function ownStudy(
  context: GatewayContext,
  signer: Signer,
  wanted: string,
): Promise<Requested> {
  const found = (await ownStudies(context, signer)).find(
    (each) => studyOf(each).name === wanted || (wanted.length >= 8 && each.id.startsWith(wanted)),
  )
  if (found !== undefined) return found
  throw studyError('STUDY_UNKNOWN', 'you have no study of this name or id')
}

export function prepare(
  context: GatewayContext,
  signer: Signer,
  { text, again = false, salt }: StudyRequest,
): Promise<{ readonly status: StudyStatus; readonly needsRequest: boolean }> {
  const study = checkedStudy(context, text, signer.kind === 'anonymous')
  return context.locks.run(LOCK, async () => {
    let requested = await findOrCreate(context, signer, study, salt)
    const isOver = requested.end?.state === 'done' && !again
    const needsRun = !isRunning(requested) && !isOver
    if (needsRun) await defineVersion(context, requested, 1)
    if (needsRun && study.series !== undefined) requested = await begin(context, requested)
    const status = context.service(Coordinator).statusOf(requested)
    return { status, needsRequest: needsRun && study.series === undefined }
  })
}

export function checkedStudy(context: GatewayContext, text: string, isAnonymous: boolean): Study {
  const study = validStudy(context, text, isAnonymous)
  demandLevelFits(study, labellerOf(context))
  return study
}

function validStudy(context: GatewayContext, text: string, isAnonymous: boolean): Study {
  const study = withCodeRules(parseSentStudy(text))
  demandReachable(context, study)
  // A series outlasts a credential, and a reward spends the institution's coins.
  if (isAnonymous && (study.series !== undefined || 'reward' in study))
    throw studyError('STUDY_INVALID', 'an anonymous study can have neither a series nor a reward')
  return study
}

/** The study with its defaults, which the portal shows and an anonymous study's proof names. */
export function checkFile(context: GatewayContext, text: string, isAnonymous: boolean): object {
  const check = text.length > EARLY_LEVEL_CHARACTERS_MAX ? validStudy : checkedStudy
  const study = context.service(CheckBudget).run(() => check(context, text, isAnonymous))
  return { text: JSON.stringify(study), name: study.name, purpose: study.purpose }
}

async function demandPresented(context: GatewayContext, { account }: Signer, id: string) {
  const { use } = await awaitLedger(context, (reader) => reader.get(requests, account))
  if (use.kind !== 'study' || toHex(use.target) !== id)
    throw studyError('STUDY_NAME_TAKEN', 'an anonymous study cannot change; give it a new name')
}

function demandReachable(context: GatewayContext, { sites }: Study): void {
  const known = institutionsOf(context)
    .filter(({ portal }) => portal)
    .map(({ member }) => member)
  const other = sites.find((site) => !known.includes(site))
  if (other === undefined) return
  const message = `sites names ${other}, but only these members take part in studies: ${known.join(', ')}`
  throw studyError('STUDY_INVALID', message)
}

/** A changed file is a new study, which needs new approvals. */
async function findOrCreate(
  context: GatewayContext,
  signer: Signer,
  study: Study,
  wantedSalt: string | undefined,
): Promise<Requested> {
  const requester = toHex(signer.account)
  const text = JSON.stringify(study)
  const namesakes = (await allStudies(context)).filter((each) => studyOf(each).name === study.name)
  if (namesakes.some(({ offer }) => offer.requester !== requester))
    throw studyError('STUDY_NAME_TAKEN', 'a colleague has a study of this name')
  if (namesakes[0] && isSameRequest(namesakes[0].offer.text, text)) return namesakes[0]
  if (namesakes.some(isRunning))
    throw studyError(
      'STUDY_NAME_TAKEN',
      'an earlier version of this study is under way; cancel it first',
    )
  const { member: owner } = context.institution
  const isAnonymous = signer.kind === 'anonymous'
  const salt = (isAnonymous && wantedSalt) || randomBytes(32).toString('hex')
  const offer = { salt, owner, requester, text }
  const id = studyId(offer)
  if (isAnonymous) await demandPresented(context, signer, id)
  const created = { id, offer, role: signer.role!, requestedMs: Date.now(), tables: [], weeks: [] }
  await (await requestedStudies(context)).put(id, created)
  return created
}

async function begin(
  context: GatewayContext,
  before: Requested,
  request?: string,
): Promise<Requested> {
  const coordinator = context.service(Coordinator)
  await coordinator.stop(before.id)
  const { end: _end, ...rest } = before
  const requested = { ...rest, run: { startedMs: Date.now(), ...(request && { request }) } }
  await (await requestedStudies(context)).put(requested.id, requested)
  coordinator.start(requested)
  return requested
}

export async function start(
  context: GatewayContext,
  signer: Signer,
  { study, request }: { readonly study: string; readonly request: string },
): Promise<StudyStatus> {
  const asked = await awaitLedger(context, (reader) =>
    reader.get(releaseRequests, fromHex(request)),
  )
  return context.locks.run(LOCK, async () => {
    const found = await (await requestedStudies(context)).get(study)
    const signers = [found?.offer.requester, toHex(asked.requester)]
    const isOwn = signers.every((each) => each === toHex(signer.account))
    if (found === undefined || !isOwn || toHex(asked.dataset) !== study)
      throw studyError('STUDY_UNKNOWN', 'you have no study with this request')
    const isNew = !isRunning(found) && found.run?.request !== request
    return context
      .service(Coordinator)
      .statusOf(isNew ? await begin(context, found, request) : found)
  })
}

export function cancel(context: GatewayContext, { id }: Requested): Promise<StudyStatus> {
  return context.locks.run(LOCK, async () => {
    const coordinator = context.service(Coordinator)
    await coordinator.stop(id)
    const store = await requestedStudies(context)
    const end = { state: 'stopped', code: 'STUDY_CANCELLED', message: 'You cancelled it.' } as const
    const requested = { end, ...(await store.get(id))! }
    await store.put(id, requested)
    return coordinator.statusOf(requested)
  })
}
