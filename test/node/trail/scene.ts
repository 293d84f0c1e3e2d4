// Nodes reduced to a state database, a vault and a trail.
import { join } from 'node:path'
import { savedProofKey } from '../../../node/chain/saved-proofs.ts'
import { Trail } from '../../../node/trail/trail.ts'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { indexOperation, placedKey } from '../../../state/db/indexes.ts'
import { rowKey, SNAPSHOT_INDEXES, spaceEnd } from '../../../state/db/keyspace.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { isInSnapshot, periodEnd, readCatalog } from '../../../state/db/trail-catalog.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { createCluster } from '../../vault/cluster.ts'
import { createClock } from '../../vault/fixtures.ts'

export const subjectOf = (i) => bytes32(`subject ${i}`)
export const rowsIn = (view, space) =>
  Array.fromAsync(view.range({ from: rowKey(space), to: spaceEnd(space) }))

export async function snapshotRows({ world }) {
  const catalog = await readCatalog(world.rows())
  const rows = await Promise.all(SNAPSHOT_INDEXES.map((space) => rowsIn(world.rows(), space)))
  return rows.flat().filter((row) => isInSnapshot(catalog, row))
}

export async function openScene(
  t,
  count,
  options = { partBytes: 1_500 },
  database = memoryDatabase,
) {
  const clock = createClock()
  const cluster = await createCluster(testDirectory(t), count, clock)
  const nodes = []
  for (const vault of cluster.vaults) {
    const world = openWorldState(await database(join(vault.directory, 'state')), cluster)
    const chain = { finalHeight: Infinity, keeps: () => false }
    const rules = { chain: cluster.chain, periods: [] }
    const node = { ...vault, world, chain, rules, reads: 0, fault: undefined }
    const chunk = async (blob, index) => {
      node.reads++
      if (node.fault) throw new SteleError({ code: node.fault, message: 'planted' })
      return vault.reader.chunk(blob, index)
    }
    const ask = async (other, question) => {
      if (!cluster.down.has(other.node)) return other.trail.answer(question)
      throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'down' })
    }
    node.restart = async (dataDir = vault.directory) => {
      node.stopping?.abort()
      node.stopping = new AbortController()
      node.trail = new Trail(
        { dataDir, ...options },
        {
          ...vault,
          world,
          clock,
          store: chain,
          blobs: vault.store,
          reader: { chunk },
          logger: silentLogger,
          rules,
          signal: node.stopping.signal,
          askAll: (question) =>
            nodes.flatMap((other) => (other === node ? [] : ask(other, question))),
        },
      )
      await node.trail.open()
    }
    await node.restart()
    nodes.push(node)
  }
  t.teardown(async () => {
    for (const { stopping, world } of nodes) {
      stopping.abort()
      await world.close()
    }
    await cluster.stop()
  })
  let height = 1
  let periods = 0n

  function decision(subject, position) {
    const place = { height, position, ordinal: 0 }
    const request = bytes32(`${height} ${position}`)
    const ids = { request, subject, requester: request, record: request, basis: request }
    const value = encode(decisionEvent, {
      ...ids,
      version: 1,
      sections: [0],
      action: 'read',
      purpose: 'TREAT',
      decision: 'deny',
      until: periods,
      readerKey: request,
      detailsHash: request,
    })
    const row = { key: placedKey('auditBySubject', subject, place), value }
    const proof = bytes32(`proof ${toHex(request)}`)
    const sealed = bytes32(`why ${toHex(request)}`)
    const rows = [
      row,
      { key: placedKey('explanationByRequest', request, place), value: subject },
      { key: placedKey('activityByCustodian', u32Bytes(position % 2), place), value: request },
      { key: savedProofKey(place), value: proof },
    ]
    return {
      request,
      section: 0,
      kind: 'details',
      trail: row.key.subarray(1),
      row,
      rows,
      proof,
      sealed,
    }
  }

  /** One block with a decision on each of these subjects. */
  async function block(subjects, at = nodes) {
    const made = subjects.map((i, position) => decision(subjectOf(i), position))
    height++
    for (const { world, mailbox } of at) {
      await world.amend(made.flatMap(({ rows }) => rows))
      await Promise.all(made.map((each) => mailbox.put({ ...each, origin: 1, untilMs: null })))
    }
    return made
  }

  /** One block with a notice for each of these owners. */
  async function notify(owners, at = nodes) {
    const rows = owners.map((owner, position) => ({
      owner,
      key: placedKey('noticeByAccount', subjectOf(owner), { height, position, ordinal: 0 }),
      value: bytes32(`notice ${height} ${position}`),
    }))
    height++
    for (const { world } of at) await world.amend(rows)
    return rows
  }

  /** Period n ends at time n. */
  async function endPeriod(deleteUpToMs = 0n, at = nodes, hasNotices = false) {
    const row = indexOperation(periodEnd(height, { endMs: ++periods, deleteUpToMs }, hasNotices))
    for (const { world } of at) await world.amend([row])
    return block([0], at)
  }
  return { nodes, cluster, clock, block, notify, endPeriod }
}
