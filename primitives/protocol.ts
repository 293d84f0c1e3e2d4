/** Protocol versions: the sets of contract versions that a network runs (contracts/protocols.ts). */
import type { RpcMembership } from './rpc-types.ts'

/** The protocol that a new network starts with. It is the `v` of the genesis. */
export const NEWEST_PROTOCOL = 6

/** The first protocol with packs, chart requests and key shares. */
export const CHARTS_PROTOCOL = 2

/** The first protocol whose consortium policy is written in Cedar. */
export const POLICY_PROTOCOL = 2

/** The first protocol in which no single key or stale role opens or destroys a chart. */
export const AUTHORITY_PROTOCOL = 3
/** The governance key can pass the consents of a suspended member of staff to a linked account. */
export const REPLACEMENT_PROTOCOL = 5

/** The first protocol in which a chart has an index and volumes, and so no practical size limit. */
export const VOLUMES_PROTOCOL = 3

/** The first protocol in which a search index has segments in parts, and says what it lacks. */
export const LARGE_INDEX_PROTOCOL = 3

/** The first protocol in which a sharing that is stopped keeps its limits. */
export const STOPPING_PROTOCOL = 4

/** The first protocol in which the ledger records that a gateway's client has a new key. */
export const CLIENT_KEYS_PROTOCOL = 4

/** The first protocol in which a dealing may name a holder that was away. */
export const HANDOFF_PROTOCOL = 4

/** The first protocol in which an institution can close an unclaimed account to break-glass. */
export const OPT_OUT_PROTOCOL = 4

/** The first protocol in which the ledger records that the loss of a pack was accepted. */
export const LOSS_PROTOCOL = 4

/** The first protocol in which an original, a file or a drug opens only with its records. */
export const LINKS_PROTOCOL = 4

/** The first protocol in which the packs of several patients share a dealing and a transaction. */
export const ROUNDS_PROTOCOL = 4

/** The first protocol in which break-glass opens current medicines and a current pregnancy. */
export const CURRENT_PROTOCOL = 5

/** The first protocol in which a change of members waits for its dealing, and names a successor. */
export const PLANS_PROTOCOL = 5

/** The first protocol in which all of a patient's refusals follow her to a new account. */
export const CARRYING_PROTOCOL = 5

/** The first protocol in which officers record the choices that a patient signs on paper. */
export const PAPER_PROTOCOL = 5

/** The first protocol in which an earlier version opens only with the records that it names. */
export const NAMES_PROTOCOL = 5

/** The first protocol in which an emergency finds a patient by her name and birth date. */
export const NAME_SEARCH_PROTOCOL = 5

/** The first protocol in which staff appoint representatives, and an appointment has a level. */
export const FAMILY_PROTOCOL = 5

/**
 * The first protocol in which officers can end any appointment, a locked account's veto is not final,
 * and only a confirmed officer copies a chart.
 */
export const SAFEGUARDS_PROTOCOL = 6

/** The first protocol whose blocks deny a successor's read-back where the patient has refused it. */
export const SUCCESSOR_REFUSAL_PROTOCOL = 6

/** The first protocol in which one vote replaces a member's node and its operator key. */
export const REBUILD_PROTOCOL = 6

/** The first protocol in which an institution can read its own charts in an outage, and report that. */
export const OUTAGES_PROTOCOL = 6

/** The first protocol in which a replacement or a void takes the place of a decided claim. */
export const CLAIM_CORRECTIONS_PROTOCOL = 6

/** The first protocol in which a hospital's systems have lookups for a whole hospital's day. */
export const SYSTEM_LOOKUPS_PROTOCOL = 6

/** The first protocol in which a snapshot's manifest lists its parts in pages. */
export const PAGED_SNAPSHOTS_PROTOCOL = 6

/** The first protocol in which replaced packs lose their dealings, and old notices are archived. */
export const LEAN_STATE_PROTOCOL = 6

/** The first protocol in which a clinician finds by name a patient who shares with her. */
export const NAME_LOOKUPS_PROTOCOL = 6

/** From protocol 5, a proposal of a protocol with this height switches after its deciding vote. */
export const AFTER_DECIDING_VOTE = 0n

/** An `activate` proposal for this contract, with a protocol's number, activates the protocol. */
export const PROTOCOL_CONTRACT = 'membership'

/** Whether the next block runs this protocol or a later one. */
export const runsProtocol = ({ activations, asOf }: RpcMembership, protocol: number): boolean =>
  activations.some(
    ({ contract, version, height }) =>
      contract === PROTOCOL_CONTRACT && version >= protocol && height <= asOf.height + 1,
  )

/** The first protocol in which a privacy officer copies a chart at the patient's request. */
export const COPIES_PROTOCOL = 5
