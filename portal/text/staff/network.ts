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
  brokenLink: 'Some of them cannot reach each other, so fewer may fail.',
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
  numbered: (node: number, state: string): string => `Node ${node} · ${state}`,
  noLink: 'No link',
  down: 'It answers neither this device nor the node that made this list.',
  cutOff: 'It answers this device, but not the node that made this list.',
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
  blocksLead: 'This list is one node’s report. Open a block to verify it on this device.',
  noBlocks: 'No blocks yet',
  blockColumns: ['Block', 'Time', 'Transactions', 'Made by', 'State'],
  formerNode: 'A former node',
  final: 'Final',
  committed: 'Committed',
}

export const upkeepText = {
  title: 'Your institution',
  lead: 'Only administrators see this. For causes and next steps, run “stele doctor” on the server.',
  noAnswer: 'The gateway did not give these figures. This page keeps trying.',
  verdicts: { good: 'Good', warning: 'Check', danger: 'Act now', unknown: 'Unknown' },
  notReported: 'Your node did not report this.',
  notAsked: 'No current figure.',
  packs: 'Record packs at risk',
  noPacks: 'There are no packs yet.',
  noneAtRisk: (total: string): string => `None of ${total}. Each survives the loss of a node.`,
  atRisk: (count: string, total: string): string =>
    `${count} of ${total} would not survive the loss of one more node.`,
  unreadable: (count: string): string => `${count} cannot be opened now.`,
  stillCounting: 'The count is incomplete, because a node is checking its key shares or is behind.',
  backup: 'Last good backup',
  noBackup: 'None is known',
  backupStates: {
    good: 'It was verified, and is still there.',
    failed: 'The latest backup failed, is missing or has a wrong date.',
    none: 'Check that backups are scheduled.',
    overdue: 'The next one is overdue.',
    unchecked: 'Nothing confirms that it is still there.',
    onOwnDisk: 'It is on the server’s own disk, and would be lost with it.',
  },
  nodeCertificate: 'The node’s certificate',
  gatewayCertificate: 'The gateway’s certificate',
  noCertificate: 'None was reported. If a proxy holds the certificate, check it there.',
  certificateStates: {
    good: (end: string): string => `Valid until ${end}.`,
    due: (end: string): string => `Valid until ${end}. Renew it before then.`,
    expired: (end: string): string => `Expired on ${end}. Renew it.`,
  },
}
