/** What a credential signs, and how it is issued without showing the holder's secret. */
import { withLibrary } from '#bbs'
import type { BbsSigParams } from '@docknetwork/crypto-wasm'
import { u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import { SLOTS } from '../../primitives/calls/credentials.ts'
import type { DeclaredAttribute } from '../../primitives/calls/policy.ts'
import { hash } from '../../primitives/hash.ts'
import { CREDENTIAL_LABEL, holds, signatureParams, type KeyPair } from './keys.ts'

/** The positions of the signed messages. The slots follow. */
export const SECRET = 0
export const HOLDER = 1
export const DAY = 2
export const FIRST_SLOT = 3

export const credentialParams = (): BbsSigParams =>
  signatureParams(CREDENTIAL_LABEL, FIRST_SLOT + SLOTS)

/** A hash as a scalar: little-endian, and cut to 254 bits so that it is below the group's order. */
export function scalarOf(digest: Uint8Array): Uint8Array {
  const scalar = digest.slice()
  scalar[31]! &= 0x3f
  return scalar
}

export const holderScalar = (account: Uint8Array): Uint8Array =>
  scalarOf(hash('credential-holder', account))

export const dayScalar = (day: number): Uint8Array =>
  scalarOf(hash('credential-attribute', utf8Bytes(`day ${day}`)))

/** A declared attribute is signed by its words, because another policy may number them otherwise. */
export function slotScalar(
  slot: number,
  value: number,
  declared: readonly DeclaredAttribute[],
): Uint8Array {
  const { name, values } = declared[slot - ATTRIBUTES.length] ?? {}
  const words = values === undefined ? `${value}` : `${name} ${values[value - 1] ?? ''}`
  return scalarOf(hash('credential-attribute', u32Bytes(slot), utf8Bytes(words)))
}

export interface Certified {
  readonly account: Uint8Array
  readonly day: number
  /** One for each slot. */
  readonly values: readonly number[]
  readonly declared: readonly DeclaredAttribute[]
}

/** Every message after the secret, in order. */
export const certifiedScalars = ({ account, day, values, declared }: Certified): Uint8Array[] => [
  holderScalar(account),
  dayScalar(day),
  ...values.map((value, slot) => slotScalar(slot, value, declared)),
]

export interface SecretCommitment {
  readonly commitment: Uint8Array
  /** Without it, a holder could add a change of any attribute to the commitment. */
  readonly proof: Uint8Array
}

const secretBase = (): Uint8Array[] => [credentialParams().h[SECRET]!]

export const commitToSecret = (secret: Uint8Array, account: Uint8Array): SecretCommitment =>
  withLibrary((bbs) => {
    const commitment = bbs.pedersenCommitmentG1(secretBase(), [secret])
    const statement = bbs.generatePedersenCommitmentG1Statement(secretBase(), commitment)
    const witness = bbs.generatePedersenCommitmentWitness([secret])
    const prove = bbs.generateCompositeProofG1WithDeconstructedProofSpec
    return { commitment, proof: prove([statement], [], [], [witness], account) }
  })

export const knowsSecret = ({ commitment, proof }: SecretCommitment, account: Uint8Array) =>
  holds((bbs) => {
    const statement = bbs.generatePedersenCommitmentG1Statement(secretBase(), commitment)
    return bbs.verifyCompositeProofG1WithDeconstructedProofSpec(proof, [statement], [], [], account)
  })

/** Check `knowsSecret` first. */
export function signCredential(
  { secretKey }: KeyPair,
  commitment: Uint8Array,
  certified: Certified,
): Uint8Array {
  const messages = new Map(certifiedScalars(certified).map((each, at) => [HOLDER + at, each]))
  return withLibrary((bbs) =>
    bbs.bbsBlindSignConstantTime(commitment, messages, secretKey, credentialParams(), false),
  )
}

export function isCredential(
  issuerKey: Uint8Array,
  secret: Uint8Array,
  certified: Certified,
  signature: Uint8Array,
): boolean {
  const messages = [secret, ...certifiedScalars(certified)]
  return holds((bbs) =>
    bbs.bbsVerifyConstantTime(messages, signature, issuerKey, credentialParams(), false),
  )
}
