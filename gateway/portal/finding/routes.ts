/** The API through which a clinician learns who the patients are whose charts she may read. */
import { Type } from 'typebox'
import { FINDING_LIMITS as LIMITS } from '../../../client/portal/finding/terms.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { COST_MS, SearchAllowance } from '../../core/search-allowance.ts'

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

/** The answers are loaded on first use, because they include the policy engine. */
export function serveFinding(api: PortalApi, context: GatewayContext): void {
  const allowance = context.service(SearchAllowance)

  api.signed('patientCard_search', searchParams, async (terms, { isOwn, kind, account }) => {
    if (!isOwn || kind !== 'clinician')
      throw forbidden("only this institution's clinicians may do that")
    allowance.admit(toHex(account))
    const { searchRegister } = await import('./register.ts')
    const found = await searchRegister(context, account, terms)
    allowance.charge(toHex(account), found.cards.length * COST_MS.patient)
    return found
  })

  api.signed('patientCard_ofHits', hitsParams, async ({ requests }, { kind, account }) => {
    if (kind !== 'clinician') throw forbidden('only a clinician may do that')
    allowance.admit(toHex(account))
    const { cardsOfHits } = await import('./cards.ts')
    return cardsOfHits(context, account, requests)
  })
}
