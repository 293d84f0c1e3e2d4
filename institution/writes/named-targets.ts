/** Finds the stored record that a reference means. It reads only labels, which outlive an erasure. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { identifierKey } from '../../custodian-api/patients/patient-identity.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import { hasPrivateName, type NamedReference } from '../../interop/fhir/displays.ts'
import { areTwoServers, localName } from '../../interop/fhir/references.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { historyOf, newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { everTagged } from '../charts/log-index.ts'
import { instanceOf, taggerOf, typeAndCodes, type Tagger } from '../charts/resource-entry.ts'
import { fingerprintTag } from '../tombstones/fingerprints.ts'

/** Marks a version that still has a display, which the custodian may have to take out later. */
export const KEEPS_DISPLAY: TagMeaning = {
  kind: 'source',
  system: 'urn:stele:names',
  value: 'kept',
}

/** Marks a version that has the display of a record which the chart lacks. */
export const awaitsRecord = (reference: string): TagMeaning => ({
  ...KEEPS_DISPLAY,
  value: `awaits ${localName(reference)}`,
})

/** The end of a reference that names a record by its id on the ledger. */
const RECORD_ID = /\/([\da-f]{64})$/
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

/** The resource that holds a reference. */
export interface Citer {
  /** What the tag of its writer or source says. */
  readonly writer: TagMeaning
  readonly fullUrl: string | undefined
}

export interface StoredTarget {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  /** Its newest version, in any state. */
  readonly entry: ChartEntry
  /** False if the reference may mean another system's record that has the same id. */
  readonly isCertain: boolean
}

/** Resolves references in one chart: by record id, by the sender's name, or by identifier. */
export class NamedTargets {
  readonly #log: ChartLog
  readonly #tags: TagDictionary
  readonly #tagOf: Tagger
  #storedTypes: string[] | undefined

  constructor(log: ChartLog, tags: TagDictionary) {
    this.#log = log
    this.#tags = tags
    // A wallet's dictionary must not remember the types that are merely tried, so `add` only
    // derives here.
    this.#tagOf = taggerOf({ ...tags, add: (meaning) => tags.tagOf(meaning) })
  }

  /**
   * Returns one certain record, or else all that the reference may mean. A record id or a UUID is
   * unique everywhere. Any other name is certain only among the citer's own writer's records, and
   * only if the reference points to no other server.
   */
  find(named: NamedReference, { writer, fullUrl = '' }: Citer): StoredTarget[] {
    const { reference } = named
    const name = localName(reference)
    const id = RECORD_ID.exec(name)?.[1]
    const byId = id === undefined ? undefined : historyOf(this.#log.chart, fromHex(id)).at(-1)
    if (byId !== undefined) return this.#describe([byId], { isUniqueName: true })

    const types = named.type === undefined ? this.#findStoredTypes() : [named.type]
    const names = new Set([name, ...types.map((type) => name.replace(/^urn:uuid:/, `${type}/`))])
    const byName = [...names]
      .flatMap((each) => everTagged(this.#log, this.#tagOf(instanceOf(each))))
      .filter((entry) => types.some((type) => hasTag(entry, this.#typeTag(type))))
    if (byName.length === 0) return this.#findByIdentifier(named, types)
    const ofSameWriter = byName.filter((entry) => hasTag(entry, this.#tagOf(writer)))
    if (ofSameWriter.length === 0) return this.#describe(byName, { isUniqueName: UUID.test(name) })
    const isOwnServer =
      !reference.startsWith('http') ||
      (fullUrl.startsWith('http') && !areTwoServers(reference, fullUrl))
    return this.#describe(ofSameWriter, { isUniqueName: isOwnServer || UUID.test(name) })
  }

  /** Finds records by the fingerprint of an identifier. One without a system is never certain. */
  #findByIdentifier({ identifier }: NamedReference, types: readonly string[]): StoredTarget[] {
    if (identifier === undefined) return []
    const key = fingerprintKeyOf(this.#tags)
    const entries = types.flatMap((type) =>
      everTagged(this.#log, fingerprintTag(key, `${type} ${identifierKey(identifier)}`)),
    )
    return this.#describe(entries, { isUniqueName: identifier.system !== '' })
  }

  /** Lists the entries' records. One is certain if the name is unique and finds no other. */
  #describe(
    entries: readonly ChartEntry[],
    { isUniqueName }: { isUniqueName: boolean },
  ): StoredTarget[] {
    const { chart } = this.#log
    const newest = [...new Set(entries.map(newestOf))]
    return newest.map((entry) => ({
      subject: chart.subject,
      record: recordIdOf(chart, entry),
      entry,
      isCertain: isUniqueName && newest.length === 1,
    }))
  }

  #typeTag(type: string): Uint8Array {
    return this.#tagOf(typeAndCodes(type, [])[0]!)
  }

  /**
   * The types with private names that the chart has ever had. A reference without a type tries
   * each.
   */
  #findStoredTypes(): string[] {
    this.#storedTypes ??= RESOURCE_TYPES.filter(
      (type) => hasPrivateName(type) && everTagged(this.#log, this.#typeTag(type)).length > 0,
    )
    return this.#storedTypes
  }
}

/** Looks in a patient's accounts in their order, and stops at the first that has the record. */
export function findInAccounts(
  accounts: readonly NamedTargets[],
  named: NamedReference,
  citer: Citer,
): StoredTarget[] {
  for (const account of accounts) {
    const found = account.find(named, citer)
    if (found.length > 0) return found
  }
  return []
}
