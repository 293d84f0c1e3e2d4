/** The operator's view of the network. */
const nodes = (n: number): string => (n === 1 ? '1 more node' : `${n} more nodes`)

export const text = {
  title: 'Network',
  updated: (time: string): string => `Updates by itself. Last measured at ${time}.`,
  noNode: 'No node answers this device. What you see may be out of date. It keeps trying.',
  restricted: 'Only administrators can see the state of this network. Sign in as one.',
  health: 'Health',
  allUp: (all: number): string => `All ${all} nodes are working.`,
  someUp: (up: number, all: number): string => `${up} of ${all} nodes are working.`,
  noLeader: 'The node that answers this device has no leader. Changes may have to wait.',
  writing: 'Writing',
  reading: 'Reading',
  spare: (n: number): string =>
    n > 0
      ? `Keeps working if ${nodes(n)} ${n === 1 ? 'fails' : 'fail'}.`
      : n === 0
        ? 'Works, but no more nodes may fail.'
        : `Stopped. It needs ${nodes(-n)}.`,
  nodes: 'Nodes',
  roles: {
    leader: 'Leader',
    follower: 'Follower',
    candidate: 'Standing for leader',
    learner: 'Catching up',
    unreachable: 'Down',
  },
  progress: (height: string, lag: number): string =>
    `Block ${height} · ${lag === 0 ? 'up to date' : `${lag} behind`}`,
  down: 'It does not answer this device or the other nodes.',
  cutOff: 'It answers this device, but not the other nodes.',
  notFromHere: 'It answers the other nodes, but not this device.',
  throughput: 'Throughput',
  throughputLead: (seconds: number, blocks: number): string =>
    `Transactions a second, counted in the blocks of each ${seconds} seconds. It is an estimate when over ${blocks} blocks arrive between two measurements.`,
  transactions: 'Transactions',
  perSecond: 'a second',
  latency: 'Latency',
  latencyLead:
    'Milliseconds from this device to a node and back, since you opened this page. A change takes longer, because the nodes must agree on it.',
  median: 'Median node',
  slowest: 'Slowest node',
  ms: 'ms',
  blocks: 'Recent blocks',
  noBlocks: 'No blocks yet',
  blockColumns: ['Block', 'Time', 'Transactions', 'Made by', 'State'],
  formerNode: 'A former node',
  final: 'Final',
  committed: 'Committed',
}
