/** Reads the rows of the `policy` contract with proofs. */
import { toHex } from '../primitives/bytes.ts'
import { policyVersionRow } from '../primitives/calls/policy.ts'
import type { DeclaredAttribute } from '../primitives/calls/policy.ts'
import { ATTRIBUTES } from '../primitives/calls/attributes.ts'
import { decode, encode } from '../primitives/codec.ts'
import type { Schema } from '../primitives/codec.ts'
import { SteleError } from '../primitives/error.ts'
import { chainParameters } from '../primitives/genesis.ts'
import type { Genesis } from '../primitives/genesis.ts'
import { policyKeys } from '../primitives/policy/policy-keys.ts'
import { POLICY_PROTOCOL } from '../primitives/protocol.ts'
import type { Client, SignedOptions } from './create-client.ts'
import { invalidCall } from './invalid.ts'
import { provenValues } from './proven-rows.ts'

export type RowReader = <T>(schema: Schema<T>, key: Uint8Array) => T | undefined

/** Includes everything committed before the call. Throws `UPGRADE_VOTE_MISSING`. */
export async function provenPolicyRows(
  client: Client,
  keys: readonly Uint8Array[] | ((protocol: number) => readonly Uint8Array[]),
  options: SignedOptions,
): Promise<RowReader> {
  // A proof has no consistency option, so a linearizable read first brings the node up to date.
  const account = toHex(client.signer(options.account).id)
  await client.callSigned('identity_account', { account, consistency: 'linearizable' }, options)
  const { protocol = 1, asOf } = await client.call('node_info', {}, options)
  if (protocol < POLICY_PROTOCOL) {
    throw new SteleError({
      code: 'UPGRADE_VOTE_MISSING',
      message:
        'this network has no Cedar policy yet; its members must vote with `stele member upgrade`',
      details: { protocol, needed: POLICY_PROTOCOL },
    })
  }
  // Nothing can be proven before the first block, but then the trusted genesis is the state.
  const valueOf =
    asOf.height === 0
      ? genesisValues(client.chain.genesis)
      : await provenValues(client, typeof keys === 'function' ? keys(protocol) : keys, options)
  return (schema, key) => {
    const value = valueOf(key)
    return value === undefined ? undefined : decode(schema, value)
  }
}

function genesisValues({
  parameters,
  policy,
}: Genesis): (key: Uint8Array) => Uint8Array | undefined {
  const values = new Map([[toHex(policyKeys.parameters), encode(chainParameters, parameters)]])
  if (policy !== undefined) {
    const first = encode(policyVersionRow, { version: 1, height: 0n, policy })
    values.set(toHex(policyKeys.current), first).set(toHex(policyKeys.version(1)), first)
  }
  return (key) => values.get(toHex(key))
}

/** A declared attribute as calls name it. Throws `CLIENT_CALL_INVALID` if it is not declared. */
export async function findDeclared(
  client: Client,
  name: string,
  options: SignedOptions,
): Promise<{ version: number; attribute: number; values: DeclaredAttribute['values'] }> {
  const read = await provenPolicyRows(client, [policyKeys.current], options)
  const inForce = read(policyVersionRow, policyKeys.current)
  const names = inForce?.policy.attributes.map((each) => each.name) ?? []
  const attribute = names.indexOf(name)
  if (inForce === undefined || attribute < 0) {
    const rule = `must be one of ${[...ATTRIBUTES, ...names].join(', ')}`
    throw invalidCall('attribute', rule)
  }
  const { values } = inForce.policy.attributes[attribute]!
  return { version: inForce.version, attribute, values }
}
