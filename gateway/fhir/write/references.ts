/** Works out what each reference of a resource becomes once its target has a server id. */
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { parseSearch } from '../../../interop/fhir/search.ts'
import { PROVIDER_TYPES } from '../../../interop/labels/elements.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { Refusal } from '../../core/refusal.ts'
import { isLedgerId } from '../ids.ts'
import type { OpenChart } from './chart.ts'
import type { Lookups } from './lookups.ts'
import type { Replacements } from './rewrite.ts'
import { identifierNameOf, type Siblings } from './siblings.ts'
import { findNamed, type WriteTarget } from './targets.ts'
import { type Write } from './write.ts'

export interface ReferenceParts {
  readonly siblings: Siblings
  readonly lookups: Lookups
  readonly targets: ReadonlyMap<Write, readonly WriteTarget[]>
  readonly institutionChart: () => Promise<OpenChart>
  readonly warn: (write: Write, message: string) => void
}

export const LITERAL = /^([A-Z][A-Za-z]+)\/([A-Za-z0-9.-]{1,255})(\/_history\/[^/]+)?$/

/** `Type/id` of the request's write that a reference names, in `chart` if it has several homes. */
export function inRequest(
  reference: string,
  { siblings, targets }: Pick<ReferenceParts, 'siblings' | 'targets'>,
  chart?: OpenChart,
): string | undefined {
  const sibling = siblings.find(reference)
  const copies = (sibling && targets.get(sibling)) ?? []
  const to = copies.find((each) => each.chart === chart) ?? sibling?.unfiled ?? copies[0]
  return to && `${sibling!.type}/${to.id}`
}

export async function resolveReferences(
  from: WriteTarget,
  parts: ReferenceParts,
): Promise<Replacements & { readonly judgedFiles: ReadonlySet<unknown> }> {
  const { write, links, patients } = from.homed
  const references = new Map<JsonObject, JsonObject>()
  const binaries = new Map<string, string>()
  for (const { target, isUrl } of links) {
    const patient = patients.get(target)
    const given = asText(target['reference'])
    const known =
      patient === undefined ? given && inRequest(given, parts, from.chart) : `Patient/${patient}`
    if (known !== undefined) references.set(target, { reference: known })
    if (known !== undefined || given === undefined) continue
    const reference = parts.siblings.relative(given)
    if (isUrl) {
      const stored = reference.startsWith('Binary/') && (await literal(reference, from, parts))
      if (stored === undefined) await refuseAnothersFile(reference, from, parts)
      if (stored) binaries.set(given, stored)
      else if (stored === undefined) parts.warn(write, `the file ${reference} was not found`)
    } else if (/^[A-Z][A-Za-z]+\?/.test(reference)) {
      references.set(target, await conditional(reference, from, parts))
    } else if (reference.startsWith('urn:') || LITERAL.test(reference)) {
      const stored = await literal(reference, from, parts)
      if (target === write.resource['medicationReference']) requireDrug(from, target, stored)
      if (stored !== undefined) references.set(target, { reference: stored })
      else parts.warn(write, `the reference ${reference} was not resolved, and stays as it is`)
    }
  }
  const url = (given: string): string | undefined =>
    parts.siblings.find(given)?.type === undefined
      ? binaries.get(given)
      : inRequest(given, parts, from.chart)
  const judgedFiles = new Set(write.patches?.kept)
  for (const { target, isUrl } of write.inExport?.hasItsFiles ? links : [])
    if (isUrl) judgedFiles.add(target['reference'])
  for (const name of binaries.values()) {
    const file = await from.chart.ofType('Binary', name.split('/')[1]!)
    if (file?.packed.at(-1)?.state === 'live') judgedFiles.add(name)
  }
  return { references, url, judgedFiles }
}

/** The link would be dead, and a mistyped id must not copy one patient's file to another. */
async function refuseAnothersFile(
  reference: string,
  { homed, chart, place }: WriteTarget,
  { lookups }: ReferenceParts,
): Promise<void> {
  const id = LITERAL.exec(reference)?.[2]
  if (id === undefined || homed.write.inExport || place.packed.length > 0) return
  if (!(await lookups.isOfAnotherPatient('Binary', id, chart.account))) return
  if (!(await lookups.mayKnowOf('Binary', id))) return
  const message = "its file is in another patient's chart; upload it again for this patient"
  throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
}

/** A prescription that names its drug only by an erased Medication would say nothing. */
function requireDrug(
  { chart, place }: WriteTarget,
  cited: JsonObject,
  stored: string | undefined,
): void {
  const id = /^Medication\/([\da-f]{64})/.exec(stored ?? '')?.[1]
  if (id === undefined || 'display' in cited || place.packed.length > 0) return
  if (chart.stored.byId(fromHex(id)).packed.at(-1)?.state !== 'erased') return
  const message = 'its Medication was erased; for new care, send both in one transaction or import'
  throw new Refusal(410, 'GATEWAY_RECORD_CLOSED', message)
}

/** Only records of the same patient and of the institution chart are found. */
async function literal(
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
  const [, type, id, version = ''] = LITERAL.exec(reference) ?? []
  if (type === undefined || id === undefined) return undefined
  // A bulk import may have stored a record under an id that looks like the server's.
  const name = await lookups.qualify(type, id, `${type}/${id}`)
  const own = findNamed(from.chart, name)
  if (own !== undefined) return `${type}/${toHex(own.record)}`
  const alias = await lookups.alias(type, id)
  if (isLedgerId(id) && alias === undefined) return `${type}/${id}${version}`
  const accounts =
    alias && !from.chart.isInstitutionChart ? await lookups.accounts(from.chart.account) : []
  for (const account of accounts.filter((each) => each !== from.chart.account))
    if (await (await lookups.chart(account)).ofType(type, alias!)) return `${type}/${alias}`
  const chart = PROVIDER_TYPES.has(type) ? await institutionChart() : from.chart
  const found = (alias && (await chart.ofType(type, alias))) || findNamed(chart, name)
  return found && `${type}/${toHex(found.record)}`
}

async function conditional(
  reference: string,
  from: WriteTarget,
  { lookups, institutionChart, warn }: ReferenceParts,
): Promise<JsonObject> {
  const type = reference.slice(0, reference.indexOf('?'))
  const query = reference.slice(type.length + 1)
  const isInInstitutionChart = PROVIDER_TYPES.has(type)
  const chart = isInInstitutionChart ? await institutionChart() : from.chart
  let id: string | undefined
  if (type !== 'Patient' && (!isInInstitutionChart || lookups.maySearch(type))) {
    const name = isInInstitutionChart ? identifierNameOf(reference) : undefined
    const tagged = name === undefined ? undefined : chart.tagged(name)
    id = tagged
      ? toHex(tagged.record)
      : await lookups.match(type, query, { chart, isRepeated: true })
  }
  if (id !== undefined) return { reference: `${type}/${id}` }
  const [{ system = '', value } = { value: undefined }] = parseSearch(reference)?.identifiers ?? []
  if (!isInInstitutionChart || value === undefined) {
    const message = `the conditional reference ${reference} has no match`
    throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
  }
  warn(from.homed.write, `${reference} has no match, and became a reference by identifier`)
  return { reference: undefined, type, identifier: { ...(system && { system }), value } }
}
