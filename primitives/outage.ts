/** What a node reports when too few voters work. Nodes, the SDK and the gateway share these terms. */

/**
 * What the network can do with ever more voters: commit a block, make it final, and give enough key
 * shares to open a record. A network that lacks one of them lacks the later ones too.
 */
export const QUORUMS = ['commits', 'finality', 'shares'] as const
export type Quorum = (typeof QUORUMS)[number]

export interface Outage {
  /** The first quorum that is lacking. */
  readonly lacks: Quorum
  /** When it began by the node's clock, in ms since the epoch. */
  readonly sinceMs: number
}

/** Whether an outage stops work that needs this quorum. */
export const stops = ({ lacks }: Outage, needed: Quorum): boolean =>
  QUORUMS.indexOf(lacks) <= QUORUMS.indexOf(needed)
