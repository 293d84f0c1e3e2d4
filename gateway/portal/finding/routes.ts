/** The API through which a clinician learns who the patients are whose charts she may read. */
import { Type } from 'typebox'
import { FINDING_LIMITS as LIMITS } from '../../../client/portal/finding/terms.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CallerSlots } from '../../../primitives/caller-slots.ts'
import { untilHangUp, type PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, Refusal } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { COST_MS, SearchAllowance } from '../../core/search-allowance.ts'
import type { Signer } from '../../core/signatures.ts'
import { purposesToAskFor } from '../staff/access-requests.ts'

const typed = Type.Optional(Type.String({ minLength: 1, maxLength: LIMITS.charactersMax }))
const birthDate = Type.String({ pattern: String.raw`^\d{4}(-\d\d-\d\d)?$` })
const searchParams = Type.Object(
  {
    number: typed,
    name: typed,
    birthDates: Type.Array(birthDate, { maxItems: LIMITS.birthDatesMax }),
  },
  CLOSED,
)
const hitsParams = Type.Object(
  { requests: Type.Array(hex32, { maxItems: LIMITS.hitsMax }) },
  CLOSED,
)

const SEARCHES_OF_ONE_ACCOUNT = { slots: 2, queueMax: 4 }
const tooManyAtOnce = (): Refusal =>
  new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many searches at once', { retryAfterMs: 1_000 })

/** The answers are loaded on first use, because they include the policy engine. */
export function serveFinding(api: PortalApi, context: GatewayContext): void {
  const allowance = context.service(SearchAllowance)
  // A charge for each candidate would tell her how many patients are closed to her.
  const searches = new CallerSlots(SEARCHES_OF_ONE_ACCOUNT, tooManyAtOnce)

  /** Clerks have accounts of the same kind as doctors, so the policy decides. */
  async function admit(signer: Signer): Promise<void> {
    if (!(await purposesToAskFor(context, signer)).includes('TREAT'))
      throw forbidden("only staff whom the network's policy lets treat may find a patient")
    allowance.admit(toHex(signer.account))
  }

  api.signed('patientCard_search', searchParams, async (terms, signer, reply) => {
    if (!signer.isOwn) throw forbidden("only this institution's staff may search its register")
    await admit(signer)
    const { searchRegister } = await import('./register.ts')
    const signal = untilHangUp(reply)
    const found = await searches.run(toHex(signer.account), signal, () =>
      searchRegister(context, signer.account, terms, signal),
    )
    allowance.charge(toHex(signer.account), found.cards.length * COST_MS.patient)
    return found
  })

  api.signed('patientCard_ofHits', hitsParams, async ({ requests }, signer) => {
    await admit(signer)
    const { cardsOfHits } = await import('./cards.ts')
    return cardsOfHits(context, signer.account, requests)
  })
}
