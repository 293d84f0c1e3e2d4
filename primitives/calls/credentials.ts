/** Calls, events, rows and state keys of the `credentials` contract (docs/reference/spec/credentials.md). */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { array, bytes, fixedBytes, oneOf, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { hash } from '../hash.ts'
import { accountId, hash32, keyId, memberId, signature64 } from '../ids.ts'
import { BLOCK_DAY_MS } from '../time.ts'
import { ATTRIBUTES } from './attributes.ts'
import { g1Point } from './feature-settings.ts'
import { purpose } from './labels.ts'

export const ANONYMOUS_KINDS = ['search', 'read', 'study'] as const
export type AnonymousKind = (typeof ANONYMOUS_KINDS)[number]

/** `requests`: for one pseudonym. `lastsMs`: how long the request's account works. */
export const ANONYMOUS_LIMITS = /* @__PURE__ */ (() =>
  ({
    search: { requests: 50, lastsMs: 900_000n },
    read: { requests: 20, lastsMs: 900_000n },
    study: { requests: 5, lastsMs: 30n * BLOCK_DAY_MS },
  }) as const)()

/** Search terms for one pseudonym. */
export const ANONYMOUS_TERMS = 100

/** A credential has a slot for each built-in attribute, and for each that a policy can declare. */
export const SLOTS = ATTRIBUTES.length + 8

/** `target` is the patient of a read, the id of a study, and zeros for a search. */
export const anonymousUse = struct({ kind: oneOf(...ANONYMOUS_KINDS), purpose, target: hash32 })
export type AnonymousUse = Infer<typeof anonymousUse>

/** One entry for each slot: null if it is hidden, 0 for no value. Declared values count from 1. */
const disclosed = array(optional(u32), { min: SLOTS, max: SLOTS })

/** The holder's id, encrypted to the opening key with ElGamal. */
const sealedHolder = struct({ ephemeral: g1Point, masked: g1Point })
export type SealedHolder = Infer<typeof sealedHolder>

const claim = {
  issuer: memberId,
  /** Days since 1970 in UTC. A credential is valid on one day. */
  day: u32,
  disclosed,
  use: anonymousUse,
  /** The one-time key that signs the request. */
  signKey: keyId,
  pseudonym: g1Point,
  holder: sealedHolder,
}

/** All that a proof is about. */
export const presentedClaim = struct(claim)
export type PresentedClaim = Infer<typeof presentedClaim>

export const presentation = struct({ claim: presentedClaim, proof: bytes({ max: 1280 }) })
export type Presentation = Infer<typeof presentation>

const g2Point = fixedBytes(96)
export const issuerRow = struct({ credentialKey: g2Point, attestationKey: g2Point })
export type IssuerRow = Infer<typeof issuerRow>

/** `policy`: the version whose declared attributes the slots stand for. */
export const requestRow = /* @__PURE__ */ (() =>
  struct({ ...claim, policy: u32, openingKey: g1Point, until: u64 }))()
export type RequestRow = Infer<typeof requestRow>

export const OPENING_REASONS = ['abuse', 'legal-order', 'patient-safety'] as const
const reason = oneOf(...OPENING_REASONS)

/** A member's part of the decryption, and the proof that it used its share. */
const part = { point: g1Point, proof: bytes({ max: 256 }) }

/** `needed` and each `key` are copies of the settings, which a later ceremony replaces. */
export const openingRow = /* @__PURE__ */ (() =>
  struct({
    needed: u32,
    votes: array(struct({ member: memberId, reason, timeMs: u64 }), { max: 64 }),
    passedMs: optional(u64),
    parts: array(struct({ member: memberId, key: g1Point, ...part }), { max: 64 }),
  }))()
export type OpeningRow = Infer<typeof openingRow>

/** A replayed presentation names an account that exists. */
export const anonymousAccountId = (signKey: Uint8Array): Uint8Array =>
  hash('anonymous-account', signKey)

/** What a governance key votes for. */
export const openingId = (account: Uint8Array): Uint8Array => hash('credential-opening', account)

/** For proofs. A test compares them with the contract's tables. */
export const credentialKeys = {
  issuers: (member: number) => concatBytes(Uint8Array.of(14, 1), u32Bytes(member)),
  requests: (account: Uint8Array) => concatBytes(Uint8Array.of(14, 2), account),
  openings: (account: Uint8Array) => concatBytes(Uint8Array.of(14, 4), account),
  openingCount: () => Uint8Array.of(14, 5),
  openingList: (number: number) => concatBytes(Uint8Array.of(14, 6), u32Bytes(number)),
} as const

const account = accountId

export const credentialsCalls = {
  publish: issuerRow,
  present: presentation,
  voteToOpen: struct({ account, reason, signature: signature64 }),
  open: struct({ account, ...part }),
} as const

export const credentialsEvents = {
  published: struct({ member: memberId }),
  presented: struct({ account, issuer: memberId, until: u64 }),
  votedToOpen: struct({ account, member: memberId, reason, votes: u32, needed: u32 }),
  partGiven: struct({ account, member: memberId }),
} as const
