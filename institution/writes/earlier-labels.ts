/**
 * Carries confidentiality levels between the imports of one account, through what the custodian
 * remembers. A resource inherits the level of a restricted resource that it cites, whichever of the
 * two arrives first.
 *
 * Use one `EarlierLabels` for each import, in this order:
 *
 * 1. `apply` tells the custodian the import's labels and references, and raises the resources. This
 *    comes before storing, so of two concurrent imports at least one sees the other. In its
 *    place, `assumePlain` lets `keepPack` tell them, which is still before the transaction.
 * 2. `describe` adds a memo of those labels to each descriptor that has room, for use in a
 *    recovery. Call `stored` once the entry is committed. Pass both the objects in `resources`,
 *    not copies.
 * 3. `finishPacks` has the caller raise the earlier records that cite what is now restricted. They
 *    keep their old level until then. The custodian reports each one until it is settled, so the
 *    next import completes an interrupted one. For format 1, `finish` only reports such records.
 *
 * Call `leaveOut` before step 1 with the resources that the patient's choices keep out.
 *
 * No resource is returned below its planned level. Of these methods, only `replace` makes the
 * custodian forget a level.
 *
 * Terms:
 *
 * - A level is a confidentiality with its topics. It is closed if an ordinary consent does not open
 *   it, and a record is open if its level is lower than it should be.
 * - A verdict is the level of one name that others can cite. A resource `leaves` its verdicts.
 * - A memo is a sealed copy of a resource's labels in its own descriptor.
 * - A remnant is what the custodian keeps of a resource that is not stored: its level and hashed
 *   names. Levels pass through it as they would through the resource.
 * - A record is settled once the custodian has been told that it was raised.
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
import { isClosed, packLevel, unpackLevel, type Level } from '../../interop/fhir/import/spread.ts'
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
export interface OpenRecord {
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
export interface Need extends Level {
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

/** The packed level that adds nothing to another. */
const NO_LEVEL = 0

/** Asks the custodian about the resources of all imports, and not only those of this one. */
const EVERY_RESOURCE = { packed: NO_LABELS, others: null, indexSoon: false }

type Parts = Pick<Institution, 'client' | 'door'>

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
  /** Names that every resource cites beside its own citations. See `markResources`. */
  #extraCitations: readonly string[] = []
  /**
   * The resources are assumed to inherit nothing, and their labels are sent with the pack's keys.
   */
  #isAssumed = false
  /**
   * Whether the custodian had nothing left to do at the last pack. Undefined if no pack took
   * labels.
   */
  #wasSettled: boolean | undefined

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
    this.assumePlain(resources)
    this.#inherit(await this.#sendLabels(this.#sentItems()))
    return this.resources
  }

  /** As `apply` for resources that inherit nothing, but without a call. `keepPack` checks that. */
  assumePlain(resources: readonly PlannedResource[]): void {
    this.#sentLabels = new Map(resources.map((each) => [each, this.#toLabels(each)]))
    this.resources = resources
    this.#isAssumed = true
  }

  /**
   * Gives the custodian a pack's keys, before the pack's transaction. If `assumePlain` turns out to
   * be wrong, it raises `resources` and throws `Outdated`.
   */
  readonly keepPack = async (keys: PackKeys, entries: readonly EntryInput[]): Promise<void> => {
    const { door: custodian } = this.#parts
    if (!this.#isAssumed) return custodian.keepPack(keys, entries)
    const { added, isSettled } = await custodian.keepWrite(
      keys,
      entries,
      labelsOf(this.#sentItems()),
    )
    this.#wasSettled = isSettled && inheritsNothing(added)
    if (inheritsNothing(added)) return
    this.#inherit(added)
    throw new Outdated()
  }

  /**
   * Raises `resources` by the custodian's answer, and keys the sent labels by the raised copies.
   */
  #inherit(added: LabelsAdded): void {
    const labelsInOrder = this.resources.map((each) => this.#sentLabels.get(each)!)
    noteAnswer(this.#scope.subject, this.resources, added)
    this.resources = this.#raise(this.resources, added)
    this.#sentLabels = new Map(this.resources.map((each, at) => [each, labelsInOrder[at]!]))
    this.#committedWithMemo.clear()
    this.#isAssumed = false
  }

  #sentItems(): Item[] {
    return [...this.#sentLabels.values()].flatMap(itemsOf)
  }

  /**
   * Whether the write may be acknowledged before `finishPacks`. The custodian found nothing to raise
   * or back up, after the chart was read. The write has committed at that revision, so a write that
   * raises a level since then commits later, and finds these records when it finishes.
   */
  get isSettled(): boolean {
    return this.#wasSettled === true && this.#committedWithMemo.size === this.#sentLabels.size
  }

  /**
   * Adds `KEEPS_REMNANTS` to each resource. Call it first, for a chart with an erasure or a limit
   * on collection.
   */
  markResources(): void {
    this.#extraCitations = [KEEPS_REMNANTS]
  }

  /**
   * Has the custodian keep remnants of resources that are not stored. Returns the levels of the closed
   * ones, which hold for their stored versions too.
   */
  async leaveOut(resources: readonly PlannedResource[]): Promise<Need[]> {
    const passingLevels = resources.filter(mayPassLevel)
    if (passingLevels.length === 0) return []
    const closed = (await this.preview(passingLevels)).filter((each) => isClosed(packLevel(each)))
    await this.#sendLabels(
      passingLevels.flatMap((each) => itemsOf(toRemnants(this.#toLabels(each)))),
    )
    return closed.map((each) =>
      toNeed({ resource: this.#toLabels(each).resources[0]!, level: packLevel(each) }),
    )
  }

  /** As `apply`, but the custodian learns nothing. */
  async preview(resources: readonly PlannedResource[]): Promise<PlannedResource[]> {
    const items = resources.flatMap((each) => itemsOf(this.#toLabels(each)))
    return this.#raise(resources, await this.#sendLabels(items, { isPreview: true }))
  }

  /** As `apply`, but what earlier imports said of these same resources no longer counts. */
  async replace(
    resources: readonly PlannedResource[],
    isPreview: boolean,
  ): Promise<PlannedResource[]> {
    const { client, door: custodian } = this.#parts
    const labels = labelsOf(resources.flatMap((each) => itemsOf(this.#toLabels(each))))
    const asked = { subject: this.#scope.subject, labels, isPreview }
    return this.#raise(resources, await retry(client, () => custodian.replaceLabels(asked)))
  }

  /** The descriptor for the entry of a resource from `apply`, with its memo if that fits. */
  describe(resource: object, entry: MemoEntry, tagKey: Uint8Array): Uint8Array {
    const items = itemsOf(this.#sentLabels.get(resource)!)
    const descriptor = withMemo(entry, items, tagKey, this.#parts.client.random)
    if (descriptor !== undefined) this.#resourcesWithMemo.add(resource)
    return descriptor ?? entry.descriptor
  }

  /** Notes that a resource's entry is committed. */
  stored(resource: object): void {
    if (this.#resourcesWithMemo.has(resource)) this.#committedWithMemo.add(resource)
  }

  /**
   * Ends an import of packs. It has `close` raise the records that may be too open, and returns
   * those that stay so.
   */
  async finishPacks(
    { indexSoon }: Pick<FinishLabels, 'indexSoon'>,
    close: (needs: Need[]) => Promise<OpenRecord[]>,
  ): Promise<{ readonly open: OpenRecord[]; readonly isBackedUp: boolean }> {
    const { client, door: custodian } = this.#parts
    // Assumed labels go along with a pack's keys. If there was no pack, they are sent now.
    const areLabelsUnsent = this.#isAssumed && this.#wasSettled === undefined
    if (areLabelsUnsent) await this.#sendLabels(this.#sentItems())
    const packed = labelsOf(
      [...this.#committedWithMemo].flatMap((each) => itemsOf(this.#sentLabels.get(each)!)),
    )
    const others = [...this.#sentLabels]
      .flatMap(([each, { resources }]) => (this.#committedWithMemo.has(each) ? [] : resources))
      .map(({ source, name }) => ({ source, name }))
    const { inherited, isBackedUp } = await this.#finish({ packed, others, indexSoon })
    const open = await close(inherited.map(toNeed))
    const settled = withoutOpen(inherited, open)
    if (settled.length > 0)
      await retry(client, () => custodian.settleLabels(this.#scope.subject, settled))
    return { open, isBackedUp }
  }

  /** Builds what the custodian is to remember of a resource: its names, citations and verdicts. */
  #toLabels(planned: PlannedResource): RememberedLabels {
    const { name, former, citedAs, cites, leaves, alsoCitedAs = [], alsoCites = [] } = planned
    const level = packLevel(planned)
    const aliasVerdicts = isClosed(level)
      ? alsoCitedAs.map((each) => verdictUnder(each, level))
      : []
    const resource = {
      ...this.#rememberedResource(name, null),
      keys: [...new Set([name, former?.name ?? name])].flatMap((each) => this.#possibleKeys(each)),
      citedAs: [...citedAs, ...alsoCitedAs].map(wellFormed),
      cites: [...cites, ...alsoCites, ...this.#extraCitations].map(wellFormed),
    }
    return { verdicts: [...leaves.map(toRemembered), ...aliasVerdicts], resources: [resource] }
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
   * Returns the resources at their inherited levels. Packed levels are bit sets, so `|` joins them.
   */
  #raise(resources: readonly PlannedResource[], answer: LabelsAdded): PlannedResource[] {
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
      const planned = packLevel(resource)
      const levelByName = inherited.get(wellFormed(resource.name)) ?? NO_LEVEL
      const entryKey = entryKeyIn(resource.name)
      const levelByKey = byKey.get(entryKey ?? '') ?? NO_LEVEL
      const raised = planned | levelByName | levelByKey
      if (raised === planned) return resource
      const level = unpackLevel(raised)
      const topics = topicsOf(level.sensitivities)
      return { ...resource, ...level, topics, follows: 'an earlier import' }
    })
  }

  /**
   * Ends an import in format 1. It notes the stored levels by name, and returns the records that
   * are too open.
   */
  async finish(stored: ReadonlyMap<string, Confidentiality>): Promise<OpenRecord[]> {
    await this.#sendLabels(
      [...stored].map(([name, level]) => this.#rememberedResource(name, level)),
    )
    const { inherited } = await this.#finish(EVERY_RESOURCE)
    const open: OpenRecord[] = []
    const closed: RememberedResource[] = []
    const { subject } = this.#scope
    await forEachBounded(inherited, IMPORT_DEFAULTS.atOnce, async ({ resource: entry, level }) => {
      const { source, name, storedAt } = entry
      const needed = unpackLevel(level).confidentiality
      if (storedAt !== null && isWithinConfidentiality(needed, storedAt)) return
      const scope = { ...this.#scope, source: { ...this.#scope.source, value: source } }
      const found = await findRecord(this.#parts.client, scope, name)
      const confidentiality = found?.sections[0]!.confidentiality ?? null
      if (confidentiality !== null && isWithinConfidentiality(needed, confidentiality)) {
        closed.push({ ...entry, storedAt: confidentiality })
      } else {
        const record = found?.record ?? null
        open.push({ subject, resource: name, source, record, confidentiality, needed })
      }
    })
    if (closed.length > 0) await this.#sendLabels(closed)
    return open.sort((a, b) => (a.resource < b.resource ? -1 : 1))
  }

  /** The resources of any import that cite something closed, with the level that this asks for. */
  async needs(): Promise<Need[]> {
    return (await this.#finish(EVERY_RESOURCE)).inherited.map(toNeed)
  }

  #rememberedResource(name: string, storedAt: Confidentiality | null): RememberedResource {
    const source = wellFormed(this.#scope.source.value)
    return { source, name: wellFormed(name), citedAs: [], cites: [], storedAt, keys: [] }
  }

  /**
   * Sends labels to the custodian, and returns what they inherit in this and the merged accounts.
   */
  async #sendLabels(items: readonly Item[], { isPreview = false } = {}): Promise<LabelsAdded> {
    const { client, door: custodian } = this.#parts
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

  #finish(asked: Omit<FinishLabels, 'subject'>): Promise<LabelsFinished> {
    const { client, door: custodian } = this.#parts
    const finish = () => custodian.finishLabels({ ...asked, subject: this.#scope.subject })
    return this.isSettled ? retryUnawaited(client, finish) : retry(client, finish)
  }
}

/** Whether a resource has a level to pass on, or cites more than its patient and so may get one. */
const mayPassLevel = ({ leaves, cites }: PlannedResource): boolean =>
  leaves.length > 0 || cites.some((name) => name !== PATIENT_LABEL)

function toNeed({ resource: { source, name, keys }, level }: Inherited): Need {
  return { source, name, keys, ...unpackLevel(level) }
}

/**
 * Leaves out the records that are still open. Each is reported under one name, but may have
 * several.
 */
function withoutOpen(inherited: readonly Inherited[], open: readonly OpenRecord[]): Inherited[] {
  const ids = new Set(open.map(({ source, resource: name }) => idOf({ source, name })))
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
