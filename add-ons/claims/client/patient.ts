/** A patient's bills. These calls go to gateways, so that no node sees whose claim it is. */
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { ensureDirective, listPatientConsents } from '../../../client/actions/patient-consents.ts'
import type { Client } from '../../../client/create-client.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { isCurrent, type PatientAccount } from '../../../client/directives/stored.ts'
import { granteeOf } from '../../../client/directives/targets.ts'
import { getFeature } from '../../../client/features/index.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import { SERVICE_TYPES, type Bill, type DisputeReason } from './types.ts'

const CONSENT_MS = 365 * DAY_MS

export interface OwnBills {
  /** False if the members have never switched claims on. */
  readonly isInUse: boolean
  /** Newest first. */
  readonly bills: readonly Bill[]
  /** The payers that may read for payment now. */
  readonly allowed: readonly number[]
  /** The members whose gateways did not answer. If there are any, bills may be missing. */
  readonly silent: readonly number[]
}

const portalOf = (portals: readonly PortalAddress[], member: number): PortalAddress =>
  portals.find((each) => each.member === member) ?? { member }

/** Asks the hospital, and each payer that ever had a consent, so the hospital cannot hide a bill. */
export async function listOwnBills(
  client: Client,
  at: PatientAccount,
  portals: readonly PortalAddress[],
): Promise<OwnBills> {
  const { account } = at
  const { settings } = (await getFeature(client, 'claims', { account })) ?? {}
  if (settings?.kind !== 'claims') return { isInUse: false, bills: [], allowed: [], silent: [] }
  const asked = new Set([at.member])
  const allowed = [] as number[]
  const silent = [] as number[]
  for (const consent of await listPatientConsents(client, at)) {
    const grantee = granteeOf(consent)
    if (grantee === undefined || !('member' in grantee)) continue
    if (!consent.terms.rules[0]!.purposes.includes('HPAYMT')) continue
    asked.add(grantee.member)
    if (isCurrent(consent, client.nowMs())) allowed.push(grantee.member)
  }
  const ask = async (member: number): Promise<Bill[]> => {
    try {
      const to = portalOf(portals, member)
      return (await callPortalSigned<{ bills: Bill[] }>(client, to, 'claim_own', {}, { account }))
        .bills
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      silent.push(member)
      return []
    }
  }
  // A payer's answer comes later, and so replaces the hospital's.
  const all = (await Promise.all([...asked].map(ask))).flat()
  const bills = [...new Map(all.map((bill) => [bill.id, bill])).values()]
  return {
    isInUse: true,
    bills: bills.sort((a, b) => b.submittedMs - a.submittedMs),
    allowed,
    silent,
  }
}

/** Lets a payer read claims, services and the Patient record for a year. Safe to repeat. */
export async function allowPayer(
  client: Client,
  at: PatientAccount,
  payer: number,
  saveWallet: () => Promise<void>,
): Promise<void> {
  const nowMs = client.nowMs()
  const rule = {
    effect: 'permit',
    actors: [{ member: payer }],
    types: ['Claim', 'Patient', ...SERVICE_TYPES],
    purposes: ['HPAYMT'],
    until: new Date(nowMs + CONSENT_MS).toISOString().slice(0, 10),
  } as const
  const terms = compileDirective(rule, at.tags, nowMs)
  // First, so that no tag on the ledger loses its meaning.
  await saveWallet()
  await ensureDirective(client, at, terms)
}

/** The payer relays the dispute to the ledger, or else the hospital. Safe to repeat while it is open. */
export async function disputeBill(
  client: Client,
  { account }: PatientAccount,
  portals: readonly PortalAddress[],
  { bill, reason }: { readonly bill: Bill; readonly reason: DisputeReason },
): Promise<Bill> {
  const params = { claim: bill.id, reason }
  const through = (member: number): Promise<Bill> =>
    callPortalSigned(client, portalOf(portals, member), 'claim_dispute', params, { account })
  return through(bill.payer).catch((error: unknown) => {
    if (!(error instanceof SteleError)) throw error
    return through(bill.provider)
  })
}
