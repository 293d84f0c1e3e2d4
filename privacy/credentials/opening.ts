/** The opening key: dealt as Shamir shares, and used without ever being put together again. */
import { Field } from '@noble/curves/abstract/modular.js'
import { withLibrary, type Library } from '#bbs'
import type { SealedHolder } from '../../primitives/calls/credentials.ts'
import type { SettingsOf } from '../../primitives/calls/features.ts'
import type { Random } from '../../primitives/ports.ts'
import { holderScalar } from './credential.ts'
import { holds } from './keys.ts'
import { borrowedScalars, hasLayout, NEW_SCALAR } from './layout.ts'
import { openingBase } from './presentation.ts'

/** The scalars of BLS12-381, little-endian as the library has them. */
const Fr = Field(0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001n, {
  isLE: true,
})

export interface Part {
  readonly member: number
  readonly point: Uint8Array
  readonly proof: Uint8Array
}

export const openerKey = (share: Uint8Array): Uint8Array =>
  withLibrary((bbs) => bbs.pedersenCommitmentG1([openingBase(bbs)], [share]))

/** A member's share is the polynomial's value at its number. The key itself is not returned. */
export function dealOpeningKey(
  members: readonly number[],
  threshold: number,
  random: Random,
): { readonly settings: SettingsOf<'credentials'>; readonly shares: Map<number, Uint8Array> } {
  const coefficients = Array.from({ length: threshold }, () =>
    Fr.fromBytes(withLibrary((bbs) => bbs.generateRandomFieldElement(random.bytes(64)))),
  )
  const valueAt = (x: number): Uint8Array =>
    Fr.toBytes(coefficients.reduceRight((sum, each) => Fr.add(Fr.mul(sum, BigInt(x)), each)))
  const shares = new Map(members.map((member) => [member, valueAt(member)]))
  const openers = [...shares].map(([member, share]) => ({ member, key: openerKey(share) }))
  return { settings: { openingKey: openerKey(valueAt(0)), threshold, openers }, shares }
}

/** That `key` and `point` are the same multiple of the base and of the ciphertext's first half. */
const sameShare = (bbs: Library, key: Uint8Array, point: Uint8Array, holder: SealedHolder) =>
  [
    [
      bbs.generatePedersenCommitmentG1Statement([openingBase(bbs)], key),
      bbs.generatePedersenCommitmentG1Statement([holder.ephemeral], point),
    ],
    [bbs.generateWitnessEqualityMetaStatement(new Set([0, 1].map((at) => [at, 0])))],
    [],
  ] satisfies [Uint8Array[], Uint8Array[], Uint8Array[]]

/** One member's part of the decryption of one request. It is of no use for any other. */
export const openingPart = (share: Uint8Array, holder: SealedHolder): Omit<Part, 'member'> =>
  withLibrary((bbs) => {
    const point = bbs.pedersenCommitmentG1([holder.ephemeral], [share])
    const witness = bbs.generatePedersenCommitmentWitness([share])
    const spec = sameShare(bbs, openerKey(share), point, holder)
    const proof = bbs.generateCompositeProofG1WithDeconstructedProofSpec(...spec, [
      witness,
      witness,
    ])
    return { point, proof }
  })

export const isOpeningPart = (key: Uint8Array, holder: SealedHolder, { point, proof }: Part) =>
  hasLayout(proof, [NEW_SCALAR, borrowedScalars(1)]) &&
  holds((bbs) =>
    bbs.verifyCompositeProofG1WithDeconstructedProofSpec(
      proof,
      ...sameShare(bbs, key, point, holder),
    ),
  )

/** Gives the holder's `holderPoint` from enough parts, and a random point from fewer. */
export function combineParts(holder: SealedHolder, parts: readonly Part[]): Uint8Array {
  const numbers = parts.map(({ member }) => BigInt(member))
  const weights = numbers.map((own) =>
    numbers
      .filter((other) => other !== own)
      .reduce((product, other) => Fr.mul(product, Fr.div(other, Fr.sub(other, own))), Fr.neg(1n)),
  )
  const points = [holder.masked, ...parts.map(({ point }) => point)]
  const scalars = [1n, ...weights].map((each) => Fr.toBytes(each))
  return withLibrary((bbs) => bbs.pedersenCommitmentG1(points, scalars))
}

export const holderPoint = (account: Uint8Array): Uint8Array => openerKey(holderScalar(account))
