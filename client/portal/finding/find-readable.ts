/**
 * Finds the patients whose charts a clinician may read for treatment (ADR 0222). Her own gateway
 * searches its register, and the ledger's lookup searches every hospital. No record is opened.
 */
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { NAME_LOOKUPS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { AuditDetails } from '../../../privacy/audit-details.ts'
import { OWN_NUMBER_SYSTEM } from '../../../privacy/search/terms.ts'
import type { FindPatientInput, FoundAccount } from '../../actions/find-patient.ts'
import { findPatient, listPatients } from '../../actions/on-demand.ts'
import type { ChartSource } from '../../charts/types.ts'
import type { Client } from '../../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../gateway/call.ts'
import { bytesOf } from '../../hex.ts'
import type { FailedHospital } from '../../search/types.ts'
import { listChartPurposes } from '../purposes.ts'
import { hitsOf, type DescribedAccount, type PatientHit } from './hits.ts'
import { isLikelyNumber, numbersOf, type PatientQuery } from './query.ts'
import { FINDING_LIMITS, type CardList, type FoundCards } from './terms.ts'

/** A hit whose hospital takes longer is listed without its name. */
const CARDS_WAIT_MS = 8_000
const REGISTER_WAIT_MS = 20_000

interface FindingInput {
  readonly query: PatientQuery
  /** The clinician's own hospital. */
  readonly member: number
  /** Gives a hospital's name and the address of its portal. */
  readonly institution: (member: number) => PortalAddress & ChartSource
  readonly details: AuditDetails
}

export interface ReadablePatients {
  readonly hits: readonly PatientHit[]
  /** More of her own hospital's patients fit than are listed. */
  readonly hasMore: boolean
  /** The ledger's lookup has found somebody by the text as a number. */
  readonly isFoundByNumber: boolean
  /** Why the name was sought only at her own hospital: it is not whole, or the vote is missing. */
  readonly nameOnlyHere: 'partial' | 'vote-missing' | undefined
  /** Why the ledger's lookup failed, such as `CLIENT_SEARCH_BUDGET_SPENT`. Hits may be missing. */
  readonly lookupError: SteleError | undefined
  /** The hospitals that could not be searched in full. Hits may be missing. */
  readonly failed: readonly FailedHospital[]
  readonly unindexed: readonly ChartSource[]
}

type Sought = Pick<FindPatientInput, 'identifier' | 'person'>

/** Returns an error of the SDK as a value, so that one part's failure does not hide the others. */
function asValue(error: unknown): SteleError {
  if (error instanceof SteleError) return error
  throw error
}

const isError = (outcome: unknown): outcome is SteleError => outcome instanceof SteleError

async function nameOnlyHereOf(
  client: Client,
  { name, isWholeName }: PatientQuery,
): Promise<ReadablePatients['nameOnlyHere']> {
  if (name === undefined) return undefined
  const { protocol = 1 } = await client.call('node_info', {})
  if (protocol < NAME_LOOKUPS_PROTOCOL) return 'vote-missing'
  return isWholeName ? undefined : 'partial'
}

/** Only a likely number is worth a lookup. A # is hardly ever a part of one. */
function identifiersOf(query: PatientQuery): string[] {
  const numbers = isLikelyNumber(query) ? numbersOf(query) : []
  return numbers
    .filter((number, at) => at === numbers.length - 1 || !number.includes('#'))
    .map((number) => (number.includes('|') ? number : `${OWN_NUMBER_SYSTEM}|${number}`))
}

/** Each of these spends one lookup. Numbers come first. */
function lookupsOf(query: PatientQuery, byName: boolean): Sought[] {
  const { name, birthDates } = query
  return [
    ...identifiersOf(query).map((identifier) => ({ identifier })),
    ...(byName && name ? birthDates.map((birthDate) => ({ person: { name, birthDate } })) : []),
  ]
}

/** Asks the hospital of these accounts who they are. They stay hits if it does not answer. */
async function describe(
  client: Client,
  at: PortalAddress,
  accounts: readonly FoundAccount[],
): Promise<DescribedAccount[]> {
  const requests = accounts.slice(0, FINDING_LIMITS.hitsMax).map(({ request }) => toHex(request))
  const options = { signal: AbortSignal.timeout(CARDS_WAIT_MS) }
  const answer = await callPortalSigned<FoundCards>(
    client,
    at,
    'patientCard_ofHits',
    { requests },
    options,
  ).catch(asValue)
  const described = accounts.map(async ({ subject, source }, position) => {
    const card = (!isError(answer) && answer.cards[position]) || undefined
    // The ledger also finds a patient whose consent allows only a search.
    if (!card && !(await listChartPurposes(client, [subject])).includes('TREAT')) return []
    return [{ subject, source, card }]
  })
  return (await Promise.all(described)).flat()
}

async function searchRegister(
  client: Client,
  { query, member, institution }: FindingInput,
): Promise<{ accounts: DescribedAccount[]; hasMore: boolean }> {
  const { isWholeName: _isWholeName, ...terms } = query
  const at = institution(member)
  const options = { signal: AbortSignal.timeout(REGISTER_WAIT_MS) }
  const [, bare] = numbersOf(query)
  const sought = bare === undefined ? [terms] : [terms, { ...terms, number: bare }]
  const lists = await Promise.all(
    sought.map((each) =>
      callPortalSigned<CardList>(client, at, 'patientCard_search', each, options),
    ),
  )
  const source = { member, name: at.name }
  const accounts = lists
    .flatMap(({ cards }) => cards)
    .map((card) => ({
      subject: bytesOf('account', card.account, 32),
      source,
      card,
    }))
  return { accounts, hasMore: lists.some(({ hasMore }) => hasMore) }
}

/** Adds the ledger's hits to those of the own register, each account once. */
async function withFound(
  client: Client,
  { member, institution }: FindingInput,
  own: readonly DescribedAccount[],
  found: readonly FoundAccount[],
): Promise<DescribedAccount[]> {
  const byAccount = new Map(own.map((each) => [toHex(each.subject), each]))
  // The register's cards lack the hashes that join an account with one at another hospital.
  const needsHashes = found.some(({ source }) => source.member !== member)
  const distinct = new Map(found.map((each) => [toHex(each.subject), each]))
  const asked = [...distinct.values()].filter(
    ({ subject }) => needsHashes || !byAccount.has(toHex(subject)),
  )
  const described = await Promise.all(
    [...Map.groupBy(asked, ({ source }) => source.member)].map(([keeper, accounts]) =>
      describe(client, institution(keeper), accounts),
    ),
  )
  for (const each of described.flat())
    if (each.card || !byAccount.has(toHex(each.subject))) byAccount.set(toHex(each.subject), each)
  return [...byAccount.values()]
}

/**
 * An empty result proves nothing unless `nameOnlyHere`, `lookupError` and `failed` are empty too.
 * A patient without a consent looks the same as one who does not exist. Throws if nothing could
 * be searched.
 */
export async function findReadablePatients(
  client: Client,
  input: FindingInput,
): Promise<ReadablePatients> {
  const { query, member, institution, details } = input
  const nameOnlyHere = await nameOnlyHereOf(client, query)
  const [register, list, ...outcomes] = await Promise.all([
    searchRegister(client, input).catch(asValue),
    listPatients(client).catch(asValue),
    ...lookupsOf(query, nameOnlyHere === undefined).map((sought) =>
      findPatient(client, { ...sought, details, survivors: true }).catch(asValue),
    ),
  ])
  const lookups = outcomes.flatMap((each) => (isError(each) ? [] : [each]))
  const lookupError = outcomes.find(isError)
  if (isError(register) && lookups.length === 0) throw lookupError ?? register

  const own = isError(register) ? [] : register.accounts
  const found = lookups.flatMap(({ accounts }) => accounts)
  const described = await withFound(client, input, own, found)
  const isFoundByNumber = outcomes
    .slice(0, identifiersOf(query).length)
    .some((each) => !isError(each) && each.accounts.length > 0)
  const failed = lookups.flatMap((each) => each.failed)
  if (isError(register))
    failed.push({ member, name: institution(member).name, code: register.code })
  return {
    // Without her list, a patient's accounts may stand in several hits, but none is wrong.
    hits: hitsOf(described, isError(list) ? [] : list.patients),
    hasMore: !isError(register) && register.hasMore,
    isFoundByNumber,
    nameOnlyHere,
    lookupError,
    failed,
    unindexed: lookups[0]?.unindexed ?? [],
  }
}
