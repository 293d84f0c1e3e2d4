/**
 * The emergency lookup of an outage. The network's search needs a quorum, so the own custodian finds
 * the patient, and the search contract's rules are applied here, to the own node's rows. As usual,
 * the answer names accounts and opens nothing.
 */
import { Type, type Static } from 'typebox'
import { parseNameTerm } from '../../../client/search/name-term.ts'
import { IDENTITY_LIMITS } from '../../../custodian-api/patients/patient-identity.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { Term } from '../../../privacy/search/segment.ts'
import { OWN_NUMBER_SYSTEM, parseTerm } from '../../../privacy/search/terms.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OutageReading } from '../../core/outage-reading.ts'
import { forbidden, Refusal, spentForToday } from '../../core/refusal.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { LookupBudget } from './lookup-budget.ts'

const typed = Type.String({ maxLength: IDENTITY_LIMITS.charactersMax })
const sought = Type.Union([
  Type.Object({ identifier: typed }, CLOSED),
  Type.Object({ person: Type.Object({ name: typed, birthDate: typed }, CLOSED) }, CLOSED),
])
type Sought = Static<typeof sought>

const refused = (reason: string, message: string): Refusal =>
  new Refusal(409, 'OUTAGE_READ_REFUSED', message, { reason })

const withSystem = (identifier: string): string =>
  identifier.includes('|') ? identifier : `${OWN_NUMBER_SYSTEM}|${identifier}`

function termOf(params: Sought): Term {
  try {
    if ('person' in params) return parseNameTerm(params.person)
    return parseTerm('identifier', withSystem(params.identifier))
  } catch (error) {
    if (errorCode(error) !== 'SEARCH_TERM_INVALID') throw error
    throw new Refusal(400, 'SEARCH_TERM_INVALID', (error as Error).message)
  }
}

function askCustodian({ institution }: GatewayContext, params: Sought): Promise<Uint8Array[]> {
  const { custodian } = institution
  if ('person' in params) {
    const { name, birthDate } = params.person
    return custodian.findByNameAndBirth({ name: name.toWellFormed(), birthDate })
  }
  const [system, ...rest] = withSystem(params.identifier).split('|')
  return custodian.findByNumber({ system: system!, value: rest.join('|') })
}

async function findAccounts(
  context: GatewayContext,
  params: Sought,
  signer: Signer,
): Promise<string[]> {
  const { client, member } = context.institution
  // The rules are loaded on first use, because they include the policy engine.
  const { findLookupFault, isBarred, mayBeFound } = await import('./lookup-rules.ts')
  const state = remoteState(client, 'final', { signal: context.signal })
  const asker = { ...signer, member, nowMs: BigInt(client.nowMs()) }

  const sinceMs = context.outage && BigInt(context.outage.sinceMs)
  const fault = await state.read((reader) => findLookupFault(reader, asker, sinceMs))
  if (fault !== undefined) {
    const message = 'only a clinician who could break the glass may do that'
    throw new Refusal(403, 'GATEWAY_FORBIDDEN', message, { result: fault })
  }
  if (context.outage === undefined)
    throw refused('healthy', 'this hospital does not read in an outage now, so look up as usual')
  const { items: restrictions } = await client.callSigned('outage_restrictions', {})
  if (await state.read((reader) => isBarred(reader, asker, restrictions)))
    throw refused('restricted', 'a privacy officer has barred this reader')

  const { field, value } = termOf(params)
  const budget = context.service(LookupBudget)
  if (!budget.spend(toHex(signer.account), `${field} ${value}`, client.nowMs()))
    throw spentForToday('CLIENT_SEARCH_BUDGET_SPENT', "today's lookups are used up", client.nowMs())
  const candidates = await askCustodian(context, params)
  const areFound = await state.readEach(candidates, (reader, subject) =>
    mayBeFound(reader, asker, subject, restrictions),
  )
  return candidates.filter((_, at) => areFound[at]).map(toHex)
}

export function serveOutageLookup(api: PortalApi, context: GatewayContext): void {
  api.signed(
    'findPatientInOutage',
    sought,
    async (params, signer) => {
      if (!signer.isOwn || signer.kind !== 'clinician')
        throw forbidden("only this institution's clinicians may do that")
      const reading = context.service(OutageReading)
      const accounts = await reading.during((now) => findAccounts(now, params, signer))
      addToLog(signer, { isFound: accounts.length > 0 })
      return { accounts }
    },
    { servesOutage: true },
  )
}
