// Enrols the sample people once for each run of the runner and each size of network, and gives every
// network a copy of the result. The runner deletes the original when it ends, so no run sees the
// data of other sources. A file that runs without the runner enrols the people on its own network.
import { cpSync, existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SampleNetwork } from '../../../cli/demo/sample-network.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { takeLock } from '../../../host/lock.ts'
import { plainYaml, setYamlValue } from '../../../host/yaml-writer.ts'
import { ServiceHosts } from './service-hosts.ts'

const RUN_FOLDER = process.env['STELE_TEST_RUN_FOLDER']
const LOCK_PAUSE_MS = 200

/** Fills the empty `directory` with a stopped network. `options` are those of `SampleNetwork.start`. */
export async function copyEnrolledFolder(directory, options) {
  if (RUN_FOLDER === undefined) return
  const original = join(RUN_FOLDER, `enrolled-${options.members}`)
  const unlock = await waitForLock(`${original}.lock`)
  try {
    if (!existsSync(original)) await enrol(original, options)
  } finally {
    await unlock()
  }
  // A log is left out, because tests search the logs for what their own requests caused.
  cpSync(original, directory, { recursive: true, filter: (path) => !isLog(path) })
  await moveToFreePorts(directory)
}

const isLog = (path) => /\/all-(?:nodes|others)\.log$/.test(path)

/** The other lane may be enrolling. The kernel releases its lock even if it is killed. */
async function waitForLock(path) {
  for (; ; await sleep(LOCK_PAUSE_MS)) {
    try {
      return await takeLock(path)
    } catch (error) {
      if (error.code !== 'LEDGER_LOCKED') throw error
    }
  }
}

/** The folder gets its name last, so a lane that was killed leaves no incomplete original. */
async function enrol(original, options) {
  const unfinished = `${original}.new`
  rmSync(unfinished, { recursive: true, force: true })
  const network = new SampleNetwork(unfinished)
  const hosts = new ServiceHosts()
  try {
    await network.start({ ...options, launch: hosts.start, configure: hosts.prepare })
  } finally {
    await network.stop().finally(() => hosts.end())
  }
  renameSync(unfinished, original)
}

/**
 * Two copies may run at once. The ledger still names the original's peer addresses, so routes
 * override them all, and the nodes of one copy never dial those of another.
 */
async function moveToFreePorts(directory) {
  const { members } = readGenesis(join(directory, 'genesis.json'))
  const ports = await freePorts(3 * members.length)
  const sites = members.map(({ member, name }, i) => {
    const [rpc, admin, p2p] = ports.slice(3 * i)
    return { member, folder: join(directory, name), rpc, admin, peer: `/ip4/127.0.0.1/tcp/${p2p}` }
  })
  const routes = sites.map(({ member, peer }) => `${member}=${peer}`)
  for (const { folder, rpc, admin, peer } of sites) {
    const node = join(folder, 'config.yaml')
    await setYamlValue(node, ['p2p'], { listen: [peer], routes })
    await setYamlValue(node, ['rpc', 'port'], rpc)
    await setYamlValue(node, ['admin', 'port'], admin)
    // The original has a `socket` elsewhere if its own path was too long for one.
    const custodian = join(folder, 'custodian.yaml')
    const { socket: _socket, ...settings } = plainYaml(custodian)
    await setYamlValue(custodian, [], { ...settings, rpc: `http://127.0.0.1:${rpc}` })
    // The start writes this file again, with free ports for the gateway and the custodian.
    rmSync(join(folder, 'gateway.yaml'))
  }
}
