/** Constructs the custodian's services, connects them, and lists their background tasks. */
import { equalBytes } from '../primitives/bytes.ts'
import { errorCode } from '../primitives/error.ts'
import { VOLUME_LIMITS } from '../primitives/calls/charts/volumes.ts'
import type { Logger } from '../primitives/ports.ts'
import type { ChartLog } from '../client/actions/get-chart-log.ts'
import { followChartLog } from '../client/charts/log-cache.ts'
import { fetchRows } from '../client/charts/log-pages.ts'
import type { Client } from '../client/create-client.ts'
import { Changes } from '../host/changes.ts'
import type { Task } from '../host/tasks.ts'
import { isInstitutionChart } from '../institution/charts/institution-tag-key.ts'
import type { SealKeyPair } from '../privacy/seal.ts'
import { readLog } from '../institution/charts/row-rounds.ts'
import { createAddOnServices, type CustodianAddOn } from './server/add-on.ts'
import { announceTask } from './server/announcer.ts'
import { hasMarks } from './server/gateway-marks.ts'
import { Backups } from './backup/backups.ts'
import { deriveSuccessionKeys } from './backup/succession-keys.ts'
import { backfillTask } from './candidates/backfill.ts'
import { CandidateIndex } from './candidates/candidate-index.ts'
import { FactStore } from './candidates/fact-store.ts'
import { SummaryRecords } from './candidates/summary-records.ts'
import { Compactor } from './compaction/compactor.ts'
import type { CustodianConfig } from '../custodian-api/config/config.ts'
import { dueErasuresTask } from './erasure/due-erasures.ts'
import { MergedErasures } from './erasure/merged-erasures.ts'
import { withoutMergedDuplicates } from './patients/duplicates.ts'
import { IdentityChecker } from './patients/identity-checker.ts'
import { erasesOnlyCopies, ErasureFollower } from './erasure/erasure-follower.ts'
import { foreignDealingsTask } from './repair/foreign-dealings.ts'
import { KeyCheck } from './health/key-check.ts'
import { PatientGuard } from './health/lost-patients.ts'
import type { ReadEntry } from '../institution/charts/read-entries.ts'
import { Linker } from './links/linker.ts'
import { lookupsTask } from './lookup/build.ts'
import { CustodianDoorClient } from '../custodian-api/socket-client.ts'
import { Updates } from './updates/updates.ts'
import { firstSwitchTasks } from './outage/first-switch.ts'
import { Journal } from './outage/journal.ts'
import { OutageKeyGiver } from './outage/key-giver.ts'
import { KnownHeight } from './outage/known-height.ts'
import { reportTask } from './outage/reporter.ts'
import { Answerer } from './questions/answerer.ts'
import { PackRepair } from './repair/pack-repair.ts'
import { PlanConfirmation } from './repair/plan-confirmation.ts'
import { Indexer } from './search/indexer.ts'
import { ManualSuccessions } from './health/manual-succession.ts'
import { CustodyWatch } from './succession/custody-watch.ts'
import { Departure } from './succession/departure.ts'
import { GatewayHandover } from './succession/gateway-handover.ts'
import { Inheritance } from './succession/inheritance.ts'
import { settleLeftovers } from './succession/leftovers.ts'
import { tagKeysTask } from './release/tag-key-giver.ts'
import { Timeline } from './timeline/timeline.ts'
import { TimelineStore } from './timeline/timeline-store.ts'
import { Tombstones } from './tombstones/tombstones.ts'
import { keepLastMeanings } from './tombstones/former-refusals.ts'
import { watchNodeTask } from './server/watch-node.ts'
import type { CustodianKeys } from './stores/master-key.ts'

const ERASURE_POLL_MS = 1_000
/** The pause between two waits for the node. No work that it wakes has a shorter interval. */
const WATCH_PAUSE_MS = 1_000
/** How long a request waits for the erasures after a start. It is below the caller's timeout. */
const ERASURE_WAIT_MS = 5_000

interface ServiceParts {
  readonly config: CustodianConfig
  readonly masterKey: Uint8Array
  readonly client: Client
  readonly keys: CustodianKeys
  readonly addOns: readonly CustodianAddOn[]
  readonly logger: Logger
  readonly signal: AbortSignal
}

export type Services = ReturnType<typeof createServices>

/**
 * Builds all services, without starting them. They refer to each other through callbacks, which run
 * only afterwards. `respond` answers a request inside this process. Updates send theirs through it.
 */
export function createServices(
  { config, masterKey, client, keys, addOns, logger, signal }: ServiceParts,
  respond: (request: Uint8Array) => Promise<Uint8Array>,
) {
  const { dataDir: directory, member } = config
  const { packs } = keys
  const changes = new Changes()
  let hasAnswered = false
  /** Await this before any key leaves. */
  const erasuresApplied = (): Promise<void> => erasures.applied(ERASURE_WAIT_MS)
  /**
   * Resolves once erasures are applied, no patient is missing, and custody is read. Else throws.
   */
  async function mayAnswer(): Promise<void> {
    await Promise.all([
      erasuresApplied(),
      patients.requireAll(ERASURE_WAIT_MS),
      custody.requireFirstRead(ERASURE_WAIT_MS),
    ])
    hasAnswered = true
  }
  /**
   * As `mayAnswer`. Its checks need the network, so after a start in an outage it is enough that the
   * own node's erasures are applied, and that no patient is known to be missing.
   */
  async function mayLookUp(): Promise<void> {
    if (hasAnswered || (await patients.isLacking(0))) return mayAnswer()
    const isServable = async (): Promise<boolean> =>
      (await outageKeys.isOpen()) && (await erasures.hasAppliedLocal())
    // If the node does not say so, `mayAnswer` gives the caller its reason.
    if (!(await isServable().catch(() => false))) await mayAnswer()
  }
  /** Whether this is an inherited chart that is still being restored. */
  async function isPending(subject: Uint8Array): Promise<boolean> {
    await custody.requireFirstRead(ERASURE_WAIT_MS)
    return inheritance.isPending(subject)
  }
  const isInheriting = (): boolean => inheritance.status !== undefined
  const successionStatus = (): string | undefined => inheritance.status ?? manualSuccessions.status
  const successionKeys = (departed: number): SealKeyPair =>
    deriveSuccessionKeys(masterKey, client.chain.id, departed)
  const options = { directory, member }
  const parts = {
    client,
    keys,
    packs,
    changes,
    erasuresApplied,
    isPending,
    successionStatus,
    logger,
    signal,
  }

  // Custody: whose charts this member keeps, and whether its folder has them all.
  const inheritance: Inheritance = new Inheritance(options, {
    ...parts,
    successionKeys,
    mayAnswer,
    onPack(pack) {
      repair.keysArrived()
      for (const service of addOnServices) service.packKept?.(pack)
    },
    async onChart(subject) {
      if (isInstitutionChart(client, subject)) await tombstones.reopen()
      await settleLeftovers({ ...parts, erasures }, subject)
      indexer.restored(subject)
      candidates.restored(subject)
      timeline.restored(subject)
      backups.changed(subject)
      tombstones.changes.notify()
    },
  })
  const manualSuccessions = new ManualSuccessions({ ...options, ...parts })
  const custody = new CustodyWatch(options, { ...parts, inheritance, manual: manualSuccessions })
  const keyCheck = new KeyCheck({ ...options, ...parts })
  const patients = new PatientGuard({ ...options, client, packs }, parts)

  // Backups of patient files.
  const isLeaving = (): boolean => custody.current.role === 'leaving'
  const backups = new Backups({ member }, { ...parts, isLeaving })
  // A missing file of an inherited chart must wait for that chart's restore, so this throws then.
  keys.patients.restoreFile = async (account, isListed) => {
    if (inheritance.isPending(account) && !(await keys.patients.hasFile(account)))
      inheritance.requireRestored(account)
    await backups.restoreFile(account, isListed)
  }
  keys.patients.settleEnrolment = (account) => backups.settleEnrolment(account)
  const addOnServices = createAddOnServices(addOns, { member, client, keys, logger, signal })

  // Erasures, which reach every store and index.
  const erasures = new ErasureFollower(
    { ...options, pollMs: ERASURE_POLL_MS },
    {
      ...parts,
      async beforeErase({ subject, all, timeMs }) {
        await inheritance.afterRestore(subject)
        if (all) await keepLastMeanings(parts, subject, timeMs)
      },
      async alsoErase(erased) {
        const ofRecords = erased.filter((each) => !erasesOnlyCopies(each))
        for (const index of [candidates, summaries, timeline])
          index.erase(ofRecords.map(({ subject }) => subject))
        await indexer.erase(erased)
      },
      async eraseLinked(subject) {
        if (await isPending(subject)) inheritance.requireRestored(subject)
        await linker.eraseLinked(subject)
      },
      onApplied(subject) {
        backups.changed(subject)
        for (const service of addOnServices) service.erasureApplied?.(subject)
        tombstones.changes.notify()
      },
    },
  )
  const tombstones = new Tombstones({ client, keys, member, backups, mayAnswer, logger, signal })

  // The three indexes: within a large chart, across charts by time, and for the network's search.
  const facts = new FactStore(directory, masterKey)
  const candidates = new CandidateIndex({
    ...parts,
    store: facts,
    logOf: (subject) => followChartLog(client, subject, { signal }),
    rowsFrom: (subject, position) => fetchRows(client, subject, position, { signal }),
    read: (entries) => indexer.read(entries),
  })
  const summaries = new SummaryRecords({
    signal,
    read: (entries) => indexer.read(entries),
    onError: (error) => logger.warn({ code: errorCode(error) }, 'no summary could be prepared'),
  })
  const answerer = new Answerer({ ...parts, candidates, summaries, mayAnswer })
  const timeline = new Timeline({
    ...parts,
    openStore: () => new TimelineStore(directory, masterKey),
    logOf: (subject) => readLog(client, subject),
    read: (entries) => indexer.read(entries),
  })
  /**
   * Returns a callback by which the other two indexes learn from the entries that the search
   * indexer opens in this chart. Undefined for the institution's own chart, which they leave out.
   */
  function onChart({
    chart: { subject },
    head,
  }: ChartLog): ((read: ReadEntry) => void) | undefined {
    if (equalBytes(subject, client.signer().id)) return undefined
    // Only a large chart gets an index of candidates.
    if (head.bytes <= VOLUME_LIMITS.undividedBytes) return timeline.learner()
    candidates.written(subject)
    const learners = [timeline.learner(), candidates.learner(subject)]
    return (read) => learners.forEach((learn) => learn(read))
  }
  const indexer: Indexer = new Indexer(
    { ...options, masterKey },
    { ...parts, onChart, isInheriting },
  )

  // Services that write to charts. They send their requests as any other client of the custodian.
  const custodian = new CustodianDoorClient({ socket: config.socket }, async (request) => {
    updates.requireRunning()
    return respond(request)
  })
  const identity = new IdentityChecker({ ...parts, member, custodian }, keys.reviews)
  const updates = new Updates({ client, custodian, member, packs }, signal)
  const repair = new PackRepair({ ...options, packsPerSecond: config.repairPacksPerSecond }, parts)
  const compactor = new Compactor({ ...options, masterKey }, parts)
  const mergedErasures = new MergedErasures({ ...parts, member, custodian })
  // Loaded on first use, because it imports the update rules, which a start does not need.
  const loadMoves = () => import('./erasure/first-copies.ts')
  const followUps = {
    askAboutMerged: (log: ChartLog) => mergedErasures.ask(log),
    listDestinations: async (subject: Uint8Array) =>
      (await loadMoves()).listDestinations(parts, subject),
    eraseFirstCopies: async (subject: Uint8Array) =>
      (await loadMoves()).eraseFirstCopies(parts, subject),
  }
  const linker = new Linker(
    { directory, masterKey },
    {
      ...parts,
      member,
      custodian,
      isInheriting,
      followUps,
      findFormerAccounts: (group) => tombstones.findFormerAccounts(group),
      async restoreLevels(logs) {
        const { restoreLevels } = await import('./links/restore-levels.ts')
        await restoreLevels({ client, custodian, member, keys, packs }, logs)
      },
      async labelAgain(logs, selection) {
        const { labelAgain } = await import('./links/label-again.ts')
        return labelAgain({ ...parts, custodian, member, packs }, logs, selection)
      },
    },
  )

  // Reading in an outage.
  const journal = new Journal(directory, masterKey)
  const known = new KnownHeight(directory, { ...parts, member })
  const outageKeys = new OutageKeyGiver({ ...parts, member, journal, known })

  // Planned changes of members.
  const departure = new Departure(options, { ...parts, backups, tombstones, custody })
  const hasHadGateway = (): Promise<boolean> => hasMarks(keys.gatewayMarks)
  const handover = new GatewayHandover(options, { hasHadGateway })
  const confirmation = new PlanConfirmation(options, {
    ...parts,
    repair,
    checks: [(plan) => departure.findObstacle(plan), () => indexer.prepareForPlan()],
    lastCheck: (plan) => handover.findObstacle(plan),
  })

  /** An erasure or withdrawal was undone, so the services look again at records that are back. */
  function onUndone(): void {
    backups.rescan()
    indexer.rescan()
    keys.patients.labels.unsettle()
  }
  const servicesWithTasks = [inheritance, backups, tombstones, repair, compactor, indexer, linker]
  const tasksNeedingCustody: readonly Task[] = [
    ...servicesWithTasks.flatMap((service) => service.background),
    ...candidates.background,
    backfillTask({ client, store: facts, index: candidates, signal }),
    ...timeline.background,
    ...identity.background,
    ...confirmation.background,
    dueErasuresTask(config, { ...parts, onUndone }),
    foreignDealingsTask(options, { ...parts, repair }),
    tagKeysTask(config, parts),
    announceTask(config, { client, logger, signal }),
    ...firstSwitchTasks(config, parts),
  ]
  const background: readonly Task[] = [
    watchNodeTask(WATCH_PAUSE_MS, parts),
    ...[erasures, patients, custody, answerer].flatMap((service) => service.background),
    outageKeys.background,
    known.background,
    reportTask({ ...parts, journal }),
    ...tasksNeedingCustody.map((task) => custody.skipAfterHandover(task)),
  ]

  return {
    ...parts,
    config,
    keyCheck,
    patients,
    backups,
    addOns: addOnServices,
    erasures,
    mergedErasures,
    tombstones,
    identity,
    indexer,
    candidates,
    timeline,
    updates,
    repair,
    confirmation,
    custody,
    handover,
    successionKeys,
    compactor,
    linker,
    /** Start it before `open`, which takes long in an upgraded folder. */
    lookups: lookupsTask(keys.stores, logger),
    background,
    journal,
    mayAnswer,
    mayLookUp,
    distinct: (accounts: Uint8Array[]) => withoutMergedDuplicates(client, keys.patients, accounts),
    /** Loads what the services have stored. Call it once the key store has started. */
    async open(): Promise<void> {
      await repair.journal.load()
      await journal.open()
      await known.open()
      await indexer.open()
      await linker.open()
      await erasures.open()
    },
    /** Closes the indexes. Call it once the background tasks have ended, and no request can come. */
    async close(): Promise<void> {
      await answerer.close()
      await outageKeys.close()
      await timeline.close()
      await indexer.close()
      candidates.close()
    },
  }
}
