/** Captures EPCIS events: checks them all, stores their details, and then records them. */
import type { Captured, Dispensed } from '../client/types.ts'
import { items } from '../../../contracts/drugs/tables.ts'
import type { Unit } from '../interop/epcis/model.ts'
import { readEpcis } from '../interop/epcis/read.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { findPatientAccount } from '../../../gateway/core/own-patients.ts'
import { badRequest, notFound, Refusal } from '../../../gateway/core/refusal.ts'
import { fromInput, idOf } from './codes.ts'
import { keepEvent, keepText } from './details.ts'
import { notGenuine } from './errors.ts'
import { openLedger, send } from './drugs-contract.ts'
import { Patients, type Pack } from './patients.ts'
import { plan, type UsedEvent } from './plan.ts'
import { withRecordedHashes } from './recorded-hashes.ts'
import { scanItem } from './scans.ts'
import { verify } from './verify.ts'

/** A request must end before the caller's timeout. */
const SENDING_MS_MAX = 30_000

async function patientOf(context: GatewayContext, text: string): Promise<string> {
  const found = await findPatientAccount(context.institution, text.trim())
  if (found !== undefined) return found.patient
  throw notFound('no single patient of this institution has that record number or identifier')
}

export async function capture(
  context: GatewayContext,
  { document, patient }: { readonly document: string; readonly patient?: string },
): Promise<Captured> {
  const all = fromInput(() => readEpcis(document))
  const read = all.flatMap((e, at) => (e.step === 'other' ? [] : [{ ...e, position: at + 1 }]))
  const skipped = all.flatMap((e, at) =>
    e.step === 'other' ? [{ event: at + 1, reason: e.reason }] : [],
  )
  const account = patient === undefined ? undefined : await patientOf(context, patient)
  return context.locks.run('capturing drug events', async () => {
    const { client } = context.institution
    const { protocol = 1 } = await client.call('node_info', {}, { signal: context.signal })
    const ledger = await openLedger(context)
    const used = await withRecordedHashes(ledger, read)
    const batches = await plan({ ...ledger, protocol }, used)
    const fresh = new Set(batches.flatMap(({ events }) => events))
    if (account !== undefined) await context.service(Patients).add(account, packsIn(used))
    const deadline = performance.now() + SENDING_MS_MAX
    let recorded = 0
    let sent = 0
    for (const { steps, events } of batches) {
      if (performance.now() > deadline) break
      for (const [at, event] of events.entries()) {
        if (steps[at]!.offset > 0) continue
        await keepEvent(context, event)
        if (event.step === 'commission' && event.lot) await keepText(context, event.lot)
      }
      await send(context, 'record', { steps }).catch((error: unknown) => {
        if (!(error instanceof Refusal)) throw error
        const message = `the ledger changed during the capture, after ${recorded} events: ${error.message}. Capture the document again to see where`
        throw new Refusal(error.status, error.code, message, { recorded })
      })
      recorded += steps.filter(({ isLast }) => isLast).length
      sent += 1
    }
    const known = used.length - fresh.size
    return { recorded, known, skipped, isUnfinished: sent < batches.length }
  })
}

function packsIn(document: readonly UsedEvent[]): Pack[] {
  const packs = document.flatMap(({ step, items: units, hash, timeMs }) =>
    step === 'dispense'
      ? units.map((unit) => ({ ...(unit as Unit), event: toHex(hash), timeMs }))
      : [],
  )
  if (packs.length === 0) throw badRequest('a patient is given, but nothing is dispensed')
  return packs
}

/** Verifies a scanned pack, and captures its dispensing now. */
export async function dispense(
  context: GatewayContext,
  params: { readonly code: string; readonly patient: string },
): Promise<Dispensed> {
  const unit = await scanItem(await openLedger(context), params.code)
  const patient = await patientOf(context, params.patient)
  if (!('gtin' in unit)) throw badRequest('the code is that of a container')
  const answer = await verify(context, params.code, { patient, inHand: true })
  const { verdict, reason, isYours, isReported } = answer
  if (isYours && verdict !== 'duplicate') return { isNew: false }
  if (verdict !== 'genuine') throw notGenuine(verdict, reason)
  const { rows } = await openLedger(context)
  const { timeMs } = (await rows.read((reader) => reader.get(items, idOf(unit))))!
  const document = JSON.stringify({
    '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
    type: 'ObjectEvent',
    eventTime: new Date(Math.max(context.institution.client.nowMs(), Number(timeMs))),
    eventTimeZoneOffset: '+00:00',
    epcList: [`https://id.gs1.org/01/${unit.gtin}/21/${encodeURIComponent(unit.serial)}`],
    action: 'OBSERVE',
    bizStep: 'dispensing',
    disposition: 'dispensed',
  })
  await capture(context, { document, patient })
  return { isNew: true, ...(isReported && { isReported }) }
}
