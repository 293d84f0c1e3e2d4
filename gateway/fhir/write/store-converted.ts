/** Stores what a converter made of an HL7 v2 message or a C-CDA document, as `record put` would. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { withAnswers } from '../../../institution/answers.ts'
import { importFhir } from '../../../institution/fhir-import.ts'
import { identityOf } from '../../../institution/import-routing.ts'
import { IMPORTER } from '../../../institution/record-lookup.ts'
import { findOrEnrolPatient } from '../../../institution/unclaimed.ts'
import { looksLikeCcda } from '../../../interop/ccda/detect.ts'
import { planImport } from '../../../interop/fhir/plan.ts'
import { memorySpool } from '../../../interop/fhir/resource-store.ts'
import { groupLines, WarningList } from '../../../interop/fhir/warnings.ts'
import { looksLikeHl7v2 } from '../../../interop/hl7v2/split.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { requireScope, type Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest } from '../../core/refusal.ts'
import { authenticate, outcomeOf, sendFhir } from '../http.ts'
import { labellerOf } from '../../core/labeller.ts'
import { parseBody } from './body.ts'
import { authorshipOf } from './commit.ts'
import { isDocument, storeDocument } from './document.ts'
import { chartLock, enrolmentLocks, withLocks } from '../../core/locks.ts'
import { checkIdentity } from './mismatches.ts'
import { asRefusal, noPatient } from './refusals.ts'
import { warningOf } from './responses.ts'

export interface StoredConversion {
  readonly account: Uint8Array
  /** New record versions; 0 for a repetition. */
  readonly stored: number
  /** Resources that were left out, because the patient has forbidden their collection. */
  readonly refused: number
  /** They may quote the input, so they are for its sender and never for a log. */
  readonly warnings: readonly string[]
}

/**
 * `bundle` is a converter's collection Bundle, or the input of a converter. Enrols the patient if
 * need be, and resolves after the commit. Safe to repeat. Throws a `Refusal` if the caller is at
 * fault, for example `PATIENT_MISMATCH`.
 */
export function storeConverted(
  context: GatewayContext,
  caller: Caller,
  bundle: Uint8Array,
): Promise<StoredConversion> {
  return store(context, caller, bundle).catch((error: unknown) => {
    throw asRefusal(error) ?? error
  })
}

async function store(
  context: GatewayContext,
  caller: Caller,
  bytes: Uint8Array,
): Promise<StoredConversion> {
  const { institution, locks } = context
  const open = async function* (): AsyncGenerator<Uint8Array> {
    yield bytes
  }
  const warnings = new WarningList()
  const plan = await planImport([{ name: 'the message', inFolder: false, open }], {
    labeller: labellerOf(context),
    spool: memorySpool(),
    onWarning: ({ kind, message }) => warnings.add({ kind, message }),
  })
  for (const { resourceType } of plan.summaries()) requireScope(caller, resourceType, 'c')
  const patient = plan.requireOnePatient()
  if (patient === undefined) throw noPatient('the message names no patient')
  const identity = identityOf(patient, IMPORTER.value)
  const known = await institution.door.findAccounts(identity)
  for (const each of known) await checkIdentity(context, caller, each, identity)
  const enrol = () =>
    withLocks(locks, enrolmentLocks(identity), () => findOrEnrolPatient(institution, identity))
  const account = known.length === 1 ? known[0]! : (await enrol()).account
  let stored = 0
  const options = { subject: account, source: IMPORTER, flush: false, onStored: () => stored++ }
  const { refused } = await locks.run(chartLock(toHex(account)), () =>
    importFhir(withAnswers(institution), plan, { ...options, by: authorshipOf(caller) }),
  )
  return { account, stored, refused, warnings: warnings.groups().flatMap(groupLines) }
}

/** `POST $ingest`. */
export async function ingest(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const body = (request.body ?? new Uint8Array(0)) as Uint8Array
  // The importer would also take FHIR, which must go through validation instead.
  const head = body.subarray(0, 16 * 1024)
  if (!looksLikeHl7v2(head) && !looksLikeCcda(head)) {
    const json = /^\s*\{/.test(new TextDecoder().decode(head)) ? parseBody(body).plain : {}
    if (isDocument(json))
      return sendFhir(reply, 200, await storeDocument(context, caller, body, json))
    throw badRequest('the body is neither an HL7 v2 message nor a C-CDA or FHIR document')
  }
  const { account, stored, refused, warnings } = await storeConverted(context, caller, body)
  const diagnostics = `stored ${stored} new versions for Patient/${toHex(account)}`
  const leftOut = `the patient has forbidden the collection of ${refused} resources`
  const issues = [...warnings, ...(refused > 0 ? [leftOut] : [])].map(warningOf)
  const summary = { severity: 'information', code: 'informational', diagnostics } as const
  return sendFhir(reply, 200, outcomeOf([summary, ...issues]))
}
