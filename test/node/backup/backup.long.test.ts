// Backs up a running node with the command line, and restores, damages and interrupts the backup.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { Store } from '../../../gateway/core/store.ts'
import { newSeed, readKeys, signPublicKey, writeKeys } from '../../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { nodeFileSystem } from '../../../state/fs/node-file-system.ts'
import { readLedger } from '../../../state/ledger/image.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { NOTE, startInstitution } from './institution.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(folder.length + 1))

t.test('a running institution', LONG, async (t) => {
  const { root, cluster, parts, at, write, store, gatewayKey, grow, putBlob, run, backup } =
    await startInstitution(t)
  const { chain, genesis } = cluster.files
  const busy = await store('invitations')
  await (await store('export-parts')).put('a', 'a whole record')
  for (const name of ['health-links', 'health-link-files'])
    await (await store(name)).put('a', 'may be stopped after the backup')
  await busy.put('count', 0)
  const blobs = [await putBlob(), await putBlob(2)]
  await grow(3)
  const state = { isDone: false }
  const load = async (step: (n: number) => Promise<unknown>) => {
    for (let n = 0; !state.isDone; n++) await step(n)
  }
  const [made] = await Promise.all([
    run(t, `${backup} --to backups`).finally(() => (state.isDone = true)),
    load(() => grow(1)),
    load((n) => busy.put('count', n)),
  ])
  t.match(made, { node: 1, member: 1, blobs: 2, blocks: made.height, hasGateway: true })
  t.ok(made.height >= 3)
  t.notMatch(made.stderr, 'warning')
  t.strictSame(readdirSync(made.location), ['000001.part', 'backup.json'])
  t.notOk(readFileSync(join(made.location, '000001.part')).includes('content of'), 'encrypted')
  t.match(await run(t, `backup verify ${made.location}`), { height: made.height, blobs: 2 })

  t.test(
    'is restored with its blocks, but no vote, key, share, export or link',
    LONG,
    async (t) => {
      const { folder, newNode } = await run(t, `restore ${made.location} --out drill`)
      t.equal(newNode, null)
      const kinds = filesIn(folder).map((path) =>
        path.replace(/^(data\/\w+|gateway\/[\w-]+)\/.*/, '$1'),
      )
      t.strictSame(
        [...new Set(kinds)].sort().map((path) => path.replace(/\d+-/, '')),
        [
          ...['data/ledger', 'data/notes', 'data/vault', 'files/own.yaml', 'gateway/invitations'],
          ...['gateway/key.json', 'genesis.json', 'operator.json', 'original/config.yaml'],
          ...[
            'original/custodian.yaml',
            'original/gateway.yaml',
            'original/governance.json',
            'original/node.json',
          ],
        ],
      )
      t.strictSame(readFileSync(join(folder, NOTE)), readFileSync(at(NOTE)))
      const invitations = await Store.open(
        { directory: join(folder, 'gateway/invitations') },
        gatewayKey,
      )
      t.type(await invitations.get('count'), 'number')
      const image = await readLedger(nodeFileSystem, join(folder, 'data/ledger'), chain)
      t.equal(parts.ledger.hardState().vote, 1)
      t.equal(image!.state.hardState.vote, 0)
      t.equal(image!.state.attestation, undefined)
      const report = await verifyData({ dataDir: join(folder, 'data'), genesis, threads: 0 })
      t.strictSame(report.findings, [])
      t.equal(report.certificates.finalHeight, made.height)
      t.equal(report.vault!.blobs, 2)
      const again = await run(t, `restore ${made.location} --out drill`, 1)
      t.equal(again.error.code, 'RESTORE_FOLDER_TAKEN')
    },
  )

  t.test('gets a new node, after a failed try that keeps other files', LONG, async (t) => {
    const { governanceKey, operatorKey, nodes } = genesis.members[0]!
    const membersWith = (key: Uint8Array) => ({
      items: [{ member: 1, operatorKey: toHex(ed25519KeyId(key)) }],
    })
    const results = {
      identity_members: membersWith(operatorKey),
      chain_info: { chain: '00'.repeat(32) },
      cluster_membership: {
        ...{ nextNode: 7, needed: 1, voters: [1], nodes: [{ ...nodes[0], member: 1 }] },
        activations: [],
        asOf: { height: made.height },
        members: [
          { member: 1, name: 'hospital-a', active: true, governanceKey: toHex(governanceKey) },
        ],
      },
    }
    const peer = createServer(async (request, response) => {
      const { id, method } = JSON.parse(Buffer.concat(await request.toArray()).toString())
      response.setHeader('content-type', 'application/json')
      response.end(JSON.stringify({ jsonrpc: '2.0', id, result: results[method] }))
    })
    await new Promise<void>((resolve) => peer.listen(0, '127.0.0.1', resolve))
    t.teardown(() => peer.close().closeAllConnections())
    mkdirSync(join(root, 'new'))
    writeFileSync(join(root, 'new/tls.key'), 'mine')
    const rpc = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`
    const line = `restore ${made.location} --out new --rpc ${rpc} --address /ip4/127.0.0.1/tcp/9`
    t.equal((await run(t, line, 1)).error.code, 'RESTORE_NOT_A_MEMBER')
    results.chain_info.chain = toHex(chain)
    t.equal((await run(t, line, 1)).error.code, 'KEYSTORE_WRONG_PASSPHRASE')
    t.notOk(existsSync(join(root, 'new/config.yaml')), 'nothing can start on half a restore')
    const done = await run(t, `${line} --operator-passphrase-file ${at('passphrase')}`)
    t.strictSame(done.missing, [join(done.folder, 'passphrase')])
    t.match(done.steps.find(({ id }) => id === 'majority').text, 'cannot finalize')
    t.equal(readFileSync(join(done.folder, 'tls.key'), 'utf8'), 'mine')
    const p2p = { listen: ['/ip4/127.0.0.1/tcp/9'], peers: join(done.folder, 'peers.json') }
    t.match(loadConfig(join(done.folder, 'config.yaml')), { node: 7, p2p })
    const { file, labelLists } = loadGatewayConfig(join(done.folder, 'gateway.yaml'))
    t.equal(readFileSync(file(labelLists[0]!), 'utf8'), 'content of lists/own.yaml')

    // The operator key is rotated after the backup.
    const rotated = { sign: newSeed(), seal: newSeed() }
    const passphrase = readFileSync(at('passphrase'), 'utf8').trim()
    await writeKeys(join(root, 'rotated.json'), 'operator', rotated, passphrase, KEYSTORE_TEST_COST)
    results.identity_members = membersWith(signPublicKey(rotated.sign))
    const later = `${line.replace('--out new', '--out later')} --operator-passphrase-file ${at('passphrase')}`
    t.match((await run(t, later, 2)).error.message, 'the ledger names another operator key')
    const { folder } = await run(t, `${later} --operator rotated.json`)
    t.strictSame(await readKeys(join(folder, 'operator.json'), 'operator', passphrase), rotated)
  })

  t.test('is refused if it is unfinished, altered or under another passphrase', LONG, async (t) => {
    const copy = join(root, 'copy')
    cpSync(made.location, copy, { recursive: true })
    const wrong = await run(t, `backup verify copy --passphrase-file ${at('passphrase')}`, 1)
    t.equal(wrong.error.code, 'KEYSTORE_WRONG_PASSPHRASE')
    const part = readFileSync(join(copy, '000001.part'))
    part[part.length - 100]! ^= 1
    writeFileSync(join(copy, '000001.part'), part)
    t.equal((await run(t, 'backup verify copy', 4)).error.code, 'BACKUP_DAMAGED')
    t.equal((await run(t, 'restore copy --out bad', 4)).error.code, 'BACKUP_DAMAGED')
    t.ok(existsSync(join(root, 'bad/restore.partial')))
    rmSync(join(copy, 'backup.json'))
    t.equal((await run(t, 'backup verify copy', 4)).error.code, 'BACKUP_INCOMPLETE')
  })

  t.test(
    'warns of format 1 keys and damaged blobs, and refuses a damaged ledger',
    LONG,
    async (t) => {
      write('custodian/keys/files/00/a', 'the keys of one version')
      const name = toHex(blobs[1]!)
      const path = at(`data/vault/blobs/${name.slice(0, 2)}/${name}`)
      writeFileSync(path, readFileSync(path).fill(0, 1_500_000, 1_500_100))
      const partial = await run(t, `${backup} --to backups`, 5)
      t.match(partial, { formatOne: 1, blobs: 1, damagedBlobs: [name], stderr: /record repack/ })
      t.match(await run(t, `restore ${partial.location} --out partial`), { blobs: 1 })
      t.match(await run(t, `${backup} --to backups --no-vault`), { blobs: 0, hasVault: false })
      await cluster.stop()
      const segment = at('data/ledger/00000001.segment')
      writeFileSync(segment, readFileSync(segment).fill(1, 17_000, 17_010))
      t.equal((await run(t, `${backup} --to none`, 1)).error.code, 'BACKUP_SOURCE_UNUSABLE')
      t.notOk(existsSync(join(root, 'none')))
    },
  )
})

t.test('a pruned node is restored from the snapshot that its ledger starts at', LONG, async (t) => {
  const { cluster, parts, grow, run, backup } = await startInstitution(t, {
    prune: { keepBlocks: 2 },
  })
  await grow(16)
  // Blocks are pruned once they are older than a transaction can be.
  await sleep(3_000)
  while (parts.ledger.firstHeight() === 1) await grow(8)
  await cluster.stop()
  const made = await run(t, `${backup} --to backups`)
  t.ok(made.blocks < made.height)
  const { folder } = await run(t, `restore ${made.location} --out drill`)
  const { genesis } = cluster.files
  const report = await verifyData({ dataDir: join(folder, 'data'), genesis, threads: 0 })
  t.strictSame(report.findings, [])
  t.equal(report.blocks.executedHeight, made.height)
  // Safe only here, since this network has no other node: it shows that the state is rebuilt.
  const data = parts.config.dataDir
  rmSync(data, { recursive: true })
  cpSync(join(folder, 'data'), data, { recursive: true })
  t.equal((await cluster.startNode(0)).parts.store.height, made.height)
})
