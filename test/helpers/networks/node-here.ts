// A whole node in this process, for a test that sends it no signal. It serves its usual ports.
import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readGenesis } from '../../../host/genesis-file.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { NodeProcess } from '../../../node/node-process.ts'
import { LEAN, until } from '../cluster.ts'
import { watchHeights } from '../time/node-heights.ts'
import { warningLogger } from './warning-logger.ts'

/** The nodes share one event loop, so a burst of work must not look like a lost leader. */
const consensus = { tickMs: 300, electionTicks: 10 }

function fatal(error) {
  process.nextTick(() => {
    throw error
  })
}

/** `path` is that of the node's configuration, which has the file `passphrase` beside it. */
export async function startNodeHere(
  path,
  logger = warningLogger(dirname(path), 'node'),
  clock,
  onFatal = fatal,
  { fileSystem, ...overrides } = {},
) {
  const config = { ...loadConfig(path), ...LEAN, consensus, ...overrides }
  const passphrase = readFileSync(join(dirname(path), 'passphrase'), 'utf8').trim()
  const keys = await readKeys(config.keystore, 'node', passphrase)
  const settings = { config, genesis: readGenesis(config.genesis), keys }
  const running = new NodeProcess(settings, logger, onFatal, undefined, clock, fileSystem)
  const { rpc, metrics } = await running.start()
  let { store } = running.node.parts
  watchHeights(dirname(path), () => store && { committed: store.height, final: store.finalHeight })
  function stop() {
    store = undefined
    return running.stop()
  }
  return {
    rpc,
    metrics,
    data: config.dataDir,
    passphrase,
    keys,
    parts: running.node.parts,
    stop,
    /** Stops without handing the lead over, which takes an election timeout if nobody is left. */
    halt() {
      running.node.parts.driver.stop()
      return stop()
    },
  }
}

/**
 * Spares a new network of `count` nodes its first election timeout. `here` holds the parts of those
 * in this process. If the campaign fails, that timeout still brings a leader.
 */
export async function electAtOnce(here, count) {
  // A node follows nobody until it knows the members.
  const isReady = ({ network, rosterPursuit }) =>
    network.raft.reachable().length >= count - 1 && rosterPursuit.knowsMembers
  await until(() => here.every(isReady))
  const hasLeader = ({ driver }) => driver.status.leader !== 0
  if (!here.every(hasLeader)) here[randomInt(here.length)].driver.campaign()
  await until(() => here.every(hasLeader))
}
