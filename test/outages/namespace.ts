// Drops packets and shrinks disks, only inside namespaces that end with the run.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync, statfsSync } from 'node:fs'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Names the namespaces that the run has left. */
const OUTER = 'STELE_OUTAGES_OUTER'
const UNSHARE = ['--net', '--mount']
const current = () => ['net', 'mnt'].map((kind) => readlinkSync(`/proc/self/ns/${kind}`))
export const isInside = () =>
  OUTER in process.env && current().every((each) => !process.env[OUTER].includes(each))

function run(line, input) {
  assert.ok(isInside(), 'this is not a namespace of the run')
  assert.ok(Object.keys(networkInterfaces()).every((name) => name === 'lo'))
  return execFileSync(line[0], line.slice(1), { input, encoding: 'utf8' })
}

/** A drop on output would give the sender an error, so packets are marked there and dropped on input. */
const rules = (group, ports, spared) => `table inet outage {
  chain out { type filter hook output priority 0; meta skgid ${group} tcp sport != ${spared} meta mark set 1; }
  chain in { type filter hook input priority 0; meta mark 1 drop; tcp dport { ${ports} } drop; }
}\n`

/** Why this machine cannot do it, if it cannot. */
export function whyNoNamespace() {
  const trial = 'ip link set lo up && ss -t && nft "$0" && mount -t tmpfs tmpfs /mnt'
  const { status, stderr, error } = spawnSync('unshare', [
    ...UNSHARE,
    'sh',
    '-c',
    trial,
    rules(1, [1], 2),
  ])
  return status === 0
    ? undefined
    : `needs root, nftables and iproute2 (${String(error ?? stderr).trim()})`
}

/** Replaces this process by the same command in new namespaces, where it returns. */
export function enterNamespace() {
  if (isInside()) return void run(['ip', 'link', 'set', 'lo', 'up'])
  const command = [
    'env',
    'unshare',
    ...UNSHARE,
    ...process.argv.toSpliced(1, 0, ...process.execArgv),
  ]
  process.execve('/usr/bin/env', command, { ...process.env, [OUTER]: current().join() })
}

/** Runs each process under a group id of its own, by which its packets are known: its health port. */
export function startInGroups(net) {
  const start = net.start.bind(net)
  const own = process.getgid()
  net.start = (member, role) => {
    process.setgid(net.site(member).ports[role])
    const starting = start(member, role)
    process.setgid(own)
    return starting
  }
}

/** Drops all packets from and to a process, but those of its health port. Returns the cure. */
export async function cutOff(net, member, role) {
  const { ports } = net.site(member)
  const used = run(['ss', '-Htanp'])
    .split('\n')
    .filter((line) => line.includes(`pid=${net.child(member, role).pid},`))
    .map((line) => Number(/:(\d+)\s/.exec(line)[1]))
    .filter((port) => port !== ports[role])
  run(['nft', rules(ports[role], [...new Set([1, ...used])], ports[role])])
  const socket = connect(used[0] ?? 1, '127.0.0.1')
  const connecting = once(socket, 'connect', { signal: AbortSignal.timeout(300) })
  await assert.rejects(connecting, { name: 'AbortError' }, 'the drop is silent')
  socket.destroy()
  return () => run(['nft', 'delete table inet outage'])
}

/** Drops all packets between a member's node and the other nodes, and leaves its own clients. Returns the cure. */
export function cutLine(net, member) {
  const { ports } = net.site(member)
  const others = net.sites.filter((site) => site.member !== member).map((site) => site.ports.p2p)
  const dialled = run(['ss', '-Htnp'])
    .split('\n')
    .filter((line) => line.includes(`pid=${net.child(member, 'node').pid},`))
    .map((line) => [...line.matchAll(/:(\d+)\s/g)].map(([, port]) => Number(port)))
    .filter(([, remote]) => others.includes(remote))
    .map(([local]) => local)
  run([
    'nft',
    `table inet outage {
  chain out { type filter hook output priority 0; meta skgid ${ports.node} tcp dport { ${others} } meta mark set 1; }
  chain in { type filter hook input priority 0; meta mark 1 drop; tcp sport ${ports.p2p} drop; tcp dport { ${[...new Set([ports.p2p, ...dialled])]} } drop; }
}\n`,
  ])
  return () => run(['nft', 'delete table inet outage'])
}

/** Resizes a tmpfs, so that no memory is needed to fill it. */
export function leaveFree(path, mebibytes) {
  const { blocks, bfree, bsize } = statfsSync(path)
  run(['mount', '-o', `remount,size=${(blocks - bfree) * bsize + mebibytes * 2 ** 20}`, path])
}
