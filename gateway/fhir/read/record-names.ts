/**
 * Fills in the `display` of each reference with the name of its target, or masks it if the caller
 * may not open that record. Stored resources hold placeholders instead of names (ADR 0145).
 *
 * A placeholder is an extension on `_display` with the id of the record whose name belongs there. A
 * slot is a reference whose name is to be filled in or masked.
 */
import { fillNarrative, MASKED, NAME_OF } from '../../../client/charts/record-names.ts'
import { nameInDescriptor } from '../../../client/charts/record-names.ts'
import type { Descriptor } from '../../../client/packs/descriptor.ts'
import { typeWords } from '../../../clinical/facts.ts'
import { textAt } from '../../../clinical/json.ts'
import { narrativeEditor, UNKNOWN_RECORD } from '../../../institution/links/placeholders.ts'
import { findNamedReferences, findNarratives } from '../../../interop/fhir/displays.ts'
import { linksOf } from '../../../interop/fhir/links.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import type { FhirJson } from '../json.ts'
import type { Chart } from './chart.ts'
import { DECISIONS_AT_ONCE } from './permits.ts'
import type { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'

export interface NameSources {
  /** The chart of the resources, and then those that are merged with it. */
  readonly charts: readonly Chart[]
  readonly scopeLinks: ScopeLinks | undefined
  readonly allowsType: (type: string) => boolean
  /** `Type/id` on the ledger, for each reference of a resource that leads there. */
  readonly findLinks: (served: Served) => ReadonlyMap<object, string>
}

/** A reference with a placeholder, or with a display that the custodian has yet to take out. */
interface Slot {
  readonly holder: FhirJson
  /** The id of the named record. */
  readonly id: string
  /** The id in its placeholder. It differs from `id` after a move. */
  readonly storedId: string
  /** Its place among the resource's links. */
  readonly at: number
}

/** What a copy that is kept for later needs, in case one of the named records closes meanwhile. */
export interface FilledNames {
  readonly records: readonly { readonly subject: string; readonly record: string }[]
  /** The types whose scopes the names need. */
  readonly types: readonly string[]
  /** The resource as JSON, without any of these names. */
  readonly masked: string
}

const filledNamesByResource = new WeakMap<FhirJson, () => FilledNames>()

/** Returns what `nameRecords` filled into this resource, if anything. */
export const filledNamesOf = (json: FhirJson): FilledNames | undefined =>
  filledNamesByResource.get(json)?.()

const RECORD_ID = /^[\da-f]{64}$/
const UNKNOWN_ID = toHex(UNKNOWN_RECORD)
/** A packed record's id ends with the first half of its chart's account. */
const isInChart = (chart: Chart, id: string): boolean => id.endsWith(chart.hex.slice(0, 32))

/** The chart that an id shows, or else the resources' own. */
const chartOf = (charts: readonly Chart[], id: string): Chart =>
  charts.find((chart) => isInChart(chart, id)) ?? charts[0]!

/**
 * Fills or masks the names in the resources' references and narratives, in place. It notes what it
 * filled in for `filledNamesOf`.
 */
export async function nameRecords(list: readonly Served[], sources: NameSources): Promise<void> {
  const withSlots = list
    .map((served) => ({ served, slots: findSlots(served, sources) }))
    .filter(({ slots }) => slots.length > 0)
  const ids = new Set(withSlots.flatMap(({ slots }) => slots.map(({ id }) => id)))
  const permitted = await describePermitted(ids, sources)
  await forEachBounded(withSlots, DECISIONS_AT_ONCE, async ({ served, slots }) => {
    const isUntitled = ({ holder, id }: Slot): boolean =>
      !('display' in holder) && permitted.has(id) && permitted.get(id)!.title === undefined
    const earlier = slots.some(isUntitled) ? await earlierDisplays(served, sources.charts[0]!) : []
    const mask = createMasker(served.json)
    fill(served.json, slots, ({ holder, id, at }) => {
      const descriptor = permitted.get(id)
      if (descriptor === undefined) return undefined
      // The first that exists counts: the writer's name, the title, an earlier or a derived name.
      const storedDisplay = textAt(holder, 'display')
      return storedDisplay || descriptor.title || earlier[at] || nameInDescriptor(descriptor)
    })
    const permittedSlots = slots.filter(({ id }) => permitted.has(id))
    const records = permittedSlots.map(({ id }) => ({
      subject: chartOf(sources.charts, id).hex,
      record: id,
    }))
    const types = [
      ...new Set(permittedSlots.flatMap(({ id }) => permitted.get(id)!.resourceType ?? [])),
    ]
    if (permittedSlots.length > 0)
      filledNamesByResource.set(served.json, () => ({
        records,
        types,
        masked: mask(permittedSlots),
      }))
  })
}

/** Finds the references that have a placeholder, a mask, or a display that names a record. */
function findSlots(served: Served, { charts, findLinks }: NameSources): Slot[] {
  const links = linksOf(served.json)
  const linked = findLinks(served)
  const displayed = new Set(findNamedReferences(served.json, links).map(({ holder }) => holder))
  return links.flatMap(({ target: holder }, at) => {
    if (!('_display' in holder) && !displayed.has(holder)) return []
    const isPlaceholder = textAt(holder, '_display.extension.url') === NAME_OF
    const storedId = isPlaceholder ? textAt(holder, '_display.extension.valueString') : ''
    // A client may have written back what it was served, so a stored mask is a slot too.
    const isMasked = textAt(holder, '_display.extension.valueCode') === 'masked'
    if (!isPlaceholder && !isMasked && !displayed.has(holder)) return []
    // Use the reference's target if it is in these charts, and otherwise the id in the placeholder.
    const id = linked.get(holder)?.slice(-64) ?? ''
    if (charts.some((chart) => isInChart(chart, id))) return [{ holder, id, storedId, at }]
    return RECORD_ID.test(storedId) ? [{ holder, id: storedId, storedId, at }] : []
  })
}

/**
 * Reads the descriptors of the permitted records. A record outside the token's scopes is named by
 * its type alone.
 */
async function describePermitted(
  ids: ReadonlySet<string>,
  { charts, scopeLinks, allowsType }: NameSources,
): Promise<Map<string, Descriptor>> {
  const permitted = new Map<string, Descriptor>()
  const knownIds = [...ids].filter((id) => id !== UNKNOWN_ID)
  const byChart = Map.groupBy(knownIds, (id) => chartOf(charts, id))
  for (const [chart, idsInChart] of byChart) {
    const rows = await chart.rowsInScope(idsInChart)
    const withheld = await scopeLinks?.withheldRows(chart.hex, rows)
    for (const { id, descriptor } of rows) {
      const { resourceType = 'DocumentReference' } = descriptor
      const isInScope = allowsType(resourceType) && withheld?.has(id) !== true
      permitted.set(id, isInScope ? descriptor : { codes: [], title: typeWords(resourceType) })
    }
  }
  return permitted
}

/**
 * Reads the display that each reference had in the previous version, before the custodian replaced
 * it with a placeholder. That is the only name of a record without a title.
 */
async function earlierDisplays({ record, version }: Served, chart: Chart): Promise<string[]> {
  if (version === 1) return []
  const readLinks = async (number: number) => {
    const stored = await chart.version(record, number).catch((error: unknown) => {
      if (errorCode(error) !== RECORD_LOST) throw error
    })
    return linksOf(stored?.json ?? {}).map(({ target }) => target)
  }
  const [present, earlier] = await Promise.all([readLinks(version), readLinks(version - 1)])
  const targetOf = (holder: unknown): string => textAt(holder, 'reference', 'identifier.value')
  const displays = new Map(earlier.map((holder) => [targetOf(holder), textAt(holder, 'display')]))
  return present.map((holder) => displays.get(targetOf(holder)) ?? '')
}

/**
 * Returns a function that serializes the resource with some names masked. Call it before `fill`,
 * while the narratives have their placeholders.
 */
function createMasker(json: FhirJson): (slots: readonly Slot[]) => string {
  const stored = (findNarratives(json) as FhirJson[]).map((narrative) => ({
    narrative,
    before: { ...narrative },
  }))
  return (slots) => {
    const hide = narrativeEditor(json, slots.map(asWithheld))
    const masked = new Map<unknown, FhirJson>()
    for (const { narrative, before } of stored)
      masked.set(narrative, {
        ...before,
        div: fillNarrative(hide(String(before['div'])), () => undefined),
      })
    for (const { holder } of slots)
      masked.set(holder, { ...holder, display: undefined, _display: MASKED })
    return JSON.stringify(json, (_key, value: unknown) => masked.get(value) ?? value)
  }
}

const asWithheld = ({ holder }: Slot) => ({
  holder,
  display: textAt(holder, 'display'),
  record: UNKNOWN_RECORD,
})

/** Writes each slot's name into its reference and the narratives, or masks it if there is none. */
function fill(
  json: FhirJson,
  slots: readonly Slot[],
  findName: (slot: Slot) => string | undefined,
): void {
  const named = slots.map((slot) => ({ ...slot, name: findName(slot) }))
  const withheld = named
    .filter(({ holder, name }) => name === undefined && 'display' in holder)
    .map(asWithheld)
  const hideWithheld = withheld.length > 0 ? narrativeEditor(json, withheld) : (div: string) => div
  const names = new Map(named.map(({ storedId, name }) => [storedId, name]))
  names.delete(UNKNOWN_ID)
  for (const narrative of findNarratives(json) as FhirJson[])
    narrative['div'] = fillNarrative(hideWithheld(String(narrative['div'])), (id) => names.get(id))

  for (const { holder, name } of named) {
    if (name === undefined) {
      delete holder['display']
      holder['_display'] = structuredClone(MASKED)
    } else if (!('display' in holder)) {
      delete holder['_display']
      holder['display'] = name
    }
  }
}
