/** Checks the peers, the coverage of key shares, and versions. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { STELE_VERSION } from '../../../host/version.ts'
import { addressesOf } from '../../../node/config/routes.ts'
import { genesisNodes, newestRoster, rosterAtStart } from '../../../node/membership/roster.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import type { RpcClusterStatus } from '../../../primitives/rpc-types.ts'
import type { Answer } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'
import { dial } from './processes.ts'
import type { Site } from './site.ts'
import { stopNoNodeText } from '../../support/text/custody-text.ts'

const AGAIN = 'Run this again when the node is running, on its machine.'

/** Undefined if an address accepts a connection; otherwise why each does not. */
async function whyClosed(addresses: readonly string[]): Promise<string | undefined> {
  const answers = await Promise.all(
    addresses.map((address) => {
      const [, , host = '', , port] = address.split('/')
      return dial({ host, port: Number(port) })
    }),
  )
  const failed = answers.flatMap((each, i) =>
    'reason' in each ? `${addresses[i]} (${each.reason})` : [],
  )
  return failed.length < addresses.length ? undefined : failed.join(', ') || 'any address'
}

/** Dials what the node would dial at its next start, so this works while it is down. */
export async function checkPeers(
  { node: config, genesis }: Site,
  status: RpcClusterStatus | undefined,
): Promise<Finding[]> {
  const found = findingsOf('peers')
  if (config === undefined || genesis === undefined)
    return [found.skipped('no node is configured here', AGAIN)]
  let roster
  try {
    const known = newestRoster(config.dataDir, { height: 0, nodes: genesisNodes(genesis) })
    roster = rosterAtStart(config.node, known, config.p2p.peers)
  } catch (error) {
    return [found.failedWith(error)]
  }
  const findings = roster.nodes.map(async ({ node, addresses: listed }): Promise<Finding[]> => {
    const isOwn = node === config.node
    if (isOwn && status === undefined) return []
    const addresses = addressesOf(node, listed, config.p2p.routes)
    const closed = await whyClosed(addresses)
    const seen = status?.nodes.find((each) => each.node === node)
    const name = isOwn ? 'this node' : `node ${node}${seen ? ` (${seen.name})` : ''}`
    // Every node reports this one, and the check of the shares says it once.
    const isSaid = (problem: string): boolean =>
      problem.startsWith(stopNoNodeText(status?.shares?.needingEveryHolder ?? 0))
    const reported = (seen?.reachable ? seen.problems : [])
      .filter((problem) => !isSaid(problem))
      .map((problem) =>
        found.warn(
          `${name} reports: ${problem}`,
          'Look it up in docs/operators/runbooks.md#symptoms.',
        ),
      )
    const move = `${isOwn ? 'run' : 'its member runs'} \`stele member move\``
    const next = `Check the firewall and DNS. If the address has changed, ${move}.`
    if (closed !== undefined) {
      const text = `${name} accepts no connection at ${closed}`
      return seen?.reachable
        ? [found.warn(`${text}, although it is running`, next), ...reported]
        : [found.fail(text, `Ask whether it is running. ${next}`)]
    }
    if (seen?.reachable !== false)
      return [found.ok(`${name} accepts connections at ${addresses.join(' ')}`), ...reported]
    const call =
      "Call its operator: it may be frozen, or its machine may hang. If it runs, compare both nodes' logs."
    return [found.fail(`${name} has its port open, but does not answer this node`, call)]
  })
  return (await Promise.all(findings)).flat()
}

export function checkShares(
  answer: Answer<ReadonlyMap<string, number>>,
  cluster: RpcClusterStatus | undefined,
): Finding[] {
  const found = findingsOf('shares')
  const count = (name: string): number => answer.value?.get(name) ?? 0
  if (count('node_takes_part') !== 1 || !answer.value?.has('packs')) {
    const reason = 'reason' in answer ? ` (${answer.reason})` : ''
    return [found.skipped(`the node does not report on key shares${reason}`, AGAIN)]
  }
  const packs = count('packs')
  const spare = count('packs_spare_holders')
  const status = '`stele custody status` names the holders.'
  const repair = cluster?.shares?.successions.length
    ? "A departed member's packs wait for its succession, which is listed below."
    : 'A running custodian deals them again.'
  const problems = [
    [
      found.fail,
      'packs_unreadable',
      'with too few share holders to be read',
      'Bring nodes back. If their shares are gone, see `stele custody losses`.',
    ],
    [found.fail, 'packs_at_risk', 'waiting for repair', repair],
    [found.warn, 'shares_lost', 'whose shares this node has lost', 'Custodians deal them again.'],
  ] as const
  const findings = problems
    .filter(([, name]) => count(name) > 0)
    .map(([as, name, text, next]) => as(`packs ${text}: ${count(name)}`, `${next} ${status}`))
  if (findings.length > 0) return findings
  const givenUp = count('packs_given_up')
  const lost = givenUp > 0 ? `; accepted as lost: ${givenUp} (see \`stele custody losses\`)` : ''
  if (packs === 0) return [found.ok(`this institution has no packs${lost}`)]
  if (spare > 0) return [found.ok(`readable packs: ${packs}; holders to spare: ${spare}${lost}`)]
  const next = `Stop no further node. A spare holder takes four members. ${status}`
  const risk = `one more lost machine could destroy ${count('packs_without_spare')}`
  return [found.warn(`readable packs: ${packs}; no holder can be spared, so ${risk}${lost}`, next)]
}

/** Whether a stopped custodian has its key store. A running one compares it with the ledger. */
export function checkKeyStore({ custodian }: Site, packs = 0): Finding[] {
  if (custodian === undefined || custodian.remote !== undefined) return []
  if (existsSync(join(custodian.dataDir, 'keys', 'check'))) return []
  if (packs === 0 && !existsSync(custodian.keystore)) return []
  const next =
    'Mount its volume. If it is lost, run `stele custody recover` (docs/operators/keys.md#key-shares-recovery-and-succession).'
  return [findingsOf('custodian').fail(`has lost its key store in ${custodian.dataDir}`, next)]
}

export function checkVersions(answer: Answer<RpcClusterStatus>): Finding[] {
  const found = findingsOf('versions')
  if ('reason' in answer) {
    const text = `this program is ${STELE_VERSION}; the node gave no status (${answer.reason})`
    const hasExpired = answer.reason === 'CERT_HAS_EXPIRED'
    return [found.skipped(text, hasExpired ? 'Run this again after the renewal.' : AGAIN)]
  }
  const { protocol = 1, nodes } = answer.value
  const answering = nodes.filter(({ reachable }) => reachable)
  const others = answering.filter(
    ({ version, newestProtocol }) =>
      version !== STELE_VERSION || newestProtocol !== NEWEST_PROTOCOL,
  )
  const own = `${STELE_VERSION} with protocol ${NEWEST_PROTOCOL}`
  if (others.length > 0) {
    return others.map(({ node, version, newestProtocol }) =>
      found.warn(
        `node ${node} runs ${version} with protocol ${newestProtocol ?? 1}; this program is ${own}`,
        'Upgrade the older one: docs/operators/upgrading.md#upgrade-the-software.',
      ),
    )
  }
  if (protocol === NEWEST_PROTOCOL) return [found.ok(`every node that answers runs ${own}`)]
  const next = 'When every node is upgraded, run `stele member upgrade`.'
  return [found.warn(`the network still uses protocol ${protocol}`, next)]
}
