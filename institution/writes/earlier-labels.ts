/**
 * Carries confidentiality levels between the imports of one account, through what the custodian
 * remembers. A resource inherits the level of a restricted resource that it cites, whichever of the
 * two arrives first. A level is a confidentiality with its topics, and it is restricted if it is
 * above normal or has a topic. A resource's labels are its names, citations and level.
 *
 * Use one `EarlierLabels` for each import, in this order:
 *
 * 1. `recordOmitted` takes the resources that the patient's choices keep out. The custodian keeps
 *    a remnant of each: its level and hashed names, through which levels still pass.
 * 2. `apply` tells the custodian the import's labels, and raises the resources. This comes before
 *    storing, so of two concurrent imports at least one sees the other. `assumeNothingInherited`
 *    instead leaves that to `sendKeysAndLabels`, which is still before the transaction.
 * 3. `attachAndRecordMemo` adds a memo to each descriptor that has room: a sealed copy of the
 *    labels, for use in a recovery. Call `recordCommitted` once the entry is committed. Pass both
 *    the objects in `resources`, not copies.
 * 4. `finishPacks` has the caller raise the earlier records that cite what is now restricted. They
 *    keep their old level until then. The custodian reports each one until it is told that it was
 *    raised, so the next import completes an interrupted one. `finishFormatOne` only reports them.
 *
 * No resource is returned below its planned level. Of these methods, only `replace` makes the
 * custodian forget a level.
 */
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import {
  idOf,
  itemsOf,
  labelsOf,
  verdictUnder,
  type Item,
} from '../../custodian-api/labels/items.ts'
import { withMemo, type MemoEntry } from '../../custodian-api/labels/memo.ts'
import type {
  FinishLabels,
  Inherited,
  LabelsAdded,
  LabelsFinished,
} from '../../custodian-api/messages/labels.ts'
import { NO_LABELS } from '../../custodian-api/patients/patient-file.ts'
import type {
  RememberedLabels,
  RememberedResource,
  RememberedVerdict,
} from '../../custodian-api/patients/patient-file.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import {
  isClosed as isRestricted,
  packLevel as toLevelBits,
  unpackLevel as fromLevelBits,
  type Level,
} from '../../interop/fhir/import/spread.ts'
import { topicsOf, type Confidentiality } from '../../interop/labels/verdict.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { firstHalf, isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import type { Institution } from '../core/institution.ts'
import { findRecord, recordIdOf, type RecordScope } from '../charts/record-lookup.ts'
import { entryKeyIn, recordIdIn, RecordNames } from '../charts/record-names.ts'
import { IMPORT_DEFAULTS, retry, retryUnawaited } from '../core/retry.ts'
import { Outdated } from './chart-writes.ts'
import { inheritsNothing, noteAnswer } from './plain-citations.ts'
import { toRemnants } from '../../custodian-api/labels/remnants.ts'
import { PATIENT_LABEL } from '../../interop/fhir/citations.ts'

/** A record that is stored at a lower level than what it cites now asks for. */
export interface UnderLabelledRecord {
  readonly subject: Uint8Array
  /** The resource's stable name, such as "Patient/7 MedicationRequest/3". */
  readonly resource: string
  readonly source: string
  /** Both are null if the ledger has no such record yet, as after an interrupted import. */
  readonly record: string | null
  readonly confidentiality: Confidentiality | null
  readonly needed: Confidentiality
}

/** The level to which a record must be raised. */
export interface RequiredLevel extends Level {
  readonly source: string
  readonly name: string
  /** The entry keys that its record may have. Release 0.1.0 named some resources otherwise. */
  readonly keys: readonly Uint8Array[]
}

/**
 * A marker that a resource cites if its writer kept remnants, which are the levels of resources
 * that were left out. No level then needs to be guessed for it.
 */
export const KEEPS_REMNANTS = 'remnants kept'

/** A level as a bit set, with no bit set. It adds nothing to another level. */
const NO_LEVEL = 0

/** With `others` null, the custodian answers for the resources of all imports of the account. */
const EVERY_RESOURCE = { packed: NO_LABELS, others: null, indexSoon: false }

type Parts = Pick<Institution, 'client' | 'custodian'>

/** The labels of one account during one import. Call `apply`, store, and then finish. */
export class EarlierLabels {
  /** The import's resources, at the levels that they inherit. */
  resources: readonly PlannedResource[] = []
  readonly #scope: RecordScope
  readonly #parts: Parts
  readonly #mergedAccounts: readonly Uint8Array[]
  /** What the custodian was told of each of `resources`. */
  #sentLabels = new Map<object, RememberedLabels>()
  /** The resources whose descriptors have a memo. */
  readonly #resourcesWithMemo = new Set<object>()
  /** Those of `#resourcesWithMemo` that are committed. */
  readonly #committedWithMemo = new Set<object>()
  /** Names that every resource cites beside its own citations. See `citeRemnantsMarker`. */
  #extraCitations: readonly string[] = []
  /**
   * The resources are assumed to inherit nothing, and their labels are sent with the pack's keys.
   */
  #assumesNothingInherited = false
  /**
   * Whether, at the last pack, the custodian found no record to raise and no backup due. Undefined
   * if no labels have gone with a pack.
   */
  #lastPackNeededNoFollowUp: boolean | undefined

  /** `others` are the merged accounts, whose records a resource may cite too. */
  constructor(scope: RecordScope, parts: Parts, others: readonly Uint8Array[] = []) {
    this.#mergedAccounts = others
    this.#scope = scope
    this.#parts = parts
  }

  /**
   * Raises each resource to the level of what it cites in any import. The custodian adds this
   * import before it answers, so of two imports at once, one sees the other.
   */
  async apply(resources: readonly PlannedResource[]): Promise<readonly PlannedResource[]> {
    this.assumeNothingInherited(resources)
    this.#adoptInheritedLevels(await this.#sendLabels(this.#sentItems()))
    return this.resources
  }

  /**
   * Takes the resources at their planned levels, without asking the custodian. `sendKeysAndLabels`
   * later sends their labels, and throws if the answer shows that they do inherit something.
   */
  assumeNothingInherited(resources: readonly PlannedResource[]): void {
    this.#sentLabels = new Map(resources.map((each) => [each, this.#toLabels(each)]))
    this.resources = resources
    this.#assumesNothingInherited = true
  }

  /**
   * Gives the custodian a pack's keys, before the pack's transaction. After
   * `assumeNothingInherited` it sends the labels too, and records the answer. If the resources do
   * inherit something, it replaces `resources` by raised copies and throws `Outdated`, so that the
   * write is planned again.
   */
  readonly sendKeysAndLabels = async (
    keys: PackKeys,
    entries: readonly EntryInput[],
  ): Promise<void> => {
    const { custodian } = this.#parts
    if (!this.#assumesNothingInherited) return custodian.keepPack(keys, entries)
    const { added, isSettled: needsNoFollowUp } = await custodian.keepWrite(
      keys,
      entries,
      labelsOf(this.#sentItems()),
    )
    this.#lastPackNeededNoFollowUp = needsNoFollowUp && inheritsNothing(added)
    if (inheritsNothing(added)) return
    this.#adoptInheritedLevels(added)
    throw new Outdated()
  }

  /**
   * Raises `resources` by the custodian's answer, and keys the sent labels by the raised copies.
   */
  #adoptInheritedLevels(added: LabelsAdded): void {
    const labelsInOrder = this.resources.map((each) => this.#sentLabels.get(each)!)
    noteAnswer(this.#scope.subject, this.resources, added)
    this.resources = this.#withInheritedLevels(this.resources, added)
    this.#sentLabels = new Map(this.resources.map((each, at) => [each, labelsInOrder[at]!]))
    this.#committedWithMemo.clear()
    this.#assumesNothingInherited = false
  }

  #sentItems(): Item[] {
    return [...this.#sentLabels.values()].flatMap(itemsOf)
  }

  /**
   * Whether the write may be acknowledged before `finishPacks`. It may if the custodian found
   * nothing to raise or back up, and every resource is committed with a memo.
   *
   * That is safe because the custodian answered after the chart was read, and this write committed
   * at the revision that was read. A write that has raised a level since then commits later, and
   * finds these records when it finishes.
   */
  get mayFinishInBackground(): boolean {
    return (
      this.#lastPackNeededNoFollowUp === true &&
      this.#committedWithMemo.size === this.#sentLabels.size
    )
  }

  /**
   * Makes each resource cite `KEEPS_REMNANTS` from now on. Call it before `apply`, for a chart with
   * an erasure or a limit on collection.
   */
  citeRemnantsMarker(): void {
    this.#extraCitations = [KEEPS_REMNANTS]
  }

  /**
   * Has the custodian keep remnants of resources that are not stored. Returns the levels of the
   * restricted ones, which hold for their stored versions too.
   */
  async recordOmitted(resources: readonly PlannedResource[]): Promise<RequiredLevel[]> {
    const passingLevels = resources.filter(mayPassLevel)
    if (passingLevels.length === 0) return []
    const restricted = (await this.preview(passingLevels)).filter((each) =>
      isRestricted(toLevelBits(each)),
    )
    await this.#sendLabels(
      passingLevels.flatMap((each) => itemsOf(toRemnants(this.#toLabels(each)))),
    )
    return restricted.map((each) =>
      toRequiredLevel({ resource: this.#toLabels(each).resources[0]!, level: toLevelBits(each) }),
    )
  }

  /** As `apply`, but the custodian learns nothing. */
  async preview(resources: readonly PlannedResource[]): Promise<PlannedResource[]> {
    const items = resources.flatMap((each) => itemsOf(this.#toLabels(each)))
    return this.#withInheritedLevels(resources, await this.#sendLabels(items, { isPreview: true }))
  }

  /** As `apply`, but what earlier imports said of these same resources no longer counts. */
  async replace(
    resources: readonly PlannedResource[],
    isPreview: boolean,
  ): Promise<PlannedResource[]> {
    const { client, custodian } = this.#parts
    const labels = labelsOf(resources.flatMap((each) => itemsOf(this.#toLabels(each))))
    const asked = { subject: this.#scope.subject, labels, isPreview }
    return this.#withInheritedLevels(
      resources,
      await retry(client, () => custodian.replaceLabels(asked)),
    )
  }

  /**
   * Returns the entry's descriptor with a memo, and records that the resource has one. If the memo
   * does not fit, it returns the descriptor unchanged.
   */
  attachAndRecordMemo(resource: object, entry: MemoEntry, tagKey: Uint8Array): Uint8Array {
    const items = itemsOf(this.#sentLabels.get(resource)!)
    const descriptor = withMemo(entry, items, tagKey, this.#parts.client.random)
    if (descriptor !== undefined) this.#resourcesWithMemo.add(resource)
    return descriptor ?? entry.descriptor
  }

  /** Notes that a resource's entry is committed. */
  recordCommitted(resource: object): void {
    if (this.#resourcesWithMemo.has(resource)) this.#committedWithMemo.add(resource)
  }

  /**
   * Ends an import of packs. It has `raiseRecords` raise the records whose level may be too low,
   * and tells the custodian which are high enough now. It returns the rest as `open`.
   */
  async finishPacks(
    { indexSoon }: Pick<FinishLabels, 'indexSoon'>,
    raiseRecords: (required: RequiredLevel[]) => Promise<UnderLabelledRecord[]>,
  ): Promise<{ readonly open: UnderLabelledRecord[]; readonly isBackedUp: boolean }> {
    const { client, custodian } = this.#parts
    // Assumed labels go along with a pack's keys. If there was no pack, they are sent now.
    const areLabelsUnsent =
      this.#assumesNothingInherited && this.#lastPackNeededNoFollowUp === undefined
    if (areLabelsUnsent) await this.#sendLabels(this.#sentItems())
    const labelsInMemos = labelsOf(
      [...this.#committedWithMemo].flatMap((each) => itemsOf(this.#sentLabels.get(each)!)),
    )
    const withoutMemo = [...this.#sentLabels]
      .flatMap(([each, { resources }]) => (this.#committedWithMemo.has(each) ? [] : resources))
      .map(({ source, name }) => ({ source, name }))
    const { inherited, isBackedUp } = await this.#requestFinish({
      packed: labelsInMemos,
      others: withoutMemo,
      indexSoon,
    })
    const underLabelled = await raiseRecords(inherited.map(toRequiredLevel))
    const highEnough = withoutUnderLabelled(inherited, underLabelled)
    if (highEnough.length > 0)
      await retry(client, () => custodian.settleLabels(this.#scope.subject, highEnough))
    return { open: underLabelled, isBackedUp }
  }

  /**
   * Builds what the custodian is to remember of a resource: its names, its citations, and its
   * verdicts. A verdict is the level that one name passes on to the resources that cite it.
   */
  #toLabels(planned: PlannedResource): RememberedLabels {
    const {
      name,
      former,
      citedAs,
      cites,
      leaves: ownVerdicts,
      alsoCitedAs = [],
      alsoCites = [],
    } = planned
    const level = toLevelBits(planned)
    const aliasVerdicts = isRestricted(level)
      ? alsoCitedAs.map((each) => verdictUnder(each, level))
      : []
    const resource = {
      ...this.#rememberedResource(name, null),
      keys: [...new Set([name, former?.name ?? name])].flatMap((each) => this.#possibleKeys(each)),
      citedAs: [...citedAs, ...alsoCitedAs].map(wellFormed),
      cites: [...cites, ...alsoCites, ...this.#extraCitations].map(wellFormed),
    }
    return { verdicts: [...ownVerdicts.map(toRemembered), ...aliasVerdicts], resources: [resource] }
  }

  /** Lists the entry keys that the record of a name may have. */
  #possibleKeys(name: string): Uint8Array[] {
    const derived = (): Uint8Array => firstHalf(recordIdOf(this.#scope, name, 0))
    const id = recordIdIn(name)
    if (id === undefined) return [derived()]
    const record = fromHex(id)
    // An id from outside this chart is that of a format 1 record, or the sender's own. In the
    // second case the key comes from the name, so both are listed.
    return [firstHalf(record), ...(isIdInChart(this.#scope.subject, record) ? [] : [derived()])]
  }

  /**
   * Returns the resources at their inherited levels. The levels are bit sets here, so `|` joins
   * them.
   */
  #withInheritedLevels(
    resources: readonly PlannedResource[],
    answer: LabelsAdded,
  ): PlannedResource[] {
    if (inheritsNothing(answer)) return [...resources]
    const inherited = new Map<string, number>()
    const byKey = new Map<string, number>()
    const names = new RecordNames(answer.named)
    for (const { resource, level } of answer.inherited) {
      const { source, name, keys } = resource
      for (const key of keys.map(toHex)) byKey.set(key, level | (byKey.get(key) ?? NO_LEVEL))
      if (source === wellFormed(this.#scope.source.value))
        inherited.set(name, level | (inherited.get(name) ?? NO_LEVEL))
    }
    return resources.map((given) => {
      const resource = names.withFormerNames(given)
      const planned = toLevelBits(resource)
      const levelByName = inherited.get(wellFormed(resource.name)) ?? NO_LEVEL
      const entryKey = entryKeyIn(resource.name)
      const levelByKey = byKey.get(entryKey ?? '') ?? NO_LEVEL
      const raised = planned | levelByName | levelByKey
      if (raised === planned) return resource
      const level = fromLevelBits(raised)
      const topics = topicsOf(level.sensitivities)
      return { ...resource, ...level, topics, follows: 'an earlier import' }
    })
  }

  /**
   * Ends an import in format 1. It notes the stored levels by name, and returns the records whose
   * level is too low.
   */
  async finishFormatOne(
    stored: ReadonlyMap<string, Confidentiality>,
  ): Promise<UnderLabelledRecord[]> {
    await this.#sendLabels(
      [...stored].map(([name, level]) => this.#rememberedResource(name, level)),
    )
    const { inherited } = await this.#requestFinish(EVERY_RESOURCE)
    const underLabelled: UnderLabelledRecord[] = []
    const highEnough: RememberedResource[] = []
    const { subject } = this.#scope
    await forEachBounded(inherited, IMPORT_DEFAULTS.atOnce, async ({ resource: entry, level }) => {
      const { source, name, storedAt } = entry
      const needed = fromLevelBits(level).confidentiality
      // `storedAt` is the level that the custodian last heard of. If it is null or too low, the
      // ledger is asked.
      if (storedAt !== null && isWithinConfidentiality(needed, storedAt)) return
      const scope = { ...this.#scope, source: { ...this.#scope.source, value: source } }
      const found = await findRecord(this.#parts.client, scope, name)
      const confidentiality = found?.sections[0]!.confidentiality ?? null
      if (confidentiality !== null && isWithinConfidentiality(needed, confidentiality)) {
        highEnough.push({ ...entry, storedAt: confidentiality })
      } else {
        const record = found?.record ?? null
        underLabelled.push({ subject, resource: name, source, record, confidentiality, needed })
      }
    })
    if (highEnough.length > 0) await this.#sendLabels(highEnough)
    return underLabelled.sort((a, b) => (a.resource < b.resource ? -1 : 1))
  }

  /** Lists the resources of any import that cite something restricted, with their levels. */
  async listRequiredLevels(): Promise<RequiredLevel[]> {
    return (await this.#requestFinish(EVERY_RESOURCE)).inherited.map(toRequiredLevel)
  }

  #rememberedResource(name: string, storedAt: Confidentiality | null): RememberedResource {
    const source = wellFormed(this.#scope.source.value)
    return { source, name: wellFormed(name), citedAs: [], cites: [], storedAt, keys: [] }
  }

  /**
   * Sends labels to the custodian, and returns what they inherit in this and the merged accounts.
   */
  async #sendLabels(items: readonly Item[], { isPreview = false } = {}): Promise<LabelsAdded> {
    const { client, custodian } = this.#parts
    const asked = { subject: this.#scope.subject, labels: labelsOf(items), isPreview }
    const all = [
      asked,
      ...this.#mergedAccounts.map((subject) => ({ ...asked, subject, isPreview: true })),
    ]
    const answers = await Promise.all(
      all.map((each) => retry(client, () => custodian.addLabels(each))),
    )
    return {
      inherited: answers.flatMap(({ inherited }) => inherited),
      named: answers.flatMap(({ named }) => named),
    }
  }

  #requestFinish(asked: Omit<FinishLabels, 'subject'>): Promise<LabelsFinished> {
    const { client, custodian } = this.#parts
    const finish = () => custodian.finishLabels({ ...asked, subject: this.#scope.subject })
    return this.mayFinishInBackground ? retryUnawaited(client, finish) : retry(client, finish)
  }
}

/** Whether a resource has a level to pass on, or cites more than its patient and so may get one. */
const mayPassLevel = ({ leaves: ownVerdicts, cites }: PlannedResource): boolean =>
  ownVerdicts.length > 0 || cites.some((name) => name !== PATIENT_LABEL)

function toRequiredLevel({ resource: { source, name, keys }, level }: Inherited): RequiredLevel {
  return { source, name, keys, ...fromLevelBits(level) }
}

/**
 * Drops the records whose level is still too low. Each is reported under one name but may have
 * several, so all that share an entry key with it are dropped too.
 */
function withoutUnderLabelled(
  inherited: readonly Inherited[],
  underLabelled: readonly UnderLabelledRecord[],
): Inherited[] {
  const ids = new Set(underLabelled.map(({ source, resource: name }) => idOf({ source, name })))
  const namesOf = ({ resource }: Inherited): string[] => [
    idOf(resource),
    ...resource.keys.map(toHex),
  ]
  const names = new Set(
    inherited.filter(({ resource }) => ids.has(idOf(resource))).flatMap(namesOf),
  )
  return inherited.filter((each) => !namesOf(each).some((name) => names.has(name)))
}

function toRemembered(verdict: PlannedResource['leaves'][number]): RememberedVerdict {
  const { name, confidentiality, sensitivities } = verdict
  return { name: wellFormed(name), confidentiality, sensitivities: [...sensitivities] }
}

/**
 * Makes a name encodable. Names come from files, and the codec takes no lone surrogate or leading
 * byte order mark.
 */
function wellFormed(name: string): string {
  return name.toWellFormed().replace(/^\uFEFF+/, '')
}
