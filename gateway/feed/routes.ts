/** The portal's methods for senders and held messages. */
import { Type } from 'typebox'
import type {
  HeldDecision,
  HeldDetails,
  HeldMessage,
  HeldPerson,
} from '../../client/portal/feed.ts'
import { detectCharset } from '../../interop/hl7v2/encoding.ts'
import { looksLikeHl7v2 } from '../../interop/hl7v2/split.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { CLOSED } from '../../primitives/closed-object.ts'
import { entryOf } from '../auth/enrolled.ts'
import type { PortalApi } from '../core/api.ts'
import type { GatewayContext } from '../core/context.ts'
import { isErased } from '../core/erased.ts'
import { findPatientAccount } from '../core/own-patients.ts'
import { badRequest, Refusal } from '../core/refusal.ts'
import { hasRole } from '../core/signatures.ts'
import { methodsFor, RECORDS_OFFICE } from '../core/staff-methods.ts'
import { translateWriteError, unknownPatient } from '../fhir/write/shared/refusals.ts'
import { HeldStore } from './held-store.ts'
import { isInDoubt, isUnreadable, ReviewQueue, waitsOutErasure, type Held } from './review-queue.ts'
import { isSamePerson } from './rights.ts'
import { SenderStatistics } from './statistics.ts'

const SHOWN = { held: 200, decisions: 20, candidates: 20, characters: 16_384 } as const
const ID = Type.String({ pattern: '^[0-9a-f]{24}$' })
const NOTHING = Type.Object({}, CLOSED)
const MESSAGE = Type.Object(
  { id: ID, search: Type.Optional(Type.String({ maxLength: 200 })) },
  CLOSED,
)
const DECISION = Type.Object(
  {
    id: ID,
    choice: Type.Enum(['patient', 'new', 'discard', 'retry']),
    account: Type.Optional(Type.String({ pattern: '^[0-9a-f]{64}$' })),
  },
  CLOSED,
)
const PAGE = Type.Object({ skip: Type.Optional(Type.Integer({ minimum: 0 })) }, CLOSED)

export function serveFeed(api: PortalApi, context: GatewayContext): void {
  const method = methodsFor(RECORDS_OFFICE, api)
  const queue = (): ReviewQueue => context.service(ReviewQueue)

  /** Reads a held message, and what it states about who its patient is. */
  async function open(held: Held) {
    const { message, part } = await queue()
      .open(held)
      .catch((error: unknown) => Promise.reject(translateWriteError(error) ?? error))
    const { claimOf } = await import('../../institution/enrolment/claim.ts')
    return { message, claim: claimOf(part) }
  }

  /**
   * Throws unless the account fits the message's patient. Otherwise a clerk could read any held
   * message, by filing it in an account of her own.
   */
  async function requireMatch(held: Held, account: string): Promise<void> {
    if (held.accounts.includes(account) || held.doubt?.candidates.includes(account)) return
    const accountIdentity = await context.institution.custodian.identity(fromHex(account))
    if (isSamePerson(accountIdentity, (await open(held)).claim)) return
    throw new Refusal(
      403,
      'PATIENT_MISMATCH',
      'only an administrator may file a message under another name or birth date',
    )
  }

  method('feed.senders', NOTHING, async () => ({ items: context.service(SenderStatistics).list() }))

  method('feed.held', NOTHING, async () => {
    const order = await queue().order()
    const unblocked = [...order.all.values()].filter((held) => order.isFirst(held))
    const items = unblocked.slice(0, SHOWN.held).map((held): HeldMessage => ({
      ...held.heading,
      id: held.id,
      heldAtMs: held.atMs,
      ...statusOf(held),
      behind: order.behind(held),
    }))
    return { total: order.all.size, items }
  })

  method('feed.message', MESSAGE, async ({ id, search = '' }): Promise<HeldDetails> => {
    const { custodian } = context.institution
    const held = await queue().first(id)
    const { message, claim } = await open(held)
    const query = search.trim().toWellFormed()
    const accounts = query
      ? (await custodian.searchPatients(query)).map((each) => toHex(each.account))
      : (held.doubt?.candidates ?? held.accounts)
    const candidates = accounts.slice(0, SHOWN.candidates).map(async (account) => ({
      account,
      ...personOf(await custodian.identity(fromHex(account))),
    }))
    const patient = personOf(claim)
    return { text: identifyingText(message), patient, candidates: await Promise.all(candidates) }
  })

  method('feed.decide', DECISION, async ({ id, ...chosen }, signer) => {
    const { choice, account } = chosen
    const needsAccount = choice === 'patient'
    const hasAccount = account !== undefined
    if (needsAccount !== hasAccount)
      throw badRequest('the choice `patient` needs an account, and no other takes one')
    if (account) await requirePatient(context, account)
    const held = await queue().first(id)
    const isAdministrator = hasRole(signer, ['administrator'])
    const isDiscardByAdministrator = isAdministrator && choice === 'discard'
    if (isUnreadable(held) && !isDiscardByAdministrator)
      throw new Refusal(
        409,
        'CUSTODIAN_KEYS_MISSING',
        "this message waits for the custodian's recovery; only an administrator may discard it",
      )
    if (account && !isAdministrator) await requireMatch(held, account)
    const { name = '' } = (await entryOf(context, signer.account)) ?? {}
    await queue().decide(id, { ...chosen, by: { account: toHex(signer.account), name } })
    return {}
  })

  method('feed.decisions', PAGE, async ({ skip = 0 }) => {
    const store = context.service(HeldStore)
    const ids = (await store.list('seen')).map(({ id }) => id).reverse()
    const page = ids.slice(skip, skip + SHOWN.decisions)
    const found = await store.describe<HeldDecision>('seen', page)
    return { items: [...found.values()] }
  })
}

async function requirePatient(context: GatewayContext, account: string): Promise<void> {
  const found = await findPatientAccount(context.institution, account)
  if (!found || (await isErased(context, account))) throw unknownPatient()
}

/**
 * Describes a held message's state for staff. What the gateway tries again by itself has not
 * failed, and must not invite a discard.
 */
function statusOf(held: Held): Pick<HeldMessage, 'state' | 'reason'> {
  const { failure, doubt } = held
  if (waitsOutErasure(held))
    return { state: 'applying', reason: "it waits until its patient's erasure is final or undone" }
  const reason = failure?.message ?? doubt?.reason ?? ''
  if (failure?.retryable === false) return { state: 'failed', reason }
  return { state: isInDoubt(held) ? 'doubt' : 'applying', reason }
}

const personOf = ({ names, birthDates, identifiers }: HeldPerson): HeldPerson => ({
  names,
  birthDates,
  identifiers,
})

/**
 * Returns the segments that identify the patient. No consent covers this view, and no trail shows
 * it, so clinical segments give only their name.
 */
function identifyingText(message: Uint8Array): string {
  if (!looksLikeHl7v2(message)) return ''
  const text = new TextDecoder(detectCharset(message, '').charset).decode(message)
  // A segment is a line that starts with a name of three characters and the field separator.
  return (text.match(/(?<=^\v?)[A-Z][A-Z0-9]{2}[^\w\s].*/gm) ?? [])
    .map((line) => (/^(?:MSH|EVN|PID|MRG|NK1)/.test(line) ? line : `${line.slice(0, 4)}…`))
    .join('\n')
    .slice(0, SHOWN.characters)
}
