/** Reads the optional features of a network, and votes on them (docs/add-ons/README.md). */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  changeId,
  FEATURES,
  featureKeys,
  featureRow,
  featureVoteRow,
  yesBallot,
} from '../../primitives/calls/features.ts'
import type { Feature, FeatureRow, SettingsOf, Switch } from '../../primitives/calls/features.ts'
import { decode } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Signer } from '../../primitives/signature.ts'
import { getStateProof } from '../actions/index.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { provenPolicyRows } from '../policy-rows.ts'
import type { CallArgs } from '../../primitives/calls/index.ts'

export { FEATURES } from '../../primitives/calls/features.ts'
export type { Feature, FeatureRow, SettingsOf }

/** A row of the state, checked against its proof. */
export async function provenRow<T>(
  client: Client,
  key: Uint8Array,
  schema: Schema<T>,
  options?: SignedOptions,
): Promise<T | undefined> {
  const { value } = await getStateProof(client, { key }, options)
  return value && decode(schema, value)
}

/** Undefined if the members have never voted on it. Throws `UPGRADE_VOTE_MISSING`. */
export async function getFeature(
  client: Client,
  feature: Switch,
  options: SignedOptions = {},
): Promise<FeatureRow | undefined> {
  const key = featureKeys.features(feature)
  return (await provenPolicyRows(client, [key], options))(featureRow, key)
}

/** The features that are switched on. Throws `UPGRADE_VOTE_MISSING`. */
export async function listFeaturesOn(
  client: Client,
  options: SignedOptions = {},
): Promise<Feature[]> {
  const read = await provenPolicyRows(client, FEATURES.map(featureKeys.features), options)
  return FEATURES.filter((feature) => read(featureRow, featureKeys.features(feature))?.on)
}

/** Throws `FEATURE_OFF`. */
export async function getSettings<F extends Feature>(
  client: Client,
  feature: F,
  options?: SignedOptions,
): Promise<SettingsOf<F>> {
  // Most calls ask this first, so it is one proof, and not a read of the newest state.
  const row = await provenRow(client, featureKeys.features(feature), featureRow, options)
  if (row?.on === true) return row.settings.value as SettingsOf<F>
  const message = `the members have not switched on the feature "${feature}"`
  throw new SteleError({ code: 'FEATURE_OFF', message, details: { feature } })
}

/** The changes that wait for more votes, each with the members that voted for it. */
export async function listFeatureVotes(
  client: Client,
  feature: Switch,
  members: readonly number[],
): Promise<{ readonly change: Uint8Array; readonly members: number[] }[]> {
  const next = ((await getFeature(client, feature))?.revision ?? 0) + 1
  const changes: { change: Uint8Array; members: number[] }[] = []
  const keyOf = (member: number): Uint8Array => featureKeys.votes(feature, member)
  const read = await provenPolicyRows(client, members.map(keyOf), {})
  for (const member of members) {
    const vote = read(featureVoteRow, keyOf(member))
    if (vote?.revision !== next || vote.untilMs <= client.nowMs()) continue
    const same = changes.find(({ change }) => equalBytes(change, vote.change))
    if (same) same.members.push(member)
    else changes.push({ change: vote.change, members: [member] })
  }
  return changes
}

export interface FeatureVote {
  readonly change: Uint8Array
  readonly inForce: boolean
  /** Absent if the change was in force already, so that this vote was not needed. */
  readonly tally?: { readonly votes: number; readonly needed: number }
}

/** Each takes the arguments of protocol 2's `vote`, for a switch that came later. */
const LATER_CALLS: Partial<Record<Switch, string>> = {
  trailDeletion: 'voteOnSwitch',
  emergencyOptIn: 'voteOnRule',
}

/** For an institution's own account. Safe to repeat. */
export async function voteOnFeature(
  client: Client,
  wanted: Omit<FeatureRow, 'revision'>,
  governanceKey: Signer,
): Promise<FeatureVote> {
  const now = await getFeature(client, wanted.settings.kind)
  if (now && equalBytes(changeId(now), changeId({ ...wanted, revision: now.revision })))
    return { change: changeId(now), inForce: true }
  const change = { ...wanted, revision: (now?.revision ?? 0) + 1 }
  const id = changeId(change)
  const args = { change, signature: governanceKey.sign(yesBallot(client.chain.id, id)) }
  try {
    const call = LATER_CALLS[wanted.settings.kind] ?? 'vote'
    const { events } = await sendAndWait(client, {
      contract: 'features',
      call: call as 'vote',
      args: args as CallArgs<'features', 'vote'>,
    })
    const { votes, needed } = events[0]!.data as { votes: number; needed: number }
    return { change: id, inForce: votes >= needed, tally: { votes, needed } }
  } catch (error) {
    // The others may have passed this very change meanwhile.
    const isLate = resultOf(error) === 'FEATURE_CHANGED'
    const passed = isLate ? await getFeature(client, wanted.settings.kind) : undefined
    if (passed && equalBytes(changeId(passed), id)) return { change: id, inForce: true }
    throw error
  }
}
