/** Opens a network that the released code created, and reads all of it with today's code. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { checkLinks } from '../../cli/commands/doctor/links.ts'
import * as sdk from '../../client/index.ts'
import { readGenesis } from '../../node/genesis-file.ts'
import { readKeys, signPublicKey } from '../../node/keys.ts'
import { openWallet } from '../../node/wallet-store.ts'
import {
  ANONYMIZED_FILES,
  ANONYMIZE_OPTIONS,
  WALLET_PASSPHRASE,
  bytes,
  hex,
  readPatientView,
  servedMetrics,
  sha256,
  texts,
} from './fixture.ts'
import type { Expected } from './fixture.ts'
import { CUSTODIAN_CONFIG, MEMBERS, shortenVotes, waitUntil } from './network.ts'
import { unpackFolder } from './archive.ts'
import { checkLeanState } from './lean-state.ts'
import { RELEASE, RELEASE_FOLDER } from './release.ts'
import { SteleInSharedProcesses } from './shared-processes.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'

const TIMEOUT = { timeout: 290_000 }
const GENESIS = ['--genesis', 'genesis.json']

const expected = JSON.parse(readFileSync(join(RELEASE_FOLDER, 'expected.json'), 'utf8')) as Expected

t.setTimeout(TIMEOUT.timeout)
shortenVotes(30)
process.env['STELE_NODE_FLAGS'] +=
  ` --import=${import.meta.resolve('../helpers/time/slow-heartbeat.js')}`

t.test(`today's code reads a network of ${RELEASE}`, TIMEOUT, async (t) => {
  // Not tap's test directory: that path can be too long for the custodian's Unix socket.
  const folder = mkdtempSync(join(tmpdir(), 'stele-compat-'))
  const stele = new SteleInSharedProcesses(folder)
  t.teardown(() => stele.stop().finally(() => rmSync(folder, { recursive: true })))
  unpackFolder(join(RELEASE_FOLDER, 'network.tar.gz'), folder)

  const genesis = readGenesis(join(folder, 'genesis.json'))
  const chain = sdk.chainFromGenesis(genesis)
  t.equal(hex(chain.id), expected.chain, 'the genesis file gives the same chain id')

  await t.test('the key files hold the keys that genesis lists', TIMEOUT, async (t) => {
    for (const member of genesis.members) {
      const file = (name: string) => join(folder, member.name, name)
      const passphrase = readFileSync(file('passphrase'), 'utf8').trim()
      const { governance } = await readKeys(file('governance.json'), 'governance', passphrase)
      const { sign } = await readKeys(file('operator.json'), 'operator', passphrase)
      const { attestation } = await readKeys(file('node.json'), 'node', passphrase)
      t.strictSame(
        [governance, sign, attestation].map((seed) => hex(signPublicKey(seed))),
        [member.governanceKey, member.operatorKey, member.nodes[0]!.attestationKey].map(hex),
        member.name,
      )
    }
  })

  await t.test('every data folder verifies', TIMEOUT, async (t) => {
    const reports = await Promise.all(MEMBERS.map((name) => stele.json('verify', '--data', name)))
    const { height } = expected
    for (const [i, report] of reports.entries()) {
      const complete = {
        blocks: { executedHeight: height },
        certificates: { finalHeight: height },
        state: { height },
      }
      t.has(report, { sound: true, ...complete }, MEMBERS[i]!)
    }
  })

  await t.test('the snapshots, archive, receipt and proof verify', TIMEOUT, async (t) => {
    const [{ snapshots }, blocks, receipt, proof] = await Promise.all([
      stele.json<{ snapshots: { height: number }[] }>('snapshot', 'verify', '--data', MEMBERS[0]),
      stele.json('archive', 'verify', 'blocks.archive', ...GENESIS),
      stele.json('verify', 'receipt', 'receipt.json', ...GENESIS),
      stele.json('verify', 'proof', 'proof.json', ...GENESIS),
    ])
    const transaction = expected.provenTransaction
    t.strictSame(
      snapshots.map(({ height }) => height),
      expected.snapshotHeights,
      'snapshots',
    )
    t.has(blocks, { valid: true, from: 1, to: expected.height }, 'archive')
    t.has(receipt, { valid: true, transaction }, 'receipt')
    t.has(
      proof,
      { valid: true, receipt: { transaction }, state: { height: expected.height } },
      'proof',
    )
  })

  await t.test('the anonymized releases match their manifests and table', TIMEOUT, async (t) => {
    await Promise.all(
      ANONYMIZED_FILES.map((file) =>
        t.resolves(
          stele.run('anonymize', 'table.csv', ...ANONYMIZE_OPTIONS, '--check', file),
          file,
        ),
      ),
    )
  })

  const nodes = await stele.startNetwork({ interrupted: true })
  const transport = sdk.fallback(nodes.map(({ rpc }) => sdk.http(rpc)))
  t.teardown(() => transport.close())
  async function clientOf(walletFile: string): Promise<sdk.Client> {
    const wallet = await openWallet(join(folder, walletFile), WALLET_PASSPHRASE)
    return sdk.createClient({ transport, chain, account: wallet.account(0) })
  }
  const patient = await clientOf('patient.json')
  const clinician = await clientOf('clinician.json')
  const request = (record: string, version = 0): Parameters<typeof sdk.readRecord>[1] => ({
    subject: bytes(expected.patient),
    record: bytes(record),
    version,
    sections: [0, 1],
    action: 'read',
    purpose: 'TREAT',
    details: { who: 'Dr Example', device: 'ward 3', reason: 'after the upgrade' },
  })

  await t.test('the patient sees the old consents, records and audit trail', TIMEOUT, async (t) => {
    t.equal(hex(patient.signer().id), expected.patient)
    t.strictSame(
      JSON.parse(JSON.stringify(await readPatientView(sdk, patient))),
      expected.patientView,
    )
  })

  await t.test('the clinician reads the old records under the old consent', TIMEOUT, async (t) => {
    const { observation, scan } = expected
    t.equal(hex(clinician.signer().id), expected.clinician)
    const [first, newest, image] = await Promise.all([
      sdk.readRecord(clinician, request(observation.record, 1)),
      sdk.readRecord(clinician, request(observation.record)),
      sdk.readRecord(clinician, request(scan.record)),
    ])
    t.strictSame([texts(first.sections), texts(newest.sections)], observation.versions)
    t.equal(sha256(image.sections[1]!.plaintext), scan.sha256)
  })

  await t.test('the revoked consent stays revoked', TIMEOUT, async (t) => {
    const { decision } = await sdk.requestAccess(clinician, request(expected.condition.record))
    t.equal(decision.decision, 'deny')
  })

  await t.test('the custodian recognizes the old card and the old import', TIMEOUT, async (t) => {
    const institution = ['--config', CUSTODIAN_CONFIG]
    const bundle = ['--subject', expected.patient, '--fhir', 'observation.json']
    const [enrolled, imported] = await Promise.all([
      stele.json(
        'identity',
        'enrol',
        ...institution,
        '--kind',
        'patient',
        '--card',
        'patient.card',
      ),
      stele.run('record', 'put', ...institution, ...bundle, '--json'),
    ])
    t.equal(enrolled['account'], expected.patient, 'the card keeps its account')
    t.equal(imported, '', 'the same bundle stores no new version')
  })

  const { details } = request(expected.observation.record)
  writeFileSync(join(folder, 'details.json'), JSON.stringify(details))
  const chart = (...more: string[]) =>
    stele.run(
      'chart',
      ...['--wallet', 'clinician.json', '--passphrase-file', 'passphrase', ...GENESIS],
      ...['--subject', expected.patient, '--details', 'details.json', '--rpc', nodes[0]!.rpc],
      ...more,
    )

  await t.test('a new command needs the vote, and member upgrade passes it', TIMEOUT, async (t) => {
    await t.rejects(chart(), { message: /UPGRADE_VOTE_MISSING[^]*stele member upgrade/ })
    const results = []
    for (const [i, name] of MEMBERS.entries()) {
      stele.configure(`${name}/custodian.yaml`, { rpc: nodes[i]!.rpc })
      const keys = ['--config', `${name}/custodian.yaml`, '--governance', `${name}/governance.json`]
      results.push(await stele.json('member', 'upgrade', ...keys))
    }
    t.has(results, [
      { state: 'voting', yes: [1] },
      { state: 'voting', yes: [1, 2] },
      { state: 'active', protocol: NEWEST_PROTOCOL },
      { state: 'active', protocol: NEWEST_PROTOCOL },
    ])
    t.match(
      await stele.run('status', '--rpc', nodes[2]!.rpc),
      new RegExp(`^protocol +${NEWEST_PROTOCOL}$`, 'm'),
    )
  })

  await t.test('the old records are in the chart beside new ones', TIMEOUT, async (t) => {
    const { observation, scan } = expected
    const old = JSON.parse(observation.versions[1]![1]!) as object
    const added = ['glucose-2', 'glucose-3'].map((id) => ({ ...old, id }))
    const entry = added.map((resource) => ({ resource }))
    const bundle = { resourceType: 'Bundle', type: 'collection', entry }
    writeFileSync(join(folder, 'later.json'), JSON.stringify(bundle))
    const put = ['--config', CUSTODIAN_CONFIG, '--subject', expected.patient]
    await stele.run('record', 'put', ...put, '--fhir', 'later.json')

    const written = await chart('--out', '-')
    for (const text of [observation.versions[1]![1]!, ...added.map((it) => JSON.stringify(it))]) {
      t.ok(written.includes(text), 'the bundle has the resource byte for byte')
    }
    const asked = { subject: bytes(expected.patient), purpose: 'TREAT', details } as const
    const { resources } = await sdk.readChart(clinician, asked)
    const ofFormat = (wanted: number) =>
      resources.filter(({ format }) => format === wanted).map(({ record }) => hex(record))
    t.strictSame(
      [ofFormat(1).sort(), ofFormat(2).length],
      [[observation.record, scan.record].sort(), added.length],
      'the old consent covers both formats, and the revoked one opens nothing',
    )
    for (const version of [1, 2]) {
      const { sections } = await sdk.readRecord(clinician, request(observation.record, version))
      t.strictSame(texts(sections), observation.versions[version - 1], 'it opens by its old id')
    }
  })

  await t.test('the patient revokes the old consent in a new block', TIMEOUT, async (t) => {
    const { height } = await sdk.revokeConsent(patient, bytes(expected.consents.active))
    t.ok(height > expected.height)
    const { decision } = await sdk.requestAccess(clinician, request(expected.observation.record))
    t.equal(decision.decision, 'deny')
    for (const node of transport.nodes()) {
      const client = sdk.createClient({ transport: node, chain })
      await waitUntil(`block ${height} to be final on every node`, async () => {
        return ((await sdk.getHead(client)).final?.height ?? 0) >= height
      })
    }
  })

  await t.test('the doctor counts format 1 records until they are repacked', TIMEOUT, async (t) => {
    await stele.stop([CUSTODIAN_CONFIG])
    stele.configure(CUSTODIAN_CONFIG, { 'admin.port': 0 })
    const { metrics } = await stele.start<{ metrics: string }>('custodian', CUSTODIAN_CONFIG)
    const warnings = async () => checkLinks(await (await fetch(`${metrics}/metrics`)).text())
    const isCount = ({ text }) => text.startsWith('format 1')
    await waitUntil('the count', async () => String((await warnings()).map(isCount)) === 'true')
    const counted = JSON.stringify(await warnings())
    t.match(counted, /old labels: 3;.*stele record repack --all/)
    const lines = await stele.run(
      'record',
      'repack',
      '--config',
      CUSTODIAN_CONFIG,
      '--all',
      '--json',
    )
    t.equal(lines.trim().split('\n').length, 3, 'the command repacks as many')
    await waitUntil('no warning', async () => (await warnings()).length === 0)
  })

  await t.test('a node serves every metric that it served before', TIMEOUT, async (t) => {
    const served = await servedMetrics(nodes[0]!.metrics)
    t.strictSame(
      expected.metrics.filter((name) => !served.includes(name)),
      [],
    )
  })

  await t.test('receipts and trails outlast their rows', TIMEOUT, async (t) => {
    await stele.stop()
    await checkLeanState(
      t,
      MEMBERS.map((member) => join(folder, member)),
    )
  })
})
