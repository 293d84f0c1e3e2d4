/** Connects `OutageWatch` to the parts of a node. */
import { findLeader, patienceUnitMs } from './leadership-wiring.ts'
import type { NodeParts } from './node-parts.ts'
import { OutageWatch, type Sight, type VoterSight } from './outage-watch.ts'

type OutageWiring = Pick<
  NodeParts,
  | 'clock'
  | 'config'
  | 'detour'
  | 'driver'
  | 'finality'
  | 'leadership'
  | 'lines'
  | 'ownKeys'
  | 'presence'
  | 'rules'
  | 'store'
>

export function createOutageWatch(wiring: OutageWiring): OutageWatch {
  const { clock, config } = wiring
  const ports = { see: () => see(wiring), clock }
  return new OutageWatch({ timeoutMs: patienceUnitMs(config) }, ports)
}

function see(wiring: OutageWiring): Sight | undefined {
  const { config, driver, finality, leadership, lines, ownKeys, presence, rules, store } = wiring
  // Nobody talks to a node that was removed, and that says nothing about the network.
  if (!driver.isRunning || ownKeys.standing === 'removed') return undefined
  const connected = lines.connected()
  const { unreached } = leadership
  const nodes = rules.members.voters.map(({ node }) => node)
  const reachedByPeers = nodes.flatMap((node) => leadership.reportOf(node)?.reaches ?? [])
  const seeVoter = (node: number): VoterSight => {
    if (node === config.node) {
      const isStalled = leadership.stalls.length > 0
      return { node, link: 'working', isReachedByPeer: false, isStalled }
    }
    // A voter that has rolled back is connected, but has no vote.
    if (presence.refused(node) !== undefined)
      return { node, link: 'none', isReachedByPeer: false, isStalled: false }
    const linkIfConnected = unreached.includes(node) ? 'silent' : 'working'
    return {
      node,
      link: connected.includes(node) ? linkIfConnected : 'none',
      isReachedByPeer: reachedByPeers.includes(node),
      isStalled: leadership.reportOf(node)?.isStalled === true,
    }
  }
  return {
    voters: nodes.map(seeVoter),
    hasLeader: findLeader(wiring) !== null,
    finalHeight: finality.finalHeight,
    hasWork: leadership.oldestWaitingMs > 0 || finality.finalHeight < store.height,
  }
}
