/**
 * The two steps that a live message and a held one share: converting it, and charting a part.
 *
 * A part is what a message says of one patient, converted to FHIR. To chart it is to store it in
 * her chart. Its claim is what it states about who she is.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { HeldDecision, MessageHeading } from '../../client/portal/feed.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { claimOf, recordNumbersOf } from '../../institution/enrolment/claim.ts'
import {
  isRegistration,
  resolvePatient,
  type Resolved,
} from '../../institution/identity/resolve.ts'
import { IN_TWO_CHARTS, warnOfMisfiledReport } from '../../institution/ingest/misfiled-reports.ts'
import {
  storeUpdate,
  storeUpdates,
  type StoredUpdate,
  type UpdateOptions,
} from '../../institution/ingest/store-update.ts'
import { looksLikeCcda } from '../../interop/ccda/detect.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { looksLikeHl7v2 } from '../../interop/hl7v2/split.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import { mayMerge } from '../auth/may-merge.ts'
import type { GatewayContext } from '../core/context.ts'
import { labellerOf } from '../core/labeller.ts'
import { chartLock, enrolmentLocks, withLocks } from '../core/locks.ts'
import { recordMerge } from '../core/merges.ts'
import { resolveCountingMismatches } from '../fhir/write/shared/mismatches.ts'
import { findTypeWithoutCreateScope } from './rights.ts'

export interface Incoming {
  readonly bytes: Uint8Array
  readonly heading: MessageHeading
  /** The id in `clients`, unless a person sent it. */
  readonly client: string | undefined
  readonly parts: readonly Conversion[]
}

/** Why a message's patient is uncertain, and the accounts that may be hers. */
export interface Doubt {
  readonly reason: string
  readonly candidates: readonly string[]
}

export type Charted = StoredUpdate & {
  readonly account: string
  /** It changes a report that another patient's chart has. */
  readonly isInTwoCharts?: boolean
}

export type ChartResult =
  | { readonly kind: 'charted'; readonly charted: Charted }
  /** `refusal` is the error for a sender whose message is not to be held. */
  | { readonly kind: 'doubt'; readonly doubt: Doubt; readonly refusal: unknown }
  | { readonly kind: 'erased' }

interface Author extends Pick<Caller, 'grant' | 'scopes' | 'admittedAt'> {
  readonly by: Authorship
  readonly decision?: HeldDecision | undefined
  readonly receivedMs?: number | undefined
}

/** A release stored these as documents, so their senders may have the scopes for no more. */
const TYPES_FORMERLY_DOCUMENTS = /^(?:SIU|PPR|OR[RLGIP]|RRE|RDS)$/

/** This much of a body shows its format. */
export const HEAD_BYTES = 16 * 1024

/** Release 0.5.0 made no such record of these messages, so a sender without its scope keeps the rest. */
const NEW_TYPES: ReadonlyMap<string, string> = new Map([
  ['ADT', 'Flag'],
  ['RAS', 'MedicationRequest'],
])

/**
 * Converts a message or a C-CDA document into one part for each patient. Without `scopes`, it
 * converts in full, whatever the sender may write.
 */
export async function convertToParts(
  { institution: { senders } }: GatewayContext,
  bytes: Uint8Array,
  client: string | undefined,
  scopes: Caller['scopes'] | undefined,
  { isHl7v2 = !looksLikeCcda(bytes.subarray(0, HEAD_BYTES)) } = {},
): Promise<readonly Conversion[]> {
  if (!isHl7v2 && !looksLikeHl7v2(bytes)) {
    const { convertCcda } = await import('../../interop/ccda/convert.ts')
    return [convertCcda(bytes, senders, { client })]
  }
  const { header, conversions } = convertMessage(bytes, senders, { client })
  const typeWithoutScope = scopes && findTypeWithoutCreateScope(scopes, conversions)
  if (!typeWithoutScope) return conversions
  if (typeWithoutScope === NEW_TYPES.get(header.type.slice(0, 3).toUpperCase()))
    return convertMessage(bytes, senders, { client, withoutNewTypes: true }).conversions
  if (!TYPES_FORMERLY_DOCUMENTS.test(header.type)) return conversions
  // If the scopes bar one of the converted types, store the message as a document, as that release
  // did.
  const documents = convertMessage(bytes, senders, { client, asDocument: true }).conversions
  return documents.map((each, at) => ({
    ...each,
    warnings: [...each.warnings, `charting it needs the scope ${typeWithoutScope}.c`],
    fullBundle: conversions[at]!.bundle,
  }))
}

const rightsOf = (context: GatewayContext, { grant, scopes, receivedMs, admittedAt }: Author) => ({
  mayCorrect: scopes.allows('Patient', 'u'),
  mayMerge: mayMerge(context, { grant, scopes }),
  receivedMs,
  minHeight: admittedAt,
})

const updateOptionsOf = (context: GatewayContext): Omit<UpdateOptions, 'by'> => ({
  labeller: labellerOf(context),
  lock: (accounts, run) => withLocks(context.locks, accounts.map(chartLock), run),
})

/** Describes a stored part, and checks whether its report is in another chart too. */
async function toCharted(
  { institution }: GatewayContext,
  { account, conversion, warnings }: Resolved,
  stored: StoredUpdate,
): Promise<Charted> {
  const misfiled = await warnOfMisfiledReport(institution, account, conversion)
  return {
    ...stored,
    account: toHex(account),
    warnings: [...warnings, ...stored.warnings, ...misfiled],
    ...(misfiled.includes(IN_TWO_CHARTS) && { isInTwoCharts: true }),
  }
}

/** Whom staff have chosen for a held message: an account, a new patient, or nobody yet. */
function chosenPatient(
  decision: HeldDecision | undefined,
): { account: Uint8Array } | 'new' | undefined {
  if (decision?.account) return { account: fromHex(decision.account) }
  return decision?.choice === 'new' ? 'new' : undefined
}

/**
 * Finds or enrols a part's patient, records any merge of accounts, and has the custodian apply the
 * part.
 */
export async function chartPart(
  context: GatewayContext,
  part: Conversion,
  author: Author,
  recordNumbers = recordNumbersOf(part),
): Promise<ChartResult> {
  const { institution, locks } = context
  const { by } = author
  const decision = chosenPatient(author.decision)
  const rights = rightsOf(context, author)
  // Only the staff's choice of a patient gets a message past its sender's limit of guesses.
  const found = await withLocks(locks, enrolmentLocks(recordNumbers), () =>
    decision
      ? resolvePatient(institution, part, { ...rights, decision })
      : resolveCountingMismatches(context, by.writerAccount!, part, rights),
  )
  if ('doubt' in found) {
    // Holding the message would store what she has erased, so it is not reported as a doubt.
    if (found.doubt.reason === 'erased') return { kind: 'erased' }
    const { message: reason, candidates } = found.doubt
    const refusal = 'refusal' in found ? found.refusal : undefined
    return { kind: 'doubt', doubt: { reason, candidates }, refusal }
  }
  for (const merge of found.merges)
    await recordMerge(context, { ...merge, by: { account: by.writerAccount!, name: by.writer! } })
  const options = { ...updateOptionsOf(context), by }
  const stored = await storeUpdate(institution, found.account, found.conversion, options)
  return { kind: 'charted', charted: await toCharted(context, found, stored) }
}

/**
 * Charts parts that name one patient in the same way, and none of which merges or moves anything.
 * They share a read and a pack. It stops before a part that is in doubt or fails, which the caller
 * must give to `chartPart` next.
 */
export async function chartParts(
  context: GatewayContext,
  parts: readonly Conversion[],
  author: Author,
  recordNumbers: PatientIdentity,
): Promise<Charted[]> {
  const { institution, locks } = context
  const { by } = author
  const charted: Charted[] = []
  const resolved: Resolved[] = []
  /** Stores the parts whose patient is found, and that are not charted yet. */
  const flush = async (): Promise<void> => {
    const unstored = resolved.slice(charted.length)
    if (unstored.length === 0) return
    const updates = unstored.map(({ conversion }) => ({ conversion, by }))
    const { account } = unstored[0]!
    const results = await storeUpdates(institution, account, updates, updateOptionsOf(context))
    for (const [at, result] of results.entries()) {
      if (result.status === 'rejected') throw result.reason
      charted.push(await toCharted(context, unstored[at]!, result.value))
    }
  }
  const options = { ...rightsOf(context, author), flush }
  /**
   * The last claim, if a department other than registration made it, and it was accepted unchanged.
   * A part that repeats it goes to the same patient without another lookup.
   */
  let acceptedClaim: PatientIdentity | undefined
  try {
    for (const part of parts) {
      const previous = resolved.at(-1)
      const claim = isRegistration(institution.senders, part) ? undefined : claimOf(part)
      const mayRepeat = claim !== undefined && !claim.deceased && part.type !== 'ADT'
      if (previous && mayRepeat && isDeepStrictEqual(claim, acceptedClaim)) {
        const patient = { ...part.patient, leads: false }
        resolved.push({ ...previous, conversion: { ...part, patient } })
        continue
      }
      const found = await withLocks(locks, enrolmentLocks(recordNumbers), () =>
        resolveCountingMismatches(context, by.writerAccount!, part, options),
      )
      if ('doubt' in found) break
      const isAnotherPatient = previous && !equalBytes(found.account, previous.account)
      if (isAnotherPatient) break
      resolved.push(found)
      const isAcceptedUnchanged = found.conversion.bundle === part.bundle
      acceptedClaim = isAcceptedUnchanged ? claim : undefined
    }
    await flush()
  } catch (error) {
    // Report the parts that were charted. The caller gives the failed one to `chartPart`, where a
    // lasting error shows again.
    if (charted.length === 0) throw error
  }
  return charted
}
