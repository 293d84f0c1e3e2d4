// The queue services of several nodes, on real folders, joined in memory. Member 1 owns the queue.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deriveSecret } from '../../../gateway/database/key.ts'
import { QueueCopies } from '../../../gateway/feed/copies/queue-copies.ts'
import { Tasks } from '../../../host/tasks.ts'
import { nodeQueue } from '../../../node/api/queue.ts'
import { QueueBacklogs } from '../../../node/records/queue-backlogs.ts'
import { QueueService } from '../../../node/records/queue-service.ts'
import { p2pError } from '../../../p2p/errors.ts'
import { queueMethods } from '../../../rpc/methods/queue.ts'
import { queuedAt } from '../../closing/queues.ts'

const logger = { debug() {}, warn() {} }
export const textOf = (bytes) => Buffer.from(bytes).toString()

export async function startHolders(t, count = 4) {
  const root = mkdtempSync(join(tmpdir(), 'stele-queues-'))
  const gatewayKey = randomBytes(32)
  const tasks = new Tasks(logger)
  /** By member. `state` is up, away, frozen, starting or older. */
  const nodes = new Map()
  const ledger = { leaving: undefined, left: undefined, removed: undefined }
  const running = new Set()
  const frozen = []
  const sent = []
  const byId = (id) => [...nodes.values()].find(({ node }) => node === id)
  const members = {
    voters: () =>
      [...nodes.values()]
        .filter(({ member }) => member !== ledger.removed)
        .map(({ node, member }) => ({ node, member })),
    memberOf: (id) => byId(id)?.member,
    isLeaving: (member) => member === ledger.leaving,
    hasLeft: async (member) => member === ledger.left,
  }
  const clock = { aheadMs: 0, nowMs: () => Date.now() + clock.aheadMs }
  let lastNode = 0

  async function request(from, to, method, body) {
    const peer = byId(to)
    sent.push({ to, deliverAgain: () => byId(to).handlers[method](from, body) })
    if (peer.state === 'frozen') await new Promise((resolve) => frozen.push(resolve))
    if (peer.state === 'away') throw p2pError('P2P_UNREACHABLE', 'away')
    if (peer.state !== 'up') throw p2pError('P2P_METHOD_UNKNOWN', 'no handler')
    const answer = peer.handlers[method](from, body)
    running.add(answer)
    return answer.finally(() => running.delete(answer))
  }

  /** Waits for the requests that their senders no longer wait for. */
  async function quiet() {
    do {
      await Promise.allSettled(running)
      await new Promise(setImmediate)
    } while (running.size > 0)
  }

  async function start(member, node) {
    await quiet()
    const own = { node, member, dataDir: join(root, String(node)), state: 'up', handlers: {} }
    const sync = {
      handle: (method, handler) => (own.handlers[method] = handler),
      request: (to, method, body) => request(node, to, method, body),
    }
    const hasStarted = async (id) => byId(id).state !== 'starting'
    own.service = new QueueService(own, { sync, members, clock, tasks, hasStarted })
    await own.service.open()
    const holdings = () => own.service.holdings()
    own.backlogs = new QueueBacklogs(own, { sync, members, holdings, clock, tasks })
    await own.backlogs.open()
    nodes.set(member, own)
  }

  function call(name, params, member = 1) {
    const ports = { queue: nodeQueue(nodes.get(member).service) }
    const caller = { kind: 'institution', member }
    return queueMethods.find((method) => method.name === name).handle(ports, params, { caller })
  }

  /** `retry` runs one pass of its background work. */
  function gateway({ key = gatewayKey, nowMs = Date.now, callSigned = call } = {}) {
    let retry
    const every = (_name, _pauseMs, pass) => void (retry = pass)
    const context = { logger, every, secret: (label) => deriveSecret(key, label) }
    return Object.assign(new QueueCopies(context, { callSigned, nowMs }), { retry })
  }

  const loseMachine = (member) => start(member, ++lastNode)
  for (let member = 1; member <= count; member++) await loseMachine(member)
  t.teardown(async () => {
    await tasks.stop()
    rmSync(root, { recursive: true })
  })
  return {
    ledger,
    clock,
    backlogs: (member) => nodes.get(member).backlogs,
    sent,
    call,
    gateway,
    quiet,
    loseMachine,
    dataDir: (member) => nodes.get(member).dataDir,
    restart: (member) => start(member, nodes.get(member).node),
    maintain: (member = 1) => nodes.get(member).service.background.pass(),
    set(state, ...chosen) {
      for (const member of chosen) nodes.get(member).state = state
      for (const thaw of frozen.splice(0)) thaw()
    },
    async heldAt(member) {
      await quiet()
      return (await queuedAt(nodes.get(member).dataDir, gatewayKey, 1)).map(textOf).sort()
    },
  }
}
