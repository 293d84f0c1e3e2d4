/**
 * Creates `network.tar.gz` and `expected.json` with the released code. All data is made up.
 *
 * Usage: node test/compat/generate-fixture.ts CHECKOUT
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type * as Sdk from '../../client/index.ts'
import type * as CustodianConfig from '../../node/custodian-config.ts'
import type * as Institution from '../../node/institution.ts'
import type * as WalletStore from '../../node/wallet-store.ts'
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
import { packFolder } from './archive.ts'
import type { Expected } from './fixture.ts'
import { CUSTODIAN_CONFIG, MEMBERS, Stele, waitUntil } from './network.ts'
import { setClock } from './past-clock.js'
import { RELEASE, RELEASE_FOLDER, importFrom, releasedCheckout } from './release.ts'

const START = '2020-01-01T12:00:00Z'
/** The last day of the consents and of the clinician's role. */
const LAST_DAY = '9999-12-30'
/** Small, because ciphertext does not compress and every vault stores a copy. */
const SCAN_BYTES = 2_000

const checkout = releasedCheckout(RELEASE)
setClock(Date.parse(START))

const sdk = await importFrom<typeof Sdk>(checkout, 'client/index.ts')
const { openWallet } = await importFrom<typeof WalletStore>(checkout, 'node/wallet-store.ts')
const { openInstitution } = await importFrom<typeof Institution>(checkout, 'node/institution.ts')
const { loadCustodianConfig } = await importFrom<typeof CustodianConfig>(
  checkout,
  'node/custodian-config.ts',
)

const folder = mkdtempSync(join(tmpdir(), 'stele-compat-'))
const stele = new Stele(checkout, folder)
const write = (file: string, data: string | Uint8Array) =>
  writeFileSync(join(folder, file), data, { mode: 0o600 })

try {
  await createNetwork()
  const online = await fillLedger()
  await stele.stop()
  const snapshotHeights = await exportOfflineFiles(online.height)
  await anonymize()
  pack({ ...online, snapshotHeights })
} finally {
  await stele.stop()
  rmSync(folder, { recursive: true })
}

/** Does what `stele init --members 4` does, with frequent snapshots and cheap key derivation. */
async function createNetwork(): Promise<void> {
  const network = await importFrom<{ createNetwork(plan: object): Promise<unknown> }>(
    checkout,
    'node/network.ts',
  )
  const keystore = await importFrom<{ KEYSTORE_TEST_COST: object }>(checkout, 'node/keystore.ts')
  await network.createNetwork({
    network: 'compatibility',
    kind: 'development',
    directory: folder,
    timeMs: Date.now(),
    cost: keystore.KEYSTORE_TEST_COST,
    parameters: { snapshotBlocks: 8 },
    members: MEMBERS.map((name, i) => ({
      name,
      node: { host: '127.0.0.1', rpc: 8500 + 10 * i, admin: 8501 + 10 * i, p2p: 8502 + 10 * i },
    })),
  })
  for (const member of MEMBERS) {
    stele.configure(`${member}/config.yaml`, { 'ledger.segmentBytes': 2 * 1024 * 1024 })
  }
}

async function fillLedger(): Promise<Omit<Expected, 'snapshotHeights'>> {
  const nodes = await stele.startNetwork()
  const rpc = nodes[0]!.rpc
  const network = ['--genesis', 'genesis.json', '--rpc', rpc]
  const institution = ['--config', CUSTODIAN_CONFIG]
  const walletOf = (kind: string) => ['--wallet', `${kind}.json`, '--passphrase-file', 'passphrase']
  const asPatient = [...walletOf('patient'), ...network]

  const hospital = await openInstitution(
    loadCustodianConfig(join(folder, CUSTODIAN_CONFIG)),
    readFileSync(join(folder, MEMBERS[0], 'passphrase'), 'utf8').trim(),
  )
  const { chain, transport } = hospital.client

  write('passphrase', `${WALLET_PASSPHRASE}\n`)
  async function enrol(kind: string): Promise<Sdk.Client> {
    const card = ['--card', `${kind}.card`]
    await stele.run('wallet', 'new', ...walletOf(kind), '--member', '1', ...card, ...network)
    const { account } = await stele.json(
      'identity',
      'enrol',
      ...institution,
      '--kind',
      kind,
      ...card,
    )
    await stele.run('wallet', 'enrolled', ...walletOf(kind), '--account', `${account}`, ...network)
    const wallet = await openWallet(join(folder, `${kind}.json`), WALLET_PASSPHRASE)
    return sdk.createClient({ transport, chain, account: wallet.account(0) })
  }
  const patient = await enrol('patient')
  const clinician = await enrol('clinician')
  const subject = patient.signer().id
  await sdk.certifyAttribute(hospital.client, {
    account: clinician.signer().id,
    attribute: 'role',
    value: 'physician',
    untilMs: Date.parse(LAST_DAY),
  })

  async function put(...args: string[]): Promise<string> {
    const stored = await stele.json(
      'record',
      'put',
      ...institution,
      '--subject',
      hex(subject),
      ...args,
    )
    return String(stored['record'])
  }
  write('observation.json', observationBundle(97.6, '2019-12-01T08:00:00Z'))
  const observation = await put('--fhir', 'observation.json')
  write('observation.json', observationBundle(79.6, '2019-12-02T08:00:00Z'))
  assert.equal(await put('--fhir', 'observation.json'), observation)
  const scanBytes = randomBytes(SCAN_BYTES)
  write('upload', scanBytes)
  const scan = await put('--file', 'upload', '--type', 'ImagingStudy', '--class', 'imaging')
  write('upload', 'Made-up diagnosis')
  const condition = await put('--file', 'upload', '--type', 'Condition')
  rmSync(join(folder, 'upload'))

  async function grant(...types: string[]): Promise<string> {
    const grantee = ['--account', hex(clinician.signer().id)]
    const terms = ['--type', ...types, '--purpose', 'TREAT', '--until', LAST_DAY]
    return String(
      (await stele.json('consent', 'grant', ...asPatient, ...grantee, ...terms))['consent'],
    )
  }
  const active = await grant('Observation', 'ImagingStudy')
  const revoked = await grant('Condition')
  await stele.run('consent', 'revoke', revoked, ...asPatient)

  const request = (record: string, version: number, reason: string) =>
    ({
      subject,
      record: bytes(record),
      version,
      sections: [0, 1],
      action: 'read',
      purpose: 'TREAT',
      details: { who: 'Dr Example', device: 'ward 3', reason },
    }) as const
  const first = await sdk.readRecord(clinician, request(observation, 1, 'first result'))
  const second = await sdk.readRecord(clinician, request(observation, 2, 'corrected result'))
  const denied = await sdk.requestAccess(clinician, request(condition, 1, 'after the revocation'))
  assert.equal(denied.decision.decision, 'deny')

  const provenTransaction = hex(second.access.request)
  await stele.run('tx', 'receipt', provenTransaction, '--rpc', rpc, '--out', 'receipt.json')
  const proven = ['--transaction', provenTransaction, '--consent', active]
  await stele.run('proof', ...proven, ...asPatient, '--out', 'proof.json')

  const { height } = denied.receipt
  for (const node of nodes) {
    const client = sdk.createClient({ transport: sdk.http(node.rpc), chain })
    await waitUntil(`block ${height} to be final at ${node.rpc}`, async () => {
      return (await sdk.getHead(client)).final?.height === height
    })
    await client.transport.close()
  }
  const patientView = await readPatientView(sdk, patient)
  await hospital.close()

  return {
    chain: hex(chain.id),
    height,
    patient: hex(subject),
    clinician: hex(clinician.signer().id),
    observation: { record: observation, versions: [texts(first.sections), texts(second.sections)] },
    scan: { record: scan, sha256: sha256(scanBytes) },
    condition: { record: condition },
    consents: { active, revoked },
    provenTransaction,
    patientView,
    metrics: await servedMetrics(nodes[0]!.metrics),
  }
}

function observationBundle(glucose: number, lastUpdated: string): string {
  const resource = {
    resourceType: 'Observation',
    id: 'glucose-1',
    meta: { lastUpdated },
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '2339-0', display: 'Glucose' }] },
    subject: { reference: 'Patient/made-up' },
    valueQuantity: { value: glucose, unit: 'mg/dL' },
  }
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: [{ resource }] })
}

/** Creates a snapshot and an archive of the stopped first node. Returns its snapshot heights. */
async function exportOfflineFiles(height: number): Promise<number[]> {
  const data = ['--data', MEMBERS[0]]
  assert.equal((await stele.json('snapshot', 'create', ...data))['height'], height)
  await stele.run('archive', 'export', 'blocks.archive', ...data)
  const list = await stele.json<{ snapshots: { height: number }[] }>('snapshot', 'verify', ...data)
  assert.ok(list.snapshots.length > 1, 'the node also took a snapshot while it ran')
  return list.snapshots.map((snapshot) => snapshot.height)
}

async function anonymize(): Promise<void> {
  const diagnoses = ['asthma', 'diabetes', 'migraine']
  const rows = Array.from({ length: 24 }, (_, i) => [20 + 2 * i, 10100 + (i % 4), diagnoses[i % 3]])
  write('table.csv', `age,zip,diagnosis\n${rows.join('\n')}\n`)
  for (const file of ANONYMIZED_FILES) {
    mkdirSync(join(folder, dirname(file)))
    await stele.run('anonymize', 'table.csv', ...ANONYMIZE_OPTIONS, '--out', file)
  }
}

function pack(expected: Expected): void {
  packFolder(folder, join(RELEASE_FOLDER, 'network.tar.gz'), { checkout, mtime: START })
  writeFileSync(join(RELEASE_FOLDER, 'expected.json'), `${JSON.stringify(expected, null, 2)}\n`)
}
