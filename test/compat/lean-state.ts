/**
 * Lets half a year pass on a fixture that has voted for the newest protocol. Its first node then has
 * no replaced dealing, no old notice and no row of an old block, and must still answer as before.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  compactionList,
  compactionQueues,
  compactions,
  origins,
} from '../../contracts/charts/compaction-tables.ts'
import { packAt } from '../../contracts/charts/kept-packs.ts'
import { isRetired } from '../../contracts/charts/placement.ts'
import { dealings } from '../../contracts/charts/tables.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { systemRandom } from '../../host/system.ts'
import { readKeys } from '../../keystore/keys.ts'
import { NodeAudit } from '../../node/api/audit.ts'
import { NodeFamily } from '../../node/api/family/family.ts'
import { NodeNotices } from '../../node/api/family/notices.ts'
import { Head } from '../../node/api/head.ts'
import { NodeTransactions } from '../../node/api/transactions.ts'
import { LookupRows } from '../../node/chain/lookup-rows.ts'
import { loadConfig } from '../../node/config/config.ts'
import { readGenesis } from '../../node/genesis-file.ts'
import { VaultService } from '../../node/records/vault-service.ts'
import { SteleNode } from '../../node/runtime/stele-node.ts'
import { decodeHeader } from '../../primitives/block.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { identityCalls } from '../../primitives/calls/identity.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import { memberSetAt } from '../../primitives/member-history.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { receiptBundle, receiptSchema, verifyReceipt } from '../../primitives/receipt.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { createTransaction } from '../../primitives/transaction.ts'
import { FAST, until } from '../helpers/cluster.ts'
import { rowsIn } from '../node/trail/scene.ts'
import { setClock } from './past-clock.js'

const PAGE = { atHeight: null, after: null, limit: 500, order: 'oldest' }
const { signal } = new AbortController()

const keysIn = (home: string, kind) =>
  readKeys(join(home, `${kind}.json`), kind, readFileSync(join(home, 'passphrase'), 'utf8').trim())

/** Starts a member's node and vault in this process, whose clock can then jump. */
async function startNode(home: string, running: AsyncDisposableStack) {
  const config = { ...loadConfig(join(home, 'config.yaml')), consensus: FAST }
  const keys = await keysIn(home, 'node')
  const fatal = (error) =>
    process.nextTick(() => {
      throw error
    })
  const node = new SteleNode(
    { config, genesis: readGenesis(config.genesis), keys },
    { logger: silentLogger, metrics: noMetrics, fatal },
  )
  running.defer(() => node.stop())
  await node.start()
  const vault = new VaultService(node, keys, silentLogger)
  running.defer(() => vault.stop())
  await vault.start()
  return { node, vault, head: new Head(node) }
}

/** Has the first member enrol an account, and waits until that block is final everywhere. */
async function addBlock(nodes, operator): Promise<void> {
  const { rules } = nodes[0].parts
  const signKey = ed25519KeyId(createSigner(systemRandom.bytes(32)).publicKey)
  const body = {
    chain: rules.chain,
    account: genesisAccountId(rules.chain, 1),
    contract: 'identity',
    call: 'enroll',
    args: encode(identityCalls.enroll, {
      kind: 'service',
      signKey,
      sealKey: systemRandom.bytes(32),
    }),
    validUntil: BigInt(Date.now() + 300_000),
    salt: systemRandom.bytes(16),
  }
  const { id, bytes } = createTransaction(body, operator)
  await new NodeTransactions(nodes[0], new Head(nodes[0])).send(bytes)
  await until(() =>
    nodes.every(({ parts: { store } }) => store.locate(id)?.height <= store.finalHeight),
  )
}

/** The id of the transaction that a receipt bundle proves. Throws unless it verifies. */
function provenBy({ parts: { rules } }, hex: string): string {
  const bundle = decode(receiptBundle, fromHex(hex))
  const { epoch, height } = decodeHeader(bundle.finality.descendant?.header ?? bundle.header)
  verifyReceipt(rules.chain, memberSetAt(rules.periods, epoch, height).set, bundle)
  return toHex(decode(receiptSchema, bundle.receipt).tx)
}

/** The accounts that own rows of an index, as callers. */
async function ownersIn({ parts: { world } }, space) {
  const rows = await rowsIn(world.rows(), space)
  return [...new Set(rows.map(({ key }) => toHex(key.subarray(1, 33))))].flatMap((account) => {
    const found = readAccount(readerOf(world.view()), fromHex(account))
    if (found === undefined || (found.suspended && found.kind !== 'patient')) return []
    return [{ account, kind: found.kind, member: found.member }]
  })
}

async function readTrails({ node, vault, head }, subjects) {
  const audit = new NodeAudit(node, vault, head, silentLogger)
  const entries = []
  for (const caller of subjects) {
    const { items } = await audit.audit(caller.account, PAGE, caller)
    entries.push(...items.map((item) => ({ ...item, bundle: provenBy(node, item.bundle) })))
  }
  return entries
}

async function readNotices({ node, vault, head }, callers) {
  const notices = new NodeNotices(node, vault.trail.rows, head)
  const family = new NodeFamily(node, undefined, vault.trail.rows, head)
  const found = []
  for (const caller of callers) {
    const { items } = await notices.list({ sinceMs: 0, waitMs: 0 }, caller, signal)
    found.push({ items, wards: (await family.wards(caller)).items })
  }
  return found
}

/** The packs that the final compactions of a member's charts have replaced. */
function replacedPacks(reader, member: number): Uint8Array[] {
  const length = reader.get(compactionQueues, member)?.count ?? 0
  return Array.from({ length }, (_, at) => reader.get(compactionList, member, at)).flatMap(
    (pack) => {
      const { subject } = reader.get(compactions, pack)
      const positions = [...new Set(reader.get(origins, pack).positions)]
      const old = positions.map((position) => packAt(reader, subject, position).pack)
      return old.filter((each) => isRetired(reader, each))
    },
  )
}

/** Call it once all services have stopped. `least` is what the fixture is known to hold. */
export async function checkLeanState(t, homes: string[], least = { notices: 0, replaced: 0 }) {
  await using running = new AsyncDisposableStack()
  const members = await Promise.all(homes.map((home) => startNode(home, running)))
  const nodes = members.map(({ node }) => node)
  const [first, second] = members
  const { world, store, archives, rules } = first.node.parts
  const operator = createSigner((await keysIn(homes[0], 'operator')).sign)
  const addBlockAfter = async (days: number): Promise<void> => {
    setClock(Date.now() + days * DAY_MS)
    await addBlock(nodes, operator)
  }

  await addBlockAfter(0)
  const subjects = await ownersIn(first.node, 'auditBySubject')
  const notified = await ownersIn(first.node, 'noticeByAccount')
  const trails = await readTrails(first, subjects)
  await addBlockAfter(90)
  const height = Array.from({ length: 20 }, (_, i) => i + 1).find(
    (each) => store.block(each).envelope.transactions.length > 0,
  )
  const [sent] = store.block(height).envelope.transactions
  const id = toHex(decode(receiptSchema, (await store.receipts(height))[0]).tx)
  const gate = new NodeTransactions(first.node, first.head)
  const { bundle } = await gate.receipt(id)
  // The clock jumps first, so that the end of a role or an appointment cannot change the lists.
  setClock(Date.now() + 90 * DAY_MS)
  const notices = await readNotices(first, notified)
  await addBlockAfter(0)
  await first.vault.trail.archiver.run()

  // Earlier releases pruned in this way, and left the rows.
  const floor = store.height
  await world.pruneReceipts(floor, signal)
  const ports = { world, store, archives, chain: rules.chain, logger: silentLogger, signal }
  await new LookupRows({ prunes: true }, ports).run()

  const spaces = ['noticeByAccount', 'auditBySubject', 'transaction', 'block', 'blockHash']
  const counts = await Promise.all(
    spaces.map(async (space) => (await rowsIn(world.rows(), space)).length),
  )
  t.strictSame(counts, [0, 0, 1, 1, 1], 'only the rows of the last block are left')
  const reader = readerOf(world.view())
  const replaced = replacedPacks(reader, 1)
  t.ok(replaced.length >= least.replaced, `${replaced.length} packs were replaced`)
  t.strictSame(
    replaced.filter((pack) => reader.get(dealings, pack)),
    [],
    'none has a dealing',
  )

  t.ok(trails.length > 0, `the trails have ${trails.length} entries`)
  t.strictSame(await readTrails(first, subjects), trails, 'each entry has a proof that verifies')
  const count = notices.flatMap(({ items }) => items).length
  t.ok(count >= least.notices, `there are ${count} notices`)
  t.strictSame(await readNotices(first, notified), notices, 'every notice and ward is listed')

  t.equal(provenBy(first.node, bundle), id, "a receipt of the release's first blocks verifies")
  const atOther = await new NodeTransactions(second.node, second.head).receipt(id)
  t.equal(provenBy(first.node, atOther.bundle), id, 'a node that does not prune still gives it')
  t.has(await gate.status(id), { status: 'unknown', firstHeight: floor })
  await t.rejects(gate.send(sent), { code: 'BLOCK_PRUNED' }, 'it is neither replayed nor expired')
}
