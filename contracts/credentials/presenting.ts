/** Turns the proof of a credential into an account that can make one request. */
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import {
  ANONYMOUS_LIMITS,
  anonymousAccountId,
  credentialsCalls,
  credentialsEvents,
} from '../../primitives/calls/credentials.ts'
import type { Presentation, PresentedClaim } from '../../primitives/calls/credentials.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { presentationItem } from '../../privacy/credentials/presentation.ts'
import { settingsOf } from '../features/tables.ts'
import { accounts, attributes } from '../identity/accounts.ts'
import { readParameters, takesPart } from '../membership/members.ts'
import { compile } from '../policy/compiled.ts'
import { policyInForce } from '../policy/in-force.ts'
import { certified } from '../policy/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { hidesUsed, pseudonymId } from './anonymous.ts'
import { refuse, type CredentialsCode } from './codes.ts'
import { issuers, pseudonyms, requests } from './tables.ts'

/** Around midnight the holder's clock and block time may be on different days. */
const GRACE_MS = 300_000n
/** A verification runs off the event loop. Its cost limits a block of the default size to three. */
const VERIFICATION_COST = 1_000_000

const policyOf = (reader: Reader) => policyInForce(reader, readParameters(reader))

/** Every check but that of the proof. A gateway asks this before it relays a presentation. */
export function claimFault(
  reader: Reader,
  claim: PresentedClaim,
  timeMs: bigint,
): CredentialsCode | undefined {
  const { issuer, day, disclosed, use } = claim
  if (settingsOf(reader, 'credentials') === undefined) return 'FEATURE_OFF'
  if (reader.get(issuers, issuer) === undefined || !takesPart(reader, issuer))
    return 'ISSUER_UNKNOWN'
  const startMs = BigInt(day) * BLOCK_DAY_MS
  if (timeMs < startMs - GRACE_MS || timeMs >= startMs + BLOCK_DAY_MS + GRACE_MS)
    return 'CREDENTIAL_EXPIRED'
  const { policy } = policyOf(reader)
  const compiled = compile(policy)
  const hasRole = (disclosed[ATTRIBUTES.indexOf('role')] ?? 0) > 0
  if (!hasRole || hidesUsed(claim, policy.attributes, (name) => compiled.uses(name)))
    return 'PRESENTATION_INCOMPLETE'
  if (reader.get(accounts, anonymousAccountId(claim.signKey)) !== undefined)
    return 'PRESENTATION_REPLAYED'
  const made = reader.get(pseudonyms, pseudonymId(claim)) ?? 0
  return made < ANONYMOUS_LIMITS[use.kind].requests ? undefined : 'PSEUDONYM_LIMIT'
}

function proofsOf(reader: Reader, chain: Uint8Array, args: Presentation): SignatureItem[] {
  const issuerKey = reader.get(issuers, args.claim.issuer)?.credentialKey
  const openingKey = settingsOf(reader, 'credentials')?.openingKey
  if (issuerKey === undefined || openingKey === undefined) return []
  const declared = policyOf(reader).policy.attributes
  return [presentationItem({ chain, issuerKey, openingKey, declared }, args)]
}

/** Any member may relay it. The account belongs to the issuer. */
export const present = call({
  args: credentialsCalls.present,
  proofs: (reader, { chainId, kind }, args) =>
    kind === 'institution' ? proofsOf(reader, chainId, args) : [],
  check(context, args) {
    if (context.caller.kind !== 'institution') return refuse('CREDENTIAL_CALLER_INVALID')
    const fault = claimFault(context, args.claim, context.block.timeMs)
    if (fault !== undefined) return refuse(fault)
    context.compared(VERIFICATION_COST)
    const [proof] = proofsOf(context, context.block.chainId, args)
    return context.verified(proof!) ? pass(policyOf(context)) : refuse('PRESENTATION_INVALID')
  },
  apply(context, { claim }, { version, policy }) {
    const { issuer, disclosed, use, signKey } = claim
    const { height, timeMs } = context.block
    const account = anonymousAccountId(signKey)
    const until = timeMs + ANONYMOUS_LIMITS[use.kind].lastsMs
    context.put(accounts, [account], {
      kind: 'anonymous',
      member: issuer,
      suspended: false,
      createdHeight: height,
      signKeys: [{ key: signKey, from: height + 1n }],
      sealKeys: [],
    })
    for (const [slot, name] of ATTRIBUTES.entries()) {
      const value = disclosed[slot] ?? 0
      if (value > 0) context.put(attributes, [account, name, issuer], { value, until })
    }
    const declared = policy.attributes.flatMap(({ name, values }, at) => {
      const value = values[(disclosed[ATTRIBUTES.length + at] ?? 0) - 1]
      return value === undefined ? [] : [{ name, value, until }]
    })
    if (declared.length > 0) context.put(certified, [account], declared)
    const { openingKey } = settingsOf(context, 'credentials')!
    context.put(requests, [account], { ...claim, policy: version, openingKey, until })
    const pseudonym = pseudonymId(claim)
    context.put(pseudonyms, [pseudonym], (context.get(pseudonyms, pseudonym) ?? 0) + 1)
    context.emit('presented', credentialsEvents.presented, { account, issuer, until })
  },
})
