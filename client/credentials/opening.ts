/** How member institutions open an anonymous request to its holder. */
import { loadLibrary } from '#bbs'
import { equalBytes } from '../../primitives/bytes.ts'
import {
  credentialKeys,
  openingId,
  openingRow,
  requestRow,
} from '../../primitives/calls/credentials.ts'
import type { OpeningRow, RequestRow } from '../../primitives/calls/credentials.ts'
import { yesBallot, type SettingsOf } from '../../primitives/calls/features.ts'
import { u32 } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { accountId } from '../../primitives/ids.ts'
import type { Signer } from '../../primitives/signature.ts'
import { combineParts, holderPoint, isOpeningPart } from '../../privacy/credentials/opening.ts'
import { openerKey, openingPart } from '../../privacy/credentials/opening.ts'
import { getDirectories } from '../actions/staff/get-directories.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { getFeature, provenRow } from '../features/index.ts'
import { provenPolicyRows } from '../policy-rows.ts'

export interface Opening extends Pick<RequestRow, 'issuer' | 'day' | 'use'> {
  readonly request: Uint8Array
  readonly needed: number
  readonly votes: OpeningRow['votes']
  readonly passed: boolean
  /** The members whose parts are on the ledger, and right. */
  readonly parts: readonly number[]
  /** Null until there are enough parts, and if the holder is in no directory of the issuer. */
  readonly holder: { readonly account: Uint8Array; readonly name: string } | null
}

const refused = (message: string): SteleError =>
  new SteleError({ code: 'OPENING_REFUSED', message })

async function readOpening(client: Client, account: Uint8Array) {
  await loadLibrary()
  const keys = [credentialKeys.requests(account), credentialKeys.openings(account)]
  const read = await provenPolicyRows(client, keys, {})
  const request = read(requestRow, keys[0]!)
  if (request === undefined) throw refused('no anonymous request has this account')
  const feature = (await getFeature(client, 'credentials'))!
  const settings = feature.settings.value as SettingsOf<'credentials'>
  const unopened = { needed: settings.threshold, votes: [], passedMs: null, parts: [] }
  const row: OpeningRow = read(openingRow, keys[1]!) ?? unopened
  return { request, row, settings }
}

/** For an institution's own account. `account` is the requester that an audit trail shows. */
export async function getOpening(client: Client, account: Uint8Array): Promise<Opening> {
  const { request, row } = await readOpening(client, account)
  const { issuer, day, use, holder: sealed } = request
  const parts = row.parts.filter((part) => isOpeningPart(part.key, sealed, part))
  let holder: Opening['holder'] = null
  if (parts.length >= row.needed) {
    const point = combineParts(sealed, parts)
    // Each comparison costs a scalar multiplication, so none follows the match.
    let isFound = false
    const [directory] = await getDirectories(client, {
      members: [issuer],
      filter: (each) => !isFound && (isFound = equalBytes(holderPoint(each.account), point)),
    })
    const found = directory?.staff[0]
    if (found !== undefined) holder = { account: found.account, name: found.name }
  }
  const tally = { needed: row.needed, votes: row.votes, passed: row.passedMs !== null }
  const members = parts.map(({ member }) => member)
  return { request: account, issuer, day, use, ...tally, parts: members, holder }
}

/** Every request that a member has voted to open, oldest first. */
export async function listOpenings(client: Client): Promise<Opening[]> {
  const count = (await provenRow(client, credentialKeys.openingCount(), u32)) ?? 0
  const openings: Opening[] = []
  for (let number = 1; number <= count; number++) {
    const account = await provenRow(client, credentialKeys.openingList(number), accountId)
    openings.push(await getOpening(client, account!))
  }
  return openings
}

export interface Opener {
  readonly member: number
  readonly governanceKey: Signer
  /** The member's share of the opening key. */
  readonly share: Uint8Array
  readonly reason: OpeningRow['votes'][number]['reason']
}

/** Votes, and gives the member's part if the vote has passed. Safe to repeat. */
export async function openRequest(
  client: Client,
  account: Uint8Array,
  { member, governanceKey, share, reason }: Opener,
): Promise<Opening> {
  const { request, settings } = await readOpening(client, account)
  if (!equalBytes(settings.openingKey, request.openingKey))
    throw refused('the request was sealed to an earlier opening key')
  const key = settings.openers.find((each) => each.member === member)?.key
  if (key === undefined || !equalBytes(key, openerKey(share)))
    throw refused("the share is not this member's share of the opening key")
  let opening = await getOpening(client, account)
  if (!opening.votes.some((vote) => vote.member === member)) {
    const signature = governanceKey.sign(yesBallot(client.chain.id, openingId(account)))
    const args = { account, reason, signature }
    await sendAndWait(client, { contract: 'credentials', call: 'voteToOpen', args })
    opening = await getOpening(client, account)
  }
  if (!opening.passed || opening.parts.includes(member)) return opening
  const args = { account, ...openingPart(share, request.holder) }
  await sendAndWait(client, { contract: 'credentials', call: 'open', args })
  return getOpening(client, account)
}
