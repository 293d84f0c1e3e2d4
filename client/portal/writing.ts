/** Adds documents to a chart, and reports wrong records, through the institution's gateway. */
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { uploadSigned } from '../gateway/upload.ts'
import type { AddedDocument, MISTAKES, NamedPatient, NewDocument } from './writing-terms.ts'
import type { NewReport, ReceivedReports, RecordAddress } from './writing-terms.ts'
import type { RecordReport, ReportAnswer } from './writing-terms.ts'

/** Returns once the document is in the chart. Safe to repeat. */
export function addDocument(
  client: Client,
  at: PortalAddress,
  { files = [], ...rest }: NewDocument,
): Promise<AddedDocument> {
  // The title and the patient go in the body, because proxies log headers.
  const line = JSON.stringify({ ...rest, sizes: files.map(({ length }) => length) })
  return uploadSigned(client, at, 'document_add', concatBytes(utf8Bytes(`${line}\n`), ...files), {})
}

/** For the member of staff who added it. Safe to repeat. */
export async function withdrawDocument(
  client: Client,
  at: PortalAddress,
  { subject, record }: RecordAddress,
  reason: (typeof MISTAKES)[number],
): Promise<void> {
  await callPortalSigned(client, at, 'document_withdraw', { subject, record, reason })
}

/** `text` is a record number or, for the records office, a name. The birth date must match too. */
export async function findDocumentPatients(
  client: Client,
  at: PortalAddress,
  params: { readonly text: string; readonly birthDate: string },
): Promise<readonly NamedPatient[]> {
  type Answer = { items: NamedPatient[] }
  return (await callPortalSigned<Answer>(client, at, 'document_patients', params)).items
}

/** For the patient, at the institution that keeps the record. Safe to repeat. */
export async function reportRecord(
  client: Client,
  at: PortalAddress,
  report: NewReport,
): Promise<void> {
  const about = report.about.toWellFormed()
  const message = report.message.toWellFormed()
  await callPortalSigned(client, at, 'report_send', { ...report, about, message })
}

/** Newest first. A gateway of an earlier release has none. */
export async function listOwnReports(
  client: Client,
  at: PortalAddress,
): Promise<readonly RecordReport[]> {
  try {
    return (await callPortalSigned<{ items: RecordReport[] }>(client, at, 'report_own', {})).items
  } catch (error) {
    if (errorCode(error) !== 'GATEWAY_NOT_FOUND') throw error
    return []
  }
}

export const listReceivedReports = (client: Client, at: PortalAddress): Promise<ReceivedReports> =>
  callPortalSigned(client, at, 'report_list', {})

/** Safe to repeat. Another answer to the same report throws `REPORT_ANSWERED`. */
export async function answerReport(
  client: Client,
  at: PortalAddress,
  answer: ReportAnswer & { readonly patient: string; readonly id: string },
): Promise<void> {
  await callPortalSigned(client, at, 'report_answer', {
    ...answer,
    message: answer.message.toWellFormed(),
  })
}
