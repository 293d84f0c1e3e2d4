import { Type } from 'typebox'
import type { Static } from 'typebox'
import { asOf, described, hash, height, hexBytes, memberNumber, nodeNumber, nullable, oneOf, record, timeMs, transactionId } from '../schema.ts'
import { unapprovedReadBack } from './read-back.ts'
import { changeTerms, networkShares, openSuccession, plannedChange } from './planned-change.ts'

const count = Type.Integer({ minimum: 0 })
const text = Type.String({ maxLength: 256 })
const protocol = Type.Optional(Type.Integer({ minimum: 1, description: 'the protocol of the next block; absent in release 0.1.0, and while the node starts or repairs' }))

export const clusterNode = record({
  node: nodeNumber, member: memberNumber, name: Type.String({ maxLength: 64 }), role: oneOf(['leader', 'follower', 'candidate', 'learner', 'unreachable']),
  reachable: Type.Boolean(), term: nullable(count), height: nullable(height), finalHeight: nullable(height), lag: nullable(count),
  version: nullable(text), uptimeMs: nullable(count), problems: Type.Array(text, { maxItems: 32 }),
  newestProtocol: Type.Optional(described(nullable(count), 'the newest protocol that its software has')),
  working: Type.Optional(Type.Boolean({ description: 'whether it votes, stores blocks in time and has the leader; absent up to release 0.5.0' })),
})

const working = Type.Optional(described(count, 'the voters that work; absent up to release 0.5.0'))
const linked = Type.Optional(described(count, 'the working voters, less one end of each broken link between them'))

export const clusterStatus = record({
  chain: hash('chain id'), leader: nullable(nodeNumber), term: count, height, finalHeight: height,
  quorum: record({ voters: count, reachable: count, writes: count, finality: count, failuresLeft: count, working, linked }, 'voters; reachable ones; how many writes and finality need; how many more may fail before writes stop'),
  nodes: Type.Array(clusterNode, { maxItems: 64 }), protocol, unapprovedReadBack: Type.Optional(unapprovedReadBack), shares: Type.Optional(networkShares), asOf,
})
export type ClusterStatus = Static<typeof clusterStatus>

export const evidenceItem = record({
  kind: oneOf(['attestation', 'header', 'vote'], 'two attestations at one height, two headers of a leader at one height of its term, or two votes in one term'),
  node: nodeNumber, member: memberNumber, epoch: count, term: count, at: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description: 'the height, or the term for votes' }), seenAt: timeMs,
  evidence: Type.String({ pattern: '^(?:[0-9a-f]{2})+$', maxLength: 16384, description: 'both signed statements, as canonical bytes of `evidenceSchema`; anyone with genesis can verify them' }),
})
export const evidenceList = record({ items: Type.Array(evidenceItem, { maxItems: 6400 }), asOf })
export type EvidenceList = Static<typeof evidenceList>

export const nodeRole = oneOf(['leader', 'follower', 'candidate', 'learner'])

export const nodeInfo = record({
  node: nodeNumber, member: memberNumber, name: Type.String({ maxLength: 64 }), chain: hash('chain id'), role: nodeRole,
  mode: oneOf(['normal', 'repair', 'fenced', 'stopping']), leader: nullable(nodeNumber), term: count,
  versions: record({ software: text, rpc: count, wire: count, storage: count }), startedAt: timeMs, peers: count, mempool: count,
  peer: text, listen: Type.Array(text, { maxItems: 16 }),
  firstHeight: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description: 'lowest block the node keeps' }), snapshotHeight: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description: 'its newest certified snapshot; 0 when it has none' }),
  modeReason: described(nullable(text), 'what the node is repairing, or its progress with a snapshot; null in other modes'), contracts: Type.Array(record({ name: text, version: count }), { maxItems: 64, description: 'the newest version of each contract that this node holds, in force or not' }), protocol, asOf,
  unready: Type.Optional(Type.Array(text, { maxItems: 32, description: 'the names of the checks of /readyz that fail' })),
  outage: Type.Optional(record({ lacks: oneOf(['commits', 'finality', 'shares'], 'the first thing for which too few voters work'), sinceMs: timeMs }, 'set while the network is down, or this node is cut off from it')),
})
export type NodeInfo = Static<typeof nodeInfo>

/** Change of a proposal as its schema in primitives/calls/membership.ts has it: bytes as lower-case hex. */
const change = Type.Unknown({ description: 'JSON form of `membershipChange` (primitives/calls/membership.ts)' })
const key = (description: string) => hexBytes(32, description)

export const membershipNode = record({
  node: nodeNumber, member: memberNumber, role: oneOf(['voter', 'learner']), transportKey: key('transport key'), attestationKey: key('attestation key'), addresses: Type.Array(text),
  connected: Type.Boolean(), lag: described(nullable(count), 'log entries behind, if this node is the leader'), refused: described(nullable(text), 'why its votes are rejected'),
})

export const proposal = record({
  proposal: transactionId, member: memberNumber, state: oneOf(['open', 'passed', 'rejected', 'withdrawn', 'expired']), until: timeMs, height, change,
  terms: Type.Optional(changeTerms),
  operator: Type.Optional(described(record({ operatorKey: key('operator key'), operatorSealKey: key('operator seal key') }), 'of a rebuild: the keys that the member gets with its new node')),
  ballots: Type.Array(record({ member: memberNumber, vote: oneOf(['yes', 'no']), reason: Type.String(), text: nullable(hash('hash of a text kept elsewhere')), height })),
})

export const membership = record({
  epoch: count, voters: Type.Array(nodeNumber), learners: Type.Array(nodeNumber), outgoing: Type.Array(nodeNumber), needed: described(count, 'votes needed to accept a proposal'),
  nextMember: memberNumber, nextNode: nodeNumber,
  members: Type.Array(record({ member: memberNumber, name: Type.String({ maxLength: 64 }), active: Type.Boolean(), node: nullable(nodeNumber), governanceKey: key('governance key'), keyRecovery: Type.Optional(described(count, 'the number of its open key recovery, or else of its next one')), successor: Type.Optional(described(memberNumber, 'the member to which its charts have passed')) })),
  nodes: Type.Array(membershipNode),
  activations: Type.Array(record({ contract: text, version: count, height }), { description: 'contract versions that the members have activated, with the height of their first block' }),
  parameters: Type.Unknown({ description: 'chain parameters in force, as in a genesis file' }),
  open: nullable(transactionId),
  underWay: nullable(record({ proposal: transactionId, stage: Type.String(), node: Type.Integer({ minimum: 0 }), since: height, change })),
  plan: Type.Optional(plannedChange),
  successions: Type.Optional(Type.Array(openSuccession, { description: 'departed members whose charts have no successor, or one that still recovers the keys' })),
  proposals: Type.Array(proposal),
  asOf,
})
export type Membership = Static<typeof membership>
