/** The two steps that a live message and a held one share: converting it, and charting a part. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { HeldDecision } from '../../client/portal/feed.ts'
import { recordNumbersOf } from '../../institution/enrolment/claim.ts'
import { resolvePatient } from '../../institution/identity/resolve.ts'
import { storeUpdate, type StoredUpdate } from '../../institution/ingest/store-update.ts'
import { looksLikeCcda } from '../../interop/ccda/detect.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { looksLikeHl7v2 } from '../../interop/hl7v2/split.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import { mayMerge } from '../auth/may-merge.ts'
import type { GatewayContext } from '../core/context.ts'
import { labellerOf } from '../core/labeller.ts'
import { chartLock, enrolmentLocks, withLocks } from '../core/locks.ts'
import { recordMerge } from '../core/merges.ts'
import { resolveFor } from '../fhir/write/mismatches.ts'
import { barredType } from './rights.ts'

export interface Doubt {
  readonly reason: string
  readonly candidates: readonly string[]
}

export type Charted = StoredUpdate & { readonly account: string }

interface Author extends Pick<Caller, 'grant' | 'scopes'> {
  readonly by: Authorship
  readonly decision?: HeldDecision | undefined
}

/** Release 0.3.0 stored these as documents, so their senders may have the scopes for no more. */
const ONCE_DOCUMENTS = /^(?:SIU|PPR|OR[RLGIP]|RRE)$/

/** One part for each patient. */
export async function partsOf(
  { institution: { senders } }: GatewayContext,
  bytes: Uint8Array,
  client: string | undefined,
  scopes: Caller['scopes'] | undefined,
  isHl7v2 = !looksLikeCcda(bytes.subarray(0, 16 * 1024)),
): Promise<readonly Conversion[]> {
  if (isHl7v2 || looksLikeHl7v2(bytes)) {
    const { header, conversions } = convertMessage(bytes, senders, { client })
    const barred = scopes && ONCE_DOCUMENTS.test(header.type) && barredType(scopes, conversions)
    if (!barred) return conversions
    const documents = convertMessage(bytes, senders, { client, asDocument: true }).conversions
    return documents.map((each, at) => ({
      ...each,
      warnings: [...each.warnings, `charting it needs the scope ${barred}.c`],
      fullBundle: conversions[at]!.bundle,
    }))
  }
  return [(await import('../../interop/ccda/convert.ts')).convertCcda(bytes, senders, { client })]
}

export async function chartPart(
  context: GatewayContext,
  part: Conversion,
  { by, grant, scopes, decision: chosen }: Author,
  numbers = recordNumbersOf(part),
): Promise<Charted | { readonly doubt: Doubt; readonly refusal: unknown } | 'erased'> {
  const { institution, locks } = context
  const decision = chosen?.account
    ? { account: fromHex(chosen.account) }
    : chosen?.choice === 'new' && 'new'
  const mayCorrect = scopes.allows('Patient', 'u')
  const rights = { mayCorrect, mayMerge: mayMerge(context, { grant, scopes }) }
  // Only the staff's choice of a patient gets a message past its sender's limit of guesses.
  const found = await withLocks(locks, enrolmentLocks(numbers), () =>
    decision
      ? resolvePatient(institution, part, { ...rights, decision })
      : resolveFor(context, by.writerAccount!, part, rights),
  )
  if ('doubt' in found) {
    // Holding the message would store what she has erased.
    if (found.doubt.reason === 'erased') return 'erased'
    const { message: reason, candidates } = found.doubt
    return { doubt: { reason, candidates }, refusal: 'refusal' in found && found.refusal }
  }
  for (const merge of found.merges)
    await recordMerge(context, { ...merge, by: { account: by.writerAccount!, name: by.writer! } })
  const stored = await storeUpdate(institution, found.account, found.conversion, {
    labeller: labellerOf(context),
    by,
    lock: (accounts, run) => withLocks(locks, accounts.map(chartLock), run),
  })
  return {
    ...stored,
    account: toHex(found.account),
    warnings: [...found.warnings, ...stored.warnings],
  }
}
