/** The payer reads a claim and its evidence from the chart, under consent and on the audit trail. */
import { Type } from 'typebox'
import { openChartPage } from '../../../client/actions/request-chart.ts'
import { readPages } from '../../../client/packs/read-pages.ts'
import type { ChartDecision, ChartRequestInput } from '../../../client/packs/request-types.ts'
import { parseResource } from '../../../client/charts/bundle.ts'
import { parseDescriptor } from '../../../client/packs/descriptor.ts'
import {
  entryContent,
  type OpenedEntry,
  type OpenedPage,
} from '../../../client/packs/open-entries.ts'
import { provenAccounts } from '../../../client/proven-rows.ts'
import type { Claim, Facts } from '../interop/model.ts'
import { readClaimFile } from '../interop/read.ts'
import { daysOfRecord } from '../interop/visits.ts'
import { asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { askMember } from '../../../gateway/core/peers.ts'
import { hex32 } from '../../../gateway/core/schemas.ts'
import { resourceIdOf } from './chart.ts'
import { citationOf } from './citations.ts'
import { parsing, refusal } from './errors.ts'
import { TEXT_BYTES_MAX, type ClaimCopy } from './files.ts'
import { documentHash, type Proven } from './claims-contract.ts'

const OFFICE = {
  id: 'claims office',
  kind: 'service',
  name: 'Claims office',
  role: 'payer',
  readBack: false,
} as const

const located = Type.Object({
  patient: hex32,
  claim: hex32,
  services: Type.Array(hex32, { maxItems: 1024 }),
})

const notReadable = (what: string): Error =>
  refusal(
    'CLAIM_NOT_READABLE',
    `the payer may not read ${what}; the patient consents under Bills in the portal or with \`stele claim allow\`, and the policy must allow HPAYMT (docs/add-ons/claims.md)`,
  )

const daysAt = (json: JsonObject, paths: readonly string[]): string[] =>
  paths.flatMap((path) => valuesAt(json, path)).flatMap((each) => asText(each)?.slice(0, 10) ?? [])

/** The provider only points to records. Every fact comes from the chart itself. */
export async function readEvidence(
  context: GatewayContext,
  row: Proven,
): Promise<Omit<ClaimCopy, 'decisions'> & { readonly facts: Omit<Facts, 'paidLines'> }> {
  const asked = { method: 'claim_locate', params: { claim: row.id }, answer: located }
  const where = await askMember(context, row.provider, asked)
  if (where === undefined)
    throw refusal(
      'CLAIM_DETAILS_MISSING',
      "the provider's gateway did not answer, or the claim is erased",
    )
  const owners = await provenAccounts(context.institution.client, [fromHex(where.patient)], {})
  if (owners.get(where.patient)?.member !== row.provider)
    throw refusal('CLAIM_MISMATCH', "the chart is not one of the provider's")
  const client = await context.service(CallerAccounts).clientOf(OFFICE)
  const { signal } = context
  const details = { who: OFFICE.name, device: 'gateway', reason: 'To check a bill.' }

  async function read(selection: Partial<ChartRequestInput>): Promise<OpenedEntry[]> {
    const input = {
      subject: fromHex(where!.patient),
      purpose: 'HPAYMT',
      details,
      ...selection,
    } as const
    const open = (decided: ChartDecision): Promise<OpenedPage> => {
      if (decided.decision.decision === 'deny') throw notReadable("this patient's chart")
      return openChartPage(client, decided, { signal })
    }
    const entries: OpenedEntry[] = []
    for await (const page of readPages(client, input, { signal }, { open }))
      entries.push(...page.entries)
    return entries
  }
  // The payer looks for the Patient records itself, so that the provider cannot hide a death.
  const patients = (await read({ classes: ['summary'], part: 'descriptor' }))
    .filter(({ descriptor }) => parseDescriptor(descriptor).resourceType === 'Patient')
    .map(({ record }) => toHex(record))
  if (patients.length === 0) throw notReadable('a Patient record, or the chart has none')
  const wanted = [...new Set([where.claim, ...patients, ...where.services])]
  const texts = new Map<string, { text: string; json: JsonObject }>()
  for (const entry of await read({ records: wanted.map(fromHex) })) {
    const parsed = parseResource(await entryContent(client, entry, TEXT_BYTES_MAX, { signal }))
    texts.set(toHex(entry.record), {
      text: parsed?.text ?? '',
      json: (parsed?.json ?? {}) as JsonObject,
    })
  }
  if (!wanted.every((record) => texts.has(record)))
    throw notReadable('the claim or a record that it cites, which may be restricted')

  const { text: document, json } = texts.get(where.claim)!
  // The id binds the document to this claim, because anyone can copy its hash from the ledger.
  const isCommitted =
    equalBytes(documentHash(document), row.document) && json['id'] === resourceIdOf(row.id)
  const [claim] = isCommitted
    ? parsing(() => readClaimFile(new TextEncoder().encode(document))).claims
    : []
  if (claim === undefined || BigInt(claim.total) !== row.total)
    throw refusal('CLAIM_MISMATCH', 'the claim in the chart differs from the ledger')
  const resources = new Map([...texts].map(([record, each]) => [record, each.json]))
  return {
    patient: where.patient,
    document,
    record: where.claim,
    claim,
    facts: factsOf(claim, resources, client.nowMs()),
  }
}

/** `resources` is by record id. A service without a date proves nothing. */
export function factsOf(
  claim: Claim,
  resources: ReadonlyMap<string, JsonObject>,
  nowMs: number,
): Omit<Facts, 'paidLines'> {
  const records = claim.records.flatMap((reference) => {
    const { id, types } = citationOf(reference)
    return [...resources].flatMap(([record, json]) => {
      const isCited =
        types.includes(String(json['resourceType'])) && [record, json['id']].includes(id)
      if (!isCited) return []
      // The dates of a FHIR claim may be in UTC too, so the day in UTC still counts.
      return [...new Set([undefined, claim.timeZone])].flatMap((timeZone) => {
        const days = daysOfRecord(json, { nowMs, timeZone })
        return days ? [{ reference, ...days }] : []
      })
    })
  })
  const [deathDate] = [...resources.values()]
    .flatMap((json) => daysAt(json, ['deceasedDateTime']))
    .sort()
  return { records, ...(deathDate !== undefined && { deathDate }) }
}
