/**
 * Turns a PATCH or a DELETE into a write. Each acts only on a record that the caller can read,
 * except that an application can withdraw any record of its own.
 */
import { randomUUID } from 'node:crypto'
import { saysTheSame } from '../../../../institution/charts/news-rule.ts'
import { linksOf } from '../../../../interop/fhir/links.ts'
import { loadValidator } from '../../../../interop/validation/validate.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { requireScope, type Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { badRequest, forbidden, notFound, Refusal, tooLarge } from '../../../core/refusal.ts'
import { isFhirId } from '../../ids.ts'
import { notFoundOrGone, readAsStored } from '../../interactions/instance.ts'
import type { RequestReading } from '../../read/reading.ts'
import { referencesIn } from '../../../../interop/fhir/record-references.ts'
import type { Served } from '../../read/served.ts'
import type { ConditionScans } from '../../search/list-condition.ts'
import { parseProvenanceId } from '../../us-core/provenance.ts'
import { APPLICATION_LIMITS } from '../rules/app-limits.ts'
import { findOwnRecord } from '../shared/app-records.ts'
import { Lookups } from '../shared/lookups.ts'
import { catchRefusal } from '../shared/outcome.ts'
import { parseNoneMatch, requireNoneMatch } from '../shared/preconditions.ts'
import { notWritable, staleVersion } from '../shared/refusals.ts'
import type { Deleted, ParsedWrite } from '../shared/write.ts'
import { parseBody } from './body.ts'
import { patched } from './json-patch.ts'
import {
  parseCondition,
  parseIfMatch,
  parseWrite,
  readUrl,
  type WriteRequest,
} from './parse-write.ts'

/**
 * Reads the record that a PATCH or a DELETE names, and makes the write. `patch` is a JSON Patch.
 */
export async function parsePatchOrDelete(
  context: GatewayContext,
  caller: Caller,
  request: WriteRequest,
  patch?: Uint8Array,
  scans?: ConditionScans,
): Promise<ParsedWrite> {
  const emptyWrite = { resource: {}, type: '', isUpdate: false, randomName: randomUUID() }
  const parsed = await catchRefusal(async (): Promise<ParsedWrite> => {
    const reading = await new Lookups(context, caller).reading('r')
    const served = await findExisting(caller, reading, request, scans)
    if (request.method === 'DELETE') return { write: { ...emptyWrite, deletes: { served } } }
    if (served === undefined || !('target' in served)) throw notFound()
    return patchToUpdate(caller, reading, request, served, patch)
  })
  if (parsed instanceof Refusal)
    return { write: { ...emptyWrite, fullUrl: request.fullUrl }, refusal: parsed }
  return parsed
}

/**
 * Finds the record to change, and checks the caller's scope and preconditions. Returns undefined if
 * a condition has no match, or if the caller repeats a deletion.
 */
async function findExisting(
  caller: Caller,
  reading: RequestReading,
  { method, url, ifMatch, ifNoneMatch }: WriteRequest,
  scans: ConditionScans | undefined,
): Promise<Served | Deleted | undefined> {
  const { context } = reading
  const isDelete = method === 'DELETE'
  const { type, idInUrl, query } = readUrl(url)
  requireScope(caller, type, isDelete ? 'd' : 'u')
  if (!isDelete) requireScope(reading.caller, type, 'r')
  if (isDelete && type === 'Patient')
    throw notWritable('a Patient cannot be withdrawn; merge a duplicate, or erase the chart')
  const lookups = new Lookups(context, caller, scans)
  const condition = parseCondition(query)
  const namesRecord = idInUrl === undefined ? condition !== undefined : isFhirId(idInUrl)
  if (!namesRecord) throw badRequest('the URL needs an id or search parameters')
  const id = idInUrl ?? (await lookups.match(type, condition!, { createsNothing: true }))
  if (id === undefined) return undefined
  if (type === 'Provenance' && parseProvenanceId(id))
    throw notWritable('this Provenance is derived from its target, and cannot be changed')
  // An application that cannot read must not learn from the refusal that another's record exists.
  const mayLook = caller.grant.connection === undefined || reading.caller.scopes.allows(type, 'r')
  let served: Served | Deleted | undefined
  if (mayLook) served = await readAsStored(reading, type, id, 0)
  if (isDelete) served ??= await findOwnRecord(caller, lookups, type, id)
  if (served === undefined) {
    const refusal = await notFoundOrGone(reading, type, id)
    if (isDelete && refusal.status === 410) return undefined
    throw refusal
  }
  const account = toHex(served.subject)
  const isInstitutionChart = account === toHex(context.institution.client.signer().id)
  if (!isInstitutionChart && (await lookups.patient(account)) === undefined)
    throw forbidden('only the institution that keeps a record can change it')
  if (ifMatch !== undefined && parseIfMatch(ifMatch) !== served.version) throw staleVersion()
  requireNoneMatch(parseNoneMatch(ifNoneMatch), served.version)
  return served
}

/** Throws unless a Patient is that of the account that has survived any merge, in its own chart. */
async function requireSurvivorsPatient(
  reading: RequestReading,
  { id, subject }: Served,
): Promise<void> {
  const [survivor] = await reading.chartsOf(fromHex(id))
  if (survivor === undefined) return
  if (survivor.hex !== id || toHex(subject) !== id)
    throw new Refusal(409, 'GATEWAY_PATCH_FAILED', "patch the surviving account's own Patient")
}

/**
 * Applies a patch, and returns it as an update. The patch sees what a read shows. What it leaves
 * alone goes back to its stored form.
 */
async function patchToUpdate(
  caller: Caller,
  reading: RequestReading,
  { fullUrl }: WriteRequest,
  served: Served,
  patch: Uint8Array | undefined,
): Promise<ParsedWrite> {
  const { type, id, version, target, json: shown } = served
  const limits = caller.grant.author ? APPLICATION_LIMITS : undefined
  const totalBytes = (served.size ?? 0) + (patch?.length ?? 0)
  if (limits && totalBytes > limits.patchedBytes)
    throw tooLarge(`an application patches at most ${limits.patchedBytes} bytes; use PUT`)
  if (type === 'Patient') await requireSurvivorsPatient(reading, served)
  // Linking rewrites the references in `shown`, in place, to what a read shows.
  const referencesBeforeLinking = new Map(referencesIn(shown).map((each) => [each, each.reference]))
  await reading.link([served])
  const { json, plain } = parseBody(patched(shown, patch, limits?.copiedBytes))
  if (json['id'] !== shown['id']) throw badRequest('a patch cannot change the id')
  const issues = (await loadValidator()).validate(plain, { takesLongIds: true })
  const updateRequest = { method: 'PUT', url: `${type}/${id}`, ifMatch: `${version}`, fullUrl }
  const isRestated = saysTheSame(json, shown)
  const { write, refusal } = parseWrite(caller, updateRequest, { ...json, id }, issues)
  if (served.size === undefined) return { write, refusal }

  // Other records, and the patient's rules, know an imported record and its visit by their old names.
  const isImported = target.sourceId !== id && type !== 'Patient'
  // For each reference as the patch saw it, the form in which it is stored.
  const storedForms = new Map<unknown, string>()
  for (const [holder, text] of referencesBeforeLinking) {
    const linkedForm = reading.linksOf(served).get(holder)
    if (linkedForm?.startsWith('Patient/')) continue
    const keepsText = !linkedForm || isImported || text.startsWith(linkedForm)
    storedForms.set(holder.reference, keepsText ? text : linkedForm)
  }
  for (const each of referencesIn(json))
    each.reference = storedForms.get(each.reference) ?? each.reference
  const urls = linksOf(shown).flatMap((link) => (link.isUrl ? link.target['reference'] : []))
  const keptReferences = new Set([...storedForms.values(), ...urls])
  const patches = { kept: keptReferences, source: isImported ? target : undefined, isRestated }
  return { write: { ...write, patches }, refusal }
}
