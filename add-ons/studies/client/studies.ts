/** Studies and weekly series, as researchers, stewards and patients reach them (docs/researchers/studies.md). */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { anonymizationEvents } from '../../../primitives/calls/anonymization.ts'
import type { Infer } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import type { CohortCount } from './count-types.ts'
import type {
  OfferedStudy,
  PatientStudy,
  StudyFile,
  StudyRisk,
  StudyStatus,
} from './study-types.ts'

export type * from './count-types.ts'

export const STUDY_FILE_CHARACTERS_MAX = 3_500_000

export interface StudyRequest {
  /** A study file, in YAML or JSON. */
  readonly text: string
  /** Ask for a further table of a study that has delivered one. */
  readonly again?: boolean
  /** Of an anonymous study, whose id its proof names. 32 bytes in hex. */
  readonly salt?: string
}

/**
 * Hands a study to the researcher's own institution, which carries it out. Repeating it while the
 * study is under way changes nothing. Throws `STUDY_INVALID` or `STUDY_DENIED`.
 */
export async function requestStudy(
  client: Client,
  at: PortalAddress,
  asked: StudyRequest,
): Promise<StudyStatus> {
  type Prepared = { readonly status: StudyStatus; readonly needsRequest: boolean }
  const prepared = await callPortalSigned<Prepared>(client, at, 'study_prepare', asked)
  if (!prepared.needsRequest) return prepared.status
  // The researcher signs the request, so that the ledger records who asked.
  const { id, study } = prepared.status
  const dataset = fromHex(id)
  const args = { dataset, version: 1, purpose: study.purpose, detailsHash: dataset }
  const receipt = await sendAndWait(client, { contract: 'anonymization', call: 'request', args })
  const decided = receipt.events.find(({ name }) => name === 'requested')?.data
  if ((decided as Infer<typeof anonymizationEvents.requested>).decision !== 'permit') {
    const message = "the consortium's policy does not allow your role to ask for this purpose"
    throw new SteleError({ code: 'STUDY_DENIED', message, details: { purpose: study.purpose } })
  }
  return callPortalSigned(client, at, 'study_start', { study: id, request: toHex(receipt.id) })
}

/** Asks again until the gateway has the result. */
async function joinJob<T>(...call: Parameters<typeof callPortalSigned>): Promise<T> {
  for (;;) {
    const { value } = await callPortalSigned<{ value?: T }>(...call)
    if (value !== undefined) return value
  }
}

/**
 * Counts a study's cohort with noise, and needs no approval. `text` is the study file. It costs
 * privacy budget at each site, unless it repeats a count of the same day. Throws `STUDY_INVALID`,
 * `STUDY_DENIED` or `STUDY_BUDGET_SPENT`.
 *
 * @example
 * const { cohort, margin } = await countCohort(researcher, portal, { text })
 */
export const countCohort = (
  client: Client,
  at: PortalAddress,
  { text }: { readonly text: string },
): Promise<CohortCount> => joinJob(client, at, 'study_count', { text })

/** The caller's own studies, newest first. */
export const listOwnStudies = async (client: Client, at: PortalAddress): Promise<StudyStatus[]> =>
  (await callPortalSigned<{ items: StudyStatus[] }>(client, at, 'study_list', {})).items

/** `study` is a name or an id. */
export const getStudyStatus = (
  client: Client,
  at: PortalAddress,
  study: string,
): Promise<StudyStatus> => callPortalSigned(client, at, 'study_status', { study })

/** Ends a study that is under way. Its results so far stay available. */
export const cancelStudy = (
  client: Client,
  at: PortalAddress,
  study: string,
): Promise<StudyStatus> => callPortalSigned(client, at, 'study_cancel', { study })

type Encoded = { readonly files: readonly { readonly name: string; readonly base64: string }[] }

const decoded = ({ files }: Encoded): StudyFile[] =>
  files.map(({ name, base64 }) => ({
    name,
    bytes: Uint8Array.from(atob(base64), (character) => character.charCodeAt(0)),
  }))

/** A table or model with its report and manifest, or a series as CSV. `table` defaults to the newest. */
export async function fetchStudy(
  client: Client,
  at: PortalAddress,
  asked: { readonly study: string; readonly format: 'csv' | 'parquet'; readonly table?: number },
): Promise<StudyFile[]> {
  return decoded(await callPortalSigned<Encoded>(client, at, 'study_fetch', asked))
}

/** For a steward: the studies that ask for this institution's patients, newest first. */
export const listOfferedStudies = async (
  client: Client,
  at: PortalAddress,
): Promise<OfferedStudy[]> =>
  (await callPortalSigned<{ items: OfferedStudy[] }>(client, at, 'study_offers', {})).items

/** For a steward. The custodian reads every consenting patient's chart, which can take minutes. */
export const getStudyRisk = (
  client: Client,
  at: PortalAddress,
  study: string,
): Promise<StudyRisk> => joinJob(client, at, 'study_risk', { study })

/** For a steward. Declining an approved study stops its further tables and counts. */
export const decideStudy = (
  client: Client,
  at: PortalAddress,
  decision: { readonly study: string; readonly approve: boolean },
): Promise<OfferedStudy> => callPortalSigned(client, at, 'study_decide', decision)

/** For a steward: what `stele dataset overlap` needs of the tables that studies have released. */
export async function exportStudyFiles(client: Client, at: PortalAddress): Promise<StudyFile[]> {
  return decoded(await callPortalSigned<Encoded>(client, at, 'study_export', {}))
}

/** For a patient: the studies that this institution has approved. */
export const listPatientStudies = async (
  client: Client,
  at: PortalAddress,
): Promise<PatientStudy[]> =>
  (await callPortalSigned<{ items: PatientStudy[] }>(client, at, 'study_mine', {})).items

/** For a patient. It applies to every table and count for which selection has not begun. */
export const setStudyOptOut = (
  client: Client,
  at: PortalAddress,
  choice: { readonly study: string; readonly optOut: boolean },
): Promise<PatientStudy> => callPortalSigned(client, at, 'study_optOut', choice)

/**
 * Sends the same choice to each further site of the study at which the patient has an account.
 * Those sites do not list the study, because their stewards have not approved it yet.
 */
export async function setEarlyStudyOptOut(
  unlisted: readonly { readonly client: Client; readonly at: PortalAddress }[],
  { id, study }: Pick<PatientStudy, 'id' | 'study'>,
  optOut: boolean,
): Promise<void> {
  const sites = unlisted.filter(({ at }) => study.sites.includes(at.member))
  const choice = { study: id, optOut, early: true }
  // One site's failure must not keep the choice from the others.
  const results = await Promise.allSettled(
    sites.map(({ client, at }) => callPortalSigned(client, at, 'study_optOut', choice)),
  )
  for (const result of results) if (result.status === 'rejected') throw result.reason
}
