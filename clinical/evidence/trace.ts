/**
 * Extracts the trace of a record: the few facts by which a keeper can tell, without opening it, whether
 * a summary or a page may need it. A trace depends on no other record and on no clock, and is plain JSON.
 */
import { utf8Bytes } from '../../primitives/bytes.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { statusOf } from '../course.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import { listOf, objectOf, textAt, textOf, textsAt, valuesAt, type Json } from '../json.ts'
import type { Entry } from '../links.ts'
import { isStay } from '../medicine-end.ts'
import { observationWords } from '../observation.ts'
import { isDoubtedOrder } from '../summary/medicines/doubted-orders.ts'
import { isSummarized } from '../summary/summarize.ts'
import { folded, instantOf } from '../values.ts'
import { citedReferences, followedReferences, isResult, joinedReferences } from './citations.ts'
import { medicineTopics, outlineMedicine } from './medicine-outline.ts'
import { keyOf, keysOfReference, keysOfTarget } from './reference-keys.ts'
import { outlineResult } from './result-outline.ts'

export interface Trace {
  /**
   * When the summary needs it:
   *
   * - `lasting`: whatever its age. An old allergy or problem may end or refute another hospital's.
   * - `unsure`: only its content tells.
   * - `serial`: unless later results or medicines take its place.
   * - `cited`: with a record that cites it.
   * - `unread`: never.
   */
  readonly role: 'lasting' | 'unsure' | 'serial' | 'cited' | 'unread'
  /** The keys by which it can be cited. */
  readonly names: readonly number[]
  /** The keys of what is read with it. */
  readonly cites: readonly number[]
  /** One key for each reference that may change the summary. */
  readonly follows?: readonly number[] | undefined
  /** The keys of the files that it shows, and of the visit of a document. */
  readonly attaches?: readonly number[] | undefined
  /** The keys of the names and codes of its test or drug. */
  readonly topics?: readonly number[] | undefined
  /** A digest of what it means to the records that cite it. */
  readonly shape?: string | undefined
  /** Of a visit: its end as written, or ''. */
  readonly visitEnd?: string | undefined
  readonly result?: ResultTrace | undefined
  readonly medicine?: MedicineTrace | undefined
}

export interface ResultTrace {
  /** A digest of the resource without its ids, times and numbers. */
  readonly shape: string
  /** A digest of what it means to the other results of its report. */
  readonly kind: string
  readonly title: string
  readonly value: string
  readonly codes: readonly number[]
  /** As in `ResultOutline`. Null if it is undated. */
  readonly moment: number | null
  readonly issuedMs: number | null
  /** The keys of the results that it lists or derives from. */
  readonly joins?: readonly number[] | undefined
  readonly isCancelled?: true | undefined
}

export interface MedicineTrace {
  readonly type: string
  /** A digest of the resource without its ids and times. The trace's own `shape` also lacks the amounts. */
  readonly exactShape: string
  /** As in `MedicineOutline`. */
  readonly dates: readonly string[]
  readonly liveMs: readonly [from: number | null, until: number | null]
  /** The keys of the order under which it was given or handed out. */
  readonly order?: readonly number[] | undefined
  /** Of a dispense: a digest of its schedule. */
  readonly schedule?: string | undefined
}

/** A record of which only the trace is at hand. */
export interface Traced {
  readonly trace: Trace
}

const ATTACHMENTS = ['content', 'content.attachment', 'presentedForm', 'photo']
const CITED_TYPES = /^(?:Medication|Encounter|Specimen|Device|BodyStructure)$/
const DIGEST_LENGTH = 12

const digest = (text: string): string => sha256Hex(utf8Bytes(text)).slice(0, DIGEST_LENGTH)
const finite = (ms: number): number | null => (Number.isFinite(ms) ? ms : null)
const keysOf = (references: readonly unknown[]): number[] => [
  ...new Set(references.flatMap(keysOfReference)),
]
const unlessEmpty = (keys: number[]): number[] | undefined => (keys.length > 0 ? keys : undefined)
const topicsOf = (names: readonly string[]): number[] => [
  ...new Set(names.map(folded).filter(Boolean).map(keyOf)),
]

function traceResult(json: Json): Partial<Trace> {
  const { shape, kind, title, codes, moment, isLasting } = outlineResult(json)
  const result: ResultTrace = {
    shape: digest(shape),
    kind: digest(kind),
    title: digest(title),
    value: digest(observationWords(json)),
    codes: codes.map(keyOf),
    moment: finite(moment),
    issuedMs: finite(instantOf(textAt(json, 'issued', 'meta.lastUpdated'))),
    joins: unlessEmpty(keysOf(joinedReferences(json))),
    isCancelled: statusOf(json['status']) === 'cancelled' || undefined,
  }
  return { role: isLasting ? 'lasting' : 'serial', topics: topicsOf([title, ...codes]), result }
}

function traceMedicine(entry: Entry): Partial<Trace> {
  const json = entry.json!
  const { shape, exactShape, dates, liveMs, schedule, isSerial } = outlineMedicine(entry)
  const role = isSerial ? 'serial' : 'unsure'
  const order = json['request'] ?? listOf(json['authorizingPrescription'])[0]
  return {
    role: isDoubtedOrder(json) ? 'lasting' : role,
    topics: topicsOf(medicineTopics(entry)),
    shape: digest(shape),
    medicine: {
      type: textOf(json['resourceType']).slice('Medication'.length),
      exactShape: digest(exactShape),
      dates,
      liveMs: [finite(liveMs[0]), finite(liveMs[1])],
      order: unlessEmpty(keysOf([order])),
      schedule: schedule === undefined ? undefined : digest(schedule),
    },
  }
}

/** Writes what the rules read of a record when another one cites it. */
function meaningOf(json: Json): unknown {
  const { resourceType, status, type, collection } = json
  if (resourceType === 'Specimen') return [type, valuesAt(collection, 'bodySite')]
  if (resourceType !== 'Encounter') return { ...json, id: undefined, meta: undefined }
  const has = ['hospitalization', 'partOf'].map((key) => key in json)
  return [status, isStay(json), has, Object.keys(objectOf(json['period'])).sort()]
}

function traceCited(entry: Entry): Partial<Trace> {
  const json = entry.json!
  const { resourceType } = json
  // A visit may list a diagnosis that does not cite it.
  const role = valuesAt(json, 'diagnosis.condition').length > 0 ? 'unsure' : 'cited'
  return {
    role: summaryKindOf(json) === undefined ? role : 'lasting',
    shape: digest(JSON.stringify(meaningOf(json))),
    ...(resourceType === 'Encounter' && { visitEnd: textAt(json, 'period.end') }),
    ...(resourceType === 'Medication' && { topics: topicsOf(medicineTopics(entry)) }),
  }
}

function traceByType(entry: Entry): Partial<Trace> {
  const type = textOf(entry.json!['resourceType'])
  if (isResult(entry)) return traceResult(entry.json!)
  if (CITED_TYPES.test(type)) return traceCited(entry)
  return /^Medication\w+$/.test(type) ? traceMedicine(entry) : {}
}

/** Extracts a trace. A change in what this gives needs a new layout of the custodian's index. */
export function traceOf(entry: Entry): Trace {
  const { json } = entry
  const names = keysOfTarget(entry)
  if (json === undefined) return { role: 'unread', names, cites: [] }
  const files = ATTACHMENTS.flatMap((path) => textsAt(json, `${path}.url`))
  const attached = [
    ...files.map((reference) => ({ reference })),
    ...valuesAt(json, 'context.encounter'),
  ]
  const followed = followedReferences(entry).map(({ holder }) => holder)
  const trace: Trace = {
    role: 'lasting',
    names,
    cites: keysOf(citedReferences(json)),
    follows: unlessEmpty([...new Set(followed.flatMap((each) => keysOfReference(each)[0] ?? []))]),
    attaches: unlessEmpty(keysOf(attached)),
    ...traceByType(entry),
  }
  return isSummarized(entry) ? trace : { ...trace, role: 'unread' }
}
