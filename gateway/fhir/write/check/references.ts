/**
 * Works out what each reference of a resource becomes once its target has a server id.
 *
 * A file is called judged if its content has been given its labels already. A `chartRecord` has
 * no `packed` versions if it is new.
 */
import { asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import { parseSearch } from '../../../../interop/fhir/search.ts'
import { PROVIDER_TYPES } from '../../../../interop/labels/elements.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { Refusal } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import {
  identifierNameOf,
  LITERAL_REFERENCE,
  type BundleReferences,
} from '../shared/bundle-references.ts'
import type { OpenChart } from '../shared/chart.ts'
import { findNamed } from '../shared/lasting-names.ts'
import type { Lookups } from '../shared/lookups.ts'
import type { Replacements } from '../shared/rewrite.ts'
import type { UnfiledPlaces, WriteTarget, WriteTargets } from '../shared/targets.ts'

/** `Type?search`. */
const CONDITIONAL_REFERENCE = /^[A-Z][A-Za-z]+\?/

export interface ReferenceParts {
  readonly bundle: BundleReferences
  readonly lookups: Lookups
  readonly targets: WriteTargets
  readonly unfiledPlaces: UnfiledPlaces
  readonly institutionChart: () => Promise<OpenChart>
}

interface ResolvedReferences extends Replacements {
  /** The URLs of the attachments whose content has been labelled already. */
  readonly judgedFiles: ReadonlySet<unknown>
  readonly warnings: readonly string[]
}

/**
 * Resolves a reference to another entry of the request. It prefers the entry's copy in `chart`,
 * then its catalogue entry or upload, and then any other copy.
 */
export function resolveInRequest(
  reference: string,
  { bundle, targets, unfiledPlaces }: Omit<ReferenceParts, 'institutionChart'>,
  chart?: OpenChart,
): string | undefined {
  const sibling = bundle.find(reference)
  if (sibling === undefined) return undefined
  const copies = targets.get(sibling) ?? []
  const copyInChart = copies.find((each) => each.chart === chart)
  const cited = copyInChart ?? unfiledPlaces.get(sibling) ?? copies[0]
  return cited === undefined ? undefined : `${sibling.type}/${cited.id}`
}

/** Resolves a write's references and attachment URLs, first in the request and then in the charts. */
export async function resolveReferences(
  from: WriteTarget,
  parts: ReferenceParts,
): Promise<ResolvedReferences> {
  const { write, links, patients } = from.placed
  const references = new Map<JsonObject, JsonObject>()
  const binaries = new Map<string, string>()
  const warnings: string[] = []
  for (const { target, isUrl } of links) {
    const patient = patients.get(target)
    const given = asText(target['reference'])
    const inRequest =
      patient === undefined
        ? given && resolveInRequest(given, parts, from.chart)
        : `Patient/${patient}`
    if (inRequest !== undefined) references.set(target, { reference: inRequest })
    if (inRequest !== undefined || given === undefined) continue
    const reference = parts.bundle.relative(given)
    if (isUrl) {
      if (!reference.startsWith('Binary/')) continue
      const stored = await resolveLiteral(reference, from, parts)
      if (stored === undefined) {
        await refuseAnothersFile(reference, from, parts)
        warnings.push(`the file ${reference} was not found`)
      } else binaries.set(given, stored)
    } else if (CONDITIONAL_REFERENCE.test(reference)) {
      const resolved = await resolveConditional(reference, from, parts)
      references.set(target, resolved)
      if (resolved['reference'] === undefined)
        warnings.push(`${reference} has no match, and became a reference by identifier`)
    } else if (reference.startsWith('urn:') || LITERAL_REFERENCE.test(reference)) {
      const stored = await resolveLiteral(reference, from, parts)
      if (target === write.resource['medicationReference']) requireDrug(from, target, stored)
      if (stored !== undefined) references.set(target, { reference: stored })
      else warnings.push(`the reference ${reference} was not resolved, and stays as it is`)
    }
  }
  const url = (given: string): string | undefined =>
    parts.bundle.find(given) ? resolveInRequest(given, parts, from.chart) : binaries.get(given)
  return { references, url, warnings, judgedFiles: await findJudgedFiles(from, binaries.values()) }
}

/** Finds the attachments that a patch keeps, that an export holds, or that are live in the chart. */
async function findJudgedFiles(
  { placed, chart }: WriteTarget,
  storedFiles: Iterable<string>,
): Promise<Set<unknown>> {
  const { write, links } = placed
  const judged = new Set(write.patches?.kept)
  if (write.inExport?.hasItsFiles) {
    for (const { target, isUrl } of links) if (isUrl) judged.add(target['reference'])
  }
  for (const name of storedFiles) {
    const file = await chart.ofType('Binary', name.split('/')[1]!)
    if (file?.packed.at(-1)?.state === 'live') judged.add(name)
  }
  return judged
}

/**
 * Throws if a new record attaches another patient's file. The link would be dead, and a mistyped id
 * must not copy one patient's file to another.
 */
async function refuseAnothersFile(
  reference: string,
  { placed, chart, chartRecord }: WriteTarget,
  { lookups }: ReferenceParts,
): Promise<void> {
  const id = LITERAL_REFERENCE.exec(reference)?.[2]
  if (id === undefined || placed.write.inExport || chartRecord.packed.length > 0) return
  if (!(await lookups.isOfAnotherPatient('Binary', id, chart.account))) return
  if (!(await lookups.mayKnowOf('Binary', id))) return
  const message = "its file is in another patient's chart; upload it again for this patient"
  throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
}

/** Throws if a new record names its drug only by an erased Medication, and so would say nothing. */
function requireDrug(
  { chart, chartRecord }: WriteTarget,
  cited: JsonObject,
  stored: string | undefined,
): void {
  const id = /^Medication\/([\da-f]{64})/.exec(stored ?? '')?.[1]
  if (id === undefined || 'display' in cited || chartRecord.packed.length > 0) return
  if (chart.stored.byId(fromHex(id)).packed.at(-1)?.state !== 'erased') return
  const message = 'its Medication was erased; for new care, send both in one transaction or import'
  throw new Refusal(410, 'GATEWAY_RECORD_CLOSED', message)
}

/**
 * Resolves `Type/id` or a UUID to a stored record. Only records of the same patient and of the
 * institution chart are found.
 */
async function resolveLiteral(
  reference: string,
  from: WriteTarget,
  { lookups, institutionChart }: ReferenceParts,
): Promise<string | undefined> {
  if (reference.startsWith('urn:uuid:')) {
    const uuid = reference.slice('urn:uuid:'.length).toLowerCase()
    for (const type of PROVIDER_TYPES) {
      const found = findNamed(await institutionChart(), `${type}/${uuid}`)
      if (found !== undefined) return `${type}/${toHex(found.record)}`
    }
  }
  const [, type, id, version = ''] = LITERAL_REFERENCE.exec(reference) ?? []
  if (type === undefined || id === undefined) return undefined
  // A bulk import may have stored a record under an id that looks like the server's, so the name is
  // tried first.
  const name = await lookups.qualify(type, id, `${type}/${id}`)
  const inSameChart = findNamed(from.chart, name)
  if (inSameChart !== undefined) return `${type}/${toHex(inSameChart.record)}`
  const alias = await lookups.alias(type, id)
  if (isLedgerId(id) && alias === undefined) return `${type}/${id}${version}`
  // An alias may lead into a merged account's chart, so look there before this one.
  const accounts =
    alias && !from.chart.isInstitutionChart ? await lookups.accounts(from.chart.account) : []
  for (const account of accounts.filter((each) => each !== from.chart.account))
    if (await (await lookups.chart(account)).ofType(type, alias!)) return `${type}/${alias}`
  const chart = PROVIDER_TYPES.has(type) ? await institutionChart() : from.chart
  const byAlias = alias ? await chart.ofType(type, alias) : undefined
  const found = byAlias ?? findNamed(chart, name)
  return found === undefined ? undefined : `${type}/${toHex(found.record)}`
}

/** Resolves `Type?search`. A provider without a match becomes a reference by identifier. */
async function resolveConditional(
  reference: string,
  from: WriteTarget,
  { lookups, institutionChart }: ReferenceParts,
): Promise<JsonObject> {
  const type = reference.slice(0, reference.indexOf('?'))
  const query = reference.slice(type.length + 1)
  const isInInstitutionChart = PROVIDER_TYPES.has(type)
  const chart = isInInstitutionChart ? await institutionChart() : from.chart
  let id: string | undefined
  // Patients were resolved when the write was placed. Providers are searched only with the scope.
  const maySearch = type !== 'Patient' && (!isInInstitutionChart || lookups.maySearch(type))
  if (maySearch) {
    const name = isInInstitutionChart ? identifierNameOf(reference) : undefined
    const tagged = name === undefined ? undefined : chart.tagged(name)
    id = tagged
      ? toHex(tagged.record)
      : await lookups.match(type, query, { chart, isRepeated: true })
  }
  if (id !== undefined) return { reference: `${type}/${id}` }
  const { system = '', value } = parseSearch(reference)?.identifiers[0] ?? {}
  if (!isInInstitutionChart || value === undefined) {
    const message = `the conditional reference ${reference} has no match`
    throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
  }
  return { reference: undefined, type, identifier: { ...(system && { system }), value } }
}
