/** The portal API's methods for drug tracing, and who may call each. */
import { Type, type Static, type TObject, type TProperties } from 'typebox'
import { DRUG_ROLES, hasDrugRole } from '../client/types.ts'
import { EPCIS_LIMITS } from '../interop/epcis/errors.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { requireLicence } from '../../../gateway/auth/standing.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { MethodOptions, PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'
import { hasRole, type Signer } from '../../../gateway/core/signatures.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { Patients } from './patients.ts'
import { code, digits, tenths, text, whole } from './schemas.ts'
import type * as Service from './service.ts'

type Task = keyof typeof DRUG_ROLES

/** The institution's own account may do everything, for its warehouse and pharmacy systems. */
const may = (task: Task, { isOwn, kind, role }: Signer): boolean =>
  isOwn && (kind === 'institution' || hasDrugRole(task, role))
const isPatient = ({ isOwn, kind }: Signer): boolean => isOwn && kind === 'patient'

function demand(task: Task, who: Signer): void {
  if (!may(task, who))
    throw forbidden(
      `that needs one of these roles at this institution: ${DRUG_ROLES[task].join(', ')}`,
    )
}

export function serveDrugs(api: PortalApi, context: GatewayContext): void {
  /** Without a task, `answer` must check the signer. */
  function method<P extends TProperties>(
    name: string,
    task: Task | undefined,
    fields: P,
    answer: (
      drugs: typeof Service,
      params: Static<TObject<P>>,
      who: Signer,
    ) => Promise<object | void>,
    options?: MethodOptions,
  ): void {
    api.open(
      `drug_${name}`,
      Type.Object(fields, CLOSED),
      async (params, request) => {
        const who = await api.signerOf(request, `drug_${name}`, params)
        if (task !== undefined) demand(task, who)
        return (await answer(await import('./service.ts'), params, who)) ?? {}
      },
      options,
    )
  }
  const { Optional } = Type
  context.keepSwept(context.service(Patients).store())

  const range = Optional(Type.Object({ min: tenths, max: tenths }, CLOSED))
  method('product', 'recall', { gtin: digits, name: text, range }, (drugs, params) =>
    drugs.registerProduct(context, params),
  )
  method(
    'capture',
    'handle',
    { document: Type.String(), patient: Optional(text) },
    (drugs, params, who) => {
      if (params.patient !== undefined) demand('dispense', who)
      return drugs.capture(context, params)
    },
    // JSON escapes the document's quotes and line ends.
    { bodyBytesMax: 2 * EPCIS_LIMITS.bytes },
  )
  const step = Type.Enum(['receive', 'unpack', 'dispense'])
  method('inspect', 'handle', { step, code, patient: Optional(text) }, (drugs, params, who) => {
    if (params.patient !== undefined) demand('dispense', who)
    return drugs.inspect(context, params)
  })
  const scanned = { code, isSetAside: Optional(Type.Boolean()) }
  method('receive', 'handle', scanned, (drugs, params) => drugs.receive(context, params))
  method('unpack', 'handle', scanned, (drugs, params) => drugs.unpack(context, params))
  const sought = {
    patient: Type.String({ maxLength: 200, pattern: '\\S' }),
    born: Optional(Type.String({ pattern: '^\\d{4}-\\d\\d-\\d\\d$' })),
  }
  method('patients', 'dispense', sought, async (drugs, params, who) => {
    if (!hasRole(who, ['administrator'])) await requireLicence(context, who.account)
    return { patients: await drugs.findPatients(context, params) }
  })
  method('dispense', 'dispense', { code, patient: text }, (drugs, params) =>
    drugs.dispense(context, params),
  )
  method(
    'verify',
    undefined,
    { code, isRemote: Optional(Type.Boolean()) },
    (drugs, params, who) => {
      if (isPatient(who)) return drugs.verify(context, params.code, { patient: toHex(who.account) })
      demand('handle', who)
      return drugs.verify(context, params.code, { inHand: params.isRemote !== true })
    },
  )
  method('report', 'recall', { code }, (drugs, params) => drugs.reportClone(context, params.code))
  method('trace', 'handle', { code }, (drugs, params) => drugs.trace(context, params.code))

  method('recall', 'recall', { gtin: digits, lot: text, reason: text }, (drugs, params) =>
    drugs.recall(context, params),
  )
  method('recalls', 'handle', {}, async (drugs, _, who) => ({
    recalls: await drugs.listRecalls(context, may('dispense', who)),
  }))
  method('own_recalls', undefined, {}, async (drugs, _, who) => {
    if (!isPatient(who)) throw forbidden("only this institution's patients may do that")
    return { recalls: await drugs.ownRecalls(context, toHex(who.account)) }
  })

  method('stock', 'handle', {}, async (drugs) => ({ stock: await drugs.listStock(context) }))
  method('level', 'handle', { site: digits, gtin: digits, level: whole }, (drugs, params) =>
    drugs.setLevel(context, params),
  )
  const amount = Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER })
  const terms = { number: text, seller: text, gtin: digits, quantity: whole, amount, days: whole }
  method('order', 'order', terms, (drugs, params) => drugs.placeOrder(context, params))
  const order = { number: text, buyer: Optional(text) }
  method('order_show', 'handle', order, (drugs, params) => drugs.showOrder(context, params))
  const how = Type.Enum(['accept', 'refund'])
  method('order_settle', 'order', { ...order, how }, (drugs, params) =>
    drugs.showOrder(context, params),
  )

  const wanted = { kind: Type.Enum(['event', 'text']), hash: hex32 }
  method('details', undefined, wanted, (drugs, { kind, hash }, who) => {
    if (who.kind !== 'institution') throw forbidden('only institutions may do that')
    return drugs.produce(context, kind, hash, who.member)
  })
}
