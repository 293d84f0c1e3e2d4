// Four holders with real share stores, on one chain in memory. Their messages are function calls.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { createClient } from '../../../client/create-client.ts'
import { dealKeys, findHolders } from '../../../client/packs/deal-keys.ts'
import { GroupCommit } from '../../../client/packs/group-commit.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { readMemberSet } from '../../../contracts/membership/members.ts'
import { systemRandom as random } from '../../../host/system.ts'
import { NodeChart } from '../../../node/api/charts/chart.ts'
import { BoxKeeper } from '../../../node/charts/box-keeper.ts'
import { ErasureWorker } from '../../../node/charts/erasure-worker.ts'
import { Handoff } from '../../../node/charts/handoff.ts'
import { PackStager } from '../../../node/charts/pack-stager.ts'
import { rootIn, ShareHolder } from '../../../node/charts/share-holder.ts'
import { ShareNetwork } from '../../../node/charts/share-network.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { areSharesValid, combineKeys, releaseShares } from '../../../privacy/packs/key-shares.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'

export const seedOf = (node) => bytes32(`key node ${node}`)

async function startHolder(scene, id, folder) {
  const { world, members } = scene
  const handlers = new Map()
  async function request(to, method, body) {
    if (!scene.isOpen(id, to, method)) throw new Error('unreachable')
    return scene.node(to).handlers.get(method)(id, body)
  }
  const clock = { nowMs: () => Number(world.timeMs) }
  const parts = {
    config: { node: id },
    rules: { chain: world.chain, members },
    clock,
    executor: { tip: { height: 1 } },
    world: { view: () => world.state },
    network: {
      sync: { handle: (method, handler) => handlers.set(method, handler), request },
      peers: { connectedNodes: () => [1, 2, 3, 4] },
    },
  }
  const directory = join(folder, String(id), 'shares')
  const store = new ShareStore({ directory }, bytes32(`store ${id}`))
  await store.start()
  const holder = new ShareHolder(seedOf(id), { parts, store })
  const keeper = new BoxKeeper(parts, store)
  const network = new ShareNetwork(parts, holder, { keeper }, logger)
  const stager = new PackStager(parts, network, { replicator: { choose: () => [] } }, logger)
  const { signal } = new AbortController()
  const handoff = new Handoff({ parts, store, keeper, holder, onTaken() {}, logger, signal })
  const erasures = new ErasureWorker(
    { directory, node: id, chain: world.chain },
    {
      ledger: { reader: () => world.reader, async catchUp() {}, async whenFinal() {} },
      shares: store,
      signal,
      inventory: { isBuilt: false },
      signer: signerOf(`node ${id}`),
      clock,
      logger,
    },
  )
  for (const each of [network, stager]) each.start()
  handoff.listen()
  const api = new NodeChart({ parts }, { network, stager })
  return { id, directory, handlers, store, holder, keeper, handoff, erasures, api }
}

export class Holders {
  /** Whether a message arrives. */
  isOpen = () => true

  static async start(t, genesis) {
    const scene = new Holders()
    const folder = testDirectory(t)
    scene.world = new ChartWorld(genesis)
    scene.members = readMemberSet(scene.world.reader)
    scene.nodes = await Promise.all([1, 2, 3, 4].map((id) => startHolder(scene, id, folder)))
    t.teardown(() => Promise.all(scene.nodes.map(({ store }) => store.stop())))
    return scene
  }

  node = (id) => this.nodes[id - 1]

  setAway(node) {
    this.isOpen = (from, to) => from !== node && to !== node
  }

  /** The first hospital's client, at its own node. */
  get client() {
    const { api } = this.node(1)
    const caller = { kind: 'institution', member: 1 }
    const answers = {
      chain_members: () => ({ links: [] }),
      chart_holders: () => api.holders(caller),
      chart_deal: (params) => api.deal(params, caller),
      chart_stage: ({ packs }) => api.stage(packs, caller),
      chart_keep: ({ offers }) => api.keep(offers, caller),
    }
    const transport = {
      request: async (method, params) =>
        answers[method](typeof params === 'function' ? params() : params),
      nodes: () => [transport],
    }
    const chain = {
      id: this.world.chain,
      members: readMemberSet(this.world.reader),
      follow: () => false,
    }
    const { account: id, signer } = this.world.hospital
    return createClient({ transport, chain, account: { id, signer } })
  }

  send(call, args, by = this.world.hospital) {
    assert.equal(this.world.call(by, 'charts', call, args).code, 'OK')
  }

  newKeys(count) {
    const subject = this.world.patient.account
    const entries = Array.from({ length: count }, (_, slot) => ({ slot, key: random.bytes(32) }))
    return { subject, pack: idInChart(subject, random.bytes(16)), entries }
  }

  async deal(keys, number) {
    return dealKeys(this.client, keys, number, await findHolders(this.client))
  }

  /** Stores a pack with these records, alone or by a group commit. Returns its keys. */
  async write(names, inGroup = false) {
    const keys = this.newKeys(names.length)
    const group = new GroupCommit(this.client, {})
    const { dealing = await this.deal(keys, 1) } = inGroup
      ? await group.stage(keys, await group.holders())
      : {}
    this.send('registerPack', this.world.packArgs(names, { pack: keys.pack, dealing }))
    return keys
  }

  dealingOf = (pack) => this.world.reader.get(dealings, pack).current

  async dealAgain(keys) {
    const dealing = await this.deal(keys, this.dealingOf(keys.pack).number + 1)
    this.send('deal', { dealings: [{ pack: keys.pack, dealing }] })
  }

  /** The keys that these nodes' valid shares give, if they are enough. */
  async open({ pack, entries }, ids) {
    const dealing = this.dealingOf(pack)
    const slots = entries.map(({ slot }) => slot)
    const valid = []
    for (const id of ids) {
      const root = rootIn(dealing, id)
      const held = root && (await this.node(id).store.find(pack, root))
      const shares = held && releaseShares(held.set, held.roots, 'body', slots)
      if (shares && areSharesValid({ pack, slots }, dealing, id, 'body', shares)) valid.push(shares)
    }
    return valid.length < dealing.threshold ? undefined : combineKeys(valid)
  }

  async boxesAt(id) {
    const held = await Array.fromAsync(this.node(id).store.all())
    return held.flatMap(({ sets }) => sets.flatMap(({ boxes = [] }) => boxes))
  }
}
