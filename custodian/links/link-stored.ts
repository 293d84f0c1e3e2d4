/**
 * Plans the relabellings that give stored records the links that an import would give them now
 * (docs/reference/spec/links.md#records-that-were-stored-without-links).
 *
 * A file closes once it is marked, unless an open record cites it. So the calls tag all citers
 * first, and no file is marked while a record that may cite it does not open. A plan that was sent
 * only in part is completed by the next.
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
import { groupBy } from '../../primitives/collections/group-by.ts'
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
type Planned = LinkCall['records'][number] & { readonly account: StoredAccount }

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
  readonly #planned = new Map<ChartEntry, Planned>()
  /** The entries that were already opened for this plan. */
  readonly #read = new Set<ChartEntry>()
  /** The files and drugs that this plan marks, by their newest versions. */
  readonly #marked = new Map<ChartEntry, StoredFile & { readonly account: StoredAccount }>()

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
    await this.#link((account) => account.unlinked(since, hasFiles ? USUAL_CITERS : ORIGINAL_TYPES))
    // A record may have cited a file before that came, so older records are opened too.
    if (this.#marked.size > 0 || this.#uncited(newFiles).length > 0)
      await this.#link((account) => account.unlinked(0n, USUAL_CITERS))
    if (this.#uncited([...this.#marked.keys()]).length > 0) {
      await this.#link((account) => account.unlinked(0n))
      if (this.#isComplete) this.#linkUncited()
    }
    if (this.#accounts.some((account) => account.hasErasure(since)))
      await this.#link((account) => this.#partlyListed(account))
    return { calls: this.#buildCalls(), isComplete: this.#isComplete }
  }

  get #isComplete(): boolean {
    return this.#accounts.every(({ unread }) => unread.size === 0)
  }

  #tagsOf(entry: ChartEntry): Tags {
    return this.#planned.get(entry)?.tags ?? tagsOf(entry)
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
      const listed = this.#recordsIn(tags)
      return listed.length < madeCountIn(tags) && !listed.some(isErased)
    })
  }

  /** Opens the selected entries of each account, unless it has before, and plans their links. */
  async #link(select: (account: StoredAccount) => readonly ChartEntry[]): Promise<void> {
    for (const account of this.#accounts) {
      const due = new Set(select(account).filter((entry) => !this.#read.has(entry)))
      const merged = this.#accounts.filter((other) => other !== account)
      for await (const resources of account.inputsOf([...due])) {
        const links = account.linksOf(resources, merged)
        for (const resource of resources)
          if (due.has(resource.entry)) this.#linkOne(account, resource, links)
      }
      for (const entry of due) this.#read.add(entry)
    }
  }

  /** Plans the links of one opened record. */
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
      this.#marked.set(newest, { account, entry, descriptor })
    // A converter's record is missing if collecting it was forbidden, and a Composition's `fullUrl`
    // is erased with its record. Counting one more closes the original, and keeps it.
    const mayListClosed =
      links.unknownNamesIn(resource).some((name) => name.startsWith('urn:')) &&
      (resource.madeInto !== undefined || account.storedWith(entry).some(isErased))
    this.#planTags(account, newest, tags, madeCountIn(tags) + Number(mayListClosed))
  }

  /** Joins a record's new tags with the links that it has, also from its other versions. */
  #planTags(account: StoredAccount, newest: ChartEntry, given: Tags, madeCount = 0): void {
    const before = this.#tagsOf(newest)
    const isKept = (tag: Uint8Array): boolean => !isLinkTag(tag, 'original')
    const joined = distinct([...before, ...given]).filter(isKept)
    const count = Math.max(madeCount, madeCountIn(before), this.#recordsIn(joined).length)
    const tags = fitsInEntry([...joined, originalMark(count)]) ? joined : given.filter(isKept)
    const listed = this.#recordsIn(tags).map(({ key }) => key)
    if (count > 0) tags.push(originalMark(count, listed))
    const hasNewTag = distinct([...before, ...tags]).length !== before.length
    if (!hasNewTag) return
    const { version, changedAt } = newest
    const record = recordIdOf(account.log.chart, newest)
    const labels = { ...decodeFlags(flagsOf(newest)), account, record, version, changedAt }
    // The version that was read first stays, so that the sending step notices a change in between.
    this.#planned.set(newest, { ...(this.#planned.get(newest) ?? labels), tags })
  }

  /** Lists those of the files that no record cites, or only an erased one. */
  #uncited(files: readonly ChartEntry[]): ChartEntry[] {
    if (files.length === 0) return []
    const planned = [...this.#planned.values()].flatMap(({ tags }) => tags.filter(isCitation))
    const cited = new Set(planned.map(bytesToText))
    const isCited = (tag: Uint8Array): boolean =>
      cited.has(bytesToText(tag)) || this.#accounts.some((account) => account.hasTagged(tag))
    return files.filter((file) => !marksIn(this.#tagsOf(newestOf(file)))?.citedBy.some(isCited))
  }

  /** Links each file that nothing cites to the erased record that must have cited it. */
  #linkUncited(): void {
    const files = this.#uncited([...this.#marked.keys()]).map((each) => this.#marked.get(each)!)
    const kindOf = ({ entry, descriptor }: StoredFile): string =>
      importOf(entry) + descriptor.resourceType
    const alike = groupBy(files, kindOf)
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
      const citer = inferErasedCiter(account, file, alike.get(kindOf(file))!.length, citesAny)
      if (citer !== undefined) addTag(citer, linkTag('citation', entry.key))
      // With the mark of a file, a drug stays closed until a record cites it, and is not destroyed.
      if (hasErasedDose) addTag(entry, linkTag('file', entry.key))
    }
  }

  /** Groups the planned labels into calls. Files are left out while any record did not open. */
  #buildCalls(): LinkCall[] {
    const due = [...this.#planned]
      .filter(([{ history }, { account }]) => !history.some((each) => account.unread.has(each)))
      .filter(([, { tags }]) => this.#isComplete || !isFile(tags))
      .map(([{ labels }, planned]) => ({ ...planned, kinds: labels.kinds }))
      .sort((a, b) => sendingOrder(a.tags) - sendingOrder(b.tags))
    const groups = groupBy(due, ({ account, kinds, tags }) =>
      [sendingOrder(tags), this.#accounts.indexOf(account), kinds].join(),
    )
    return [...groups.values()].flatMap((alike) => {
      const { account, kinds } = alike[0]!
      return divideIntoCalls(account.log.chart.subject, kinds, alike)
    })
  }
}
