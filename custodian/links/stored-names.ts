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

interface Citing extends Citer {
  readonly references: readonly NamedReference[]
}

/**
 * Caches each version's references that have a display, or null if it has none, so that it is not
 * opened at each change of its chart. It lasts as long as the followed log.
 */
const referenceCache = new WeakMap<ChartEntry, Citing | null>()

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

  /** Finds the versions whose references have a display, by record and oldest first. */
  async find(since: bigint): Promise<NamingVersion[][]> {
    const records = [...new Set(this.#candidates(since).map(({ history }) => history))].map(
      (history) => history.filter((entry) => this.account.isKept(entry)),
    )
    await this.#cacheReferences(records.flat().filter((entry) => !referenceCache.has(entry)))
    const found: NamingVersion[][] = []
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
      if (versions.length > 0) found.push(versions)
    }
    return found
  }

  /** Returns those of these versions that name another record, or may name one that does not open. */
  async findNaming(entries: readonly ChartEntry[]): Promise<Set<ChartEntry>> {
    await this.#cacheReferences(entries.filter((entry) => !referenceCache.has(entry)))
    const naming = new Set(entries.filter((entry) => !referenceCache.has(entry)))
    if (naming.size > 0) this.isComplete = false
    for (const entry of entries) {
      const citing = referenceCache.get(entry)
      if (!citing) continue
      const { mentions, isWaiting } = await this.#resolveMentions(entry, citing)
      if (mentions.some(Boolean) || (isWaiting && !this.isComplete)) naming.add(entry)
    }
    return naming
  }

  /**
   * Lists the versions to look at. Today's importer tags the versions that keep a display, and
   * repacks and earlier releases do not. So the first look, an undo or an erasure takes all
   * versions. Otherwise the tagged ones and the newly repacked ones are enough.
   */
  #candidates(since: bigint): ChartEntry[] {
    const { account } = this
    const hasUndo = account.log.rows.some((row) => row.height > since && undoneBy(row))
    const isWhole = since === 0n || hasUndo || account.hasErasure(since)
    const entries = isWhole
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
      const { writerAccount, writer: value = IMPORTER.value, fullUrl } = descriptor
      const writer = writerAccount
        ? writtenBy(writerAccount)
        : ({ kind: 'source', system: IMPORTER.system, value } as const)
      referenceCache.set(entry, references.length === 0 ? null : { references, writer, fullUrl })
    }
  }

  /** Finds out which of the patient's records each reference of a version means. */
  async #resolveMentions(entry: ChartEntry, citing: Citing): Promise<NamingVersion> {
    const mentions: (Mention | undefined)[] = []
    let isWaiting = false
    for (const named of citing.references) {
      const targets = await this.#findTargets(named, entry, citing)
      if (targets === undefined) {
        const isMarked = hasTag(entry, this.account.tagOf(KEEPS_DISPLAY))
        const refused = await this.#findRefused([named], isMarked ? LABEL_KINDS : KINDS_BUT_CODE)
        mentions.push(refused.has(named) ? { record: UNKNOWN_RECORD, entries: [] } : undefined)
        isWaiting = true
        continue
      }
      // A record may name itself. An original may name the records that its tags list, because it
      // opens only with them. So neither counts as a mention.
      const entries = targets
        .map((target) => target.entry)
        .filter(({ key, history }) => history !== entry.history && !hasTag(entry, key))
      const record = targets.length === 1 ? targets[0]!.record : UNKNOWN_RECORD
      mentions.push(entries.length === 0 ? undefined : { record, entries })
    }
    return { entry, mentions, isWaiting }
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
    const targets: StoredTarget[] = []
    const erased: ChartEntry[] = []
    for (const each of type === undefined ? PRIVATE_TYPES : [type]) {
      const names = await this.#senderNames(each)
      this.isComplete &&= names.isComplete
      erased.push(...names.erased)
      for (const { entry } of names.byName.get(localName(reference)) ?? []) {
        const isCertain = type === undefined || (isRelative && hasTag(entry, writer))
        const target = this.#targetOf(entry, isCertain)
        if (isCertain || (await this.#mayHaveName(target, display))) targets.push(target)
      }
    }
    if (targets.length > 0) return targets
    // The gateway resolves a client's relative reference to an earlier record of the same client
    // when it is written. So an unresolved one does not mean such a record, but may mean any other
    // erased one.
    const doubtful = erased.filter(
      (entry) => !isRelative || entry.position >= from.position || !hasTag(entry, writer),
    )
    if (doubtful.length === 0) return undefined
    return doubtful.map((entry) => ({ ...this.#targetOf(entry, false), record: UNKNOWN_RECORD }))
  }

  readonly #senderNames = memoize((type: string) =>
    readSenderNames(this.#sources[0]!, this.account, type),
  )

  #targetOf(entry: ChartEntry, isCertain: boolean): StoredTarget {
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
    const together = account.storedWith(from)
    const known = (await this.#byFullUrl(together)).get(fullUrl)
    const meant = known ? [known] : together.filter(({ state }) => state === 'erased')
    const clinical = meant.filter((each) => account.isOf(PRIVATE_TYPES, each))
    if (known !== undefined) return clinical.map((entry) => this.#targetOf(entry, true))
    if (clinical.length === 0) return undefined
    return clinical.map((entry) => ({ ...this.#targetOf(entry, false), record: UNKNOWN_RECORD }))
  }

  readonly #byFullUrl = memoize(async (entries: readonly ChartEntry[]) => {
    const described = await this.#readDescriptors(this.#sources[0]!, entries)
    return new Map([...described].map(([entry, { fullUrl }]) => [fullUrl, entry]))
  })

  async #readDescriptors(
    source: AccountToLink,
    entries: readonly ChartEntry[],
  ): Promise<Map<ChartEntry, Descriptor>> {
    const kept = entries.filter((each) => this.account.isKept(each))
    const described = new Map<ChartEntry, Descriptor>()
    for await (const { entry, descriptor } of source.open(kept)) described.set(entry, descriptor)
    if (described.size < kept.length) this.isComplete = false
    return described
  }
}
