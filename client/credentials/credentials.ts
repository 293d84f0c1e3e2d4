/** Gets a person's anonymous credentials from their institution, and keeps them fresh. */
import { loadLibrary } from '#bbs'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import { credentialKeys, issuerRow } from '../../primitives/calls/credentials.ts'
import { policyVersionRow, type DeclaredAttribute } from '../../primitives/calls/policy.ts'
import { chainParameters } from '../../primitives/genesis.ts'
import { hash } from '../../primitives/hash.ts'
import { defaultPolicy } from '../../primitives/policy/policy-default.ts'
import { policyKeys } from '../../primitives/policy/policy-keys.ts'
import { splitRules } from '../../primitives/policy/policy-rules.ts'
import { commitToSecret, isCredential, scalarOf } from '../../privacy/credentials/credential.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { getSettings } from '../features/index.ts'
import { provenPolicyRows } from '../policy-rows.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/**
 * Plain JSON, and of no use without the wallet. It holds all that a proof needs, because a lookup
 * under the person's own account just before an anonymous request would give them away.
 */
export interface Credentials {
  readonly issuer: number
  readonly issuerKey: string
  readonly openingKey: string
  readonly declared: readonly DeclaredAttribute[]
  /** The attributes that a proof discloses: the role, and those that the policy uses. */
  readonly slots: readonly number[]
  readonly issued: readonly {
    readonly day: number
    readonly values: readonly number[]
    readonly signature: string
  }[]
}

/** It follows from the account's encryption key, which the institution never sees. */
export function holderSecret(client: Client): Uint8Array {
  const { id, sealKeys } = client.signer()
  if (sealKeys === undefined) throw clientError('CLIENT_NO_ACCOUNT')
  return scalarOf(hash('credential-secret', id, sealKeys.secretKey))
}

/** For today and tomorrow. Throws `FEATURE_OFF` and `CREDENTIAL_REFUSED`. */
export async function renewCredentials(client: Client, own: PortalAddress): Promise<Credentials> {
  await loadLibrary()
  const account = client.signer().id
  const secret = holderSecret(client)
  const { commitment, proof } = commitToSecret(secret, account)
  const params = { commitment: toHex(commitment), proof: toHex(proof) }
  type Answer = Pick<Credentials, 'issued'>
  const { issued } = await callPortalSigned<Answer>(client, own, 'credential_issue', params)

  // From the ledger: an issuer that chose these for each holder could tell the holders apart.
  const keys = [credentialKeys.issuers(own.member), policyKeys.current, policyKeys.parameters]
  const read = await provenPolicyRows(client, keys, {})
  const { openingKey } = await getSettings(client, 'credentials')
  const issuerKey = read(issuerRow, keys[0]!)?.credentialKey
  const { text, attributes: declared } =
    read(policyVersionRow, policyKeys.current)?.policy ??
    defaultPolicy(read(chainParameters, policyKeys.parameters)!.policy)
  const isSigned = ({ day, values, signature }: Credentials['issued'][number]): boolean =>
    isCredential(issuerKey!, secret, { account, day, values, declared }, fromHex(signature))
  if (issuerKey === undefined || !issued.every(isSigned)) {
    const details = { field: 'issued', rule: "must be signed by the issuer's key on the ledger" }
    throw clientError('CLIENT_RESPONSE_INVALID', { details })
  }
  const split = splitRules(text)
  const tokens = 'rules' in split ? split.rules.flatMap((rule) => rule.tokens) : []
  const words = new Set(['role', ...tokens.map((token) => token.text.replaceAll('"', ''))])
  const slots = [...ATTRIBUTES, ...declared.map(({ name }) => name)].flatMap((name, slot) =>
    words.has(name) ? [slot] : [],
  )
  const anchors = { issuerKey: toHex(issuerKey), openingKey: toHex(openingKey), declared }
  return { issuer: own.member, ...anchors, slots, issued }
}
