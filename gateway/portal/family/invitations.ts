/**
 * Carries a patient's invitation to a helper, and his answer back. It gives nobody any right: the
 * patient names him on the ledger herself, after she has typed the code from his phone (ADR 0158).
 *
 * The patient creates an invitation, and the helper answers it with his account or with new keys.
 * She then admits him, which gives him an account if he needs one, and closes the invitation.
 */
import { Type } from 'typebox'
import { HELPER_LIMITS, HELPER_ROLES, keysInAnswer } from '../../../client/portal/family/terms.ts'
import type { HelperRole, InvitationStatus } from '../../../client/portal/family/terms.ts'
import type { Holder } from '../../../client/wallet-holder.ts'
import { enrolActing } from '../../../institution/enrolment/acting.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { keyIdToPublicKey } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import { badRequest, Refusal } from '../../core/refusal.ts'
import { CLOSED, hex, hex32, nothing } from '../../core/schemas.ts'
import type { Store } from '../../core/store.ts'
import { once } from '../../rollback/once.ts'
import { requireOwnChart } from './callers.ts'
import { addCopy, readMissingCopies } from './invitation-marks.ts'
import { HelperNames } from './names.ts'

interface StoredInvitation {
  readonly patient: string
  readonly role: HelperRole
  /**
   * The terms and the link's secret, encrypted for the patient. It is dropped when she finishes.
   */
  readonly box: string | undefined
  readonly untilMs: number
  /** The helper's account, or his new public keys, in hex. */
  readonly answer?: string
  /**
   * The helper's account, once admitted. The invitation then stays, as he may return much later.
   */
  readonly account?: string
  /** Earlier releases did not store when he answered. */
  readonly answeredMs?: number
  /** Who the helper says he is. Only an account without a chart has this. */
  readonly holder?: Holder
  /** The number of its copy on the network, which is made when it gets a `holder`. */
  readonly copyNumber?: number | undefined
}

/** The copy has no `box`, so a restore brings the invitation back as a finished one. */
type Copy = readonly [key: string, invitation: StoredInvitation]

/** What a successor gets of an invitation that has admitted a helper. It counts as finished there. */
type PassedInvitation = Omit<StoredInvitation, 'box' | 'copyNumber'> & {
  readonly key: string
  readonly account: string
}

/** A helper whom a patient has admitted. */
export interface AdmittedHelper {
  readonly account: string
  readonly patient: string
  readonly role: HelperRole
  /** The account has no chart. */
  readonly isActing: boolean
  /** The patient has not finished the invitation. */
  readonly isOpen: boolean
  /** His own name for himself comes first, and then the patient's for him. */
  readonly names: readonly string[]
  readonly birthDates: readonly string[]
  readonly sinceMs: number
}

/** A patient's invitations of the last days, also the cancelled ones. */
type RecentInvitations = readonly { readonly key: string; readonly untilMs: number }[]

/** The helper has only the link, so his calls name no patient as the invitation's owner. */
const ANY_OWNER = undefined
/** What encryption adds to the terms: a nonce and a tag. */
const BOX_OVERHEAD_BYTES = 28

const byId = Type.Object({ id: hex32 }, CLOSED)
const inviteParams = Type.Object(
  {
    id: hex32,
    role: Type.Enum([...HELPER_ROLES]),
    box: hex(HELPER_LIMITS.termsBytes + BOX_OVERHEAD_BYTES),
  },
  CLOSED,
)
const answerParams = Type.Object(
  { id: hex32, answer: Type.Optional(Type.Union([hex32, hex(65)])) },
  CLOSED,
)

const unknownInvitation = (): Refusal =>
  new Refusal(404, 'INVITATION_UNKNOWN', 'the invitation has expired or was cancelled')
const alreadyUsed = (): Refusal =>
  new Refusal(409, 'INVITATION_USED', 'somebody has used this invitation')
const storeKey = (id: string): string => toHex(sha256(fromHex(id)))

export class HelperInvitations {
  readonly #context: GatewayContext
  /** The invitations that have admitted a helper, by their keys. */
  readonly #admitted = new Map<string, StoredInvitation>()
  readonly #loadAdmitted = once(async (): Promise<void> => {
    for await (const [key, invitation] of (await this.store()).entries())
      if (invitation.account !== undefined && !this.#admitted.has(key))
        this.#admitted.set(key, invitation)
    const known = new Set([...this.#admitted.values()].map(({ copyNumber }) => copyNumber))
    for await (const [copyNumber, [key, copy]] of readMissingCopies<Copy>(this.#context, known))
      await this.#saveAdmitted(key, { ...copy, copyNumber })
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  store(): Promise<Store<StoredInvitation>> {
    return this.#context.store('helper-invitations', {
      patientsOf: ({ patient }) => [patient],
      expiresAt: ({ account, untilMs }) => (account === undefined ? untilMs : undefined),
      remove: async (key) => {
        await (await this.store()).delete(key)
        this.#admitted.delete(key)
      },
    })
  }

  recentStore(): Promise<Store<RecentInvitations>> {
    return this.#context.store('helper-invitations-recent', {
      patientsOf: BY_ACCOUNT,
      expiresAt: (recent) => Math.max(...recent.map(({ untilMs }) => untilMs)),
    })
  }

  /**
   * Stores a new invitation, within the patient's limit. The limit also bounds how many accounts
   * one patient can have the institution enrol.
   */
  async create(
    patient: string,
    id: string,
    terms: Pick<StoredInvitation, 'role' | 'box'>,
  ): Promise<void> {
    const { days, invitationsMax } = HELPER_LIMITS
    const [store, recentStore] = await Promise.all([this.store(), this.recentStore()])
    const key = storeKey(id)
    await recentStore.exclusive(patient, async () => {
      const recent = await this.#readRecent(patient)
      if (recent.length >= invitationsMax)
        throw new Refusal(
          429,
          'GATEWAY_RATE_LIMITED',
          `a patient may make ${invitationsMax} invitations in ${days} days`,
        )
      if ((await store.get(key)) !== undefined) throw alreadyUsed()
      const untilMs = this.#nowMs() + days * DAY_MS
      await recentStore.put(patient, [...recent, { key, untilMs }])
      await store.put(key, { patient, ...terms, untilMs })
    })
  }

  async listOpen(patient: string): Promise<StoredInvitation[]> {
    const store = await this.store()
    const stored = await Promise.all(
      (await this.#readRecent(patient)).map(({ key }) => store.get(key)),
    )
    // An invitation loses its box when the patient finishes it.
    return stored
      .filter((each) => each !== undefined)
      .filter((each) => each.patient === patient && each.box)
  }

  /** Records the helper's answer. Only the first counts, and he repeats it to learn the outcome. */
  answer(id: string, answer: string | undefined): Promise<InvitationStatus> {
    return this.#withInvitation(id, ANY_OWNER, async (invitation, store) => {
      const { role, patient, account, box } = invitation
      if (invitation.answer !== undefined && invitation.answer !== answer) throw alreadyUsed()
      if (answer === patient) throw badRequest('a patient cannot answer her own invitation')
      const isFirstAnswer = answer !== undefined && invitation.answer === undefined
      if (isFirstAnswer) {
        const keys = keysInAnswer(answer)
        if (keys && keyIdToPublicKey(keys.signKey) === undefined)
          throw badRequest('answer must begin with a signing key')
        await store.put(storeKey(id), { ...invitation, answer, answeredMs: Date.now() })
      }
      if (account === undefined) return { role }
      const isFinished = box === undefined || invitation.untilMs <= this.#nowMs()
      return { role, admitted: { account, patient, isFinished } }
    })
  }

  /** Returns the helper's account, and enrols it if he answered with keys. Safe to repeat. */
  admit(patient: string, id: string): Promise<string> {
    return this.#withInvitation(id, patient, async (invitation) => {
      if (invitation.account !== undefined) return invitation.account
      if (invitation.answer === undefined)
        throw badRequest('nobody has answered this invitation yet')
      const keys = keysInAnswer(invitation.answer)
      const account = keys
        ? toHex(await enrolActing(this.#context.institution, keys))
        : invitation.answer
      await this.#saveAdmitted(storeKey(id), { ...invitation, account })
      return account
    })
  }

  /** Cancels an invitation, or marks it as finished if the helper was admitted. */
  close(patient: string, id: string): Promise<void> {
    return this.#withInvitation(id, patient, async (invitation, store) => {
      if (invitation.account === undefined) await store.delete(storeKey(id))
      else await this.#saveAdmitted(storeKey(id), { ...invitation, box: undefined })
    })
  }

  /** Lists every helper who was ever admitted, so that a lock can find him by name. */
  async listAdmitted(): Promise<AdmittedHelper[]> {
    await this.#loadAdmitted()
    const helperNames = this.#context.service(HelperNames)
    const helpers: AdmittedHelper[] = []
    for (const invitation of this.#admitted.values()) {
      const { patient, role, box, untilMs, answer, answeredMs, holder } = invitation
      const account = invitation.account!
      const isActing = answer !== account || holder !== undefined
      const label = isActing ? (await helperNames.of(patient))[account] : undefined
      helpers.push({
        account,
        patient,
        role,
        isActing,
        isOpen: box !== undefined && this.#nowMs() < untilMs,
        names: [holder?.name, label].filter((name) => name !== undefined),
        birthDates: holder?.birthDate === undefined ? [] : [holder.birthDate],
        sinceMs: answeredMs ?? untilMs - HELPER_LIMITS.days * DAY_MS,
      })
    }
    return helpers
  }

  async listForSuccessor(): Promise<PassedInvitation[]> {
    await this.#loadAdmitted()
    return [...this.#admitted].map(([key, { box: _box, copyNumber: _number, ...invitation }]) => ({
      ...invitation,
      key,
      account: invitation.account!,
    }))
  }

  /** Stores a departed member's invitation, so that staff here can find and lock its helper. */
  async adopt({ key, ...passed }: PassedInvitation): Promise<void> {
    await this.#loadAdmitted()
    const store = await this.store()
    await store.exclusive(key, async () => {
      if ((await store.get(key)) !== undefined) return
      const invitation = { ...passed, box: undefined }
      const copy: Copy = [key, invitation]
      const copyNumber = passed.holder && (await addCopy(this.#context, passed.patient, copy))
      await this.#saveAdmitted(key, { ...invitation, copyNumber })
    })
  }

  /** Records who holds an account without a chart. The first name stays, so a thief cannot change it. */
  async nameHolder(account: string, given: Holder): Promise<void> {
    await this.#loadAdmitted()
    const store = await this.store()
    const own = [...this.#admitted].filter(([, each]) => each.account === account)
    const holder = own.find(([, each]) => each.holder !== undefined)?.[1].holder ?? given
    for (const [key] of own)
      await store.exclusive(key, async () => {
        const invitation = await store.get(key)
        if (invitation === undefined || invitation.holder !== undefined) return
        const copy: Copy = [key, { ...invitation, holder, box: undefined }]
        const copyNumber = await addCopy(this.#context, invitation.patient, copy)
        await this.#saveAdmitted(key, { ...invitation, holder, copyNumber })
      })
  }

  async #saveAdmitted(key: string, invitation: StoredInvitation): Promise<void> {
    await (await this.store()).put(key, invitation)
    this.#admitted.set(key, invitation)
  }

  /**
   * Runs `step` on an invitation under its lock. Throws if it is not `owner`'s, where one is given,
   * or if it expired before the helper was admitted.
   */
  async #withInvitation<T>(
    id: string,
    owner: string | undefined,
    step: (invitation: StoredInvitation, store: Store<StoredInvitation>) => Promise<T>,
  ): Promise<T> {
    const store = await this.store()
    return store.exclusive(storeKey(id), async () => {
      const invitation = await store.get(storeKey(id))
      if (invitation === undefined) throw unknownInvitation()
      if (owner !== ANY_OWNER && owner !== invitation.patient) throw unknownInvitation()
      const hasExpired = invitation.account === undefined && invitation.untilMs <= this.#nowMs()
      if (hasExpired) throw unknownInvitation()
      return step(invitation, store)
    })
  }

  async #readRecent(patient: string): Promise<RecentInvitations> {
    const store = await this.recentStore()
    const recent = (await store.get(patient)) ?? []
    return recent.filter(({ untilMs }) => untilMs > this.#nowMs())
  }

  #nowMs(): number {
    return this.#context.institution.client.nowMs()
  }
}

export function serveHelperInvitations(api: PortalApi, context: GatewayContext): void {
  const invitations = context.service(HelperInvitations)
  const freeze = context.service(HandoverFreeze)
  context.keepSwept(invitations.store())
  context.keepSwept(invitations.recentStore())

  api.signed('family_invite', inviteParams, async ({ id, ...terms }, signer) => {
    const patient = await requireOwnChart(context, signer)
    await freeze.guard(() => invitations.create(patient, id, terms))
    return {}
  })
  api.signed('family_invitations', nothing, async (_, signer) => ({
    items: await invitations.listOpen(await requireOwnChart(context, signer)),
  }))
  api.open('family_answer', answerParams, ({ id, answer }) => invitations.answer(id, answer), {
    bodyBytesMax: 1024,
    perMinute: 600,
  })
  api.signed('family_admit', byId, async ({ id }, signer) => {
    const patient = await requireOwnChart(context, signer)
    return { account: await freeze.guard(() => invitations.admit(patient, id)) }
  })
  api.signed('family_closeInvitation', byId, async ({ id }, signer) => {
    await invitations.close(await requireOwnChart(context, signer), id)
    return {}
  })
}
