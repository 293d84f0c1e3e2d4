/**
 * Reads the refusals that a patient's former accounts still hold, so that a new account can take
 * them over. A former account is erased or has lost its tag key, but its consent directives stay on
 * the ledger. A refusal is a directive that denies. It is widened if it was made to refuse more,
 * because the meaning of one of its tags was lost.
 */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { splitIncluded } from '../../client/directives/included.ts'
import { findMeanings, tagsOfTerms, type Meanings } from '../../client/directives/meanings.ts'
import { hasEffect, meansTheSame } from '../../client/directives/stored.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { howCarried, origins } from '../../contracts/consent/carried.ts'
import { directiveCounts, keptLimits, listDirectives } from '../../contracts/consent/directives.ts'
import type { ListedDirective } from '../../contracts/consent/directives.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { remoteState, type RemoteState } from '../../datasets/remote-state.ts'
import { concatBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hasWithdrawnRestricted } from '../../primitives/calls/charts/allergy-mark.ts'
import { isRefusal, type DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { saveMeanings, readMeanings, remainingTags, type MeaningParts } from './kept-meanings.ts'

/** What the custodian still has of an account. */
export interface AccountRemains {
  /** Null if the account is not erased. */
  readonly erasedMs: bigint | null
  readonly fingerprintKey: Uint8Array | undefined
  readonly tags: TagDictionary | undefined
}

export interface CarryParts extends MeaningParts {
  readonly remainsOf: (account: Uint8Array) => Promise<AccountRemains>
}

interface Refusal {
  readonly id: Uint8Array
  readonly terms: DirectiveTerms
  /** It was widened when it was carried to the former account. */
  readonly isWidened: boolean
}

export interface FormerRefusal extends Refusal {
  readonly meanings: Meanings
}

interface FormerAccount extends AccountRemains {
  readonly account: Uint8Array
}

/** Names a refusal in the account that it is carried to. Without that account's key it links nothing. */
export const deriveOrigin = (
  fingerprintKey: Uint8Array,
  refusal: Uint8Array,
  part = 0,
): Uint8Array =>
  hmacSha256(fingerprintKey, concatBytes(utf8Bytes(`stele/origin/v1/${part}\0`), refusal))

/** Lists all of an account's consent directives, including revoked ones. */
export const allDirectives = (reader: Reader, account: Uint8Array): ListedDirective[] =>
  listDirectives(reader, account, 0, reader.get(directiveCounts, account) ?? 0)

export const createdHeightOf = (reader: Reader, account: Uint8Array): bigint =>
  reader.get(accounts, account)!.createdHeight

/**
 * Reads the refusals of `formers`, and of the accounts merged with them other than `patient`. It
 * leaves out a refusal that a later account has taken over, because her choice there counts.
 */
export async function readFormerRefusals(
  services: CarryParts,
  state: RemoteState,
  patient: Uint8Array,
  formers: readonly Uint8Array[],
): Promise<FormerRefusal[]> {
  const { client, remainsOf } = services
  const logs = await Promise.all(formers.map((account) => followChartLog(client, account)))
  const names = new Set([...formers.map(toHex), ...logs.flatMap(({ merged = [] }) => merged)])
  names.delete(toHex(patient))
  const formerAccounts = await Promise.all(
    [...names].map(fromHex).map(async (account) => ({ account, ...(await remainsOf(account)) })),
  )
  const areMerged = (a: FormerAccount, b: FormerAccount): boolean =>
    logs.some(({ merged = [] }) => [a, b].every(({ account }) => merged.includes(toHex(account))))
  const nowMs = client.nowMs()
  const lists = await state.readEach(formerAccounts, (reader, former) => {
    const createdHeight = createdHeightOf(reader, former.account)
    const laterAccounts = formerAccounts.filter(
      (other) =>
        createdHeightOf(reader, other.account) > createdHeight && !areMerged(former, other),
    )
    return listRefusalsInForce(reader, former, nowMs).filter(
      (refusal) => !laterAccounts.some((other) => hasTakenOver(reader, other, refusal, nowMs)),
    )
  })
  const refusals = await Promise.all(
    formerAccounts.map((former, at) => withMeanings(services, former, lists[at]!)),
  )
  return refusals.flat()
}

/** Files the meanings of an account's refusals before its erasure destroys the tag key. Safe to repeat. */
export async function keepLastMeanings(
  services: MeaningParts,
  account: Uint8Array,
  erasedMs: number,
): Promise<void> {
  const { client, signal } = services
  const tags = await remainingTags(services, account)
  if (tags === undefined) return
  const refusals = await remoteState(client, 'final', { signal }).read((reader) =>
    isOwnPatient(reader, client, account)
      ? listRefusalsInForce(reader, { account, erasedMs: BigInt(erasedMs) }, client.nowMs())
      : [],
  )
  await saveMeanings(
    services,
    account,
    tags,
    refusals.map(({ terms }) => terms),
  )
}

/** Whether the account is a patient's, and this member keeps her chart. */
export function isOwnPatient(
  reader: Reader,
  client: MeaningParts['client'],
  account: Uint8Array,
): boolean {
  const row = reader.get(accounts, account)
  const { member } = reader.get(accounts, client.signer().id)!
  return row?.kind === 'patient' && custodianMember(reader, row.member) === member
}

/** Lists an account's refusals that are still in force, or that only its erasure has ended. */
function listRefusalsInForce(
  reader: Reader,
  { account, erasedMs }: Pick<FormerAccount, 'account' | 'erasedMs'>,
  nowMs: number,
): Refusal[] {
  // Her erasure goes on to revoke each directive that also permits something.
  const isEndedByErasure = ({ terms, sinceMs }: ListedDirective): boolean =>
    erasedMs !== null && sinceMs >= erasedMs && hasEffect(terms, 'permit')
  const isEndedByHer = (each: ListedDirective): boolean =>
    each.state === 'revoked' && !isEndedByErasure(each)
  const directives = allDirectives(reader, account)
  const refusalsInForce = directives
    .filter(({ terms }) => isRefusal(terms) && nowMs < terms.rules[0]!.until)
    // A revoked directive still counts if the ledger keeps its limits in force.
    .filter((each) => !isEndedByHer(each) || reader.get(keptLimits, each.id) !== undefined)
    .map((each) => ({
      id: each.id,
      terms: splitIncluded(each.terms).base,
      isWidened: howCarried(reader, each) === 'widened',
    }))
  // When she took back her permit for restricted data in emergencies, that also refused restricted
  // allergies. So this becomes an explicit refusal, unless she has given such a permit again.
  const revokedTerms = directives
    .filter((each) => isEndedByHer(each) && each.version > 1)
    .map(({ terms }) => terms)
  const hasPermitAgain = directives.some(
    (each) => !isEndedByHer(each) && hasWithdrawnRestricted([each.terms]),
  )
  if (hasPermitAgain || !hasWithdrawnRestricted(revokedTerms.toReversed())) return refusalsInForce
  const terms = compileDirective(
    { effect: 'deny', purposes: ['BTG'], actions: ['query', 'read'], levels: ['R'] },
    undefined,
    0,
  )
  return [...refusalsInForce, { id: account, terms, isWidened: false }]
}

/** Whether a later account has had the refusal too. What she did with it there is her last choice. */
function hasTakenOver(
  reader: Reader,
  later: FormerAccount,
  { id, terms }: Refusal,
  nowMs: number,
): boolean {
  const { account, fingerprintKey } = later
  if (fingerprintKey !== undefined) {
    const wasCarried = reader.get(origins, account, deriveOrigin(fingerprintKey, id))
    if (wasCarried) return true
  }
  return allDirectives(reader, account).some((each) => meansTheSame(each.terms, terms, nowMs))
}

/** Adds what the refusals' tags stand for, as far as that is still known. */
async function withMeanings(
  services: MeaningParts,
  { account, fingerprintKey, tags }: FormerAccount,
  refusals: readonly Refusal[],
): Promise<FormerRefusal[]> {
  const hasTags = refusals.some(({ terms }) => tagsOfTerms(terms).length > 0)
  const savedMeanings =
    hasTags && fingerprintKey ? await readMeanings(services, account, fingerprintKey) : []
  return refusals.map((refusal) => {
    const byTrial = tags ? findMeanings(refusal.terms, tags) : []
    return { ...refusal, meanings: new Map([...savedMeanings, ...byTrial]) }
  })
}
