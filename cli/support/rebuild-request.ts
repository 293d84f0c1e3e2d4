/** A rebuild's signed request as one word of a command, and the fingerprint that voters compare. */
import { InvalidArgumentError } from 'commander'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { membershipChange, type MembershipChange } from '../../primitives/calls/membership.ts'
import {
  operatorKeys,
  signedRebuild,
  type OperatorPublicKeys,
  type SignedRebuild,
} from '../../primitives/calls/rebuild.ts'
import { decode, encode, fromJson } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { RpcProposal } from '../../primitives/rpc-types.ts'
import { shortFingerprint } from './fingerprint.ts'

export const requestText = (signed: SignedRebuild): string =>
  Buffer.from(encode(signedRebuild, signed)).toString('base64url')

/** Ignores white space, which a mail program may have added. */
export function typedRequest(typed: string): SignedRebuild {
  try {
    return decode(signedRebuild, Buffer.from(typed.replaceAll(/\s/g, ''), 'base64url'))
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw new InvalidArgumentError('Expected the whole request that `stele restore` printed.')
  }
}

/** Covers the member, its new keys and its node's address. A request that is signed again keeps it. */
export function rebuildFingerprint(change: MembershipChange, operator: OperatorPublicKeys): string {
  const bytes = concatBytes(encode(membershipChange, change), encode(operatorKeys, operator))
  return shortFingerprint(toHex(sha256(bytes)))
}

/** Undefined unless the proposal is a rebuild. */
export function fingerprintOfRebuild({ change, operator }: RpcProposal): string | undefined {
  if (operator === undefined) return undefined
  return rebuildFingerprint(
    fromJson(membershipChange, change as never),
    fromJson(operatorKeys, operator),
  )
}
