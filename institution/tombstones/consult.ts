/**
 * Keeps withdrawn and erased data from coming back in a resend. It gathers a person's tombstones,
 * which are the fingerprints that such records leave, and consults them before a record is stored
 * or an account is made.
 *
 * A `RemovalKind` is `withdrawn` or `erased`. A resource that a tombstone keeps out is barred.
 * An arrival is an incoming resource, as rules.ts compares it.
 */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { splitNotes, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { TombstoneRequest } from '../../custodian-api/messages/tombstones.ts'
import { valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { linksOf } from '../../interop/fhir/links.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { localName } from '../../interop/fhir/references.ts'
import { originOf } from '../../interop/updates/keys.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { createTagDictionary, type TagMeaning } from '../../privacy/tags.ts'
import { askOnce, withAnswers, type SharedAnswers } from '../core/answers.ts'
import { mayHaveRemovedRecords } from '../charts/log-index.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { retry } from '../core/retry.ts'
import { readStoredChart, type PackParts, type StoredChart } from '../charts/stored-chart.ts'
import {
  ageRelativeTo,
  ageOfCare,
  type Arrival,
  describeArrival,
  mayBeResent,
  withOtherMarking,
  withReleasedForms,
  withUntagged,
} from './arrival.ts'
import {
  computeFingerprints,
  isOriginal,
  isReusable,
  parseResource,
  type Fingerprints,
} from './fingerprints.ts'
import { RemovedRecords, ErasedChart, type RemovalKind, type Tombstones } from './rules.ts'
import { addedBy } from '../charts/resource-entry.ts'
import { termOf } from '../../custodian-api/labels/names.ts'

/** The message for a sender whose data `isErasedPerson` has stopped. */
export const ERASED_PERSON =
  "this patient's records were erased, and only care that is dated after the erasure makes a new account"

/**
 * Whether resources of this type say nothing by themselves, and are stored for the records that
 * cite them.
 */
const isAccessory = (type: string): boolean =>
  type === 'Binary' || (isReusable(type) && type !== 'Patient')

/**
 * Reads the person's erased charts. `sinceMs` is when her present account began. One from before an
 * erasure, such as the right one of two duplicates, keeps its past.
 */
async function readErasedCharts(
  parts: PackParts,
  asked: TombstoneRequest,
  sinceMs = Infinity,
): Promise<ErasedChart[]> {
  const { client, custodian } = parts
  const found = await retry(client, async () => custodian.tombstones?.(asked) ?? [])
  return Promise.all(
    found.map(async ({ account, fingerprintKey, erasedMs }) => {
      const log = await retry(client, () => followChartLog(client, account))
      const barsByAge = sinceMs > erasedMs
      return new ErasedChart(log, fingerprintKey, Number(erasedMs), barsByAge)
    }),
  )
}

const tombstonesCacheKey = (subject: Uint8Array): string => `tombstones ${toHex(subject)}`
const erasedChartsCacheKey = (accounts: Uint8Array[]): string =>
  `erased ${accounts.map(toHex).join()}`

/** The shared answers that follow from an account's tombstones, and are forgotten with them. */
export const afterTombstones = (parts: SharedAnswers, subject: Uint8Array): SharedAnswers =>
  askOnce(parts, tombstonesCacheKey(subject), () => withAnswers({}))

/**
 * Drops an account's cached tombstones. Call it when an account may have been given identifiers,
 * such as those of an erased one.
 */
export function forgetTombstones({ parts, log }: StoredChart): void {
  parts.answers?.delete(tombstonesCacheKey(log.chart.subject))
}

/** Takes the custodian's empty answer about one account. A merged account is asked about again. */
export function noteNoErasedCharts(parts: PackParts, subject: Uint8Array): void {
  afterTombstones(parts, subject).answers?.set(erasedChartsCacheKey([subject]), [])
}

/**
 * Reads the tombstones of the chart, of the accounts merged with it, and of her former accounts.
 * Usually there are none.
 */
async function readTombstones(
  { log, parts }: StoredChart,
  { subject, tags }: RecordScope,
): Promise<Tombstones[]> {
  const { client, custodian } = parts
  const all: Tombstones[] = mayHaveRemovedRecords(log) ? [new RemovedRecords(log, tags)] : []
  const others = (log.merged ?? []).filter((id) => id !== toHex(subject)).map(fromHex)
  for (const account of others) {
    const other = (await readStoredChart(parts, account)).log
    if (!mayHaveRemovedRecords(other)) continue
    const tagKey = await retry(client, async () => custodian.tagKey?.(account))
    if (tagKey) all.push(new RemovedRecords(other, createTagDictionary(tagKey)))
  }
  // The account began with the first row of its log. Without one, it is newer than any erasure.
  const sinceMs = Number(log.rows[0]?.timeMs ?? Infinity)
  const accounts = [subject, ...others]
  const erased = await askOnce(
    afterTombstones(parts, subject),
    erasedChartsCacheKey(accounts),
    () => readErasedCharts(parts, { kind: 'accounts', value: accounts }, sinceMs),
  )
  return [...all, ...erased]
}

/** Whether a whole chart of this person was erased. */
export const hasErasedChart = async (chart: StoredChart, scope: RecordScope): Promise<boolean> =>
  (await readTombstones(chart, scope)).some((each) => each instanceof ErasedChart)

/**
 * The packed levels that a person's erased records pass on under these names, as far as the label log
 * of this account may lack them. `listNames` is called only if she has a tombstone.
 */
export async function findErasedLevels(
  chart: StoredChart,
  scope: RecordScope,
  listNames: () => readonly string[],
): Promise<Map<string, number>> {
  const { client, custodian } = chart.parts
  const found = new Map<string, number>()
  const tombstones = await readTombstones(chart, scope)
  if (tombstones.length === 0) return found
  const names = [...new Set(listNames())]
  if (names.length === 0) return found
  const levelLists = tombstones.map((each) => each.levels(names))
  for (const { account } of tombstones.filter((each) => each instanceof ErasedChart)) {
    const asked = { account, names: names.map(termOf) }
    levelLists.push(await retry(client, async () => custodian.erasedLevels?.(asked) ?? []))
  }
  for (const [at, name] of names.entries()) {
    const level = levelLists.reduce((all, levels) => all | (levels[at] ?? 0), 0)
    if (level !== 0) found.set(name, level)
  }
  return found
}

/** What the gateway adds to a resource. An application's write has an `addedBy` tag, and no system's has. */
interface GatewayAdditions {
  readonly sentUpdated?: string
  readonly moreTags?: readonly TagMeaning[]
}

/** The resources that stay out, each with the reason. */
type Barred = Map<KnownResource, RemovalKind>

export interface Moved {
  /** It comes with a visit that registration has given to this patient. */
  readonly isMoved?: boolean
  /** The account for which it was sent. What was withdrawn or erased there stays out here too. */
  readonly movedFrom?: Uint8Array
}

/** Reads the tombstones of the chart for which a late message was sent, before its visit moved. */
async function formerTombstones(
  { parts }: StoredChart,
  { movedFrom }: Moved,
): Promise<Tombstones | undefined> {
  if (!movedFrom) return undefined
  const tagKey = await retry(parts.client, async () => parts.custodian.tagKey?.(movedFrom))
  if (!tagKey) return undefined
  const chart = await readStoredChart(parts, movedFrom)
  return new RemovedRecords(chart.log, createTagDictionary(tagKey))
}

/** The resources that a tombstone keeps out. A new version of a live record is never among them. */
export async function findBlockedByTombstones(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
): Promise<Barred> {
  const barred = new Map<KnownResource, RemovalKind>()
  if (resources.length === 0) return barred
  const isInstitutionChart = equalBytes(scope.subject, chart.parts.client.signer().id)
  if (isInstitutionChart) return barred
  const tombstones = await readTombstones(chart, scope)
  const formerChart = await formerTombstones(chart, resources[0]!.resource as Moved)
  if (tombstones.length === 0 && !formerChart) return barred
  const accessories: KnownResource[] = []
  const devices: KnownResource[] = []
  const binaries = resources.filter(({ resource }) => resource.resourceType === 'Binary')
  const hasOnlyFiles = binaries.length === resources.length
  for (const known of resources) {
    const { record, packed, original: formatOneRecord } = chart.find(scope, known)
    const newestVersion = packed.at(-1) ?? formatOneRecord
    if (newestVersion?.state === 'live') continue
    const { resource } = known
    if (isAccessory(resource.resourceType)) accessories.push(known)
    if (resource.resourceType === 'Device') devices.push(known)
    if (isReusable(resource.resourceType)) continue
    // The first tombstone that bars any form of the resource decides.
    const removalKind = listArrivalForms(resource, binaries, hasOnlyFiles)
      .flatMap((form) => [
        ...tombstones.map((each) => each.bars(form, record)),
        formerChart?.bars(form),
      ])
      .find(Boolean)
    if (removalKind !== undefined) barred.set(known, removalKind)
  }
  if (barred.size === 0) return barred
  return withOrphans(resources, accessories, withImplants(devices, barred))
}

/** Lists the forms in which a resource is checked. `binaries` are those that came with it. */
function listArrivalForms(
  resource: KnownResource['resource'] & Moved & GatewayAdditions,
  binaries: readonly KnownResource[],
  isLoneFile: boolean,
): Arrival[] {
  const arrival = describeArrival(parseResource(resource), resource.codes, resource.sentUpdated)
  const files = (): Fingerprints[] => citedFiles(arrival.json, binaries)
  const asSent = { ...arrival, files, isLoneFile, isMoved: resource.isMoved === true }
  const isByApplication = resource.moreTags?.some(({ system }) => system === addedBy('').system)
  return isByApplication ? [asSent] : listAllForms(asSent)
}

/** Lists an arrival and the variants of it that arrival.ts derives, any of which may be barred. */
const listAllForms = (arrival: Arrival): Arrival[] =>
  withUntagged(arrival).flatMap(withOtherMarking).flatMap(withReleasedForms)

/** Says why a plain file stays out, if it does. It has no date, so only its fingerprints count. */
export async function findFileRemoval(
  chart: StoredChart,
  scope: RecordScope,
  fingerprints: Fingerprints,
): Promise<RemovalKind | undefined> {
  const arrival = { ...describeArrival({ resourceType: 'Binary' }), ...fingerprints }
  return (await readTombstones(chart, scope)).map((each) => each.bars(arrival)).find(Boolean)
}

/** The names by which the other resources of its input cite a resource. */
const citedAs = ({ resource: { resourceType, id, reference } }: KnownResource) => [
  `${resourceType}/${id}`,
  localName(reference),
]

/** Returns the fingerprints of those files of the input that a resource cites. */
function citedFiles(json: JsonObject, binaries: readonly KnownResource[]): Fingerprints[] {
  const cited = new Set(linksOf(json).map(({ target }) => localName(String(target['reference']))))
  return binaries
    .filter((binary) => citedAs(binary).some((name) => cited.has(name)))
    .map(({ resource }) => computeFingerprints(parseResource(resource), []))
}

/**
 * Adds the implants of barred procedures. The Device that a C-CDA's procedure gives stays out with
 * that procedure, whose `usedCode` is its type. Unlike a supplied device, it is `active` or
 * `inactive`.
 */
function withImplants(devices: readonly KnownResource[], alreadyBarred: Barred): Barred {
  if (devices.length === 0) return alreadyBarred
  const barred = new Map(alreadyBarred)
  const removalKinds = new Map<string, RemovalKind>()
  for (const [{ resource }, removalKind] of barred) {
    if (resource.resourceType !== 'Procedure') continue
    for (const type of valuesAt(parseResource(resource), 'usedCode'))
      removalKinds.set(JSON.stringify(type), removalKind)
  }
  for (const device of devices.filter((each) => !barred.has(each))) {
    const json = parseResource(device.resource)
    const isImplant =
      originOf(json) === 'document' && ['active', 'inactive'].includes(String(json['status']))
    if (!isImplant) continue
    const removalKind = removalKinds.get(JSON.stringify(json['type']))
    if (removalKind) barred.set(device, removalKind)
  }
  return barred
}

/** Adds each drug or file that only barred resources cite. */
function withOrphans(
  resources: readonly KnownResource[],
  accessories: readonly KnownResource[],
  alreadyBarred: Barred,
): Barred {
  if (accessories.length === 0) return alreadyBarred
  const barred = new Map(alreadyBarred)
  const citers = Map.groupBy(
    resources.flatMap((known) =>
      linksOf(parseResource(known.resource)).map(({ target }) => ({ known, target })),
    ),
    ({ target }) => localName(String(target['reference'])),
  )
  for (const accessory of accessories) {
    const removalKinds = citedAs(accessory)
      .flatMap((name) => citers.get(name) ?? [])
      .map(({ known }) => barred.get(known))
    if (removalKinds.length > 0 && removalKinds.every(Boolean))
      barred.set(accessory, removalKinds[0]!)
  }
  return barred
}

/**
 * Whether a person without an account was erased here, and the data that came for her shows no new
 * care. She must not be enrolled then. `read` gives that data with her Patient, and is called only
 * for a person who has a tombstone. `receivedMs` is when the data began to arrive.
 */
export async function isErasedPerson(
  parts: PackParts,
  identity: PatientIdentity,
  read: () => readonly JsonObject[],
  receivedMs = Infinity,
): Promise<boolean> {
  const charts = await readErasedCharts(parts, { kind: 'person', value: splitNotes(identity) })
  if (charts.length === 0) return false
  const erasedMs = Math.max(...charts.map((chart) => chart.erasedMs))
  if (receivedMs <= erasedMs) return true
  const arrivals = read().map((json) => describeArrival(json))
  const care = arrivals.filter(
    ({ type, json }) => type !== 'Patient' && !isAccessory(type) && !isOriginal(json),
  )
  if (care.length === 0) {
    // With no care in the data, she returns only if her Patient or its message is dated afterwards.
    const ages = arrivals
      .filter(({ type, json }) => type === 'Patient' || isOriginal(json))
      .map(({ date, updated }) => ageRelativeTo(date ?? updated, erasedMs))
    return !ages.includes('after')
  }
  return !showsNewCare(care, charts, erasedMs)
}

/**
 * Whether the resources show care after the erasure. They do if the tombstones admit all of them.
 * If some stay out, an admitted one must have a date, or be a message's visit with a number.
 */
function showsNewCare(
  care: readonly Arrival[],
  charts: readonly ErasedChart[],
  erasedMs: number,
): boolean {
  const isBarred = (arrival: Arrival): boolean =>
    listAllForms(arrival).some((form) => charts.some((chart) => chart.bars(form)))
  const admitted = care.filter((each) => !mayBeResent(each, erasedMs) && !isBarred(each))
  // Beside erased data, a resource without a date is no sign of new care.
  const isDated = admitted.some((each) => ageOfCare(each, erasedMs) !== 'unknown')
  // But an ADT message often has no time of admission, and always repeats her allergies. So its
  // visit counts without a date.
  const hasNewVisit = admitted.some(
    ({ type, isConverted, identifiers }) =>
      type === 'Encounter' && isConverted && identifiers.length > 0,
  )
  return admitted.length === care.length || isDated || hasNewVisit
}
