/**
 * Clinical trials through a gateway. A patient's calls never go to a node, so that no node can
 * link the account to a trial.
 */
import { toHex } from '../../../primitives/bytes.ts'
import { saltedHash } from '../../../primitives/trial-protocol.ts'
import type { Client } from '../../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import type { EnteredTrialForm, OwnTrial, ParticipantForms, Participation } from './types.ts'
import type { TrialDetails, TrialEntry, TrialReport, TrialSummary } from './types.ts'

export * from './forms.ts'
export * from './types.ts'

/** The patient's invitations and trials at one hospital. */
export async function listOwnTrials(client: Client, at: PortalAddress): Promise<OwnTrial[]> {
  return (await callPortalSigned<{ trials: OwnTrial[] }>(client, at, 'trial_own', {})).trials
}

/** Signs the hash of the very document that the patient was shown. Safe to repeat. */
export async function consentToTrial(
  client: Client,
  at: PortalAddress,
  { id: trial, version, document }: OwnTrial,
): Promise<void> {
  const protocol = toHex(saltedHash('trial-document', document))
  await callPortalSigned(client, at, 'trial_consent', { trial, version, protocol })
}

/** Declines an invitation, or withdraws for good. Safe to repeat. */
export async function leaveTrial(client: Client, at: PortalAddress, trial: string): Promise<void> {
  await callPortalSigned(client, at, 'trial_leave', { trial })
}

/** For staff: the trials that their institution sponsors or is a site of. */
export async function listTrials(client: Client, at: PortalAddress): Promise<TrialSummary[]> {
  return (await callPortalSigned<{ trials: TrialSummary[] }>(client, at, 'trial_list', {})).trials
}

/** For staff: a trial with its protocol, and their own site's participants. */
export const getTrial = (client: Client, at: PortalAddress, trial: string): Promise<TrialDetails> =>
  callPortalSigned(client, at, 'trial_show', { trial })

/** For a site's staff: invites a patient by record number. Safe to repeat. */
export const inviteToTrial = (
  client: Client,
  at: PortalAddress,
  whom: { readonly trial: string; readonly patient: string },
): Promise<{ state: Participation }> => callPortalSigned(client, at, 'trial_invite', whom)

/** For a site's staff: a participant's stored forms, for as long as they can be corrected. */
export const getTrialForms = (
  client: Client,
  at: PortalAddress,
  whose: Pick<TrialEntry, 'trial' | 'patient'>,
): Promise<ParticipantForms> => callPortalSigned(client, at, 'trial_forms', whose)

/** For a site's staff: commits a form, or corrects it. Safe to repeat. */
export const enterTrialForm = (
  client: Client,
  at: PortalAddress,
  entry: TrialEntry,
): Promise<EnteredTrialForm> => callPortalSigned(client, at, 'trial_entry', entry)

/** For researchers, after the data lock. */
export const getTrialReport = (
  client: Client,
  at: PortalAddress,
  trial: string,
): Promise<TrialReport> => callPortalSigned(client, at, 'trial_report', { trial })
