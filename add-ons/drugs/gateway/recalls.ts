/** Recalls a lot, and finds its holders and the institution's own patients who got it. */
import type { OwnRecall, Recall, RecallNotice } from '../client/types.ts'
import { holdings, items, lots, recallCount, recalls } from '../../../contracts/drugs/tables.ts'
import type { LotRow } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { lotId } from '../../../primitives/calls/drugs.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { oneTo } from '../../../gateway/core/contract-calls.ts'
import { gtinText, idOf, parseKey } from './codes.ts'
import { Details, keepText } from './details.ts'
import { openLedger, send, type Ledger } from './drugs-contract.ts'
import { oldCaseHolders } from './old-cases.ts'
import { isConfirmed, Patients, type Pack } from './patients.ts'

/** One row for each member that ever had the lot, however many units there are. */
export function holdersOf(reader: Reader, lot: Uint8Array): Recall['holders'] {
  return reader
    .get(lots, lot)!
    .holders.map((member) => ({ member, ...reader.get(holdings, lot, member)! }))
    .filter(({ held, outgoing, incoming }) => held + outgoing + incoming > 0)
}

export async function noticeOf(details: Details, row: LotRow): Promise<RecallNotice> {
  const { by, reason, timeMs } = row.recall!
  return {
    gtin: gtinText(row.gtin),
    lot: await details.text(row.number, by),
    reason: await details.text(reason, by),
    name: await details.productName(row.gtin),
    timeMs: Number(timeMs),
  }
}

function summed(holders: Recall['holders']): Recall['holders'] {
  return [...Map.groupBy(holders, ({ member }) => member).values()].map((own) =>
    own.reduce((sum, { member, held, outgoing, incoming }) => ({
      member,
      held: sum.held + held,
      outgoing: sum.outgoing + outgoing,
      incoming: sum.incoming + incoming,
    })),
  )
}

/** The holders that the asking member may see. */
export async function holdersFor(
  context: GatewayContext,
  ledger: Ledger,
  lot: Uint8Array,
  { isFresh = false } = {},
): Promise<Recall['holders']> {
  const { rows, member, settings } = ledger
  const { gtin, manufacturer } = (await rows.read((reader) => reader.get(lots, lot)))!
  const counted = await rows.read((reader) => holdersOf(reader, lot))
  if (manufacturer === member)
    return summed([...counted, ...(await oldCaseHolders(context, ledger, { lot, gtin, isFresh }))])
  return counted.filter((each) => each.member === member || settings.regulators.includes(member))
}

export async function recall(
  context: GatewayContext,
  params: { readonly gtin: string; readonly lot: string; readonly reason: string },
): Promise<Recall> {
  const gtin = parseKey('gtin', params.gtin)
  const lot = lotId(gtin, await keepText(context, params.lot))
  await send(context, 'recall', { lot, reason: await keepText(context, params.reason) })
  const ledger = await openLedger(context)
  const row = (await ledger.rows.read((reader) => reader.get(lots, lot)))!
  const holders = await holdersFor(context, ledger, lot, { isFresh: true })
  return { ...(await noticeOf(new Details(context, ledger), row)), holders }
}

/** The lot of a pack, if the patient did get the pack and the lot is recalled. */
function recalledLot(reader: Reader, pack: Pack): Uint8Array | undefined {
  const lot = reader.get(items, idOf(pack))?.lot
  return lot && reader.get(lots, lot)?.recall && isConfirmed(reader, pack) ? lot : undefined
}

export async function listRecalls(
  context: GatewayContext,
  withPatients: boolean,
): Promise<Recall[]> {
  const ledger = await openLedger(context)
  const details = new Details(context, ledger)
  const recalled = await ledger.rows.read((reader) =>
    oneTo(reader.get(recallCount) ?? 0).map((number) => reader.get(recalls, number)!),
  )
  const gtins = await ledger.rows.read(
    (reader) =>
      new Set(recalled.map((lot) => reader.get(lots, lot)).map((row) => gtinText(row!.gtin))),
  )
  const all = withPatients && gtins.size > 0 ? [...(await context.service(Patients).all())] : []
  const affected = await ledger.rows.read((reader) =>
    all.flatMap(([account, packs]) =>
      packs.flatMap((pack) => {
        const lot = gtins.has(pack.gtin) && recalledLot(reader, pack)
        return lot ? [{ account, lot: toHex(lot) }] : []
      }),
    ),
  )
  const list: Recall[] = []
  for (const lot of recalled.toReversed()) {
    const accounts = affected.filter((each) => each.lot === toHex(lot)).map((each) => each.account)
    const patients = []
    for (const account of new Set(accounts)) patients.push(await contactOf(context, account))
    const row = (await ledger.rows.read((reader) => reader.get(lots, lot)))!
    const holders = await holdersFor(context, ledger, lot)
    list.push({ ...(await noticeOf(details, row)), holders, ...(withPatients && { patients }) })
  }
  return list
}

async function contactOf(
  { institution }: GatewayContext,
  account: string,
): Promise<NonNullable<Recall['patients']>[number]> {
  const identity = await institution.custodian.identity(fromHex(account))
  const identifiers = identity.identifiers.map(({ value }) => value)
  return { account, name: identity.names[0] ?? null, identifiers }
}

/** Needs no ledger for a patient who got nothing, so it also answers while the feature is off. */
export async function ownRecalls(context: GatewayContext, patient: string): Promise<OwnRecall[]> {
  const packs = await context.service(Patients).packsOf(patient)
  if (packs.length === 0) return []
  const ledger = await openLedger(context)
  const details = new Details(context, ledger)
  const found = await ledger.rows.read((reader) =>
    packs.flatMap((pack) => {
      const lot = recalledLot(reader, pack)
      return lot ? [{ pack, row: reader.get(lots, lot)! }] : []
    }),
  )
  const list: OwnRecall[] = []
  for (const { pack, row } of found)
    list.push({ ...(await noticeOf(details, row)), serial: pack.serial, dispensedMs: pack.timeMs })
  return list
}
