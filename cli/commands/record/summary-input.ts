/** Reads files as an import would, and gives one patient's records for a summary. */
import { basename } from 'node:path'
import { resourceOf, textAt, type Json } from '../../../clinical/json.ts'
import type { Entry } from '../../../clinical/links.ts'
import { isSummarized } from '../../../clinical/summary/summarize.ts'
import { listInputFiles } from '../../../host/input-files.ts'
import { ScratchStore } from '../../../host/scratch-store.ts'
import type { Conversion } from '../../../interop/conversion.ts'
import { parseWithDecimals } from '../../../interop/fhir/decimals.ts'
import { screen } from '../../../interop/fhir/import/imperfect.ts'
import { readBatches } from '../../../interop/fhir/import/input.ts'
import { OWNER, Planner, type Decisions } from '../../../interop/fhir/import/planner.ts'
import type { PlannedPatient } from '../../../interop/fhir/import/patients.ts'
import { WarningList, type Warn } from '../../../interop/fhir/import/warnings.ts'
import { identifierKey } from '../../../interop/fhir/person.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { applyUpdate } from '../../../interop/updates/apply.ts'
import { keysOf } from '../../../interop/updates/keys.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { isBinary, isDocument } from '../../support/text/note-text.ts'
import { plain, say } from '../../support/output.ts'

/** The bundle, message or document that a row came in. */
type Origin = { readonly source: string; readonly conversion: Conversion | undefined }

/** `choose` returns the patients of the files who are the one person to summarize. */
export async function readEntries(
  paths: readonly string[],
  choose: (patients: readonly PlannedPatient[]) => readonly PlannedPatient[],
): Promise<Entry[]> {
  const files = await listInputFiles(paths)
  const validator = await loadValidator()
  const areDistinct = new Set(files.map(({ name }) => basename(name))).size === files.length
  const spool = new ScratchStore()
  const warnings = new WarningList()
  const warn: Warn = (each) => warnings.add(each)
  try {
    const planner = new Planner({ labeller: createLabeller({}), spool, warn, isCohort: true })
    const origins: Origin[] = []
    let latest: Conversion | undefined
    const onConversion = (each: Conversion): unknown => (latest = each)
    const reading = { warn, keepsInvalid: true, isCheck: true, onConversion }
    for await (const batch of readBatches(files, reading)) {
      const kept = screen(batch, validator, warn).filter(({ isLeftOut }) => !isLeftOut)
      const bundles = [...Map.groupBy(kept, ({ bundle }) => bundle).values()]
      bundles.forEach((resources, nth) => {
        const { file = '', isConverted } = resources[0]!
        const source =
          (areDistinct ? basename(file) : file) + (bundles.length > 1 ? ` #${nth + 1}` : '')
        const origin = { source, conversion: isConverted ? latest : undefined }
        planner.add(resources)
        while (origins.length < planner.count) origins.push(origin)
      })
    }
    const decisions = planner.finish()
    const { patients, owners } = decisions
    const chosen = choose(patients).map(({ index }) => index)
    if (chosen.length === patients.length) chosen.push(OWNER.unknown, OWNER.several)
    else if (owners.includes(OWNER.unknown) || owners.includes(OWNER.several))
      warn({ kind: 'left-out', message: 'resources without one clear patient were left out' })
    const rows = [...origins.keys()].filter((row) => chosen.includes(owners[row]!))
    const conversions = new Set(rows.flatMap((row) => origins[row]!.conversion ?? []))
    return [...newestOf(chosen, decisions, origins), ...(await applied([...conversions], warn))]
  } finally {
    spool.close()
    for (const { file = 'input', message } of warnings.list()) say(plain(`${file}: ${message}`))
  }
}

/** Two hospitals may use one id for different things, which are then no versions of each other. */
function newestOf(chosen: number[], decisions: Decisions, origins: Origin[]): Entry[] {
  const { store, versions, repeats, owners } = decisions
  const replaces = (newest: number, row: number): boolean => {
    const a = store.head(newest)
    const b = store.head(row)
    const isLater = a.changedMs! > b.changedMs! || Number(a.versionId) > Number(b.versionId)
    return a.order === 'newest-first' || (isLater && (a.gist === b.gist || a.file === b.file))
  }
  const old = new Set(versions.flatMap(([top, ...rest]) => rest.filter((at) => replaces(top!, at))))
  const changed = new Set([...old].map((row) => store.head(row).key))
  const found = origins.flatMap((origin, row) => {
    if (origin.conversion || ![...chosen, OWNER.nobody].includes(owners[row]!)) return []
    const { type, id, key } = store.head(row)
    if (old.has(row) || (repeats[row] === 1 && changed.has(key))) return []
    const json = resourceOf(store.bytes(row))
    const fullUrl = store.body(row).description.reference
    const source = textAt(json, 'meta.source').replace(/#.*/, '') || origin.source
    const isReplaced = textAt(json, 'link.type') === 'replaced-by'
    const record = id ? `${type}/${id}` : fullUrl
    return [{ json, source, record, fullUrl, isReplaced, origin, row }].filter(
      (each) => isSummarized(each) || isDocument(each) || isBinary(each),
    )
  })
  // References cross files, as in a bulk export, except from a bundle whose ids another one uses.
  const accounts = new Map<Origin, string>()
  for (const [record, same] of Map.groupBy(found, (each) => each.record))
    if (!/^(?:Patient|#)/.test(record) && same.slice(1).some(({ row }) => repeats[row] === 0))
      for (const { origin, row } of same) accounts.set(origin, String(row))
  return found.map((each) => ({ ...each, account: accounts.get(each.origin) ?? '' }))
}

const facilityOf = ({ sender }: Conversion): string => sender.name.replace(/^.*? at /, '')

/** Lists the patient's record numbers. Two hospitals may share her national or insurance number. */
function recordNumbersOf({ patient }: Conversion): string[] {
  if (patient?.numbers === undefined) return []
  const { identifiers, roles } = patient.numbers
  const others = [...roles.shared, ...roles.secondary].map(identifierKey)
  return identifiers.map(identifierKey).filter((key) => !others.includes(key))
}

/**
 * Names the chart of each facility. Facilities that use one record number are departments of one
 * hospital, whose node would keep one chart. That has all their names.
 */
function chartsByFacility(conversions: readonly Conversion[]): Map<string, string> {
  const departments = new Map(conversions.map(facilityOf).map((name) => [name, [name]]))
  const firstUsers = new Map<string, string>()
  for (const conversion of conversions) {
    const facility = facilityOf(conversion)
    for (const number of recordNumbersOf(conversion)) {
      if (!firstUsers.has(number)) firstUsers.set(number, facility)
      const own = departments.get(facility)!
      const others = departments.get(firstUsers.get(number)!)!
      if (own === others) continue
      const all = [...own, ...others].sort()
      for (const name of all) departments.set(name, all)
    }
  }
  return new Map([...departments].map(([name, all]) => [name, all.join(' / ')]))
}

/** What the feed would store: each hospital's corrections and cancellations apply to its own chart. */
async function applied(conversions: readonly Conversion[], warn: Warn): Promise<Entry[]> {
  type Stored = Entry & { keys: string[]; text: string }
  const stored = new Map<string, Stored>()
  const parsed = (one?: Stored): Json | undefined => one && (parseWithDecimals(one.text) as Json)
  const charts = chartsByFacility(conversions)
  for (const conversion of conversions) {
    const source = charts.get(facilityOf(conversion))!
    const find = async (type: string, key?: string, limit = Infinity): Promise<Json[]> =>
      [...stored.values()]
        .filter((one) => one.source === source && one.json!['resourceType'] === type)
        .filter(({ keys }) => key === undefined || keys.includes(key))
        .slice(-limit)
        .map((one) => parsed(one)!)
    const get = async (record: string) => parsed(stored.get(`${source} ${record}`))
    const all = (type: string, limit?: number): Promise<Json[]> => find(type, undefined, limit)
    const { resources, warnings } = await applyUpdate(conversion, { get, find, all })
    for (const message of warnings) warn({ kind: 'converted', message })
    for (const text of resources.map((each) => JSON.stringify(each))) {
      const json = JSON.parse(text) as Json
      const record = `${textAt(json, 'resourceType')}/${textAt(json, 'id')}`
      stored.delete(`${source} ${record}`)
      stored.set(`${source} ${record}`, { source, record, json, text, keys: keysOf(json) })
    }
  }
  return [...stored.values()]
}
