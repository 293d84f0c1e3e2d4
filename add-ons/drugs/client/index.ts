/**
 * Drug tracing through the gateway of the caller's institution (docs/add-ons/drugs.md). A patient's calls
 * never go to a node, so that no node can link the account to a medicine. All are safe to repeat.
 */
import type { Client } from '../../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import type { Captured, Dispensed, DrugOrder, OwnRecall, Recall, StockLine } from './types.ts'
import type { DrugPatient, Handled, Inspection, ScanStep, Trace, Verification } from './types.ts'

export * from './types.ts'

type Action<P, T> = (client: Client, at: PortalAddress, params: P) => Promise<T>
type Code = { readonly code: string }
/** A record number, SYSTEM|VALUE, or an account in hex. */
type Patient = { readonly patient: string }
/** Recalled and expired goods are refused, unless staff take them in to set them aside. */
type Scanned = Code & { readonly isSetAside?: boolean }
/** `number` is the `po` of the EPCIS events. The buyer is by default the caller's institution. */
type OrderName = { readonly number: string; readonly buyer?: string }

/** Temperatures are in tenths of a degree Celsius. */
export const registerProduct: Action<
  { gtin: string; name: string; range?: { min: number; max: number } },
  object
> = (client, at, params) => callPortalSigned(client, at, 'drug_product', params)

/** `patient` is who got the packs that the document dispenses. */
export async function captureEvents(
  client: Client,
  at: PortalAddress,
  params: { readonly document: string } & Partial<Patient>,
): Promise<Captured> {
  for (let recorded = 0; ;) {
    const part = await callPortalSigned<Captured>(client, at, 'drug_capture', params)
    if (!part.isUnfinished)
      return { ...part, recorded: recorded + part.recorded, known: part.known - recorded }
    recorded += part.recorded
  }
}

/** Says what a scanned item is and whether it can take the step, and records nothing. */
export const inspectDrug: Action<Code & { step: ScanStep } & Partial<Patient>, Inspection> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_inspect', params)

/** Records the arrival of a pack or container, at the site to which it was shipped. */
export const receiveDrug: Action<Scanned, Handled> = (client, at, params) =>
  callPortalSigned(client, at, 'drug_receive', params)

/** Takes everything out of a container. Containers inside it stay packed. */
export const unpackDrug: Action<Scanned, Handled> = async (client, at, params) => {
  for (;;) {
    const part = await callPortalSigned<Handled>(client, at, 'drug_unpack', params)
    if (!part.isUnfinished) return part
  }
}

/** Finds whom to dispense to. With `born` (YYYY-MM-DD), `patient` may also be a name. */
export const findDrugPatients: Action<Patient & { born?: string }, { patients: DrugPatient[] }> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_patients', params)

export const dispenseDrug: Action<Code & Patient, Dispensed> = (client, at, params) =>
  callPortalSigned(client, at, 'drug_dispense', params)

/** Staff are taken to have the pack in hand, unless `isRemote` is set. */
export const verifyDrug: Action<Code & { isRemote?: boolean }, Verification> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_verify', params)

/** For a patient with several accounts: only the pharmacy that dispensed a pack knows to whom. */
export async function verifyOwnDrug(
  accounts: readonly { readonly client: Client; readonly at: PortalAddress }[],
  code: string,
): Promise<Verification> {
  const [{ client, at }, ...others] = accounts as [(typeof accounts)[number]]
  const answer = await verifyDrug(client, at, { code })
  const isOpen = answer.verdict === 'already dispensed' && others.length > 0
  return isOpen ? verifyOwnDrug(others, code) : answer
}

export const reportClone: Action<Code, object> = (client, at, params) =>
  callPortalSigned(client, at, 'drug_report', params)

export const traceDrug: Action<Code, Trace> = (client, at, params) =>
  callPortalSigned(client, at, 'drug_trace', params)

export const recallLot: Action<{ gtin: string; lot: string; reason: string }, Recall> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_recall', params)

/** For staff. The newest is first. */
export const listRecalls = (client: Client, at: PortalAddress): Promise<{ recalls: Recall[] }> =>
  callPortalSigned(client, at, 'drug_recalls', {})

/** For a patient: the recalled packs that this pharmacy gave them. */
export const listOwnRecalls = (
  client: Client,
  at: PortalAddress,
): Promise<{ recalls: OwnRecall[] }> => callPortalSigned(client, at, 'drug_own_recalls', {})

export const listStock = (client: Client, at: PortalAddress): Promise<{ stock: StockLine[] }> =>
  callPortalSigned(client, at, 'drug_stock', {})

export const setReorderLevel: Action<{ site: string; gtin: string; level: number }, object> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_level', params)

/** Members are given by number or by their name on the ledger. */
export const placeOrder: Action<
  { number: string; seller: string; gtin: string; quantity: number; amount: number; days: number },
  DrugOrder
> = (client, at, params) => callPortalSigned(client, at, 'drug_order', params)

export const getOrder: Action<OrderName, DrugOrder> = (client, at, params) =>
  callPortalSigned(client, at, 'drug_order_show', params)

export const settleOrder: Action<OrderName & { how: 'accept' | 'refund' }, DrugOrder> = (
  client,
  at,
  params,
) => callPortalSigned(client, at, 'drug_order_settle', params)
