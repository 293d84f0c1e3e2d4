/** Receives, unpacks and dispenses what staff scan. The gateway writes the EPCIS event itself. */
import type { Dispensed, Handled, Readiness } from '../client/types.ts'
import { DRUGS_CODES, type DrugCode } from '../../../contracts/drugs/codes.ts'
import { eventAt } from '../../../contracts/drugs/events.ts'
import { ownerOf, partnersOf } from '../../../contracts/drugs/partners.ts'
import { items } from '../../../contracts/drugs/tables.ts'
import type { Item } from '../interop/epcis/model.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { badRequest, Refusal } from '../../../gateway/core/refusal.ts'
import { capture } from './capture.ts'
import { idOf } from './codes.ts'
import { Details } from './details.ts'
import { openLedger, type Ledger } from './drugs-contract.ts'
import { notGenuine } from './errors.ts'
import { patientOf } from './find-patients.ts'
import { readinessOf } from './inspect.ts'
import { scanItem } from './scans.ts'
import { eventsOf } from './trace.ts'
import { verify } from './verify.ts'

interface Scanned {
  readonly code: string
  readonly isSetAside?: boolean
}

const REFUSALS: Record<Exclude<Readiness, 'ready' | 'done'>, DrugCode> = {
  gone: 'DRUG_OUT_OF_ORDER',
  elsewhere: 'DRUG_NOT_HOLDER',
  'sent away': 'DRUG_OUT_OF_ORDER',
  'not received': 'DRUG_OUT_OF_ORDER',
  packed: 'DRUG_PACKED',
  'single pack': 'DRUG_CONTAINER_INVALID',
  container: 'DRUG_CONTAINER_INVALID',
  'no pharmacy': 'DRUG_ROLE_INVALID',
}

const linkOf = (item: Item): string =>
  'sscc' in item
    ? `https://id.gs1.org/00/${item.sscc}`
    : `https://id.gs1.org/01/${item.gtin}/21/${encodeURIComponent(item.serial)}`

/** A second scan of the same code waits for the first, and then finds the step done. */
const inTurn = <T>(context: GatewayContext, item: Item, work: () => Promise<T>): Promise<T> =>
  context.locks.run(`handling the scan of ${linkOf(item)}`, work)

/** An EPCIS event of this moment. A partner's clock may be ahead, so it follows the item's last. */
async function eventNow(context: GatewayContext, item: Item, fields: object): Promise<string> {
  const { rows } = await openLedger(context)
  const { timeMs } = (await rows.read((reader) => reader.get(items, idOf(item))))!
  return JSON.stringify({
    '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
    eventTime: new Date(Math.max(context.institution.client.nowMs(), Number(timeMs))),
    eventTimeZoneOffset: '+00:00',
    ...fields,
  })
}

/** The GLN to which the item was shipped. Undefined if the shipper does not produce its event. */
async function destinationOf(
  context: GatewayContext,
  ledger: Ledger,
  id: Uint8Array,
): Promise<string | undefined> {
  const shipping = await ledger.rows.read((reader) =>
    eventsOf(reader, id)
      .map(({ event, item, position }) => ({ event, ...eventAt(reader, item, position)! }))
      .findLast(({ step }) => step === 'ship'),
  )
  const event = await new Details(context, ledger).event(shipping!.event, shipping!.by)
  if (event?.step !== 'ship') return undefined
  const partners = partnersOf(ledger.settings)
  return [event.to.location, event.to.possessor, event.to.owner].find(
    (gln) => gln !== undefined && ownerOf(partners, 'gln', BigInt(gln)) === ledger.member,
  )
}

async function handle(
  context: GatewayContext,
  step: 'receive' | 'unpack',
  { code, isSetAside }: Scanned,
  fieldsOf: (item: Item, ledger: Ledger) => Promise<object>,
): Promise<Handled> {
  const item = await scanItem(await openLedger(context), code)
  return inTurn(context, item, async () => {
    const { verdict, reason } = await verify(context, code, { inHand: true })
    const isSpoiled = verdict === 'recalled' || verdict === 'expired'
    if (verdict !== 'genuine' && !(isSpoiled && isSetAside)) throw notGenuine(verdict, reason)
    const ledger = await openLedger(context)
    const readiness = await ledger.rows.read((reader) =>
      readinessOf(reader, ledger, idOf(item), step),
    )
    if (readiness === 'done') return { isNew: false, isUnfinished: false }
    if (readiness !== 'ready')
      throw new Refusal(409, REFUSALS[readiness], DRUGS_CODES[REFUSALS[readiness]], { readiness })
    const document = await eventNow(context, item, await fieldsOf(item, ledger))
    const { isUnfinished } = await capture(context, { document })
    return { isNew: true, isUnfinished }
  })
}

export const receive = (context: GatewayContext, params: Scanned): Promise<Handled> =>
  handle(context, 'receive', params, async (item, ledger) => {
    const site = await destinationOf(context, ledger, idOf(item))
    return {
      type: 'ObjectEvent',
      epcList: [linkOf(item)],
      action: 'OBSERVE',
      bizStep: 'receiving',
      ...(site && { bizLocation: { id: `https://id.gs1.org/414/${site}` } }),
    }
  })

/** An event that lists no children takes everything out of the container. */
export const unpack = (context: GatewayContext, params: Scanned): Promise<Handled> =>
  handle(context, 'unpack', params, async (item) => ({
    type: 'AggregationEvent',
    parentID: linkOf(item),
    action: 'DELETE',
    bizStep: 'unpacking',
  }))

/** Verifies a scanned pack, and captures its dispensing now. */
export async function dispense(
  context: GatewayContext,
  params: { readonly code: string; readonly patient: string },
): Promise<Dispensed> {
  const unit = await scanItem(await openLedger(context), params.code)
  const patient = await patientOf(context, params.patient)
  if (!('gtin' in unit)) throw badRequest('the code is that of a container')
  return inTurn(context, unit, async () => {
    const answer = await verify(context, params.code, { patient, inHand: true })
    const { verdict, reason, isYours, isReported } = answer
    if (isYours && verdict !== 'duplicate') return { isNew: false }
    if (verdict !== 'genuine') throw notGenuine(verdict, reason)
    const document = await eventNow(context, unit, {
      type: 'ObjectEvent',
      epcList: [linkOf(unit)],
      action: 'OBSERVE',
      bizStep: 'dispensing',
      disposition: 'dispensed',
    })
    await capture(context, { document, patient })
    return { isNew: true, ...(isReported && { isReported }) }
  })
}
