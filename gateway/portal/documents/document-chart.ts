/**
 * Stores in a chart the documents that people add through the portal, and withdraws them. The
 * gateway keeps no list of them: tags in the chart say what is stored, and who added it.
 */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { withdrawRecords } from '../../../client/actions/erasure/withdraw-records.ts'
import type {
  AddedDocument,
  NewDocument,
  RecordAddress,
} from '../../../client/portal/writing-terms.ts'
import { importChart } from '../../../institution/ingest/fhir-import.ts'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { addedBy, instanceOf } from '../../../institution/charts/resource-entry.ts'
import { NO_PACKS, readStoredChart } from '../../../institution/charts/stored-chart.ts'
import type { PlannedResource } from '../../../interop/fhir/import/plan.ts'
import { judgeInThread } from '../../../interop/labels/document-thread.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { recordIdOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import type { WithdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import { isWithinConfidentiality } from '../../../primitives/calls/labels.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import type { GatewayContext } from '../../core/context.ts'
import { labellerOf } from '../../core/labeller.ts'
import { chartLock } from '../../core/locks.ts'
import { forbidden, Refusal } from '../../core/refusal.ts'
import type { Signer } from '../../core/signatures.ts'
import { documentReference } from './document-content.ts'
import { withUploadPlan } from '../imports/import-plan.ts'

const SOURCE = { ...IMPORTER, value: 'portal' } as const

const noChart = (): Refusal =>
  new Refusal(404, 'DOCUMENT_NO_CHART', 'this institution keeps no chart for the patient')

function rethrowAsRefusal(error: unknown): never {
  const code = errorCode(error) ?? ''
  if (code === 'IMPORT_CHART_FULL') throw new Refusal(409, code, 'the chart is full')
  throw code === 'IMPORT_CHART_ERASED' || NO_PACKS.includes(code) ? noChart() : error
}

/** Loads the log and tags of a patient's chart. Undefined if it is erased, or not kept here. */
async function openChart({ institution }: GatewayContext, account: string) {
  const subject = fromHex(account)
  const { custodian } = institution
  const tagKey = await custodian.tagKey(subject)
  // The institution's own chart is open to every reader, so no document may go there.
  if (tagKey === undefined || equalBytes(subject, institution.client.signer().id)) return undefined
  const stored = await readStoredChart(institution, subject).catch(rethrowAsRefusal)
  if (stored.log.head.erased || stored.log.chart.isClosed) return undefined
  return { subject, tagKey, stored, tags: createTagDictionary(tagKey) }
}

/** Finds the name to record as the writer. It comes from the staff directory, never the request. */
export async function findWriterName(
  { institution: { client, member } }: GatewayContext,
  { account, kind, role }: Signer,
): Promise<string> {
  if (kind === 'patient') return 'The patient'
  const [directory] = await getDirectories(client, { members: [member], accounts: [account] })
  return directory?.staff[0]?.name ?? `Staff (${role ?? kind})`
}

/**
 * Validates and labels a DocumentReference. A patient's file is judged in a thread of its own, so
 * that a slow one cannot hold up the gateway, or pause its reading of PDFs.
 */
export async function planDocument(
  context: GatewayContext,
  resource: object,
  isFromPatient = false,
): Promise<PlannedResource> {
  const labeller = isFromPatient ? await judgeInThread(labellerOf(context), resource) : undefined
  const file = { name: 'document.json', bytes: Buffer.from(JSON.stringify(resource)) }
  return withUploadPlan(context, file, async (planned) => planned.allResources()[0]!, labeller)
}

/** Whether the labeller would rate a note with this text above normal confidentiality. */
export async function isSensitiveText(context: GatewayContext, text: string): Promise<boolean> {
  const note = { id: 'note', patient: 'patient', kind: 'note', title: 'Note', text } as const
  const resource = documentReference(note, { writer: 'Writer', writerAccount: '0' }, 0)
  return !isWithinConfidentiality((await planDocument(context, resource)).confidentiality, 'N')
}

/** Finds a document that an earlier attempt has stored. Throws if it was removed since. */
async function findStored(
  context: GatewayContext,
  accounts: readonly string[],
  id: string,
): Promise<RecordAddress | undefined> {
  for (const subject of accounts) {
    const chart = await openChart(context, subject)
    if (chart === undefined) continue
    const { log } = chart.stored
    const entry = everTagged(log, chart.tags.tagOf(instanceOf(`DocumentReference/${id}`))).at(-1)
    if (entry === undefined) continue
    if (entry.state !== 'live')
      throw new Refusal(410, 'DOCUMENT_REMOVED', 'this document was withdrawn or erased')
    // The attempt that stored it may have ended before the backup, so we repeat that.
    await context.institution.custodian.backUp(chart.subject)
    return { subject, record: toHex(recordIdOf(log.chart, entry)) }
  }
  return undefined
}

/** Stores a document in the patient's chart, unless one of her accounts already has its id. */
export async function storeDocument(
  context: GatewayContext,
  signer: Signer,
  document: NewDocument,
): Promise<AddedDocument> {
  const namedChart = await openChart(context, document.patient)
  if (namedChart === undefined) throw noChart()
  // A chart that was never merged lists no accounts, and is its own home.
  const { merged = [document.patient], home = merged[0]! } = namedChart.stored.log
  // A document goes to `home`, the one of her merged accounts that takes new records. What a
  // patient adds herself goes to her own account instead, so that it stays hers if the merge is
  // undone.
  const patient = document.kind === 'own' ? document.patient : home
  const by = { writer: await findWriterName(context, signer), writerAccount: toHex(signer.account) }
  const json = documentReference({ ...document, patient }, by, Date.now())
  const planned = await planDocument(context, json, document.kind === 'own')
  // The stored level may be higher, but would tell the writer about the rest of the chart, so we
  // report the level of the document alone.
  const isSensitive = !isWithinConfidentiality(planned.confidentiality, 'N')
  return context.locks.run(chartLock(patient), async () => {
    let address = await findStored(context, merged, document.id)
    if (address !== undefined) return { ...address, isSensitive }
    const chart = await openChart(context, patient)
    if (chart === undefined) throw noChart()
    // Lists and consents go by the date on an old paper, not by the day of its upload.
    const { date } = document
    const resource = { ...planned, ...(date && { date }), moreTags: [addedBy(by.writerAccount)] }
    await importChart(context.institution, chart, [resource], {
      source: SOURCE,
      by,
      onStored: (_subject, _resource, { record }) => {
        address = { subject: patient, record: toHex(record) }
      },
    }).catch(rethrowAsRefusal)
    // The importer does not report a pack whose receipt it lost, so we look in the chart.
    address ??= await findStored(context, [patient], document.id)
    if (address !== undefined) return { ...address, isSensitive }
    const message = 'the patient has forbidden the collection of such a record; nothing was stored'
    throw new Refusal(403, 'COLLECTION_REFUSED', message)
  })
}

type OpenedChart = NonNullable<Awaited<ReturnType<typeof openChart>>>

/** Whether the record's newest entry in the chart carries the tag of this signer as its author. */
function wasAddedBy({ account }: Signer, { stored, tags }: OpenedChart, record: string): boolean {
  const newestEntry = stored.byId(fromHex(record)).packed.at(-1)
  if (newestEntry === undefined) return false
  const signerTag = tags.tagOf(addedBy(toHex(account)))
  return tagsOf(newestEntry).some((tag) => equalBytes(tag, signerTag))
}

/** Withdraws a document that the signer has added. */
export function withdrawOwn(
  context: GatewayContext,
  signer: Signer,
  { subject, record, reason }: RecordAddress & { readonly reason: WithdrawalReason },
): Promise<void> {
  return context.locks.run(chartLock(subject), async () => {
    const chart = await openChart(context, subject)
    if (chart === undefined || !wasAddedBy(signer, chart, record))
      throw forbidden('only the person who added a document may withdraw it here')
    const withdrawal = { subject: chart.subject, records: [fromHex(record)], reason }
    await withdrawRecords(context.institution.client, withdrawal, { signal: context.signal })
  })
}
