/** Finds patients by identifier, and records by code, without knowing their charts. */
import { findPatient } from '../../../client/actions/find-patient.ts'
import { searchPages, type SearchHit, type SearchOptions } from '../../../client/actions/search.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { purposeCovers } from '../../../primitives/calls/purposes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import { badRequest, forbidden, Refusal, spentForToday } from '../../core/refusal.ts'
import { asLedgerRequester, tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { matchesToken, type Token } from './matching.ts'
import { PageReads } from './page-reads.ts'
import { SEARCH_LIMITS } from './query.ts'

const LOOKUPS_AT_ONCE = 4

const LOOKUPS_SPENT =
  "today's lookups at other hospitals are spent until midnight UTC, so the patient may have " +
  'records there; hospitals=own asks only this hospital, and needs no lookup'

type Failures = readonly { readonly name: string; readonly code: string }[]

function noteFailures(reading: RequestReading, failed: Failures): void {
  for (const { name, code } of failed)
    reading.warn('incomplete', `results from ${name} are missing (${code})`)
}

/**
 * Turns the errors of a search into refusals. These depend on the caller and the terms, never on a
 * patient.
 */
function refusalOfSearch(error: unknown, spentMessage: string): unknown {
  switch (errorCode(error)) {
    case 'CLIENT_SEARCH_FORBIDDEN':
      return forbidden("the network's policy does not allow this search for this role and purpose")
    case 'CLIENT_SEARCH_BUDGET_SPENT':
      return spentForToday('GATEWAY_RATE_LIMITED', spentMessage, Date.now())
    case 'CLIENT_SEARCH_TOO_LARGE':
      return tooCostly('the search has too many codes for the size of the indexes')
    case 'SEARCH_CURSOR_INVALID':
    case 'RPC_CURSOR_INVALID':
      return badRequest('_cursor is too old, or for another purpose; repeat the search')
    case 'SEARCH_TERM_INVALID':
      return badRequest((error as Error).message)
    default:
      return error
  }
}

/**
 * Finds this institution's accounts with an identifier. The custodian knows withheld patients too,
 * so the ledger must still decide on each.
 */
async function ownAccounts(
  { context }: RequestReading,
  { system, code }: Token,
): Promise<Uint8Array[]> {
  const { custodian } = context.institution
  if (system) return custodian.findAccounts(toIdentity({ identifiers: [{ system, value: code! }] }))
  return (await custodian.searchPatients(code!)).map(({ account }) => account)
}

/** Finds other institutions' accounts with an identifier, if the purpose is treatment. */
async function otherAccounts(
  reading: RequestReading,
  { system, code }: Token,
): Promise<Uint8Array[]> {
  const { context, caller } = reading
  // Every answer of an outage says that other hospitals' records are missing.
  if (context.outage) return []
  const { client, purpose, details } = asLedgerRequester(caller)
  const hospitals = client.chain.periods
    .at(-1)!
    .set.voters.map(({ member }) => member)
    .filter((member) => member !== context.institution.member)
  if (!system || hospitals.length === 0 || !purposeCovers('TREAT', purpose)) return []
  const asked = {
    identifier: `${system}|${code}`,
    purpose,
    details,
    hospitals: [...new Set(hospitals)],
  }
  try {
    const { accounts, failed } = await findPatient(client, asked, { signal: context.signal })
    noteFailures(reading, failed)
    // The budget can end between two groups of hospitals, and the patient may be in the second.
    if (failed.some((each) => each.code === 'CLIENT_SEARCH_BUDGET_SPENT'))
      reading.noteSpentBudget(spentForToday('GATEWAY_RATE_LIMITED', LOOKUPS_SPENT, Date.now()))
    return accounts.map(({ subject }) => subject)
  } catch (error) {
    const refusal = refusalOfSearch(error, LOOKUPS_SPENT)
    if (!(refusal instanceof Refusal)) throw error
    if (errorCode(error) === 'CLIENT_SEARCH_BUDGET_SPENT') reading.noteSpentBudget(refusal)
    reading.warn('suppressed', `other institutions were not searched: ${refusal.message}`)
    return []
  }
}

/**
 * Finds the Patients that the caller may read and that show one of the identifiers. With `isLocal`,
 * it asks no other institution, and so spends none of the day's lookups.
 */
export async function findPatientsByIdentifier(
  reading: RequestReading,
  identifiers: readonly Token[],
  isLocal: boolean,
  shows = matchesToken,
): Promise<Served[]> {
  if (identifiers.some(({ code }) => code === undefined))
    throw badRequest("a patient's identifier needs a value")
  const { confined } = reading
  // A token for one patient searches nothing, since only she can match.
  const names = confined?.slice(0, 1).map(({ hex }) => `Patient/${hex}`) ?? []
  await forEachBounded(confined ? [] : identifiers, LOOKUPS_AT_ONCE, async (token) => {
    const found = await Promise.all([
      ownAccounts(reading, token),
      isLocal ? [] : otherAccounts(reading, token),
    ])
    const patients = await Promise.all(found.flat().map((account) => reading.chartsOf(account)))
    names.push(...patients.map(([survivor]) => `Patient/${survivor!.hex}`))
  })
  // Keep only the Patients whose readable record shows the identifier. Otherwise one in a withheld
  // record could be confirmed by guessing.
  return (await reading.named(names)).filter(({ json }) =>
    [json['identifier']]
      .flat()
      .some((shownIdentifier) => identifiers.some((each) => shows(each, shownIdentifier))),
  )
}

/**
 * Returns a function that gets search tokens for this institution's index from its custodian. If
 * that fails, the nodes evaluate the terms instead.
 */
function createTokenSource({ context }: RequestReading): NonNullable<SearchOptions['ownTokens']> {
  const { institution, logger } = context
  const { custodian } = institution
  return async ({ member, dealing, segments }, asked) => {
    const terms = asked.flatMap(({ field, value }) =>
      field === 'type' || field === 'code' ? [{ field, value }] : [],
    )
    if (member !== institution.member || terms.length < asked.length) return undefined
    try {
      return await custodian.searchTokens({ dealing, segments, terms })
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      logger.warn(
        { code: error.code },
        'the custodian gave no search tokens, so the nodes are asked',
      )
      return undefined
    }
  }
}

/** Spells a token as `system|code` or `code`, with `*` escaped, as the search requires. */
function toCodeTerm({ system, code }: Token): string {
  const term = system ? `${system}|${code}` : `${code}`
  return term.replaceAll('*', '\\*')
}

/**
 * Searches the encrypted index by code, page by page. Only the patients of the pages that are taken
 * are disclosed. The index also matches ICD prefixes, so the caller filters again.
 */
export async function* searchIndexByCode(
  reading: RequestReading,
  type: string,
  codes: readonly Token[],
  position: { readonly limit: number; readonly after?: string | undefined },
  reads?: PageReads,
): AsyncGenerator<{ readonly hits: readonly SearchHit[]; readonly next: string | null }> {
  requireNetworkFor(reading.context, 'a search across patients')
  const { client, purpose, details } = asLedgerRequester(reading.caller)
  const code = codes.map(toCodeTerm)
  const { institution, signal } = reading.context
  const { custodian } = institution
  const isFirstPage = position.after === undefined
  if (isFirstPage && !(await awaitIndex(custodian)))
    reading.warn('incomplete', "this institution's latest writes may not be indexed yet")
  const asked = { where: [{ type }, { code }], purpose, details, descriptors: false, ...position }
  const options = {
    signal,
    ownTokens: createTokenSource(reading),
    beforeDisclosure: reads?.start.bind(reads),
  }
  try {
    for await (const page of searchPages(client, asked, options)) {
      noteFailures(reading, page.failed)
      yield page
    }
  } catch (error) {
    throw refusalOfSearch(error, "today's search budget is spent until midnight UTC")
  }
}

/** Finds the records with one of the codes in the encrypted index, and opens them all. */
export async function readRecordsByCode(
  reading: RequestReading,
  type: string,
  codes: readonly Token[],
): Promise<Served[]> {
  const { hitsMax } = SEARCH_LIMITS
  const hits: SearchHit[] = []
  for await (const page of searchIndexByCode(reading, type, codes, { limit: hitsMax })) {
    hits.push(...page.hits)
    if (hits.length > hitsMax)
      throw tooCostly(`more than ${hitsMax} records have this code; search by patient`)
  }
  return new PageReads(reading).open(type, hits)
}
