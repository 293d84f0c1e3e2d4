/**
 * Stores the accounts of one import, and counts what its report says. FHIR writes, bundles, imports
 * and messages all go through `storePacks`, which has their steps in order.
 *
 * A record's level is its confidentiality and topics, and it inherits the level of what it cites.
 * A resource that is left out still passes its level on, through a remnant that the custodian
 * keeps. `parts` are the institution's connections.
 */
import type { Resolver } from '../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { isClosed as isRestricted } from '../../interop/fhir/import/tally.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { historyOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import { errorCode } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import {
  forgetStoredChart,
  latestVersion,
  readStoredChart,
  type StoredChart,
} from '../charts/stored-chart.ts'
import type { Institution } from '../core/institution.ts'
import { retry } from '../core/retry.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import { appendEntries, changeChart, type StoredRecord } from './chart-writes.ts'
import { raiseEntryLevels } from './close-entries.ts'
import { collectable, collectionRule, resolverAmong } from './collection.ts'
import { EarlierLabels, type RequiredLevel, type UnderLabelledRecord } from './earlier-labels.ts'
import { withErasedLevels } from './erased-levels.ts'
import { areDisplayedEarlier, keepsDisplays } from './input-names.ts'
import { importProviders, isForInstitutionChart } from './institution-chart.ts'
import { planEntries, type PackImportOptions, type VersionPlan } from './pack-import.ts'
import { likelyInheritNothing } from './plain-citations.ts'
import { importResources } from './record-import.ts'
import { noteRefused, refusedFinder } from './refused-names.ts'
import type { ImportCounts, ImportProgress, RunOptions } from './run-options.ts'

export type { ImportProgress }

export const PATIENTS_AT_ONCE = 4
/**
 * The errors that concern only one account. No retry cures these, so they are thrown only after the
 * other patients are stored.
 */
const OF_ONE_ACCOUNT: ReadonlySet<string | undefined> = new Set([
  'IMPORT_CHART_FULL',
  'IMPORT_CHART_ERASED',
  'IMPORT_RESOURCE_TOO_LARGE',
])

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'> &
  Partial<Pick<Institution, 'senders'>>
type ChartKeys = Readonly<Record<'subject' | 'tagKey', Uint8Array>>

/**
 * What the caller knows already, if it has worked the resources out from the chart as `parts` read
 * it.
 */
interface KnownToCaller extends Partial<
  Pick<PackImportOptions, 'atRevision' | 'resolve' | 'onStored'>
> {
  readonly parts?: Parts
  /** The caller's scope of the route, in which it has already derived the record ids. */
  readonly scope?: RecordScope
  /** What the caller has already found that the patient forbids. */
  readonly forbidden?: readonly PlannedResource[]
  /** The caller writes to several merged accounts, and calls `shareLabels` after the last. */
  readonly sharesLater?: boolean
}

/** Identifies a record by its id, or by its resource's name if the ledger lacks it. */
const underLabelledKey = ({ record, resource }: UnderLabelledRecord): string => record ?? resource

function without<T>(all: readonly T[], some: readonly T[]): T[] {
  const excluded = new Set(some)
  return all.filter((each) => !excluded.has(each))
}

/** Whether a stored record may display another's name. Merged charts are assumed to, unread. */
function mayHoldDisplays(
  chart: StoredChart,
  scope: RecordScope,
  mergedAccounts: readonly Uint8Array[],
): boolean {
  return mergedAccounts.length > 0 || keepsDisplays(chart, scope)
}

export class ImportRun {
  /** The records that need a higher level, and could not be raised. */
  readonly stillOpen: UnderLabelledRecord[][] = []
  /**
   * Counts the resources that stayed out: as withdrawn, as erased, or refused by the institution
   * chart.
   */
  readonly skipped = { withdrawn: 0, erased: 0, directory: 0 }
  /** The names of resources without a patient that went into a patient's account. */
  readonly placed = new Set<string>()
  /** The errors that `defer` has put off. */
  readonly deferred: unknown[] = []
  /** How many earlier records were raised to a higher level. */
  relabelled = 0
  /** How many resources were left out, because the patient forbids their collection. */
  refused = 0
  readonly parts: Parts
  readonly options: RunOptions
  readonly #resolve: Resolver
  readonly #totals = { enrolled: 0, stored: 0, newVersions: 0, inDirectory: 0, closed: 0 }
  readonly #sentByAccount = new Map<string, number>()
  #offered = 0
  #sentTotal = 0

  constructor(parts: Parts, options: RunOptions, resolve: Resolver = () => undefined) {
    this.parts = parts
    this.options = options
    this.#resolve = resolve
  }

  get counts(): ImportCounts {
    const { withdrawn, erased, directory } = this.skipped
    const unchanged = this.#offered - this.#totals.stored - withdrawn - erased - directory
    return { ...this.#totals, alreadyStored: Math.max(unchanged, 0) }
  }

  readonly countEnrolled = (): void => {
    this.#totals.enrolled++
  }

  /**
   * Counts the resources for an account. Those that are then neither stored nor skipped count as
   * already stored.
   */
  countOffered(subject: Uint8Array, resources: readonly PlannedResource[]): void {
    this.#offered += resources.length
    this.options.onAccount?.(subject, resources)
  }

  countSent(subject: Uint8Array, sent: number, total: number): void {
    this.#sentTotal += sent - (this.#sentByAccount.get(toHex(subject)) ?? 0)
    this.#sentByAccount.set(toHex(subject), sent)
    this.options.onProgress?.(subject, sent, total, this.#progress())
  }

  countStored(subject: Uint8Array, resource: PlannedResource, stored: StoredRecord): void {
    this.#totals.stored++
    if (stored.version > 1) this.#totals.newVersions++
    if (equalBytes(subject, this.parts.client.signer().id)) this.#totals.inDirectory++
    if (isRestricted(resource)) this.#totals.closed++
    this.options.onStored?.(subject, resource, stored, this.#progress())
  }

  /**
   * Resets the counts after a failed attempt. What it changed stays counted, and a repetition
   * counts the rest again.
   */
  forgetAttempt(): void {
    this.#offered = 0
    this.refused = 0
    this.stillOpen.length = 0
    Object.assign(this.skipped, { withdrawn: 0, erased: 0, directory: 0 })
  }

  #progress(): ImportProgress {
    return { offered: this.#offered, sent: this.#sentTotal, stored: this.#totals.stored }
  }

  /** Keeps an error that concerns only one account for later, and throws any other. */
  readonly defer = (error: unknown): void => {
    if (!OF_ONE_ACCOUNT.has(errorCode(error))) throw error
    this.deferred.push(error)
  }

  /** Stores one account's resources as single records, in the older format 1. */
  async storeFormatOne(route: ChartKeys, selected: readonly PlannedResource[]): Promise<void> {
    const { client, custodian, member } = this.parts
    const scope = this.scopeOf(route)
    const labels = new EarlierLabels(scope, this.parts)
    const allowed = await this.#selectCollectable(scope, selected, 1)
    await labels.recordOmitted(without(selected, allowed))
    await noteRefused(this.parts, scope.subject, without(selected, allowed))
    const resources = await labels.apply(allowed)
    this.refused += selected.length - resources.length
    this.countOffered(scope.subject, resources)
    const levels = new Map<string, Confidentiality>()
    const given = { ...scope, custodian: member, resources, format: 1 } as const
    await importResources({ client, keyStore: custodian }, given, (stored, version) => {
      const resource = stored as PlannedResource
      levels.set(resource.name, resource.confidentiality)
      this.countStored(scope.subject, resource, version)
    })
    this.stillOpen.push(await labels.finishFormatOne(levels))
  }

  /**
   * Stores one account's resources in packs, and brings the labels of its earlier records up to
   * date. The outcome is added to this run's counts and to `stillOpen`.
   */
  async storePacks(
    route: ChartKeys,
    selected: readonly PlannedResource[],
    basis: KnownToCaller = {},
  ): Promise<void> {
    const { parts = this.parts, resolve = this.#resolve, atRevision, onStored, sharesLater } = basis
    const scope = basis.scope ?? this.scopeOf(route)
    const { subject } = scope

    // 1. Leave out what belongs to the institution chart, and what the patient has forbidden.
    const chartBefore = await readStoredChart(parts, subject)
    const ofPatient = await this.#withoutProviders(parts, scope, selected)
    const others = await otherAccounts(parts, subject)
    const labels = new EarlierLabels(scope, this.parts, others)
    const offered = await withErasedLevels(chartBefore, scope, ofPatient)
    const { forbidden = [] } = basis
    const forbiddenLevels = await labels.recordOmitted(forbidden)
    const { allowed, needs } = await this.#withoutForbidden(scope, labels, offered, basis)
    const refused = [...forbidden, ...without(offered, allowed)]
    await noteRefused(parts, subject, refused)
    const hasLeftOut = allowed.length < ofPatient.length

    // 2. Raise each resource to the level of what it cites, even if that is left out.
    const rules = await collectionRule(parts, subject)
    const hasErasure = chartBefore.log.chart.lastErasure >= 0
    if (rules.length > 0 || hasErasure) labels.citeRemnantsMarker()
    const mayInheritFromOutside = others.length > 0 || hasLeftOut || forbiddenLevels.length > 0
    const assumesNoInheritance =
      !mayInheritFromOutside && (await this.#mayAssumeNoInheritance(parts, scope, allowed))
    if (assumesNoInheritance) labels.assumeNothingInherited(allowed)
    else await labels.apply(allowed)
    // The resources are counted once: now if their levels are final, and otherwise after step 4.
    const areLevelsFinal = atRevision === undefined && !assumesNoInheritance
    if (areLevelsFinal) this.countOffered(subject, labels.resources)

    // `write` may run several times, and each attempt can add a reason for step 6.
    let hasDisplaysToRemove = refused.length > 0 && mayHoldDisplays(chartBefore, scope, others)
    const write = async (chart: StoredChart): Promise<VersionPlan['closed']> => {
      // 3. Plan the versions that the chart lacks, unless a preview has done so.
      const planned = await planEntries(chart, scope, recognise(labels.resources), {
        ...this.#callbacks(subject),
        resolve: hasLeftOut ? resolverAmong(ofPatient, resolve) : resolve,
        findRefused: refusedFinder(parts, { ...scope, rules, others }),
        describe: (resource, entry) => labels.attachAndRecordMemo(resource, entry, route.tagKey),
        onStored: (resource, stored) => {
          labels.recordCommitted(resource)
          onStored?.(resource, stored)
          this.countStored(subject, resource as PlannedResource, stored)
        },
      })
      const newRecords = planned.entries
        .filter(({ version }) => version === 1)
        .map(({ known }) => known.resource)
      hasDisplaysToRemove ||= areDisplayedEarlier(chart, scope, newRecords)
      // 4. Send the keys to the custodian and the ciphertext to the nodes, and commit.
      await appendEntries(parts, chart, { ...planned, keepPack: labels.sendKeysAndLabels })
      // These resources stay out because their records were withdrawn or erased.
      return planned.closed
    }
    const keptOut = await changeChart(parts, subject, write, atRevision)
    for (const { state } of keptOut) this.skipped[state]++
    this.refused += ofPatient.length - allowed.length
    if (!areLevelsFinal) this.countOffered(subject, labels.resources)

    // 5. Raise the earlier records that cite what is restricted now. Back up the labels that no
    // descriptor holds a copy of.
    const erased = keptOut.filter(({ state }) => state === 'erased').map(({ resource }) => resource)
    await this.#raiseStoredVersions(scope, [...forbiddenLevels, ...needs])
    // If nothing is left to raise, the caller need not wait for the labels to be finished.
    if (labels.mayFinishInBackground)
      void this.#raiseEarlierRecords(scope, labels).catch(this.options.onLateFailure)
    else this.stillOpen.push(await this.#finishLabels(scope, labels, erased as PlannedResource[]))
    if (!sharesLater) await this.shareLabels([subject, ...others])

    // 6. Take the displays of new and refused records out of those that came before them.
    if (hasDisplaysToRemove)
      await retry(parts.client, () => this.parts.custodian.removeNames({ subject }))
  }

  /**
   * Leaves out what the patient forbids, and has the custodian remember its levels. Those may pass
   * a forbidden topic on to the rest, so it repeats until no more is left out.
   */
  async #withoutForbidden(
    scope: RecordScope,
    labels: EarlierLabels,
    resources: readonly PlannedResource[],
    basis: KnownToCaller,
  ): Promise<{ readonly allowed: readonly PlannedResource[]; readonly needs: RequiredLevel[] }> {
    const allowed = await this.#selectCollectable(scope, resources, 2, basis)
    const needs = await labels.recordOmitted(without(resources, allowed))
    if (needs.length === 0) return { allowed, needs }
    const resolve = resolverAmong(resources, basis.resolve ?? this.#resolve)
    const rest = await this.#withoutForbidden(scope, labels, allowed, { ...basis, resolve })
    return { allowed: rest.allowed, needs: [...needs, ...rest.needs] }
  }

  /** Stores none of the resources, but raises every record that storing them would have raised. */
  async leaveOut(route: ChartKeys, resources: readonly PlannedResource[]): Promise<void> {
    const scope = this.scopeOf(route)
    const chart = await readStoredChart(this.parts, scope.subject)
    const others = await otherAccounts(this.parts, scope.subject)
    const labels = new EarlierLabels(scope, this.parts, others)
    const needs = await labels.recordOmitted(await withErasedLevels(chart, scope, resources))
    const refused = without(resources, await this.#selectCollectable(scope, resources, 2))
    await noteRefused(this.parts, scope.subject, refused)
    // A remnant without a level raises nothing yet and is backed up in the background, so there is
    // work now only if one of the resources is restricted.
    if (needs.length > 0) {
      await this.#raiseStoredVersions(scope, needs)
      await this.raiseCitingRecords(route)
    }
    if (refused.length > 0 && mayHoldDisplays(chart, scope, others))
      await retry(this.parts.client, () =>
        this.parts.custodian.removeNames({ subject: scope.subject }),
      )
  }

  /** Raises the records of an account, and of those merged with it, to what the custodian knows. */
  async raiseCitingRecords(route: ChartKeys): Promise<void> {
    const scope = this.scopeOf(route)
    const others = await otherAccounts(this.parts, scope.subject)
    if (others.length > 0) await this.shareLabels([scope.subject, ...others])
    else this.stillOpen.push(await this.#finishLabels(scope, new EarlierLabels(scope, this.parts)))
  }

  /**
   * Raises stored records to the levels of their newest versions, even though those were left out.
   */
  async #raiseStoredVersions(scope: RecordScope, needs: readonly RequiredLevel[]): Promise<void> {
    const tooLow = await this.#relabel(scope, needs)
    if (tooLow.length > 0) this.stillOpen.push(tooLow.filter(({ record }) => record !== null))
  }

  /**
   * Whether to assume that the resources inherit nothing. That is safe only for new records, since
   * a stored one may inherit through what its earlier versions cite.
   */
  async #mayAssumeNoInheritance(
    parts: Parts,
    scope: RecordScope,
    resources: readonly PlannedResource[],
  ): Promise<boolean> {
    if (!this.options.onLateFailure || !likelyInheritNothing(scope.subject, resources)) return false
    const chart = await readStoredChart(parts, scope.subject)
    return resources.every((each) => latestVersion(chart.find(scope, each)) === 0)
  }

  /** Raises the records that cite something restricted in another of these merged accounts. */
  async shareLabels(accounts: Uint8Array[]): Promise<void> {
    if (accounts.length === 1) return
    const { client, custodian } = this.parts
    await retry(client, () => custodian.shareLabels(accounts))
    for (const subject of accounts) {
      const tagKey = await retry(client, () => requireTagKey(custodian, subject))
      const scope = this.scopeOf({ subject, tagKey })
      forgetStoredChart(this.parts, subject)
      const tooLow = await this.#finishLabels(scope, new EarlierLabels(scope, this.parts))
      const reported = new Set(this.stillOpen.flat().map(underLabelledKey))
      this.stillOpen.push(tooLow.filter((each) => !reported.has(underLabelledKey(each))))
    }
  }

  /**
   * Raises earlier records and has the labels backed up. Returns those whose level stays too low.
   */
  async #finishLabels(
    scope: RecordScope,
    labels: EarlierLabels,
    erased: readonly PlannedResource[] = [],
  ): Promise<UnderLabelledRecord[]> {
    const { open: tooLow, isBackedUp } = await this.#raiseEarlierRecords(scope, labels)
    if (erased.length > 0) await this.#forgetErased(scope, erased)
    if (!isBackedUp)
      await retry(this.parts.client, () => this.parts.custodian.backUp(scope.subject))
    return tooLow
  }

  #raiseEarlierRecords(
    scope: RecordScope,
    labels: EarlierLabels,
  ): ReturnType<typeof labels.finishPacks> {
    return labels.finishPacks(this.options, (needs) => this.#relabel(scope, needs))
  }

  #relabel(scope: RecordScope, needs: readonly RequiredLevel[]): Promise<UnderLabelledRecord[]> {
    return raiseEntryLevels(this.parts, scope, needs, (count) => {
      this.relabelled += count
    })
  }

  /**
   * Has the custodian forget the resources that stayed out as erased, since it was told of them
   * too.
   */
  async #forgetErased(scope: RecordScope, resources: readonly PlannedResource[]): Promise<void> {
    const { client, custodian } = this.parts
    const { subject } = scope
    const stored = await readStoredChart(this.parts, subject)
    const { chart, rows } = stored.log
    // A tombstone also keeps out what would have become a new record, so those ids are added.
    const unused = resources
      .map((each) => stored.find(scope, each))
      .filter((found) => latestVersion(found) === 0)
    const records = rows
      .flatMap(({ change }) => (change.kind === 'erasure' ? change.value.records : []))
      .concat(unused.map(({ record }) => record))
      .filter((record) => historyOf(chart, record).every(({ state }) => state === 'erased'))
    await retry(client, () => custodian.forgetRecords(subject, records))
  }

  /** Stores resources in the institution chart. If it takes none, this returns the reason. */
  async storeProviders(resources: readonly PlannedResource[]): Promise<string | undefined> {
    const subject = this.parts.client.signer().id
    this.countOffered(subject, resources)
    const refusal = await importProviders(
      this.parts,
      this.options.source,
      resources,
      this.#callbacks(subject),
    )
    if (refusal !== undefined) this.skipped.directory = resources.length
    return refusal
  }

  /**
   * Leaves out what belongs to the institution chart. A practitioner that the account already holds
   * stays there, so that its record goes on.
   */
  async #withoutProviders(
    parts: Parts,
    scope: RecordScope,
    selected: readonly PlannedResource[],
  ): Promise<readonly PlannedResource[]> {
    if (!selected.some(isForInstitutionChart)) return selected
    const chart = await readStoredChart(parts, scope.subject)
    return selected.filter(
      (each) => !isForInstitutionChart(each) || latestVersion(chart.find(scope, each)) > 0,
    )
  }

  /**
   * Returns the resources that may be collected, and notes in `placed` those that name no patient.
   */
  #selectCollectable(
    scope: RecordScope,
    selected: readonly PlannedResource[],
    format: 1 | 2,
    { parts = this.parts, resolve = this.#resolve }: KnownToCaller = {},
  ): Promise<readonly PlannedResource[]> {
    for (const { owner, name } of selected) if (owner === 'nobody') this.placed.add(name)
    return collectable(parts, scope, selected, { format, resolve })
  }

  scopeOf({ subject, tagKey }: ChartKeys): RecordScope {
    return { subject, tags: createTagDictionary(tagKey), source: this.options.source }
  }

  #callbacks(subject: Uint8Array): PackImportOptions {
    return {
      by: this.options.by,
      resolve: this.#resolve,
      onStored: (resource, stored) =>
        this.countStored(subject, resource as PlannedResource, stored),
      onClosed: (_resource, state) => this.skipped[state]++,
      onProgress: (sent, total) => this.countSent(subject, sent, total),
    }
  }
}
