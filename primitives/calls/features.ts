/** Calls, events, rows and state keys of the `features` contract. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { boolean, encode, oneOf, struct, u32, u64, variant } from '../codec.ts'
import type { Infer, Schema } from '../codec.ts'
import { hash } from '../hash.ts'
import { hash32, memberId, signature64 } from '../ids.ts'
import { BLOCK_DAY_MS } from '../time.ts'
import {
  FEATURE_SETTINGS,
  RULE_SETTINGS,
  SWITCH_SETTINGS,
  VOTED_SETTINGS,
} from './feature-settings.ts'
import { ballotBytes } from './membership.ts'

export type Feature = keyof typeof FEATURE_SETTINGS
/** A feature, or another switch that members vote on. */
export type Switch = keyof typeof VOTED_SETTINGS
export type SettingsOf<F extends Switch> = Infer<(typeof VOTED_SETTINGS)[F]>
export const SWITCHES = Object.keys(VOTED_SETTINGS) as readonly Switch[]
export const FEATURES = Object.keys(FEATURE_SETTINGS) as readonly Feature[]

/** How long a vote waits for the others. */
export const FEATURE_VOTE_MS = 30n * BLOCK_DAY_MS

/** `revision` counts the changes of one feature from 1. */
export const featureRow = /* @__PURE__ */ (() =>
  struct({
    revision: u32,
    on: boolean,
    settings: variant(VOTED_SETTINGS),
  }))()
export type FeatureRow = Infer<typeof featureRow>

/** `change` is a `changeId`. */
export const featureVoteRow = /* @__PURE__ */ (() =>
  struct({ change: hash32, revision: u32, untilMs: u64 }))()

export const changeId = (change: FeatureRow): Uint8Array =>
  hash('feature-change', encode(featureRow, change))

/** What a governance key signs to vote for `id`. */
export const yesBallot = (chain: Uint8Array, id: Uint8Array): Uint8Array =>
  ballotBytes(chain, { proposal: id, vote: 'yes', reason: 'agreed', text: null })

/** For proofs. A test compares them with the contract's tables. */
export const featureKeys = {
  features: (feature: Switch) => Uint8Array.of(13, 1, SWITCHES.indexOf(feature)),
  votes: (feature: Switch, member: number) =>
    concatBytes(Uint8Array.of(13, 2, SWITCHES.indexOf(feature)), u32Bytes(member)),
} as const

const feature = oneOf(...SWITCHES)

const voteOn = <Settings>(settings: Schema<Settings>) =>
  struct({ change: struct({ revision: u32, on: boolean, settings }), signature: signature64 })

export const featuresCalls = {
  vote: voteOn(variant(FEATURE_SETTINGS)),
  /** From protocol 3. */
  voteOnSwitch: voteOn(variant(SWITCH_SETTINGS)),
  /** From protocol 5. */
  voteOnRule: voteOn(variant(RULE_SETTINGS)),
} as const

export const featuresEvents = {
  voted: struct({ feature, change: hash32, member: memberId, votes: u32, needed: u32 }),
  changed: struct({ feature, revision: u32, on: boolean }),
} as const
