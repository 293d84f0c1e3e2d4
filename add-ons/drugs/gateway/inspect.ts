/** Says what a scanned item is, and whether staff can receive, unpack or dispense it now. */
import type { Inspection, PackLine, Readiness, ScanStep } from '../client/types.ts'
import { isAmong, lotFault } from '../../../contracts/drugs/partners.ts'
import { lots } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { dateOf, gtinText, idOf } from './codes.ts'
import { childrenOf, currentItem, lotsIn } from './containers.ts'
import { Details } from './details.ts'
import { openLedger, type Ledger } from './drugs-contract.ts'
import { patientOf } from './find-patients.ts'
import { noticeOf } from './recalls.ts'
import { scan } from './scans.ts'
import { verify } from './verify.ts'

/** Judges the item's place and state alone. Whether it is fit for use is the verdict's matter. */
export function readinessOf(
  reader: Reader,
  { member, settings }: Pick<Ledger, 'member' | 'settings'>,
  id: Uint8Array,
  step: ScanStep,
): Readiness {
  const item = currentItem(reader, id)
  if (item === undefined || item.state === 'dispensed' || item.state === 'destroyed') return 'gone'
  if ((item.shipment?.to ?? item.holder) !== member)
    return item.holder === member ? 'sent away' : 'elsewhere'
  if (step === 'receive') return item.state === 'held' ? 'done' : item.parent ? 'packed' : 'ready'
  if (step === 'unpack' && item.level === 0) return 'single pack'
  if (step === 'dispense' && item.level > 0) return 'container'
  if (step === 'dispense' && !isAmong(settings.pharmacies, member)) return 'no pharmacy'
  if (item.state === 'shipped') return 'not received'
  if (item.parent) return 'packed'
  return step === 'unpack' && childrenOf(reader, id).length === 0 ? 'done' : 'ready'
}

async function packsIn(ledger: Ledger, details: Details, id: Uint8Array): Promise<PackLine[]> {
  const contents = await ledger.rows.read((reader) =>
    currentItem(reader, id)!.contents.map(({ lot, count }) => ({
      ...reader.get(lots, lot)!,
      count,
    })),
  )
  const lines: PackLine[] = []
  for (const lot of contents) {
    const fault = lotFault(lot, ledger.nowMs)
    lines.push({
      gtin: gtinText(lot.gtin),
      name: await details.productName(lot.gtin),
      lot: await details.text(lot.number, lot.manufacturer),
      expiry: dateOf(lot.expiryDay),
      count: lot.count,
      fault: fault === undefined ? null : fault === 'DRUG_RECALLED' ? 'recalled' : 'expired',
    })
  }
  return lines
}

/** Records nothing. With a `patient`, it also says whether that patient has the pack already. */
export async function inspect(
  context: GatewayContext,
  params: { readonly step: ScanStep; readonly code: string; readonly patient?: string },
): Promise<Inspection> {
  const { step, code } = params
  const patient = params.patient && (await patientOf(context, params.patient))
  const answer = await verify(context, code, { inHand: true, ...(patient && { patient }) })
  if (answer.verdict === 'unknown')
    return { ...answer, readiness: 'gone', isContainer: false, packs: [], recalls: [] }
  const ledger = await openLedger(context)
  const id = idOf((await scan(ledger, code)).item!)
  const { readiness, isContainer, recalled } = await ledger.rows.read((reader) => ({
    readiness: readinessOf(reader, ledger, id, step),
    isContainer: currentItem(reader, id)!.level > 0,
    recalled: lotsIn(reader, id).filter(({ recall }) => recall !== null),
  }))
  const details = new Details(context, ledger)
  const recalls = []
  for (const lot of recalled) recalls.push(await noticeOf(details, lot))
  return {
    ...answer,
    readiness: step === 'dispense' && answer.isYours ? 'done' : readiness,
    isContainer,
    packs: readiness === 'elsewhere' ? [] : await packsIn(ledger, details, id),
    recalls,
  }
}
