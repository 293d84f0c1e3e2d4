// A running one-node institution with a vault, notes, shares and a gateway store, to back up.
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Test } from 'tap'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { masterKeyOf, openMasterKey } from '../../../custodian/stores/master-key.ts'
import { Store } from '../../../gateway/core/store.ts'
import { systemClock } from '../../../host/system.ts'
import { KEYSTORE_TEST_COST as cost } from '../../../keystore/keystore.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { BLOB_LIMITS } from '../../../privacy/blob.ts'
import { LocalBlobStore } from '../../../vault/blobs/local-store.ts'
import { BLOB_STORE_DEFAULTS } from '../../../vault/options.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { testDirectory } from '../../helpers/directory.ts'

const LIFETIME_MS = 3_000
export const NOTE = `data/notes/${'ab'.repeat(32)}`

export async function startInstitution(t: Test, config: object = {}) {
  const root = testDirectory(t)
  const cluster = await createCluster(root, 1, {
    parameters: { snapshotBlocks: 8, lifetimeMsMax: LIFETIME_MS, permitMsMax: LIFETIME_MS },
    config: { ledger: { segmentBytes: 16_384 + 8_192 }, verifier: { threads: 0 }, ...config },
  })
  const commands = new CommandLine(root, { STELE_PASSPHRASE: 'of the backup' })
  const { folder, custodian, passphraseFile } = cluster.files.members[0]!
  const at = (name: string): string => join(folder, name)
  const options = { ...BLOB_STORE_DEFAULTS, directory: at('data/vault') }
  const vault = new LocalBlobStore(options, { clock: systemClock, logger: silentLogger })
  t.teardown(() => Promise.all([cluster.stop(), commands.stop(), vault.stop()]))
  const { parts } = await cluster.startNode(0)
  await vault.start()

  const write = (name: string, text: string): void => {
    mkdirSync(dirname(at(name)), { recursive: true })
    writeFileSync(at(name), text)
  }
  for (const name of [NOTE, 'data/shares/a/files/00/a', 'data/mailbox/kept/a', 'lists/own.yaml'])
    write(name, `content of ${name}`)
  const fhir = 'fhir: { port: 1, url: "http://localhost" }'
  write(
    'gateway.yaml',
    `version: 1\ncustodian: custodian.yaml\nlabelLists: [lists/own.yaml]\n${fhir}`,
  )
  mkdirSync(at('gateway'))
  const passphrase = readFileSync(passphraseFile, 'utf8').trim()
  await masterKeyOf(loadCustodianConfig(custodian), passphrase, cost)
  const gatewayKey = await openMasterKey(at('gateway/key.json'), passphrase, cost)
  const store = (name: string) => Store.open({ directory: at(`gateway/${name}`) }, gatewayKey)

  async function grow(blocks: number): Promise<void> {
    await cluster.leader()
    const { store, admission, driver } = parts
    for (const last = store.height + blocks; store.height < last;) {
      const before = store.height
      const { bytes, key } = cluster.enrolment(0, LIFETIME_MS - 100)
      await admission.admit(bytes)
      driver.kick()
      // On a busy machine the transaction may expire first.
      await until(() => store.height > before || !parts.mempool.isWaiting(key))
    }
    await until(() => store.finalHeight === store.height)
    // A certificate reaches the disk with the next write.
    await parts.ledger.append({ hardState: parts.ledger.hardState() })
  }

  async function putBlob(fullChunks = 0): Promise<Uint8Array> {
    const stage = await vault.stage()
    for (let n = 0; n < fullChunks; n++) await stage.append(randomBytes(BLOB_LIMITS.chunkBytes))
    await stage.append(randomBytes(100))
    return (await stage.finish()).blob
  }

  /** Runs a command with --json, and checks its exit code. */
  async function run(t: Test, line: string, code = 0) {
    const { code: got, stdout, stderr } = await commands.run(...line.split(' '), '--json')
    t.equal(got, code, line, { stdout, stderr })
    return { ...JSON.parse(stdout), stderr }
  }

  const backup = `backup --config ${at('config.yaml')}`
  return {
    commands,
    root,
    cluster,
    parts,
    at,
    write,
    store,
    gatewayKey,
    grow,
    putBlob,
    run,
    backup,
  }
}
