/** The methods with which the records office merges two patients, and undoes that. */
import { Type } from 'typebox'
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import type { PatientDetails } from '../../../client/portal/patient-merges.ts'
import { signDecision } from '../../../custodian-api/messages/reviews.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { changeMerge, comparePair, listMerges } from '../../core/merges.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { badRequest, notFound } from '../../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import { methodsFor, RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { listDuplicates, suggestDuplicates } from './duplicates.ts'

const patient = Type.String({ minLength: 1, maxLength: 200 })
const compareParams = Type.Object({ from: patient, into: patient }, CLOSED)
const pageParams = Type.Object({ skip: Type.Integer({ minimum: 0 }) }, CLOSED)
const year = Type.Integer({ minimum: 0, maximum: 9999 })
const suggestionParams = Type.Object({ ...pageParams.properties, year }, CLOSED)
const accounts = Type.Object({ from: hex32, into: hex32 }, CLOSED)
const decisionParams = Type.Object(
  { id: Type.String({ pattern: '^[0-9a-f]{12}$' }), isSamePerson: Type.Boolean() },
  CLOSED,
)

export function serveMerges(api: PortalApi, context: GatewayContext): void {
  const define = methodsFor(RECORDS_OFFICE, api)
  const { institution } = context
  const { custodian } = institution

  async function requireOneAccount(text: string): Promise<string> {
    const found = await findPatientAccount(institution, text.toWellFormed())
    if (found === undefined) throw notFound(`${text} does not name exactly one patient here`)
    return found.patient
  }
  async function withContact(details: PatientDetails): Promise<PatientDetails> {
    const contact = await custodian.contactDetails(fromHex(details.account))
    return { ...details, ...(contact && { contact }) }
  }
  define('comparePatients', compareParams, async (params, { account }) => {
    const [from, into] = await Promise.all([
      requireOneAccount(params.from),
      requireOneAccount(params.into),
    ])
    if (from === into) throw badRequest('both name the same account')
    const pair = await comparePair(context, { from, into })
    context.logger.info({ by: toHex(account), from, into }, 'two patients were compared')
    return { ...pair, from: await withContact(pair.from), into: await withContact(pair.into) }
  })

  for (const action of ['merge', 'unmerge'] as const) {
    define(`${action}Patients`, accounts, async (pair, { account }) => {
      const directoryQuery = { members: [institution.member], accounts: [account] }
      const [directory] = await getDirectories(institution.client, directoryQuery)
      const name = directory?.staff.find((each) => equalBytes(each.account, account))?.name
      const by = { account: toHex(account), name: name ?? `account ${toHex(account).slice(0, 8)}` }
      return changeMerge(context, { ...pair, action, by })
    })
  }
  define('listDuplicatePatients', pageParams, ({ skip }) => listDuplicates(context, skip))
  define('suggestDuplicatePatients', suggestionParams, (params) =>
    suggestDuplicates(context, params),
  )
  define('listPatientMerges', nothing, async () => ({ items: await listMerges(context) }))

  define('listErasureReviews', nothing, async () => {
    const all = await custodian.erasureReviews({})
    const pending = all.filter(({ status }) => status === 'pending')
    const items = pending.map(({ id, about, identity, openedMs }) => {
      const { names, birthDates, identifiers, deceased } = identity
      const details = { account: toHex(about), names, birthDates, identifiers, deceased }
      return { id: toHex(id), openedMs: Number(openedMs), patient: details }
    })
    return { items }
  })
  define('decideErasureReview', decisionParams, async ({ id, isSamePerson }, { account }) => {
    const status = isSamePerson ? 'approved' : 'rejected'
    const signed = signDecision(institution.client.signer().signer, { id: fromHex(id), status })
    const decided = await custodian.decideErasureReview(signed)
    if (decided === null) throw notFound('there is no such review, or it is settled')
    context.logger.info({ by: toHex(account), review: id, status }, 'an erasure review was decided')
    return {}
  })
}
