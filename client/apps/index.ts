/** A patient or a clinician answers a SMART application. Each answer gives the address to go on to. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { confirmLink } from '../actions/staff/staff-links.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, signedMethod, type PortalAddress } from '../gateway/call.ts'
import { accountsOf, type HospitalOutcome, type Sharer } from '../portal/sharing/accounts.ts'
import type { SharingChoices } from '../portal/sharing/choices.ts'
import { listSharing } from '../portal/sharing/list.ts'
import { saveSharing, type Saving } from '../portal/sharing/save.ts'
import { stopSharing } from '../portal/sharing/stop.ts'
import { invalid } from '../consent-choices.ts'
import { CHART_PROOF, type AppRequest } from './types.ts'

export type { AppRead, AppRequest, AppWrite } from './types.ts'

type Onward = Promise<{ readonly url: string }>
type Answer = Readonly<Record<'request' | 'scope', string>>
type Prepared = { readonly account: string; readonly mustConfirm: boolean }

export const describeAppRequest = (
  client: Client,
  at: PortalAddress,
  request: string,
): Promise<AppRequest> => callPortalSigned(client, at, 'app_describe', { request })

export const denyApp = (client: Client, at: PortalAddress, request: string): Onward =>
  callPortalSigned(client, at, 'app_deny', { request })

export const listApps = (
  client: Client,
  at: PortalAddress,
): Promise<{ readonly apps: readonly Readonly<Record<'id' | 'name', string>>[] }> =>
  callPortalSigned(client, at, 'app_list', {})

/** `accounts` are one patient's, in hex. The first gives the Patient's id. */
export const launchApp = (
  client: Client,
  at: PortalAddress,
  launch: { readonly client: string; readonly accounts: readonly string[] },
): Onward => callPortalSigned(client, at, 'app_launch', launch)

export async function approveAppAsClinician(
  client: Client,
  at: PortalAddress,
  answer: Answer & { readonly accounts: readonly string[] },
): Onward {
  const { request } = answer
  const linked = await callPortalSigned<Prepared>(client, at, 'app_prepare', { request })
  if (linked.mustConfirm)
    await confirmLink(client, { other: fromHex(linked.account), confirmed: true })
  return callPortalSigned(client, at, 'app_approve', answer)
}

export interface PatientApproval extends Answer, Saving {
  readonly sharer: Sharer
  /** The chosen hospitals. */
  readonly members: readonly number[]
  readonly choices: Pick<SharingChoices, 'types' | 'topics' | 'withUnsorted' | 'until'>
}

/**
 * Leaves the application with one consent at each chosen hospital, and none elsewhere. `client`
 * signs as her account at the gateway's institution. Safe to repeat after a failure.
 */
export async function approveAppAsPatient(
  client: Client,
  at: PortalAddress,
  { request, scope, sharer, members, choices, ...saving }: PatientApproval,
): Onward {
  const { account } = await callPortalSigned<Prepared>(client, at, 'app_prepare', { request })
  const chosen = accountsOf(sharer).filter(({ member }) => members.includes(member))
  const relations = chosen.map(({ relation }) => relation)
  const others = { ...sharer, relations: sharer.relations.filter((n) => !relations.includes(n)) }
  const terms = { ...choices, grantee: { account: fromHex(account) }, purpose: 'PATRQT' } as const
  requireDone(await saveSharing({ ...sharer, relations }, terms, saving))
  const { groups, unread } = await listSharing({ ...sharer, relations })
  const group = groups.find(({ key }) => key === account)
  if (group === undefined || unread.length > 0)
    throw invalid('members', 'must be hospitals whose charts can be read')
  requireDone(await stopSharing(others, group))

  const owner = toHex(client.signer().id)
  const method = signedMethod(at.member, CHART_PROOF)
  const consents = group.terms
    .flatMap(({ copies }) => copies)
    .sort((a, b) => Number(b.at.member === at.member) - Number(a.at.member === at.member))
    .map((copy) => {
      const consent = toHex(copy.consent.id)
      const headers = client.signedHeaders(method, { request, owner, consent }, copy.at.account)
      return { consent, proof: headers['stele-auth'] }
    })
  return callPortalSigned(client, at, 'app_approve', { request, scope, consents })
}

function requireDone(outcomes: readonly HospitalOutcome[]): void {
  for (const { error } of outcomes) if (error !== undefined) throw error
}
