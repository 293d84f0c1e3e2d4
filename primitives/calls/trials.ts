/** Calls, events, rows and state keys of the `trials` contract. None names a patient's account. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { array, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { hash } from '../hash.ts'
import { hash32, memberId } from '../ids.ts'

export const TRIAL_LIMITS = {
  sitesMax: 64,
  /** Of the protocol, and of the results. */
  versionsMax: 64,
  windowDaysMax: 365,
  /** Corrections count. From protocol 3 on, a site can still enter its share of them beyond it. */
  entriesMax: 50_000,
} as const

/** The sponsor is part of the id, so no other member can take it first. */
export const trialId = (sponsor: number, seed: Uint8Array): Uint8Array =>
  hash('trial-id', u32Bytes(sponsor), seed)

const sites = array(memberId, { min: 1, max: TRIAL_LIMITS.sitesMax })

/** Salted hashes of the protocol, of its primary outcomes, and of its other outcomes. */
const hashes = { protocol: hash32, primary: hash32, secondary: hash32 }

/** All times are block times. Versions, participants and entries are numbered from 1. */
export const trialRow = /* @__PURE__ */ (() =>
  struct({
    sponsor: memberId,
    sites,
    /** An entry is late if it is committed more than so many days after its visit. */
    windowDays: u32,
    version: u32,
    participants: u32,
    withdrawn: u32,
    entries: u32,
    lockedMs: optional(u64),
    results: u32,
  }))()
export type TrialRow = Infer<typeof trialRow>

/** `participants`: how many had enrolled before this version. */
export const trialVersionRow = /* @__PURE__ */ (() =>
  struct({ ...hashes, participants: u32, timeMs: u64 }))()
export type TrialVersionRow = Infer<typeof trialVersionRow>

/** `version` and `consent` are those of the newest consent. */
export const participantRow = /* @__PURE__ */ (() =>
  struct({
    site: memberId,
    number: u32,
    version: u32,
    consent: hash32,
    enrolledMs: u64,
    withdrawnMs: optional(u64),
  }))()
export type ParticipantRow = Infer<typeof participantRow>

/** `participant` is the participant's number. */
export const trialEntryRow = /* @__PURE__ */ (() =>
  struct({
    site: memberId,
    participant: u32,
    slot: hash32,
    revision: u32,
    commitment: hash32,
    timeMs: u64,
  }))()
export type TrialEntryRow = Infer<typeof trialEntryRow>

export const slotRow = /* @__PURE__ */ (() => struct({ revision: u32, commitment: hash32 }))()
export const resultsRow = /* @__PURE__ */ (() => struct({ results: hash32, timeMs: u64 }))()

const key = (table: number, ...parts: readonly (Uint8Array | number)[]): Uint8Array =>
  concatBytes(
    Uint8Array.of(12, table),
    ...parts.map((part) => (typeof part === 'number' ? u32Bytes(part) : part)),
  )

/** For proofs. A test compares them with the contract's tables. */
export const trialKeys = {
  trials: (trial: Uint8Array) => key(1, trial),
  versions: (trial: Uint8Array, version: number) => key(2, trial, version),
  participants: (trial: Uint8Array, participant: Uint8Array) => key(3, trial, participant),
  entries: (trial: Uint8Array, number: number) => key(4, trial, number),
  slots: (trial: Uint8Array, participant: Uint8Array, slot: Uint8Array) =>
    key(5, trial, participant, slot),
  results: (trial: Uint8Array, number: number) => key(6, trial, number),
  memberCounts: (member: number) => key(7, member),
  memberTrials: (member: number, number: number) => key(8, member, number),
  siteEntries: (trial: Uint8Array, site: number) => key(9, trial, site),
} as const

const trial = hash32
/** Random, and used in one trial only. */
const participant = hash32

export const trialsCalls = {
  register: struct({ seed: hash32, ...hashes, sites, windowDays: u32 }),
  amend: struct({ trial, version: u32, ...hashes, sites }),
  consent: struct({ trial, participant, version: u32, consent: hash32 }),
  withdraw: struct({ trial, participant }),
  entry: struct({ trial, participant, slot: hash32, revision: u32, commitment: hash32 }),
  lock: struct({ trial }),
  results: struct({ trial, number: u32, results: hash32 }),
} as const

export const trialsEvents = {
  registered: struct({ trial }),
  amended: struct({ trial, version: u32 }),
  consented: struct({ trial, participant, version: u32 }),
  withdrew: struct({ trial, participant }),
  entered: struct({ trial, number: u32 }),
  locked: struct({ trial }),
  reported: struct({ trial, number: u32 }),
} as const
