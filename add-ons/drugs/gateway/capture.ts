/** Captures EPCIS events: checks them all, stores their details, and then records them. */
import type { Captured } from '../client/types.ts'
import type { Unit } from '../interop/epcis/model.ts'
import { readEpcis } from '../interop/epcis/read.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { badRequest, Refusal } from '../../../gateway/core/refusal.ts'
import { fromInput } from './codes.ts'
import { keepEvent, keepText } from './details.ts'
import { openLedger, send } from './drugs-contract.ts'
import { patientOf } from './find-patients.ts'
import { Patients, type Pack } from './patients.ts'
import { plan, type UsedEvent } from './plan.ts'
import { withRecordedHashes } from './recorded-hashes.ts'

/** A request must end before the caller's timeout. */
const SENDING_MS_MAX = 30_000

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
