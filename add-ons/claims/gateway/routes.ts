/** The portal API's methods for insurance claims, and who may call each. */
import { Type, type TProperties, type TObject } from 'typebox'
import { CLAIM_UPLOAD_BYTES_MAX, DISPUTE_REASONS } from '../client/types.ts'
import type { Bill, BillPage } from '../client/types.ts'
import { equalBytes, fromHex, maybeFromHex, toHex } from '../../../primitives/bytes.ts'
import type { Role } from '../../../primitives/calls/attributes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'
import { requireRole, type Signer } from '../../../gateway/core/signatures.ts'
import { methodsFor, RECORDS_OFFICE } from '../../../gateway/core/staff-methods.ts'
import { badRequest } from '../../../gateway/core/refusal.ts'
import { withDisputesLeft } from './disputes.ts'
import { refusal } from './errors.ts'
import { billOf, ClaimCopies, forPatient } from './files.ts'
import {
  decisionHash,
  findClaim,
  pageOfIds,
  proveClaims,
  ruleBroken,
  send,
  type Proven,
} from './claims-contract.ts'

const SWEEP_PAUSE_MS = 5 * 60_000
const PAYERS: readonly Role[] = ['administrator', 'payer']
const UPLOAD = { bodyBytesMax: 2 * CLAIM_UPLOAD_BYTES_MAX + 4096 }

const fields = <P extends TProperties>(properties: P): TObject<P> => Type.Object(properties, CLOSED)
const claim = Type.String({ pattern: '^[0-9a-f]{6,64}$' })
const file = Type.String()
// These load the importer.
const provider = () => import('./provider.ts')
const payer = () => import('./payer.ts')
const payments = () => import('./payments.ts')

function bytesOf(text: string): Uint8Array {
  const bytes = maybeFromHex(text)
  if (bytes === undefined) throw badRequest('file must be in hex')
  return bytes
}

export function serveClaims(api: PortalApi, context: GatewayContext): void {
  const copies = context.service(ClaimCopies)
  const { member } = context.institution
  const current = async (row: Proven): Promise<Bill> =>
    billOf(row, await (await provider()).currentCopy(context, row))
  const show = async (id: string): Promise<Bill> => current(await findClaim(context, id))

  /** Runs a step on one claim. A repeated request waits for the first, and then sees its result. */
  async function change(
    prefix: string,
    step: (row: Proven, id: Uint8Array) => unknown,
  ): Promise<Bill> {
    const { id } = await findClaim(context, prefix)
    await context.locks.run(`claim ${id}`, async () =>
      step(await findClaim(context, id), fromHex(id)),
    )
    return show(id)
  }

  context.every('filing decisions on claims', SWEEP_PAUSE_MS, async () => {
    const unfiled = await copies.idsWhere(({ response }) => response !== 'cancelled')
    if (unfiled.length === 0) return
    const active = new Set(await copies.idsWhere(({ response }) => response === 'active'))
    for (const row of await proveClaims(context, unfiled)) {
      const isDue = row.decision !== null && (row.state === 'cancelled' || !active.has(row.id))
      if (row.provider === member && isDue) await current(row)
    }
  })

  const staff = methodsFor([...RECORDS_OFFICE, 'payer'], api)
  const page = fields({ before: Type.Optional(Type.Integer({ minimum: 1 })) })
  staff('claim_list', page, async ({ before }): Promise<BillPage> => {
    const { ids, next } = await pageOfIds(context, before)
    const rows = await proveClaims(context, ids)
    const found = await copies.get(rows.map(({ id }) => id))
    return { claims: rows.map((row, at) => billOf(row, found[at])), next }
  })
  staff('claim_show', fields({ claim }), (params) => show(params.claim))
  const format = Type.Enum(['fhir', 'x12'])
  staff('claim_remittance', fields({ claim, format }), async (params) => {
    const row = await findClaim(context, params.claim)
    return { text: await (await provider()).remittanceOf(context, row, params.format) }
  })

  const submission = fields({
    file,
    index: Type.Integer({ minimum: 0 }),
    payer: Type.Optional(Type.Integer()),
    patient: Type.Optional(Type.String({ minLength: 1, maxLength: 200 })),
  })
  api.signed(
    'claim_submit',
    submission,
    async (params, signer) => {
      requireRole(signer, RECORDS_OFFICE)
      return (await provider()).submitFromFile(context, { ...params, file: bytesOf(params.file) })
    },
    UPLOAD,
  )
  methodsFor(RECORDS_OFFICE, api)('claim_withdraw', fields({ claim }), (params) =>
    change(
      params.claim,
      (row, id) => row.state === 'cancelled' || send(context, 'withdraw', { claim: id }),
    ),
  )

  api.signed(
    'claim_plan',
    fields({ file }),
    async (params, signer) => {
      requireRole(signer, PAYERS)
      return (await payer()).setPlan(context, bytesOf(params.file))
    },
    UPLOAD,
  )
  const payers = methodsFor(PAYERS, api)
  payers('claim_adjudicate', fields({ claim }), (params) =>
    change(params.claim, async (row) => (await payer()).adjudicateClaim(context, row)),
  )
  const cents = Type.Integer({ minimum: 0, maximum: 1e15 })
  const allowed = Type.Union([cents, Type.Null()])
  payers('claim_review', fields({ claim, line: Type.Integer({ minimum: 1 }), allowed }), (params) =>
    change(params.claim, async (row) => (await payer()).reviewLine(context, row, params)),
  )
  const inCoins = Type.Boolean()
  payers('claim_refund', fields({ claim, inCoins, amount: cents }), async (params, signer) => {
    // The role payer spends a payer's coins, and not a provider's.
    if (params.inCoins) requireRole(signer, ['administrator'])
    return change(params.claim, async (row) => (await payments()).refundClaim(context, row, params))
  })
  payers('claim_pay', fields({ claim, inCoins, amount: Type.Optional(cents) }), (params) =>
    change(params.claim, async (row) => (await payments()).payClaim(context, row, params)),
  )
  payers('claim_resolve', fields({ claim, upheld: Type.Boolean() }), ({ claim: prefix, upheld }) =>
    change(prefix, async ({ dispute }, id) => {
      if (dispute?.state !== (upheld ? 'upheld' : 'rejected'))
        await send(context, 'resolve', { claim: id, upheld })
    }),
  )

  const idsOf = ({ account }: Signer): Promise<string[]> =>
    copies.idsWhere(({ patient }) => patient === toHex(account))
  api.signed('claim_own', fields({}), async (_, signer) => {
    const bills = await Promise.all((await proveClaims(context, await idsOf(signer))).map(current))
    const readable = bills.filter(({ details }) => details !== undefined)
    return { bills: await withDisputesLeft(context, readable.map(forPatient)) }
  })
  const dispute = fields({ claim: hex32, reason: Type.Enum(DISPUTE_REASONS) })
  api.signed('claim_dispute', dispute, async ({ claim: own, reason }, signer) => {
    if (!(await idsOf(signer)).includes(own)) throw ruleBroken('CLAIM_NOT_FOUND')
    const bill = await change(
      own,
      (row, id) => row.dispute?.state === 'open' || send(context, 'dispute', { claim: id, reason }),
    )
    return (await withDisputesLeft(context, [forPatient(bill)]))[0]!
  })

  /** The claim, if the signer is the gateway of its `party`. */
  async function askedBy(party: 'provider' | 'payer', id: string, signer: Signer): Promise<Proven> {
    const row = signer.kind === 'institution' ? await findClaim(context, id) : undefined
    if (row?.[party] === signer.member && !signer.isOwn) return row
    throw ruleBroken('CLAIM_NOT_FOUND')
  }
  const whole = fields({ claim: hex32 })
  api.signed('claim_locate', whole, async (params, signer) => {
    const row = await askedBy('payer', params.claim, signer)
    return (await provider()).locate(context, row)
  })
  api.signed('claim_decision', whole, async (params, signer) => {
    const { id, decision } = await askedBy('provider', params.claim, signer)
    const [copy] = await copies.get([id])
    const text = copy?.decisions.find(
      (each) => decision && equalBytes(decisionHash(each), decision),
    )
    if (text === undefined) throw refusal('CLAIM_DETAILS_MISSING', 'this gateway has no decision')
    return { text }
  })
}
