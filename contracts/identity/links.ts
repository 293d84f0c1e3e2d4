/**
 * Links the accounts of one member of staff. The operator key alone can only spread refusals. To
 * spread consents takes the account that they name, or the governance key. To end the spread of
 * refusals takes the governance key.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  linkApproval,
  linkedIn,
  LINKS_MAX,
  NO_LINKS,
  PERSON_KINDS,
  personCalls,
  personEvents,
} from '../../primitives/calls/persons.ts'
import type { PersonRow } from '../../primitives/calls/persons.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { members } from '../membership/tables.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'
import { IDENTITY_CODES, LINK_CODES } from './codes.ts'
import { persons } from './persons.ts'

const refuse = refuserOf({ ...IDENTITY_CODES, ...LINK_CODES })

type State = PersonRow['links'][number]['state']
type Refusal = { readonly code: string }

const rowOf = (reader: Reader, account: Uint8Array): PersonRow =>
  reader.get(persons, account) ?? NO_LINKS

const stateIn = ({ links }: PersonRow, other: Uint8Array): State | undefined =>
  links.find(({ account }) => equalBytes(account, other))?.state

/** Without a state, the link is removed. */
function withLink(
  { block }: CheckContext,
  row: PersonRow,
  other: Uint8Array,
  state: State | undefined,
): PersonRow {
  const rest = row.links.filter(({ account }) => !equalBytes(account, other))
  if (state === undefined) return { ...row, links: rest }
  const first = { account: other, sinceHeight: block.height, sinceMs: block.timeMs }
  const known = row.links.find(({ account }) => equalBytes(account, other))
  return { ...row, links: [...rest, { ...(known ?? first), state }] }
}

function staffFault(context: CheckContext, id: Uint8Array): Refusal | undefined {
  if (context.caller.kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
  const account = context.get(accounts, id)
  if (account === undefined) return refuse('ACCOUNT_NOT_FOUND')
  if (account.member !== context.caller.member) return refuse('CALLER_NOT_ENROLLER')
  return PERSON_KINDS.includes(account.kind) ? undefined : refuse('ACCOUNT_NOT_PERSON')
}

interface Approved {
  readonly call: 'link' | 'unlink'
  readonly ids: readonly Uint8Array[]
  readonly approval: Uint8Array | null
}

function approvalProofs(
  reader: Reader,
  { chainId, member }: { readonly chainId: Uint8Array; readonly member: number },
  { call: name, ids, approval }: Approved,
): SignatureItem[] {
  const publicKey = reader.get(members, member)?.governanceKey
  if (approval === null || publicKey === undefined) return []
  const named = ids.map((account) => ({ account, revision: rowOf(reader, account).revision }))
  return [{ publicKey, message: linkApproval(chainId, name, named), signature: approval }]
}

function approvalFault(context: CheckContext, approved: Approved): Refusal | undefined {
  if (approved.approval === null) return undefined
  const from = { chainId: context.block.chainId, member: context.caller.member }
  const [proof] = approvalProofs(context, from, approved)
  return proof && context.verified(proof) ? undefined : refuse('LINK_APPROVAL_INVALID')
}

/** Makes one person of two. An approval confirms the two named accounts for each other, and no others. */
const link = call({
  args: personCalls.link,
  proofs: (reader, from, { account, other, approval }) =>
    approvalProofs(reader, from, { call: 'link', ids: [account, other], approval }),
  check(context, { account, other, approval }) {
    const ids = [account, other]
    const fault = staffFault(context, account) ?? staffFault(context, other)
    if (fault !== undefined) return fault
    if (equalBytes(account, other)) return refuse('LINK_TO_ITSELF')
    const unapproved = approvalFault(context, { call: 'link', ids, approval })
    if (unapproved !== undefined) return unapproved

    const all = ids
      .flatMap((id) => [id, ...linkedIn(rowOf(context, id))])
      .filter((id, at, list) => list.findIndex((each) => equalBytes(each, id)) === at)
    const isApproved = (id: Uint8Array): boolean =>
      approval !== null && ids.some((each) => equalBytes(each, id))
    const rows = all.map((id) => {
      let row = rowOf(context, id)
      for (const peer of all.filter((each) => each !== id)) {
        const isConfirmed =
          stateIn(row, peer) === 'confirmed' || (isApproved(id) && isApproved(peer))
        row = withLink(context, row, peer, isConfirmed ? 'confirmed' : 'linked')
      }
      const signIn: PersonRow['signIn'] = row.signIn === 'none' ? 'none' : 'matched'
      return { id, row: { ...row, signIn } }
    })
    return rows.some(({ row }) => row.links.length > LINKS_MAX)
      ? refuse('LINKS_TOO_MANY')
      : pass(rows)
  },
  apply(context, { account, other, approval }, rows) {
    for (const { id, row } of rows) context.put(persons, [id], row)
    context.emit('linked', personEvents.linked, { account, other, approved: approval !== null })
  },
})

/** The caller lets a linked account use the consents that name the caller, or takes that back. */
const confirmLink = call({
  args: personCalls.confirmLink,
  check(context, { other, confirmed }) {
    const row = rowOf(context, other)
    const state = stateIn(row, context.caller.account)
    if (state === undefined || state === 'former') return refuse('LINK_NOT_FOUND')
    return pass(withLink(context, row, context.caller.account, confirmed ? 'confirmed' : 'linked'))
  },
  apply(context, args, row) {
    context.put(persons, [args.other], row)
    const event = { account: context.caller.account, ...args }
    context.emit('linkConfirmed', personEvents.linkConfirmed, event)
  },
})

/** Takes an account out of its person. The refusals stay shared, unless the governance key approves. */
const unlink = call({
  args: personCalls.unlink,
  proofs: (reader, from, { account, approval }) =>
    approvalProofs(reader, from, { call: 'unlink', ids: [account], approval }),
  check(context, { account, approval }) {
    const fault =
      staffFault(context, account) ??
      approvalFault(context, { call: 'unlink', ids: [account], approval })
    if (fault !== undefined) return fault
    const row = rowOf(context, account)
    return row.links.length === 0 ? refuse('LINK_NOT_FOUND') : pass(row)
  },
  apply(context, { account, approval }, before) {
    const state = approval === null ? 'former' : undefined
    // A sign-in that loses its last link is again of an unknown person.
    const put = (id: Uint8Array, old: PersonRow, row: PersonRow): void => {
      const isOrphan =
        row.signIn !== 'none' && linkedIn(old).length > 0 && linkedIn(row).length === 0
      context.put(persons, [id], isOrphan ? { ...row, signIn: 'unmatched' } : row)
    }
    let own = { ...before, revision: before.revision + 1 }
    for (const { account: peer } of before.links) {
      own = withLink(context, own, peer, state)
      const theirs = rowOf(context, peer)
      put(peer, theirs, withLink(context, theirs, account, state))
    }
    put(account, before, own)
    context.emit('unlinked', personEvents.unlinked, { account, approved: approval !== null })
  },
})

/** Marks an account as a gateway's sign-in. `matched`: the institution knows whose it is. */
const setSignIn = call({
  args: personCalls.setSignIn,
  check: (context, { account }) => staffFault(context, account) ?? pass(rowOf(context, account)),
  apply(context, args, row) {
    const isMatched = args.matched || linkedIn(row).length > 0
    context.put(persons, [args.account], { ...row, signIn: isMatched ? 'matched' : 'unmatched' })
    context.emit('signInSet', personEvents.signInSet, { ...args, matched: isMatched })
  },
})

export const linkCalls = { link, confirmLink, unlink, setSignIn }
