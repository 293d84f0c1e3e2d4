// The outages, and what must hold while each lasts.
import { cutOff, leaveFree } from './namespace.ts'

export const DISK_MIB = 2048
const MEMBERS = [1, 2, 3, 4]
const ROLES = ['node', 'custodian', 'gateway']
const NO_ANSWER = /^0 /

/** Each begins a fault, and returns its cure. */
export const FAULTS = {
  async kill(net, member, role) {
    await net.kill(member, role)
    return () => net.start(member, role)
  },
  freeze(net, member, role) {
    const { process } = net.child(member, role)
    process.kill('SIGSTOP')
    return () => process.kill('SIGCONT')
  },
  cut: cutOff,
}

/** What the probes of an institution say when one of its processes is cut off. */
const PROBES = {
  node: {
    node: /\[-\]leader/,
    custodian: /\[-\]node/,
    gateway: /\[-\]writes .*node does not respond/,
  },
  custodian: { custodian: /\[-\]node/, gateway: /\[-\](custodian|writes the custodian)/ },
  gateway: { gateway: /\[-\]node/ },
}

/**
 * The members in `affected` cannot write. Their `probes` must match, and all others be ready. If
 * given, `refusal` is what their writes get, and `reads` the status of their reads. The services in
 * `struck` get a process of their own.
 */
const processCase = (fault, role, member) => ({
  name: `${fault}-${role}-${member}`,
  begin: (net) => FAULTS[fault](net, member, role),
  struck: [`${role} ${member}`],
  needsNamespace: fault === 'cut',
  serving: role === 'node' ? [] : [member],
  affected: [member],
  probes: { ...PROBES[role], ...(fault !== 'cut' && { [role]: NO_ANSWER }) },
  ...(role === 'node' && { refusal: /node does not respond/, reads: 200 }),
})

/** A node ends when its ledger cannot grow, so its disk only falls below the vault's reserve. */
const diskCase = (role) => ({
  name: `disk-${role}`,
  begin({ disks: { [role]: disk } }) {
    leaveFree(disk.path, role === 'node' ? 400 : 8)
    if (role !== 'node') disk.fill()
    return () => (disk.free(), leaveFree(disk.path, DISK_MIB))
  },
  struck: [`${role} 1`],
  needsNamespace: true,
  serving: [],
  affected: [1],
  probes: {
    [role]: /\[-\]storage only/,
    gateway: new RegExp(`-.writes the ${role}'s disk is full`),
  },
  refusal: /disk is full/,
  reads: 200,
})

/** What holds at every hospital while two nodes are away. */
export const NETWORK_DOWN = {
  probes: {
    node: /^0 |\[-\]leader/,
    custodian: /\[-\]node/,
    gateway: /\[-\]writes the network is down/,
  },
  refusal: /the network is down/,
  reads: 503,
}

const networkCase = (fault) => ({
  name: `network-${fault}`,
  async begin(net) {
    const cures = await Promise.all([3, 4].map((member) => FAULTS[fault](net, member, 'node')))
    return () => Promise.all(cures.map((cure) => cure()))
  },
  struck: ['node 3', 'node 4'],
  serving: [],
  affected: MEMBERS,
  ...NETWORK_DOWN,
})

export const CASES = [
  ...MEMBERS.flatMap((member) =>
    ROLES.flatMap((role) => Object.keys(FAULTS).map((fault) => processCase(fault, role, member))),
  ),
  ...ROLES.map(diskCase),
  ...['kill', 'freeze'].map(networkCase),
]
