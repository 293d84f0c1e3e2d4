/**
 * The work behind each row of `custodian-api/requests.ts`. When a handler runs, `dispatch.ts` has
 * already applied the row's checks. Add-ons bring their own handlers (`add-on.ts`).
 */
import type { Client } from '../../client/create-client.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import { isContradiction, type ClaimResult } from '../../custodian-api/patients/identity-claims.ts'
import { splitNotes } from '../../custodian-api/patients/patient-identity.ts'
import type { RequestName, RequestResult, RequestValue } from '../../custodian-api/wire.ts'
import { checkNode } from '../../institution/core/health-checks.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { freeBytesOf } from '../../storage/disk-space.ts'
import type { Backups } from '../backup/backups.ts'
import type { CandidateIndex } from '../candidates/candidate-index.ts'
import { findDuplicates } from '../patients/duplicates.ts'
import { findByNameAndBirth, findByNumber } from '../search/exact-lookup.ts'
import { findLikelyDuplicates } from '../patients/likely-duplicates.ts'
import type { PackRepair } from '../repair/pack-repair.ts'
import type { PlanConfirmation } from '../repair/plan-confirmation.ts'
import type { Linker } from '../links/linker.ts'
import type { Indexer } from '../search/indexer.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { CustodyWatch } from '../succession/custody-watch.ts'
import type { GatewayHandover } from '../succession/gateway-handover.ts'
import type { Timeline } from '../timeline/timeline.ts'
import type { Tombstones } from '../tombstones/tombstones.ts'
import type { Updates } from '../updates/updates.ts'
import type { AddOnRequest, AddOnService } from './add-on.ts'
import { findTitledRecords } from './titled-records.ts'
import { readAliasMemos } from './alias-memos.ts'
import { answerMark } from './gateway-marks.ts'
import { readHeld, readMarks } from './held-messages.ts'
import { answerReviewRequest, decideErasureReview } from './review-requests.ts'
import type { MergedErasures } from '../erasure/merged-erasures.ts'

export interface HandlerParts {
  readonly config: CustodianConfig
  readonly client: Client
  readonly keys: CustodianKeys
  readonly backups: Backups
  readonly tombstones: Tombstones
  readonly mergedErasures: MergedErasures
  readonly indexer: Indexer
  readonly linker: Linker
  readonly candidates: CandidateIndex
  readonly timeline: Timeline
  readonly addOns: readonly AddOnService[]
  readonly updates: Updates
  readonly repair: PackRepair
  readonly confirmation: PlanConfirmation
  readonly custody: CustodyWatch
  readonly handover: GatewayHandover
  readonly successionKeys: (departed: number) => SealKeyPair
  /** Resolves when the ledger's erasures are applied and no patient is missing, or throws. */
  readonly mayAnswer: () => Promise<void>
  /** As `mayAnswer`, for the lookups that reading in an outage needs. */
  readonly mayLookUp: () => Promise<void>
  /** Whether the ledger has a record version. It is proven, because keys are dropped if not. */
  readonly isRegistered: (record: Uint8Array, version: number) => Promise<boolean>
  /** Leaves out the duplicates that the ledger has merged. */
  readonly distinct: (accounts: Uint8Array[]) => Promise<Uint8Array[]>
  readonly logger: Logger
  readonly signal: AbortSignal
}

export type Handlers = {
  readonly [Name in Exclude<RequestName, 'round' | AddOnRequest>]: (
    request: RequestValue<Name>,
    services: HandlerParts,
  ) => Promise<RequestResult<Name>>
}

export const HANDLERS: Handlers = {
  // Keys and enrolments

  async keepKeys(request, { keys, isRegistered }) {
    const { record, version, changedMs } = request
    const sections = request.keys.map((entry, section) => ({ section, ...entry, changedMs }))
    await keys.sections.put(request, sections, () => isRegistered(record, version))
  },
  async findKeys({ record, version, commitments }, { keys }) {
    const found = await keys.sections.find(record, version, commitments)
    if (found === undefined) return { kind: 'noKeys', value: {} }
    return { kind: 'keysFound', value: { changedMs: found.changedMs } }
  },
  keepRelation: ({ subject, tagKey }, { keys }) => keys.putTagKey(subject, tagKey),
  async relation({ subject }, { keys, custody }) {
    // Writers take any other account that has a tag key for a patient's, so a predecessor's is
    // hidden.
    if (custody.isPredecessor(subject)) return { tagKey: null }
    return { tagKey: (await keys.tagKey(subject)) ?? null }
  },
  async keepEnrolment({ card, account, transaction, tagKey }, { keys }) {
    // The tag key is stored first, so that no crash leaves a stored enrolment without it.
    if (tagKey !== null) await keys.putTagKey(account, tagKey)
    await keys.enrolments.put(card, transaction)
  },
  async stageNewcomer({ transaction, tagKey, identity, notes }, { backups }) {
    const enrolment = inspectTransaction(transaction)
    if (enrolment.body.call !== 'enrollUnclaimed') return
    await backups.stage({ enrolment, tagKey, identity: notes ? { ...identity, notes } : identity })
  },
  async enrolNewcomer({ subject, transaction, identity, notes }, services) {
    const enrolment = inspectTransaction(transaction)
    if (!equalBytes(enrolment.id, subject) || enrolment.body.call !== 'enrollUnclaimed')
      return undefined
    const height = await services.backups.enrol(
      enrolment,
      notes ? { ...identity, notes } : identity,
    )
    if (height === undefined) return undefined
    await reindexIdentity(subject, notes !== null, services)
    return BigInt(height)
  },
  enrolment: async ({ card }, { keys }) => ({
    transaction: (await keys.enrolments.get(card)) ?? null,
  }),
  async keepPack(pack, { keys, addOns, indexer }) {
    await keys.packs.put(pack, Date.now())
    for (const addOn of addOns) addOn.packKept?.(pack)
    indexer.packKept(pack.subject, pack.entries.length)
  },
  async keepOpenPack(pack, services) {
    const entries = pack.entries.map(({ slot, key, note }) => ({ slot, key, note }))
    await this.keepPack({ ...pack, entries }, services)
    services.indexer.expect(pack)
    return {}
  },
  async keepWrite({ pack, labels }, services) {
    const { subject } = pack
    const store = services.keys.patients.labels
    const [added] = await Promise.all([
      store.begin({ subject, labels, isPreview: false }),
      this.keepOpenPack(pack, services),
    ])
    // `isSettled` means that neither a backup nor a rise of other records' levels is due.
    const isSettled = await services.backups.isCurrent(subject, (state) =>
      state.isSettledBy(labels),
    )
    return { added, isSettled }
  },
  async packNotes({ pack }, { keys }) {
    const { entries = [] } = (await keys.packs.get(pack)) ?? {}
    return entries.map(({ slot, note }) => ({ slot, note }))
  },
  async backUp({ subject }, { backups, custody }) {
    try {
      await backups.backUp(subject)
      return { kind: 'kept', value: {} }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      // If custody has just passed, the backup will never be stored, so the caller must not retry.
      if (custody.current.role === 'leaving') await custody.refresh()
      custody.requireKeeping()
      const code = error.code === 'CLIENT_TX_FAILED' ? String(error.details['result']) : error.code
      // A change of members can spoil a dealing, and other writers can keep changing the chart.
      const retryable = error.retryable || ['CHART_CHANGED', 'DEALING_INVALID'].includes(code)
      return { kind: 'backupPending', value: { code, retryable } }
    }
  },

  // Patients

  findAccounts: async ({ identity }, { keys, distinct: withoutMerged }) =>
    withoutMerged(await keys.patients.find(identity)),
  async matchPatients({ identity, notes }, { keys }) {
    const found = await keys.patients.match({ ...identity, notes })
    return found.map(({ account, identity }) => ({ account, ...splitNotes(identity) }))
  },
  patient: async ({ subject }, { keys }) => [
    { account: subject, ...splitNotes(await keys.patients.identity(subject)) },
  ],
  identity: async ({ subject }, { keys }) =>
    splitNotes(await keys.patients.identity(subject)).identity,
  async searchPatients({ text }, { keys, distinct: withoutMerged }) {
    const found = await keys.patients.search(text)
    const accounts = await withoutMerged(found.map(({ account }) => account))
    return found.filter(({ account }) => accounts.includes(account))
  },
  findByName: (query, { keys }) => keys.patients.everyone.findByName(query),
  findByNumber: (number, { keys }) => findByNumber(keys.patients, number),
  findByNameAndBirth: (person, { keys }) => findByNameAndBirth(keys.patients, person),
  numberSystems: async (_, { keys }) =>
    (await import('../patients/number-systems.ts')).sampleNumberSystems(keys.patients),
  findInSystem: ({ system }, { keys }) => keys.patients.everyone.findInSystem(system),
  claimIdentity: applyIdentityClaim,
  claimNoted: applyIdentityClaim,
  reviews: (request, services) => answerReviewRequest(services, request),
  erasureReviews: (_, { mergedErasures }) => mergedErasures.list(),
  decideErasureReview: (request, services) => decideErasureReview(services, request),
  eraseFirstCopies: async ({ subject }, services) =>
    (await import('../erasure/first-copies.ts')).eraseAlongMoves(services, subject),
  duplicates: (_, { keys }) => findDuplicates(keys.patients),
  likelyDuplicates: ({ year }, { keys }) => findLikelyDuplicates(keys.patients.everyone, year),
  contactDetails: async ({ subject }, { client, keys }) =>
    (await import('./contact-details.ts')).readContactDetails(client, keys, subject),
  unusedNames: async ({ subject }, { client, keys, logger }) =>
    (await import('./contact-details.ts')).readUnusedNames(client, keys, subject).catch(() => {
      // Staff must still find a patient whose chart cannot be read.
      logger.warn({ account: toHex(subject) }, 'the name in use could not be read from a chart')
      return undefined
    }),
  tombstones: (request, { tombstones }) => tombstones.answer(request),
  giveUpAccount: ({ subject }, { keys }) => keys.tombstones.add(subject),

  // Labels

  rememberLabels: ({ subject, labels }, { keys }) => keys.patients.rememberLabels(subject, labels),
  addLabels: (request, { keys }) => keys.patients.labels.begin(request),
  replaceLabels: (request, { keys }) => keys.patients.labels.replace(request),
  async finishLabels(request, { keys, indexer, backups }) {
    if (request.others !== null) indexer.written(request.subject, request.indexSoon)
    const inherited = await keys.patients.labels.finish(request)
    return { inherited, isBackedUp: await backups.isCurrent(request.subject) }
  },
  settleLabels: ({ subject, inherited }, { keys }) =>
    keys.patients.labels.settle(subject, inherited),
  shareLabels: ({ accounts }, { keys }) => keys.patients.labels.share(accounts),
  erasedLevels: ({ account, names }, { tombstones }) => tombstones.levels(account, names),
  async forgetLabels({ subject }, { keys, logger }) {
    await keys.patients.labels.clear(subject)
    const account = toHex(subject)
    logger.warn({ account }, 'the operator cleared the remembered labels of an account')
  },
  async forgetRecords({ subject, records }, { keys }) {
    await keys.patients.forgetRecords(subject, records)
  },

  // Requests for which the custodian opens records

  update: ({ subject, request }, { updates }) => updates.run(subject, request),
  readHeld: (request, { client, keys }) => readHeld({ client, packs: keys.packs }, request),
  readMarks: (request, { client, keys }) => readMarks({ client, packs: keys.packs }, request),
  removeNames: ({ subject }, { linker }) => linker.settleNow(subject),
  titledRecords: ({ subject, records }, { client, keys }) =>
    findTitledRecords({ client, packs: keys.packs }, subject, records),
  aliasMemos: (request, { client, keys }) => readAliasMemos({ client, packs: keys.packs }, request),
  proposeRecords: (request, { candidates }) => candidates.propose(request.subject, request),
  rankRecords: ({ subject, ranking, ...question }, { candidates }) =>
    candidates.rank(subject, question, ranking),
  proposeVersions: (request, { timeline }) => timeline.propose(request),
  searchTokens: (request, { indexer }) => indexer.tokens(request),

  // The custodian's own state

  index: ({ command }, { indexer }) => indexer.carryOut(command),
  gatewayMark: (request, { keys }) => answerMark(keys.gatewayMarks, request),
  async freeBytes(_, { config, custody }) {
    custody.requireKeeping()
    return freeBytesOf(config.dataDir)
  },
  repairPace: async (_, { repair }) => repair.journal.pace(performance.now()),
  successionKey: async ({ departed }, { successionKeys }) => successionKeys(departed).publicKey,
  planObstacle: async (_, { confirmation }) => confirmation.obstacle,
  reportHandover: async (report, { handover }) => handover.takeReport(report),
  reachesNode: async (_, { client }) => (await checkNode(client)).ok,
}

/**
 * Has an account indexed again. If its claim came with notes, which can mark a number as shared
 * between patients, the accounts that share such a number are updated and indexed too.
 */
async function reindexIdentity(
  subject: Uint8Array,
  hasNotes: boolean,
  { keys, backups, indexer }: HandlerParts,
): Promise<void> {
  const accountsSharingNumber = hasNotes ? await keys.patients.spreadShared(subject) : []
  for (const other of accountsSharingNumber) {
    backups.changed(other)
    indexer.identityClaimed(other)
  }
  indexer.identityClaimed(subject)
}

/**
 * Compares a sender's identity of a patient with her file, and stores it as far as `mode` allows.
 * It logs a correction or a contradiction.
 */
async function applyIdentityClaim(
  request: RequestValue<'claimIdentity' | 'claimNoted'>,
  services: HandlerParts,
): Promise<ClaimResult> {
  const { keys, logger } = services
  const { subject, mode } = request
  const hasNotes = 'notes' in request
  const identity = hasNotes ? { ...request.identity, notes: request.notes } : request.identity
  const result = await keys.patients.claim(subject, identity, mode)
  if (mode !== 'check') await reindexIdentity(subject, hasNotes, services)
  const logFields = { account: toHex(subject), fields: result.differing }
  if (mode === 'correct') logger.info(logFields, 'a patient identity was corrected')
  else if (isContradiction(result)) {
    const message =
      mode === 'confirm'
        ? 'the operator confirmed a differing patient identity'
        : 'a patient identity contradicts what is known'
    logger.warn({ ...logFields, otherAccounts: result.owners.length }, message)
  }
  return result
}
