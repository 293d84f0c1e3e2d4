/** The provider's side: it submits claims, points the payer to their records, and files decisions. */
import { createHmac, randomBytes } from 'node:crypto'
import { Type } from 'typebox'
import { getFeature } from '../../../client/features/index.ts'
import type { Bill, Submission } from '../client/types.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import { claimFingerprint } from '../interop/adjudicate.ts'
import type { Claim, Decided } from '../interop/model.ts'
import { readClaimFile } from '../interop/read.ts'
import { unique } from '../interop/values.ts'
import { write835 } from '../interop/write-835.ts'
import { toFhirClaim, writeClaimResponse } from '../interop/write-fhir.ts'
import { fromHex, toHex, u32Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { claimIdOf, claimKeys, isVoid } from '../../../primitives/calls/claims.ts'
import { errorCode } from '../../../primitives/error.ts'
import { domainBytes, type Domain } from '../../../primitives/hash.ts'
import { hash32 } from '../../../primitives/ids.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { prove } from '../../../gateway/core/contract-calls.ts'
import { OpenChart } from '../../../gateway/fhir/write/shared/chart.ts'
import { badRequest, Refusal, tooLarge } from '../../../gateway/core/refusal.ts'
import { askMember } from '../../../gateway/core/peers.ts'
import { chartOf, citeServices, resourceIdOf, servicesIn, storeIn } from './chart.ts'
import { originalToReplace, voidOriginal } from './corrections.ts'
import { parsing, refusal } from './errors.ts'
import {
  billOf,
  ClaimCopies,
  decisionOf,
  paymentFor,
  TEXT_BYTES_MAX,
  type ClaimCopy,
  type Decision,
} from './files.ts'
import {
  documentHash,
  findClaim,
  proveClaims,
  ruleBroken,
  send,
  type Proven,
} from './claims-contract.ts'

interface Choices {
  readonly payer?: number
  readonly patient?: string
}

/** The fields that earlier releases did not read, so that their claim ids do not depend on them. */
const CORRECTION_FIELDS = ['replaces', 'otherPayers']
const FIELDS_AFTER_0_2_0 = ['institutional', 'prescription', 'revenueCode', 'drug', 'inMinutes']
const UNREAD_FIELDS = [CORRECTION_FIELDS, [...CORRECTION_FIELDS, ...FIELDS_AFTER_0_2_0]]

const textWithout = (claim: Claim, fields: readonly string[]): string =>
  JSON.stringify(claim, (key, value: unknown) => (fields.includes(key) ? undefined : value))

/** Whether the provider has replaced a claim, or voided it after its payment. */
const isCorrected = ({ correction }: Proven): boolean =>
  correction.replacedBy !== null || correction.reversed > 0n

/** Reads the whole file, and submits the claim at `index`. */
export async function submitFromFile(
  context: GatewayContext,
  { file, index, ...choices }: Choices & { readonly file: Uint8Array; readonly index: number },
): Promise<{ count: number; result: Submission }> {
  const { claims } = parsing(() => readClaimFile(file))
  const claim = claims[index]
  if (claim === undefined) throw badRequest('the file holds no claim; is it a remittance?')
  const payer = await payerOf(context, choices.payer)
  const outcome = await submit(context, claim, payer, choices.patient).catch((error: unknown) => {
    if (!(error instanceof Refusal) || error.retryable) throw error
    return { error: { code: error.code, message: error.message } }
  })
  const { number, use } = claim
  const kind = (use === 'replacement' || use === 'void') && 'claim' in outcome && { use }
  return { count: claims.length, result: { number, ...outcome, ...kind } }
}

async function payerOf(context: GatewayContext, chosen: number | undefined): Promise<number> {
  const { client, member } = context.institution
  await catchUp(client, { signal: context.signal })
  const row = await getFeature(client, 'claims')
  if (row?.on !== true || row.settings.kind !== 'claims') throw ruleBroken('FEATURE_OFF')
  const payers = row.settings.value.payers.filter(
    (each) => each !== member && each === (chosen ?? each),
  )
  if (payers.length > 1) throw badRequest('the network has several payers; choose one')
  if (payers.length === 0) throw ruleBroken('CLAIM_PAYER_INVALID')
  return payers[0]!
}

async function submit(
  context: GatewayContext,
  claim: Claim,
  payer: number,
  patient: string | undefined,
): Promise<{ claim: Bill; isNew: boolean }> {
  if (claim.use === 'information')
    throw ruleBroken('CLAIM_NOT_PAYABLE', 'the claim asks for no payment')
  const timeZone = claim.timeZone ?? context.config.claimTimeZone
  const zoned = { ...claim, ...(timeZone !== undefined && { timeZone }) }
  const chart = await chartOf(context, zoned, patient)
  // Other members lack the patient's tag key, and an erasure destroys it.
  const keyed = (domain: Domain, bytes: Uint8Array): Uint8Array =>
    createHmac('sha256', chart.tagKey)
      .update(domainBytes(domain, u32Bytes(payer), bytes))
      .digest()
  const seedOf = (text: string): Uint8Array => keyed('claim-seed', utf8Bytes(text))
  const seed = seedOf(JSON.stringify(claim))
  const fingerprint = keyed('claim-fingerprint', claimFingerprint(claim))
  const { member } = context.institution
  const id = toHex(claimIdOf(member, seed))
  const formerIds = UNREAD_FIELDS.map((fields) =>
    toHex(claimIdOf(member, seedOf(textWithout(claim, fields)))),
  )
  const copies = context.service(ClaimCopies)
  const lock = `claims of ${chart.account}`
  if (claim.use === 'void') {
    const voided = () => voidOriginal(context, { claim, payer, chart }, id)
    const { row, isNew } = await context.locks.run(lock, voided)
    return { claim: billOf(row, await currentCopy(context, row)), isNew }
  }
  const cited = await citeServices(chart, zoned)
  if ('fault' in cited) throw refusal('CLAIM_NO_SERVICE_RECORD', cited.fault)

  return context.locks.run(lock, async () => {
    const rows = await proveClaims(context, unique([id, ...formerIds]))
    const known = rows.find((row) => row.id === id || !isVoid(row) || isCorrected(row))
    let [copy] = await copies.get([known?.id ?? id])
    if (known !== undefined) return { claim: billOf(known, copy), isNew: false }
    const original =
      claim.use === 'replacement'
        ? await originalToReplace(context, { claim, payer, chart })
        : undefined
    // The contract would refuse it too, but only after the chart has got the record.
    const [earlier] = await prove(
      context,
      hash32,
      [claimKeys.fingerprints(member, fingerprint)],
      'final',
    )
    const [billed] = await proveClaims(context, earlier ? [toHex(earlier)] : [])
    const isReplaced = (row: Proven): boolean => {
      const { replacedBy } = row.correction
      return [row.id, replacedBy && toHex(replacedBy)].includes(original?.id ?? '')
    }
    if (billed !== undefined && !isVoid(billed) && !isReplaced(billed)) {
      const [first] = await copies.get([billed.id])
      throw ruleBroken(
        'CLAIM_DUPLICATE',
        `${first?.claim.number ?? 'an earlier claim'} has the same services`,
      )
    }
    if (copy === undefined) await copies.put(id, (copy = copyOf(id, cited.claim, chart.account)))
    if (!(await storeIn(context, chart.account, copy.document)))
      throw refusal('CLAIM_NOT_STORED', "the patient's choices keep this claim out of the chart")
    const document = documentHash(copy.document)
    const total = BigInt(claim.total)
    const terms = { seed, document, fingerprint, total }
    if (original === undefined) await send(context, 'submit', { ...terms, payer })
    else await send(context, 'replace', { ...terms, claim: fromHex(original.id) })
    return { claim: billOf(await findClaim(context, id), copy), isNew: true }
  })
}

function copyOf(id: string, claim: Claim, patient: string): ClaimCopy {
  const options = { id: resourceIdOf(id), patient: `Patient/${patient}` }
  const json = toFhirClaim(claim, { ...options, created: new Date().toISOString() })
  const salt = { system: 'urn:stele:claim-salt', value: randomBytes(32).toString('hex') }
  const document = JSON.stringify({
    ...json,
    identifier: [...(json['identifier'] as object[]), salt],
  })
  if (Buffer.byteLength(document) > TEXT_BYTES_MAX) throw tooLarge('the claim is larger than 1 MiB')
  // The payer reads the document, so both sides use what that says.
  const { claims } = parsing(() => readClaimFile(utf8Bytes(document)))
  return { patient, document, claim: claims[0]!, decisions: [] }
}

/** Tells the payer which records to ask the ledger for. */
export async function locate(
  context: GatewayContext,
  { id }: Proven,
): Promise<{ patient: string; claim: string; services: string[] }> {
  const [copy] = await context.service(ClaimCopies).get([id])
  const chart = copy && (await OpenChart.open(context.institution, copy.patient))
  const stored = chart?.tagged(`Claim/${resourceIdOf(id)}`)
  if (!copy || !chart || !stored) throw refusal('CLAIM_DETAILS_MISSING', 'the claim is erased')
  const services = new Set((await servicesIn(chart, copy.claim)).values())
  return { patient: copy.patient, claim: toHex(stored.record), services: [...services] }
}

const statusOf = ({ state }: Proven): string => (state === 'cancelled' ? 'cancelled' : 'active')

function responseOf(
  row: Proven,
  { claim }: ClaimCopy,
  { adjudication, payer, time }: Decision,
  amount: number,
): object {
  const id = resourceIdOf(row.id)
  const response = writeClaimResponse(claim, adjudication, payer, { id, time, amount })
  // The reference gives it the claim's confidentiality.
  const request = { ...(response['request'] as object), reference: `Claim/${id}` }
  return { ...response, id, request, status: statusOf(row) }
}

/**
 * The gateway's copy. The provider first fetches a new decision, if the payer answers, and stores
 * it in the chart as a ClaimResponse.
 */
export async function currentCopy(
  context: GatewayContext,
  row: Proven,
): Promise<ClaimCopy | undefined> {
  const copies = context.service(ClaimCopies)
  return context.locks.run(`decision on ${row.id}`, async () => {
    let [copy] = await copies.get([row.id])
    const isDue = row.provider === context.institution.member && row.decision !== null
    if (!copy || !isDue || [statusOf(row), 'cancelled'].includes(copy.response ?? '')) return copy
    if (decisionOf(row, copy) === undefined) {
      const answer = Type.Object({ text: Type.String({ maxLength: TEXT_BYTES_MAX }) })
      const asked = { method: 'claim_decision', params: { claim: row.id }, answer }
      const { text } = (await askMember(context, row.payer, asked)) ?? {}
      if (text !== undefined) copy = { ...copy, decisions: [text] }
    }
    const decision = decisionOf(row, copy)
    if (decision === undefined) return copy
    try {
      // The chart says nothing of the provider's debt, which comes from other patients' claims.
      const { amount, offset } = paymentFor(row)
      const response = responseOf(row, copy, decision, amount + offset)
      // A patient who keeps the response out of the chart still sees the decision under Bills.
      await storeIn(context, copy.patient, JSON.stringify(response))
      copy = { ...copy, response: statusOf(row) }
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      context.logger.warn({ code: errorCode(error) }, 'a ClaimResponse will be stored later')
    }
    await copies.put(row.id, copy)
    return copy
  })
}

/** The decision whose payment a replacement takes back, if this gateway still has it. */
async function reversedBy(context: GatewayContext, row: Proven): Promise<Decided | undefined> {
  const { replaces, paidBefore } = row.correction
  if (replaces === null || paidBefore === 0n) return undefined
  const original = await findClaim(context, toHex(replaces))
  const copy = await currentCopy(context, original)
  const adjudication = copy && decisionOf(original, copy)?.adjudication
  return adjudication && { id: resourceIdOf(original.id), claim: copy.claim, adjudication }
}

export async function remittanceOf(
  context: GatewayContext,
  row: Proven,
  format: 'fhir' | 'x12',
): Promise<string> {
  const { reversed, replacedBy } = row.correction
  if (row.decision === null || (format === 'x12' && row.state === 'cancelled' && reversed === 0n))
    throw ruleBroken('CLAIM_OUT_OF_TURN', `the claim is ${row.state}, so it has no remittance`)
  const copy = await currentCopy(context, row)
  if (!copy?.decisions.length)
    throw refusal(
      'CLAIM_DETAILS_MISSING',
      "the payer's gateway did not answer, or the patient is erased",
    )
  const decision = decisionOf(row, copy)
  if (decision === undefined)
    throw refusal('CLAIM_MISMATCH', "the payer's decision differs from the ledger")
  const { amount } = paymentFor(row)
  if (format === 'fhir')
    return `${JSON.stringify(responseOf(row, copy, decision, amount), null, 2)}\n`
  const { adjudication, payer, time } = decision
  // A replaced claim keeps its remittance, because that of its replacement reverses it.
  const isReversal = row.state === 'cancelled' && replacedBy === null
  const reverses = isReversal ? undefined : await reversedBy(context, row)
  const payment = isReversal ? { isReversal, amount: 0 } : { amount, ...(reverses && { reverses }) }
  return parsing(() =>
    write835(copy.claim, adjudication, payer, { id: resourceIdOf(row.id), time, ...payment }),
  )
}
