/**
 * Plans the relabellings that give stored records the links that an import would give them now
 * (docs/reference/spec/links.md#records-that-were-stored-without-links).
 *
 * A marked file is hidden from a reader unless she may read a record that cites it. So the calls
 * tag all citers first, and no file is marked while a record that may cite it cannot be decrypted.
 * A plan that was sent only in part is completed by the next.
 *
 * Three kinds of record have links. An original, such as an HL7 message or a document, lists the
 * records that were made from it. A file, which is a Binary or a Medication, has a mark. A citer
 * has a tag for each file that it cites.
 */
import { divideIntoCalls, type AccountToLink, type LinkCall, type LinkPlan } from './link-plan.ts'
import { CITED_TYPES, ORIGINAL_TYPES } from '../../interop/fhir/originals.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { flagsOf, newestOf, recordIdOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import {
  isLinkTag,
  linkTag,
  marksIn,
  originalMark,
} from '../../primitives/calls/charts/link-tags.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { distinct, fitsInEntry, type ChartLinks } from '../../institution/links/chart-links.ts'
import { DOSE_TYPES, inferErasedCiter, type StoredFile } from './erased-citers.ts'
import { importOf, StoredAccount, type StoredResource } from './stored-account.ts'

/** Records of other types are opened only for a file or a drug that none of these cites. */
const USUAL_CITERS = [
  ...ORIGINAL_TYPES,
  ...CITED_TYPES,
  ...DOSE_TYPES,
  ...`AdverseEvent CarePlan Claim Communication CommunicationRequest Consent Contract
    DiagnosticReport DocumentManifest ExplanationOfBenefit List Media Patient Procedure
    QuestionnaireResponse RelatedPerson`.split(/\s+/),
]

type Tags = readonly Uint8Array[]
type PlannedLabels = LinkCall['records'][number] & { readonly account: StoredAccount }

const isCitation = (tag: Uint8Array): boolean => isLinkTag(tag, 'citation')
/** How many records an original's tags say were made from it. 0 for any other record. */
const madeCountIn = (tags: Tags): number => marksIn(tags)?.madeCount ?? 0
const isFile = (tags: Tags): boolean => (marksIn(tags)?.citedBy.length ?? 0) > 0
const isErased = ({ state }: ChartEntry): boolean => state === 'erased'

/** Orders the calls: records that only cite, then drugs that cite their ingredients, then other files. */
function sendingOrder(tags: Tags): number {
  if (!isFile(tags)) return 0
  return tags.some(isCitation) ? 1 : 2
}

/**
 * Plans the links of all accounts of a merged patient. They are already linked up to height
 * `since`.
 */
export const planLinks = (accounts: readonly AccountToLink[], since: bigint): Promise<LinkPlan> =>
  new LinkPlanner(accounts).run(since)

class LinkPlanner {
  readonly #accounts: readonly StoredAccount[]
  /** The planned labels, by the newest version of each record, which alone can be relabelled. */
  readonly #plannedLabels = new Map<ChartEntry, PlannedLabels>()
  /** The entries that were already opened for this plan. */
  readonly #openedEntries = new Set<ChartEntry>()
  /** The files and drugs that this plan marks, by their newest versions. */
  readonly #markedFiles = new Map<ChartEntry, StoredFile & { readonly account: StoredAccount }>()

  constructor(accounts: readonly AccountToLink[]) {
    this.#accounts = accounts.map((each) => new StoredAccount(each))
  }

  /**
   * Plans the links of the changed records, and opens older ones only as far as needed: the usual
   * citers for a new file, and then all records for a file that still has no citer.
   */
  async run(since: bigint): Promise<LinkPlan> {
    const newFiles = this.#accounts.flatMap((account) => account.ofTypes(CITED_TYPES, since))
    const mayCite = this.#accounts.some((each) => each.unlinked(since, USUAL_CITERS).length > 0)
    const hasFiles = mayCite && this.#accounts.some((each) => each.hasAny(CITED_TYPES))
    await this.#openAndPlanLinks((account) =>
      account.unlinked(since, hasFiles ? USUAL_CITERS : ORIGINAL_TYPES),
    )
    // A record may have cited a file before that came, so older records are opened too.
    if (this.#markedFiles.size > 0 || this.#uncitedAmong(newFiles).length > 0)
      await this.#openAndPlanLinks((account) => account.unlinked(0n, USUAL_CITERS))
    if (this.#uncitedAmong([...this.#markedFiles.keys()]).length > 0) {
      await this.#openAndPlanLinks((account) => account.unlinked(0n))
      if (this.#isComplete) this.#linkUncited()
    }
    if (this.#accounts.some((account) => account.hasErasure(since)))
      await this.#openAndPlanLinks((account) => this.#partlyListed(account))
    return { calls: this.#buildCalls(), isComplete: this.#isComplete }
  }

  get #isComplete(): boolean {
    return this.#accounts.every(({ unread }) => unread.size === 0)
  }

  #tagsOf(entry: ChartEntry): Tags {
    return this.#plannedLabels.get(entry)?.tags ?? tagsOf(entry)
  }

  /** The newest versions of the records whose keys are among the tags. */
  #recordsIn(tags: Tags): ChartEntry[] {
    return this.#accounts.flatMap(({ log }) =>
      tags.flatMap((tag) => log.chart.histories.get(bytesToText(tag))?.at(-1) ?? []),
    )
  }

  /**
   * Lists the originals whose labels had no room for all their records. An erased one may be among
   * the rest.
   */
  #partlyListed(account: StoredAccount): ChartEntry[] {
    return account.ofTypes(ORIGINAL_TYPES, 0n).filter((entry) => {
      const tags = tagsOf(entry)
      const listedRecords = this.#recordsIn(tags)
      return listedRecords.length < madeCountIn(tags) && !listedRecords.some(isErased)
    })
  }

  /** Opens the selected entries of each account, unless it has before, and plans their links. */
  async #openAndPlanLinks(
    select: (account: StoredAccount) => readonly ChartEntry[],
  ): Promise<void> {
    for (const account of this.#accounts) {
      const entriesToOpen = new Set(
        select(account).filter((entry) => !this.#openedEntries.has(entry)),
      )
      const merged = this.#accounts.filter((other) => other !== account)
      for await (const resources of account.inputsOf([...entriesToOpen])) {
        const links = account.linksOf(resources, merged)
        for (const resource of resources)
          if (entriesToOpen.has(resource.entry)) this.#linkOne(account, resource, links)
      }
      for (const entry of entriesToOpen) this.#openedEntries.add(entry)
    }
  }

  /** Plans the links of one opened record, and adds it to `#markedFiles` if it is a new file. */
  #linkOne(
    account: StoredAccount,
    resource: StoredResource,
    links: ChartLinks<StoredResource>,
  ): void {
    const { entry, descriptor, resourceType } = resource
    const newest = newestOf(entry)
    const tags = links.withTags(resource, tagsOf(newest))
    // An original that has its links is relabelled only to list an erased record.
    if (madeCountIn(tagsOf(entry)) > 0 && !this.#recordsIn(tags).some(isErased)) return
    if (CITED_TYPES.has(resourceType) && !isFile(this.#tagsOf(newest)))
      this.#markedFiles.set(newest, { account, entry, descriptor })
    // A converter's record is missing if collecting it was forbidden, and a Composition's `fullUrl`
    // is erased with its record. Counting one more hides the original without erasing it.
    const listsUnknownRecord = links
      .unknownNamesIn(resource)
      .some((name) => name.startsWith('urn:'))
    const mayHaveLostRecord = (): boolean =>
      resource.madeInto !== undefined || account.storedWith(entry).some(isErased)
    const missingCount = listsUnknownRecord && mayHaveLostRecord() ? 1 : 0
    this.#planTags(account, newest, tags, madeCountIn(tags) + missingCount)
  }

  /** Plans a record's new tags, joined with the links that it has, also from its other versions. */
  #planTags(account: StoredAccount, newest: ChartEntry, newTags: Tags, madeCount = 0): void {
    const oldTags = this.#tagsOf(newest)
    const isNotOriginalMark = (tag: Uint8Array): boolean => !isLinkTag(tag, 'original')
    const joinedTags = distinct([...oldTags, ...newTags]).filter(isNotOriginalMark)
    const count = Math.max(madeCount, madeCountIn(oldTags), this.#recordsIn(joinedTags).length)
    // If the joined tags do not fit in an entry, the new ones alone are used.
    const tags = fitsInEntry([...joinedTags, originalMark(count)])
      ? joinedTags
      : newTags.filter(isNotOriginalMark)
    const listedRecords = this.#recordsIn(tags).map(({ key }) => key)
    if (count > 0) tags.push(originalMark(count, listedRecords))
    const hasNewTag = distinct([...oldTags, ...tags]).length !== oldTags.length
    if (!hasNewTag) return
    const { version, changedAt } = newest
    const record = recordIdOf(account.log.chart, newest)
    const labels = { ...decodeFlags(flagsOf(newest)), account, record, version, changedAt }
    // The version that was read first stays, so that the sending step notices a change in between.
    this.#plannedLabels.set(newest, { ...(this.#plannedLabels.get(newest) ?? labels), tags })
  }

  /** Lists those of the files that no record cites, or only an erased one. */
  #uncitedAmong(files: readonly ChartEntry[]): ChartEntry[] {
    if (files.length === 0) return []
    const planned = [...this.#plannedLabels.values()].flatMap(({ tags }) => tags.filter(isCitation))
    const cited = new Set(planned.map(bytesToText))
    const isCited = (tag: Uint8Array): boolean =>
      cited.has(bytesToText(tag)) || this.#accounts.some((account) => account.hasTagged(tag))
    return files.filter((file) => {
      const citationTags = marksIn(this.#tagsOf(newestOf(file)))?.citedBy ?? []
      return !citationTags.some(isCited)
    })
  }

  /** Links each file that nothing cites to the erased record that must have cited it. */
  #linkUncited(): void {
    const files = this.#uncitedAmong([...this.#markedFiles.keys()]).map((each) =>
      this.#markedFiles.get(each)!,
    )
    const kindOf = ({ entry, descriptor }: StoredFile): string =>
      importOf(entry) + descriptor.resourceType
    const sameKind = Map.groupBy(files, kindOf)
    const citesAny = (entry: ChartEntry): boolean => this.#tagsOf(newestOf(entry)).some(isCitation)
    const hasErasedDose = this.#accounts.some((account) =>
      account.log.chart.entries.some((each) => isErased(each) && account.isOf(DOSE_TYPES, each)),
    )
    for (const file of files) {
      const { account, entry } = file
      const addTag = (to: ChartEntry, tag: Uint8Array): void => {
        const tags = [...this.#tagsOf(newestOf(to)), tag]
        if (fitsInEntry(tags)) this.#planTags(account, newestOf(to), tags)
      }
      const citer = inferErasedCiter(account, file, sameKind.get(kindOf(file))!.length, citesAny)
      if (citer !== undefined) addTag(citer, linkTag('citation', entry.key))
      // With the mark of a file, a drug stays hidden until a record cites it, and is not destroyed.
      if (hasErasedDose) addTag(entry, linkTag('file', entry.key))
    }
  }

  /** Groups the planned labels into calls. Files are left out while any record did not open. */
  #buildCalls(): LinkCall[] {
    const relabellings = [...this.#plannedLabels]
      .filter(([{ history }, { account }]) => !history.some((each) => account.unread.has(each)))
      .filter(([, { tags }]) => this.#isComplete || !isFile(tags))
      .map(([{ labels }, planned]) => ({ ...planned, kinds: labels.kinds }))
      .sort((a, b) => sendingOrder(a.tags) - sendingOrder(b.tags))
    const groups = Map.groupBy(relabellings, ({ account, kinds, tags }) =>
      [sendingOrder(tags), this.#accounts.indexOf(account), kinds].join(),
    )
    return [...groups.values()].flatMap((sameKind) => {
      const { account, kinds } = sameKind[0]!
      return divideIntoCalls(account.log.chart.subject, kinds, sameKind)
    })
  }
}
