/**
 * Proves possession of a credential, that a pseudonym comes from its secret, and that its holder's
 * id is encrypted to the opening key (docs/reference/spec/credentials.md).
 */
import { withLibrary, type Library } from '#bbs'
import { toHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { presentedClaim, SLOTS } from '../../primitives/calls/credentials.ts'
import type { Presentation, PresentedClaim } from '../../primitives/calls/credentials.ts'
import { g1Point } from '../../primitives/calls/feature-settings.ts'
import type { DeclaredAttribute } from '../../primitives/calls/policy.ts'
import { array, decode, encode, optional, struct } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { domainBytes, hash } from '../../primitives/hash.ts'
import { chainId, hash32 } from '../../primitives/ids.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { certifiedScalars, credentialParams, DAY, dayScalar } from './credential.ts'
import { FIRST_SLOT, HOLDER, SECRET, slotScalar, type Certified } from './credential.ts'
import { holds } from './keys.ts'
import { borrowedScalars, hasLayout, NEW_SCALAR, signatureProof } from './layout.ts'

/** What the ledger holds, and a presentation is checked against. */
export interface Anchors {
  readonly chain: Uint8Array
  readonly issuerKey: Uint8Array
  readonly openingKey: Uint8Array
  readonly declared: readonly DeclaredAttribute[]
}

const statement = struct({
  chain: chainId,
  openingKey: g1Point,
  slots: array(optional(hash32), { min: SLOTS, max: SLOTS }),
  claim: presentedClaim,
})
type Statement = Infer<typeof statement>

const statementOf = (
  { chain, openingKey, declared }: Anchors,
  claim: PresentedClaim,
): Statement => ({
  chain,
  openingKey,
  slots: claim.disclosed.map((value, slot) =>
    value === null ? null : slotScalar(slot, value, declared),
  ),
  claim,
})

const remembered = new Map<string, Uint8Array>()

/** For points and statements that all holders of one role share, and that take milliseconds to make. */
function shared(parts: readonly Uint8Array[], make: () => Uint8Array): Uint8Array {
  const key = parts.map(toHex).join()
  if (remembered.size >= 256) remembered.clear()
  if (!remembered.has(key)) remembered.set(key, make())
  return remembered.get(key)!
}

const pointFrom = (bbs: Library, seed: Uint8Array): Uint8Array =>
  shared([seed], () => bbs.generateRandomG1Element(seed))

/** The base of ElGamal encryption. */
export const openingBase = (bbs: Library): Uint8Array =>
  pointFrom(bbs, utf8Bytes('stele/opening/v1'))

/** A scope is a kind of request and a day, and for a read also the patient. */
function scopeBase(
  bbs: Library,
  chain: Uint8Array,
  { day, use }: Pick<PresentedClaim, 'day' | 'use'>,
): Uint8Array {
  const patient = use.kind === 'read' ? use.target : new Uint8Array(32)
  const scope = hash('credential-scope', chain, u32Bytes(day), patient, utf8Bytes(use.kind))
  return pointFrom(bbs, scope)
}

/** The library's form of all but the signature, which is statement 0. */
function relations(bbs: Library, all: Statement) {
  const { chain, openingKey, slots, claim } = all
  const base = openingBase(bbs)
  const commitment = bbs.generatePedersenCommitmentG1Statement
  const same = (...witnesses: [number, number][]): Uint8Array =>
    bbs.generateWitnessEqualityMetaStatement(new Set(witnesses))
  const revealed = new Map([[DAY, dayScalar(claim.day)]])
  for (const [slot, scalar] of slots.entries())
    if (scalar !== null) revealed.set(FIRST_SLOT + slot, scalar)
  return {
    revealed,
    statements: [
      commitment([scopeBase(bbs, chain, claim)], claim.pseudonym),
      commitment([base], claim.holder.ephemeral),
      commitment([openingKey, base], claim.holder.masked),
    ],
    equalities: [same([0, SECRET], [1, 0]), same([2, 0], [3, 0]), same([0, HOLDER], [3, 1])],
    context: domainBytes('credential-presentation', encode(statement, all)),
  }
}

export interface Held extends Omit<Certified, 'declared'> {
  readonly issuer: number
  readonly secret: Uint8Array
  readonly signature: Uint8Array
}

export function present(
  anchors: Anchors,
  held: Held,
  asked: Pick<PresentedClaim, 'use' | 'signKey'> & { readonly slots: readonly number[] },
  /** At least 32 random bytes. */
  seed: Uint8Array,
): Presentation {
  const { issuer, day, secret, values } = held
  const { use, signKey } = asked
  const messages = [secret, ...certifiedScalars({ ...held, declared: anchors.declared })]
  return withLibrary((bbs) => {
    const base = openingBase(bbs)
    const multiply = bbs.pedersenCommitmentG1
    const mask = bbs.generateRandomFieldElement(seed)
    const sealed = [mask, messages[HOLDER]!]
    const claim = {
      issuer,
      day,
      disclosed: values.map((value, slot) => (asked.slots.includes(slot) ? value : null)),
      use,
      signKey,
      pseudonym: multiply([scopeBase(bbs, anchors.chain, { day, use })], [secret]),
      holder: {
        ephemeral: multiply([base], [mask]),
        masked: multiply([anchors.openingKey, base], sealed),
      },
    }
    const { revealed, statements, equalities, context } = relations(
      bbs,
      statementOf(anchors, claim),
    )
    const hidden = new Map([...messages.entries()].filter(([at]) => !revealed.has(at)))
    const proof = bbs.generateCompositeProofG1WithDeconstructedProofSpec(
      [
        bbs.generatePoKBBSSignatureProverStatementConstantTime(credentialParams(), revealed, false),
        ...statements,
      ],
      equalities,
      [],
      [
        bbs.generatePoKBBSSignatureWitnessConstantTime(held.signature, hidden, false),
        ...[[secret], [mask], sealed].map((each) => bbs.generatePedersenCommitmentWitness(each)),
      ],
      context,
    )
    return { claim, proof }
  })
}

/** A node checks a presentation like a signature inside a call. Its key is longer than any other. */
export const presentationItem = (
  anchors: Anchors,
  { claim, proof }: Presentation,
): SignatureItem => ({
  publicKey: anchors.issuerKey,
  message: encode(statement, statementOf(anchors, claim)),
  signature: proof,
})

export const isPresentationItem = ({ publicKey }: SignatureItem): boolean => publicKey.length === 96

export function verifyPresentation({ publicKey, message, signature }: SignatureItem): boolean {
  const all = decode(statement, message)
  // The secret and the holder are always hidden.
  const hidden = 2 + all.slots.filter((each) => each === null).length
  const layout = [signatureProof(hidden), borrowedScalars(1), NEW_SCALAR, borrowedScalars(2)]
  if (!hasLayout(signature, layout)) return false
  return holds((bbs) => {
    const { revealed, statements, equalities, context } = relations(bbs, all)
    const make = bbs.generatePoKBBSSignatureVerifierStatementConstantTime
    const shown = [...revealed].flatMap(([at, scalar]) => [u32Bytes(at), scalar])
    const signed = shared([publicKey, ...shown], () =>
      make(credentialParams(), publicKey, revealed, false),
    )
    return bbs.verifyCompositeProofG1WithDeconstructedProofSpec(
      signature,
      [signed, ...statements],
      equalities,
      [],
      context,
    )
  })
}
