/** The API through which staff and patients add a document to a chart of this institution. */
import { createHmac } from 'node:crypto'
import type { FastifyRequest } from 'fastify'
import { Type } from 'typebox'
import { mayAskForAccess as treatsPatients } from '../../../client/portal/access-request-terms.ts'
import { provenStanding } from '../../../client/portal/standing.ts'
import { DOCUMENT_LIMITS, MISTAKES } from '../../../client/portal/writing-terms.ts'
import type { DocumentKind, NamedPatient } from '../../../client/portal/writing-terms.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { requireLicence } from '../../auth/standing.ts'
import type { PortalApi } from '../../core/api.ts'
import { Availability } from '../../core/availability.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { barred, forbidden, tooLarge } from '../../core/refusal.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { hasRole, type Signer } from '../../core/signatures.ts'
import { readSignedBody, signedParamsOf } from '../../core/signed-body.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { LINE_BYTES_MAX, readDocument } from './document-content.ts'
import { DocumentLimits, SMALL_BYTES } from '../../core/document-limits.ts'

const addParams = Type.Object({ size: Type.Integer({ minimum: 0 }), sha256: hex32 }, CLOSED)
const withdrawParams = Type.Object(
  { subject: hex32, record: hex32, reason: Type.Enum([...MISTAKES]) },
  CLOSED,
)
const findParams = Type.Object(
  {
    text: Type.String({ maxLength: 200, pattern: '\\S' }),
    birthDate: Type.String({ maxLength: 10 }),
  },
  CLOSED,
)

/** Returns the kinds of document that a member of staff may add, and throws for anyone else. */
async function authorizeStaff(context: GatewayContext, signer: Signer): Promise<DocumentKind[]> {
  if (hasRole(signer, RECORDS_OFFICE)) return ['scan']
  if (!signer.isOwn || !treatsPatients(signer))
    throw forbidden("only this institution's clinicians and records office may do that")
  await requireLicence(context, signer.account)
  return ['note', 'letter', 'scan']
}

const authorize = async (context: GatewayContext, signer: Signer): Promise<DocumentKind[]> =>
  signer.isOwn && signer.kind === 'patient' ? ['own'] : authorizeStaff(context, signer)

/** Repeats `authorize` on the newest state, since the sender may be suspended during an upload. */
async function authorizeAgain(context: GatewayContext, signer: Signer): Promise<DocumentKind[]> {
  const { client } = context.institution
  await catchUp(client, {})
  const current = await provenStanding(client, signer.account)
  const hasKey = current?.signKeys.some(({ key }) => equalBytes(key, signer.key))
  if (!current || current.suspended || !hasKey)
    throw barred('suspended', 'the account or its key was shut out')
  return authorize(context, { ...signer, role: current.role })
}

/**
 * Chooses the lock under which a document is stored. Large documents share one, because the importer
 * holds several copies of each. So do patients' documents, each of which needs a thread.
 */
function chooseLock(kind: DocumentKind, size: number, id: string): string {
  if (kind === 'own') return 'own document'
  return size > SMALL_BYTES ? 'large document' : `document ${id}`
}

async function addDocument(
  api: PortalApi,
  context: GatewayContext,
  request: FastifyRequest,
): Promise<object> {
  const params = signedParamsOf(request, addParams)
  const signer = await api.signerOf(request, 'document_add', params)
  await context.service(Availability).require('writes')
  await authorize(context, signer)
  const { size, sha256 } = params
  if (size > DOCUMENT_LIMITS.bytesMax + LINE_BYTES_MAX)
    throw tooLarge(`the files may have at most ${DOCUMENT_LIMITS.bytesMax} bytes`)
  const limits = context.service(DocumentLimits)
  return limits.inMemory(signer, size, async () => {
    const document = readDocument(await readSignedBody(request, params), Date.now())
    const { kind, patient } = document
    if (!(await authorizeAgain(context, signer)).includes(kind))
      throw forbidden(`this account may not add a document of the kind "${kind}"`)
    if (kind === 'own' && patient !== toHex(signer.account))
      throw forbidden('a patient may add only to her own chart')
    addToLog(signer, { document: kind })
    // Only the same bytes from the same account get the same id, so nothing can be overwritten.
    const mac = createHmac('sha256', context.secret('document ids'))
    const id = mac.update(signer.account).update(sha256).digest('hex').slice(0, 32)
    const { storeDocument } = await import('./document-chart.ts')
    const lock = chooseLock(kind, size, id)
    const store = () =>
      context.locks.run(lock, () => storeDocument(context, signer, { ...document, id }))
    return kind === 'own' ? limits.counted(patient, id, size, store) : store()
  })
}

/**
 * Finds the patient for a document by birth date and record number. Both must agree, so that a
 * typing error finds nobody. The records office may give a name instead of the number.
 */
async function findPatients(
  context: GatewayContext,
  { text, birthDate }: Readonly<Record<'text' | 'birthDate', string>>,
  isOffice: boolean,
): Promise<NamedPatient[]> {
  const { custodian } = context.institution
  const searchText = text.trim().toWellFormed()
  const found: NamedPatient[] = []
  // A search gives only its first few matches, so a common name needs the date with it.
  const byName =
    isOffice && birthDate ? await custodian.searchPatients(`${searchText} born ${birthDate}`) : []
  const matches = byName.length > 0 ? byName : await custodian.searchPatients(searchText)
  for (const { account, ...person } of matches) {
    // The chart may know only the year, so a prefix is enough. If it has no date, none may be
    // given.
    const hasBirthDate = person.birthDate
      ? birthDate.startsWith(person.birthDate)
      : birthDate === ''
    if (!hasBirthDate) continue
    // A clinician is shown only the record number that she typed.
    const numbers = (await custodian.identity(account)).identifiers
      .map(({ value }) => value)
      .filter((value) => isOffice || value.toLowerCase() === searchText.toLowerCase())
    if (isOffice || numbers.length > 0) found.push({ ...person, account: toHex(account), numbers })
  }
  const closed = await closedAmong(
    context,
    found.map(({ account }) => account),
  )
  return found.filter(({ account }) => !closed.has(account))
}

export async function serveDocuments(api: PortalApi, context: GatewayContext): Promise<void> {
  context.keepSwept(context.service(DocumentLimits).store())
  await api.app.register(async (app) => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('application/octet-stream', (_request, _body, done) => done(null))
    app.post('/api/document_add', (request) => addDocument(api, context, request))
  })
  api.signed('document_patients', findParams, async (params, signer) => {
    await authorizeStaff(context, signer)
    return { items: await findPatients(context, params, hasRole(signer, RECORDS_OFFICE)) }
  })
  api.signed('document_withdraw', withdrawParams, async (params, signer) => {
    await authorizeStaff(context, signer)
    const { withdrawOwn } = await import('./document-chart.ts')
    await withdrawOwn(context, signer, params)
    return {}
  })
}
