/**
 * The Provenance of each version of a record. It is never stored, and is made only from a version
 * that the ledger has opened to the caller.
 */
import { CHART_URLS } from '../../../client/charts/bundle.ts'
import type { ChartSource } from '../../../client/charts/types.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { FhirJson } from '../json.ts'
import { locate } from '../locate.ts'
import { DECISIONS_AT_ONCE } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { markSource, findSourceHospital } from '../read/sources.ts'
import { findOrigins, type Origin } from './origins.ts'
import { US_CORE } from './profiles.ts'

const HL7 = 'http://terminology.hl7.org/CodeSystem'
const ROLES = `${HL7}/provenance-participant-type`
const US_ROLES = `${US_CORE}/CodeSystem/us-core-provenance-participant-type`

/**
 * Builds the id of a version's Provenance. It uses base 36, because the record id in hex would
 * leave no room for the version in FHIR's 64 characters.
 */
export const provenanceId = ({ record, version }: Pick<Served, 'record' | 'version'>): string =>
  `v${version}-${BigInt(`0x${toHex(record)}`)
    .toString(36)
    .padStart(50, '0')}`

/** Reverses `provenanceId`. Undefined for any other id. */
export function parseProvenanceId(id: string): Pick<Served, 'record' | 'version'> | undefined {
  const [, version, digits] = /^v([1-9]\d{0,8})-([0-9a-z]{50})$/.exec(id) ?? []
  if (digits === undefined) return undefined
  const number = digits.split('').reduce((sum, each) => sum * 36n + BigInt(parseInt(each, 36)), 0n)
  const hex = number.toString(16).padStart(64, '0')
  return hex.length === 64 ? { record: fromHex(hex), version: Number(version) } : undefined
}

const concept = (system: string, code: string): object => ({ coding: [{ system, code }] })

const organizationOf = ({ member, name }: ChartSource): object => ({
  resourceType: 'Organization',
  id: `member-${member}`,
  identifier: [{ system: CHART_URLS.member, value: String(member) }],
  active: true,
  name,
})

function buildResource(
  served: Served,
  { source, timeMs }: Origin,
  transmitter: ChartSource,
): FhirJson {
  const { type, id, version, writer, writerAccount } = served
  const cite = ({ member, name }: ChartSource) => ({
    reference: `#member-${member}`,
    display: name,
  })
  const identifier = writerAccount
    ? { identifier: { system: 'urn:stele:account', value: writerAccount } }
    : {}
  const author = writer
    ? { who: { ...identifier, display: writer }, onBehalfOf: cite(source) }
    : { who: cite(source) }
  const recorded = new Date(timeMs).toISOString()
  const members = source.member === transmitter.member ? [source] : [source, transmitter]
  return {
    resourceType: 'Provenance',
    id: provenanceId(served),
    meta: {
      versionId: '1',
      lastUpdated: recorded,
      profile: [`${US_CORE}/StructureDefinition/us-core-provenance`],
    },
    contained: members.map(organizationOf),
    target: [{ reference: `${type}/${id}` }],
    recorded,
    activity: concept(`${HL7}/v3-DataOperation`, version === 1 ? 'CREATE' : 'UPDATE'),
    agent: [
      { type: concept(ROLES, 'author'), ...author },
      { type: concept(ROLES, 'custodian'), who: cite(source) },
      { type: concept(US_ROLES, 'transmitter'), who: cite(transmitter) },
    ],
  }
}

/**
 * Builds and links the Provenance of each stored record in `list`. That needs no ledger decision. A
 * resource that the gateway builds, such as a Consent, has no Provenance.
 */
export async function buildProvenances(
  reading: RequestReading,
  list: readonly Served[],
): Promise<Served[]> {
  const { context, caller } = reading
  const allowsType = (type: string) =>
    caller.scopes.allows(type, 'r') || caller.scopes.allows(type, 's')
  // Only a stored record has a `size`.
  const records = list.filter(({ type, size }) => size !== undefined && allowsType(type))
  if (records.length === 0 || !allowsType('Provenance')) return []
  const origins = await findOrigins(context, records)
  const transmitter = await findSourceHospital(context, context.institution.client.signer().id)
  const provenances = records.map((served, at) => {
    const { subject, record } = served
    const json = buildResource(served, origins[at]!, transmitter)
    if (reading.confined) markSource(json, origins[at]!.source)
    // A Provenance gets a zero record id, so that no write mistakes it for its target.
    const zeroRecordId = new Uint8Array(record.length)
    const target = { type: 'Provenance', id: toHex(record) }
    return {
      ...target,
      subject,
      record: zeroRecordId,
      version: 1,
      json,
      target,
      date: String(json['recorded']),
    }
  })
  // Linking needs an id on the ledger, so the final one is set afterwards.
  await reading.link(provenances)
  for (const [at, each] of provenances.entries()) {
    each.id = provenanceId(records[at]!)
    each.json['id'] = each.id
  }
  const { filter } = reading
  if (filter === undefined) return provenances
  const admitted = await Promise.all(provenances.map(async (each) => filter.admits(each)))
  return provenances.filter((_, at) => admitted[at])
}

/** Reads Provenances by opening the versions that their ids name. Other ids are left out. */
export async function readProvenancesById(
  reading: RequestReading,
  ids: readonly string[],
): Promise<Served[]> {
  const wanted = [...new Set(ids)].flatMap((id) => parseProvenanceId(id) ?? [])
  const targets: Served[] = []
  await forEachBounded(wanted, DECISIONS_AT_ONCE, async ({ record, version }) => {
    const { subject } = await locate(reading, 'Provenance', toHex(record))
    const target = await reading.chart(subject).version(record, version)
    if (target !== undefined) targets.push(target)
  })
  return buildProvenances(reading, targets)
}
