/**
 * An `identity.enrollUnclaimed` transaction as a part of a round's item (ADR 0126). The account gets
 * the same id, whether the round enrols it or the transaction is sent alone.
 */
import { decode, encode, fixedBytes, struct, u64, type Infer } from '../../codec.ts'
import { sealKey } from '../../seal-key.ts'
import { transactionBody, transactionIdOf, type TransactionBody } from '../../transaction.ts'
import { identityCalls } from '../identity.ts'

/** The fields of the transaction that do not follow from the round's chain and sender. */
export const newcomer = struct({
  signer: fixedBytes(33),
  sealKey,
  validUntil: u64,
  salt: fixedBytes(16),
})
export type Newcomer = Infer<typeof newcomer>

export function newcomerOf({ signers, args, validUntil, salt }: TransactionBody): Newcomer {
  return { signer: signers[0]!, ...decode(identityCalls.enrollUnclaimed, args), validUntil, salt }
}

/** `sender` is the account of the institution, so no institution can make another's id. */
export function newcomerId(chain: Uint8Array, sender: Uint8Array, fields: Newcomer): Uint8Array {
  const body = encode(transactionBody, {
    v: 1,
    chain,
    account: sender,
    signers: [fields.signer],
    contract: 'identity',
    call: 'enrollUnclaimed',
    args: encode(identityCalls.enrollUnclaimed, { sealKey: fields.sealKey }),
    validUntil: fields.validUntil,
    salt: fields.salt,
  })
  return transactionIdOf(chain, body)
}
