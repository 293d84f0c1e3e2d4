/** Turns the records of a chart into the lines of a list, and resolves references among them. */
import { eventDate, ownTitle, read, typeWords, type RecordFacts } from '../../clinical/facts.ts'
import type { Flag, ReadOptions } from '../../clinical/flags.ts'
import { distinct, objectOf, resourceOf, textAt, textOf, valuesAt } from '../../clinical/json.ts'
import { containedIn, Links, type Entry } from '../../clinical/links.ts'
import { isMessageToPatient } from '../../clinical/messages.ts'
import {
  findGroupPlaces,
  withGroupsTogether,
  type GroupPlace,
} from '../../clinical/result-groups.ts'
import { conceptWords, instantOf } from '../../clinical/values.ts'
import { withVitalMarks } from '../../clinical/vital-marks.ts'
import { text } from '../../clinical/words/words.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { ChartResource } from '../charts/types.ts'
import { markIfUnchecked } from '../../clinical/order-marks.ts'

export interface Item extends RecordFacts {
  /** The same after the chart is read again. */
  readonly key: string
  readonly resource: ChartResource
  /** Its place in its report, if the sender has grouped that report's lines, as by specimen. */
  readonly groupPlace?: GroupPlace<unknown> | undefined
  /** What a reference in this record points to. It never leaves the record's account. */
  resolve(reference: unknown): Item | undefined
}

export const keyOf = (id: Uint8Array): string => id.join()

/** The name of what a reference points to: a contained resource, a record, or its own display. */
export function referenceWords(from: Pick<Item, 'json' | 'resolve'>, reference: unknown): string {
  const { display } = objectOf(reference)
  const target = containedIn(from.json, reference) ?? from.resolve(reference)?.json
  if (target === undefined) return textOf(display)
  return ownTitle(target) || textOf(display) || typeWords(textOf(target['resourceType']))
}

/** The elements that name a record's author, best first. Whoever performed care need not have written of it. */
const AUTHORS = ['author', 'requester', 'recorder', 'resultsInterpreter']

/** Who wrote a record, by its own word. Its descriptor names only who stored it. */
export function authorsOf(item: Pick<Item, 'json' | 'resolve'>): string[] {
  const references = AUTHORS.map((path) => valuesAt(item.json, path)).find((all) => all.length > 0)
  const nameOf = (reference: unknown): string =>
    ownTitle(containedIn(item.json, reference) ?? item.resolve(reference)?.json ?? {}) ||
    textAt(reference, 'display')
  const names = (references ?? []).map((reference) => {
    const role = containedIn(item.json, reference) ?? item.resolve(reference)?.json
    return nameOf(role?.['practitioner']) || nameOf(reference)
  })
  return distinct(names)
}

/** Whether a record is a message that somebody else has sent to the patient. */
export const isSentToPatient = ({ json, resolve }: Pick<Item, 'json' | 'resolve'>): boolean =>
  isMessageToPatient(json, (reference) => containedIn(json, reference) ?? resolve(reference)?.json)

/** All records of an account share one array, and spelling it out for each takes long. */
const accountKeys = new WeakMap<Uint8Array, string>()
function accountKey(subject: Uint8Array): string {
  if (!accountKeys.has(subject)) accountKeys.set(subject, keyOf(subject))
  return accountKeys.get(subject)!
}

function contentOf({ bytes, descriptor }: ChartResource): Entry['json'] {
  const json = resourceOf(bytes)
  return json && markIfUnchecked(json, descriptor.writer)
}

export const entryOf = (resource: ChartResource): Entry => ({
  json: contentOf(resource),
  source: resource.source.name,
  record: toHex(resource.record),
  account: accountKey(resource.subject),
  fullUrl: resource.descriptor.fullUrl,
  isReplaced: resource.mergedInto !== undefined,
})

const groupFlag = ({ subId }: GroupPlace<unknown>): Flag => ({
  code: 'group',
  words: text.results.group(subId),
  tone: 'info',
})

/** Puts the lines of each specimen or isolate side by side. Other records keep their order. */
export const inGroupOrder = (items: readonly Item[]): Item[] =>
  withGroupsTogether(items, ({ groupPlace }) => groupPlace)

/** In the order given, which for a chart is newest first. */
export function itemsOf(
  resources: readonly ChartResource[],
  nowMs = Date.now(),
  convert?: ReadOptions['convert'],
): Item[] {
  const entries = resources.map((resource, at) => ({ ...entryOf(resource), at }))
  const links = new Links(entries)
  const readings = withVitalMarks(entries.map((one) => read(one, links, { nowMs, convert })))
  const places = findGroupPlaces(entries, links)
  const items = resources.map((resource, at): Item => {
    const { descriptor, record, section } = resource
    const reading = readings[at]!
    const { json, title } = reading
    const groupPlace = places.get(entries[at]!)
    const flags = groupPlace ? [groupFlag(groupPlace), ...reading.flags] : reading.flags
    const isClosed = descriptor.confidentiality === 'R' || descriptor.confidentiality === 'V'
    const date = eventDate(json) || (descriptor.date ?? reading.date)
    return {
      ...reading,
      key: `${keyOf(record)} ${section}`,
      resource,
      groupPlace,
      title: json ? title : descriptor.title || conceptWords({ coding: descriptor.codes }) || title,
      date,
      ms: instantOf(date),
      flags: isClosed ? [...flags, { code: 'closed', words: text.sensitive, tone: 'info' }] : flags,
      resolve: (reference) => items[links.find(reading, reference)?.at ?? -1],
    }
  })
  return items
}
