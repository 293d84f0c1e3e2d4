/**
 * Finds the stored versions that name another record of the patient
 * (docs/reference/spec/links.md#names-in-stored-records). `rewrite-names.ts` acts on them.
 *
 * A version names a record if a reference to it has a `display`. The records that the reference may
 * mean are its targets. A target is certain if the reference can mean no other. One that only has
 * the same id counts if its title or codes fit the display.
 */
import type { Descriptor } from '../../client/packs/descriptor.ts'
import { resourceOf } from '../../clinical/json.ts'
import { decodeNote } from '../../institution/charts/entry-note.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { writtenBy } from '../../institution/charts/resource-entry.ts'
import { findInAccounts, KEEPS_DISPLAY } from '../../institution/writes/named-targets.ts'
import { NamedTargets } from '../../institution/writes/named-targets.ts'
import type { Citer, StoredTarget } from '../../institution/writes/named-targets.ts'
import type { FindRefused } from '../../institution/writes/refused-names.ts'
import { UNKNOWN_RECORD } from '../../institution/links/placeholders.ts'
import { findNamedReferences, hasPrivateName } from '../../interop/fhir/displays.ts'
import type { NamedReference } from '../../interop/fhir/displays.ts'
import { hasPhrase } from '../../interop/fhir/narrative-phrases.ts'
import { localName } from '../../interop/fhir/references.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { undoneBy } from '../../primitives/calls/charts/announcements.ts'
import { newestOf, recordIdOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { AccountToLink } from './link-plan.ts'
import { readSenderNames } from './sender-names.ts'
import { StoredAccount } from './stored-account.ts'

/** Earlier releases noted no refusals, so a record that their versions miss may have had any code. */
const KINDS_BUT_CODE = LABEL_KINDS.filter((kind) => kind !== 'code')
const FILE_TYPES = ['Binary']
const PRIVATE_TYPES = RESOURCE_TYPES.filter(hasPrivateName)

/** The records that one reference may mean. With none, it means one that the chart lacks. */
export interface Mention {
  /** The id for the placeholder. */
  readonly record: Uint8Array
  readonly entries: readonly ChartEntry[]
}

export interface NamingVersion {
  readonly entry: ChartEntry
  /** Parallel to `findNamedReferences` of its content. Undefined where the display stays. */
  readonly mentions: readonly (Mention | undefined)[]
  /** A reference has a display, and its record may still come. */
  readonly isWaiting: boolean
}

interface CitingVersion extends Citer {
  readonly references: readonly NamedReference[]
}

/**
 * Caches each version's references that have a display, or null if it has none, so that it is not
 * opened at each change of its chart. It lasts as long as the followed log.
 */
const referenceCache = new WeakMap<ChartEntry, CitingVersion | null>()

/**
 * Says who wrote a version: an account, or else a named source, which by default is the importer.
 */
function writerOf({ writerAccount, writer }: Descriptor): Citer['writer'] {
  if (writerAccount) return writtenBy(writerAccount)
  return { kind: 'source', system: IMPORTER.system, value: writer ?? IMPORTER.value }
}

/**
 * Returns the mention of these targets by a version, if any counts. A record may name itself. An
 * original may name the records that its tags list, because it opens only with them.
 */
function mentionOf(targets: readonly StoredTarget[], citing: ChartEntry): Mention | undefined {
  const entries = targets
    .map((target) => target.entry)
    .filter(({ key, history }) => history !== citing.history && !hasTag(citing, key))
  if (entries.length === 0) return undefined
  return { record: targets.length === 1 ? targets[0]!.record : UNKNOWN_RECORD, entries }
}

export class StoredNames {
  readonly account: StoredAccount
  /** False once a record did not open. */
  isComplete = true
  readonly #sources: readonly AccountToLink[]
  readonly #targets: readonly NamedTargets[]
  readonly #findRefused: FindRefused

  /** Takes the account to examine first, and then the accounts that are merged with it. */
  constructor(sources: readonly AccountToLink[], findRefused: FindRefused) {
    this.account = new StoredAccount(sources[0]!)
    this.#sources = sources
    this.#targets = sources.map(
      ({ log, tagKey }) => new NamedTargets(log, createTagDictionary(tagKey)),
    )
    this.#findRefused = findRefused
  }

  /**
   * Finds the versions whose references have a display, by record and oldest first. A record with a
   * version that does not open is left out, and clears `isComplete`.
   */
  async find(since: bigint): Promise<NamingVersion[][]> {
    const histories = new Set(this.#candidates(since).map(({ history }) => history))
    const records = [...histories].map((history) =>
      history.filter((entry) => this.account.isKept(entry)),
    )
    await this.#cacheReferences(records.flat().filter((entry) => !referenceCache.has(entry)))
    const namingRecords: NamingVersion[][] = []
    for (const history of records) {
      if (!history.every((entry) => referenceCache.has(entry))) {
        this.isComplete = false
        continue
      }
      const versions: NamingVersion[] = []
      for (const entry of history) {
        const citing = referenceCache.get(entry)
        if (citing) versions.push(await this.#resolveMentions(entry, citing))
      }
      if (versions.length > 0) namingRecords.push(versions)
    }
    return namingRecords
  }

  /** Returns those of these versions that name another record, or may name one that does not open. */
  async findNaming(entries: readonly ChartEntry[]): Promise<Set<ChartEntry>> {
    await this.#cacheReferences(entries.filter((entry) => !referenceCache.has(entry)))
    const namingEntries = new Set(entries.filter((entry) => !referenceCache.has(entry)))
    if (namingEntries.size > 0) this.isComplete = false
    for (const entry of entries) {
      const citing = referenceCache.get(entry)
      if (!citing) continue
      const { mentions, isWaiting } = await this.#resolveMentions(entry, citing)
      const namesRecord = mentions.some((mention) => mention !== undefined)
      const mayNameUnopenedRecord = isWaiting && !this.isComplete
      if (namesRecord || mayNameUnopenedRecord) namingEntries.add(entry)
    }
    return namingEntries
  }

  /**
   * Lists the versions to look at. Today's importer tags the versions that keep a display, and
   * repacks and earlier releases do not. So the first look, an undo or an erasure takes all
   * versions. Otherwise the tagged ones and the newly repacked ones are enough.
   */
  #candidates(since: bigint): ChartEntry[] {
    const { account } = this
    const hasUndo = account.log.rows.some((row) => row.height > since && undoneBy(row))
    const needsAllVersions = since === 0n || hasUndo || account.hasErasure(since)
    const entries = needsAllVersions
      ? account.ofTypes(undefined, 0n)
      : [
          ...everTagged(account.log, account.tagOf(KEEPS_DISPLAY)),
          ...account.ofTypes(undefined, since).filter(({ original }) => original !== undefined),
        ]
    return entries.filter((entry) => !account.isOf(FILE_TYPES, entry))
  }

  /** Opens these versions, and caches their references. */
  async #cacheReferences(entries: readonly ChartEntry[]): Promise<void> {
    for await (const { entry, descriptor, raw, content } of this.#sources[0]!.open(entries)) {
      // A large entry that the importer did not write, such as a genome, is no resource.
      const mayBeResource = raw.isInline || decodeNote(raw.note) !== undefined
      const bytes = mayBeResource ? await content() : new Uint8Array(0)
      if (bytes === undefined) continue
      const references = findNamedReferences(resourceOf(bytes) ?? {})
      const writer = writerOf(descriptor)
      const { fullUrl } = descriptor
      referenceCache.set(entry, references.length === 0 ? null : { references, writer, fullUrl })
    }
  }

  /** Finds out which of the patient's records each reference of a version means. */
  async #resolveMentions(entry: ChartEntry, citing: CitingVersion): Promise<NamingVersion> {
    const mentions: (Mention | undefined)[] = []
    let isWaiting = false
    for (const named of citing.references) {
      const targets = await this.#findTargets(named, entry, citing)
      if (targets === undefined) {
        mentions.push(await this.#mentionIfRefused(named, entry))
        isWaiting = true
        continue
      }
      mentions.push(mentionOf(targets, entry))
    }
    return { entry, mentions, isWaiting }
  }

  /** A reference to a record that the chart lacks is a mention only if that record was refused. */
  async #mentionIfRefused(named: NamedReference, citing: ChartEntry): Promise<Mention | undefined> {
    const hasNotedRefusals = hasTag(citing, this.account.tagOf(KEEPS_DISPLAY))
    const refused = await this.#findRefused(
      [named],
      hasNotedRefusals ? LABEL_KINDS : KINDS_BUT_CODE,
    )
    return refused.has(named) ? { record: UNKNOWN_RECORD, entries: [] } : undefined
  }

  /**
   * Finds the records that a reference may mean. Empty if the reference means no clinical record,
   * and undefined if the chart lacks its record.
   */
  async #findTargets(
    named: NamedReference,
    from: ChartEntry,
    citer: Citer,
  ): Promise<StoredTarget[] | undefined> {
    const targets: StoredTarget[] = []
    for (const target of findInAccounts(this.#targets, named, citer))
      if (target.isCertain || (await this.#mayHaveName(target, named.display))) targets.push(target)
    if (targets.length > 0) return targets
    // A reference without a type or a query, such as a `urn:uuid:`, is a `fullUrl` of its Bundle.
    const isBundleName = named.reference !== '' && !/[/?]/.test(named.reference)
    const inImport = isBundleName ? await this.#findInImport(named.reference, from) : undefined
    return inImport ?? this.#findBySenderName(named, from, citer)
  }

  /**
   * Resolves a reference by the id that a FHIR client gave its target. If no record has the name,
   * it may be that of an erased one.
   */
  async #findBySenderName(
    { reference, type, display }: NamedReference,
    from: ChartEntry,
    citer: Citer,
  ): Promise<StoredTarget[] | undefined> {
    if (reference === '') return undefined
    const writer = this.account.tagOf(citer.writer)
    const isRelative = type !== undefined && reference.startsWith(`${type}/`)
    const isRelativeToSameWriter = (entry: ChartEntry): boolean =>
      isRelative && hasTag(entry, writer)
    const targets: StoredTarget[] = []
    const erased: ChartEntry[] = []
    for (const each of type === undefined ? PRIVATE_TYPES : [type]) {
      const names = await this.#senderNames(each)
      if (!names.isComplete) this.isComplete = false
      erased.push(...names.erased)
      for (const { entry } of names.byName.get(localName(reference)) ?? []) {
        const isCertain = type === undefined || isRelativeToSameWriter(entry)
        const target = this.#targetOf(entry, { isCertain })
        if (isCertain || (await this.#mayHaveName(target, display))) targets.push(target)
      }
    }
    if (targets.length > 0) return targets
    // The gateway resolves a client's relative reference to an earlier record of the same client
    // when it is written. So an unresolved one does not mean such a record, but may mean any other
    // erased one.
    const wouldHaveResolved = (entry: ChartEntry): boolean =>
      entry.position < from.position && isRelativeToSameWriter(entry)
    return this.#erasedTargets(erased.filter((entry) => !wouldHaveResolved(entry)))
  }

  /** Makes uncertain targets of erased records that a reference may mean. Undefined with none. */
  #erasedTargets(entries: readonly ChartEntry[]): StoredTarget[] | undefined {
    if (entries.length === 0) return undefined
    return entries.map((entry) => ({
      ...this.#targetOf(entry, { isCertain: false }),
      record: UNKNOWN_RECORD,
    }))
  }

  readonly #senderNames = memoize((type: string) =>
    readSenderNames(this.#sources[0]!, this.account, type),
  )

  #targetOf(entry: ChartEntry, { isCertain }: { isCertain: boolean }): StoredTarget {
    const { chart } = this.account.log
    const record = recordIdOf(chart, entry)
    return { subject: chart.subject, record, entry: newestOf(entry), isCertain }
  }

  /**
   * Whether the display fits the target's title or codes. This tells a record from another system's
   * that has the same id. A target without a title counts as the one meant.
   */
  async #mayHaveName({ subject, entry }: StoredTarget, display: string): Promise<boolean> {
    const source = this.#sources.find(({ log }) => equalBytes(log.chart.subject, subject))!
    const descriptor = (await this.#readDescriptors(source, [entry])).get(entry)
    if (descriptor?.title === undefined) return true
    const names = [descriptor.title, ...descriptor.codes.map((each) => each.display ?? each.code)]
    return names.some((name) => hasPhrase(name, display) || hasPhrase(display, name))
  }

  /**
   * Resolves a `fullUrl` among the records that were imported together with `from`. A `fullUrl` is
   * erased with its record, so an unknown one may mean any erased one of the import.
   */
  async #findInImport(fullUrl: string, from: ChartEntry): Promise<StoredTarget[] | undefined> {
    const { account } = this
    const importedTogether = account.storedWith(from)
    const isClinical = (entry: ChartEntry): boolean => account.isOf(PRIVATE_TYPES, entry)
    const exactMatch = (await this.#byFullUrl(importedTogether)).get(fullUrl)
    if (exactMatch !== undefined)
      return isClinical(exactMatch) ? [this.#targetOf(exactMatch, { isCertain: true })] : []
    const erased = importedTogether.filter(({ state }) => state === 'erased')
    return this.#erasedTargets(erased.filter(isClinical))
  }

  readonly #byFullUrl = memoize(async (entries: readonly ChartEntry[]) => {
    const descriptors = await this.#readDescriptors(this.#sources[0]!, entries)
    return new Map([...descriptors].map(([entry, { fullUrl }]) => [fullUrl, entry]))
  })

  /** Reads these versions' descriptors, and clears `isComplete` if one does not open. */
  async #readDescriptors(
    source: AccountToLink,
    entries: readonly ChartEntry[],
  ): Promise<Map<ChartEntry, Descriptor>> {
    const storedEntries = entries.filter((each) => this.account.isKept(each))
    const descriptors = new Map<ChartEntry, Descriptor>()
    for await (const { entry, descriptor } of source.open(storedEntries))
      descriptors.set(entry, descriptor)
    if (descriptors.size < storedEntries.length) this.isComplete = false
    return descriptors
  }
}
