/** The API through which a patient reports a wrong record, and its institution answers. */
import { Type } from 'typebox'
import { getMergeStatus } from '../../../client/actions/merges.ts'
import {
  REPORT_LIMITS,
  REPORT_OUTCOMES,
  REPORT_REASONS,
} from '../../../client/portal/writing-terms.ts'
import type { NamedPatient, RecordAddress } from '../../../client/portal/writing-terms.ts'
import { bytesToText, fromHex, toHex } from '../../../primitives/bytes.ts'
import { isWithinConfidentiality } from '../../../primitives/calls/labels.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, notFound } from '../../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import { requireRole, type Signer } from '../../core/signatures.ts'
import { isPrivacyOfficer, RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { ReportStore, type RecordState } from './reports-store.ts'

const id = Type.String({ minLength: 1, maxLength: 64 })
const sendParams = Type.Object(
  {
    id,
    subject: hex32,
    record: hex32,
    about: Type.String({ maxLength: REPORT_LIMITS.aboutMax }),
    reason: Type.Enum([...REPORT_REASONS]),
    message: Type.String({ maxLength: REPORT_LIMITS.messageMax }),
    isPrivate: Type.Boolean(),
  },
  CLOSED,
)
const answerParams = Type.Object(
  {
    id,
    patient: hex32,
    outcome: Type.Enum([...REPORT_OUTCOMES]),
    message: Type.String({ maxLength: REPORT_LIMITS.messageMax, pattern: '\\S' }),
  },
  CLOSED,
)

/** Reads from the ledger whether a reported record is erased, and how sensitive it is. */
async function readRecordState(
  { institution }: GatewayContext,
  patient: string,
  { subject, record }: RecordAddress,
): Promise<RecordState> {
  const { levelOf, readStoredChart } = await import('../../../institution/charts/stored-chart.ts')
  const charts = await Promise.all(
    [...new Set([subject, patient])].map((each) => readStoredChart(institution, fromHex(each))),
  )
  if (charts.some(({ log }) => log.head.erased)) return 'erased'
  const recordChart = charts[0]!
  const awaitsErasure = recordChart.log.chart.waiting.has(bytesToText(fromHex(record)))
  // A record is stored in packs, or else in the original format, which has its own `versions`.
  const { packed, original } = recordChart.byId(fromHex(record))
  const newestEntry = packed.at(-1) ?? original
  const isAnyChartClosed = charts.some(({ log }) => log.chart.isClosed)
  if (!newestEntry || awaitsErasure || isAnyChartClosed) return 'hidden'
  if (newestEntry.state === 'erased') return 'erased'
  const level =
    'versions' in newestEntry ? newestEntry.versions.at(-1)!.confidentiality : levelOf(newestEntry)
  return isWithinConfidentiality(level, 'N') ? 'normal' : 'sensitive'
}

function requireOwnPatient({ kind, isOwn, account }: Signer): string {
  if (kind !== 'patient' || !isOwn) throw forbidden("only this institution's patients may do that")
  return toHex(account)
}

/** Returns true for a privacy officer and false for the records office. Throws for anyone else. */
async function maySeePrivateReports(context: GatewayContext, signer: Signer): Promise<boolean> {
  if (await isPrivacyOfficer(context, signer)) return true
  requireRole(signer, RECORDS_OFFICE)
  return false
}

async function describePatient(
  { institution }: GatewayContext,
  account: string,
): Promise<NamedPatient> {
  const { custodian } = institution
  const { names, birthDates, identifiers } = await custodian.identity(fromHex(account))
  const numbers = identifiers.map(({ value }) => value)
  return { account, name: names[0] ?? '', birthDate: birthDates[0] ?? '', numbers }
}

export function serveReports(api: PortalApi, context: GatewayContext): void {
  const reports = new ReportStore(context, (patient, report) =>
    readRecordState(context, patient, report),
  )
  context.keepSwept(reports.store())

  api.signed('report_send', sendParams, async (report, signer) => {
    const patient = requireOwnPatient(signer)
    if (report.subject !== patient) {
      const { merged } = await getMergeStatus(context.institution.client, signer.account)
      if (!merged?.includes(report.subject)) throw notFound('the patient has no such record here')
    }
    const { isSensitiveText } = await import('./document-chart.ts')
    // Her own words can be sensitive too, and then make the report private.
    const isPrivate =
      report.isPrivate || (await isSensitiveText(context, `${report.about}.\n${report.message}`))
    await reports.add(patient, { ...report, isPrivate })
    return {}
  })
  api.signed('report_own', nothing, async (_params, signer) => ({
    items: await reports.own(requireOwnPatient(signer)),
  }))
  api.signed('report_list', nothing, async (_params, signer) => {
    const { items, hasMore } = await reports.received(await maySeePrivateReports(context, signer))
    const withNames = []
    for (const each of items)
      withNames.push({ ...each, patient: await describePatient(context, each.patient) })
    return { items: withNames, hasMore }
  })
  api.signed('report_answer', answerParams, async (answer, signer) => {
    const isOfficer = await maySeePrivateReports(context, signer)
    const { findWriterName } = await import('./document-chart.ts')
    await reports.answer({ ...answer, by: await findWriterName(context, signer) }, isOfficer)
    return {}
  })
}
