// Four nodes with a patient, a named clinician who has read her chart, and an auditor.
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eraseRecords } from '../../client/actions/erasure/erase.ts'
import {
  certifyAttribute,
  enrolAccount,
  getChartLog,
  grantConsent,
  requestChart,
  sendAndWait,
  storeEntries,
} from '../../client/actions/index.ts'
import { RESOURCE_TYPE_SYSTEM } from '../../client/consent-choices.ts'
import { withTransport } from '../../client/create-client.ts'
import { http } from '../../client/transports/http.ts'
import { createWallet } from '../../client/wallet.ts'
import { cardOf } from '../../institution/enrolment/card-file.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { saveWallet } from '../../keystore/wallet-store.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { DETAILS, startChartNetwork } from '../helpers/networks/chart-network.ts'
import { openEnrolmentDoor } from '../helpers/networks/enrolment-door.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { skipDelay } from '../helpers/scenes/erasure.ts'
import { testDirectory } from '../helpers/directory.ts'
import { fileLogger, servingNodes } from '../helpers/networks/serving-nodes.ts'

const PASSPHRASE = 'correct horse battery staple'

export const random = (length) => new Uint8Array(randomBytes(length))
export const typeOf = (value) => ({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value })

export const SENTENCE =
  'Dr Rao, physician at Lakeside Clinic, read 71 records (52 test results, 12 medications, 7 conditions) for treatment.'

export async function startAuditScene(t) {
  const folder = testDirectory(t)
  const start = servingNodes({ loggerOf: fileLogger })
  const { cluster, chain, institutions, clientOf, enrol } = await startChartNetwork(t, 4, start)
  const [hospital, clinic] = institutions
  const commands = new CommandLine(folder, { STELE_PASSPHRASE: PASSPHRASE, NO_COLOR: '1' })
  t.teardown(() => commands.stop())

  async function stele(...args) {
    const { code, stdout, stderr } = await commands.run(...args)
    if (code !== 0) throw new Error(`stele ${args.join(' ')}: ${stderr}${stdout}`)
    return stdout
  }
  const config = (member) => ['--config', join(cluster.nodes[member - 1].folder, 'custodian.yaml')]
  const atNode = (client, i) => withTransport(client, http(cluster.nodes[i].rpc))

  /** A staff member with a wallet file, enrolled by the command. */
  async function hire(file, member, kind, ...options) {
    const wallet = createWallet({ chain: chain.id })
    wallet.addRelation(member)
    writeFileSync(join(folder, `${file}.card`), cardOf(wallet, 0))
    await openEnrolmentDoor(t, cluster.nodes[member - 1].folder)
    const card = ['--kind', kind, '--card', `${file}.card`]
    const id = fromHex(
      (await stele('identity', 'enrol', ...config(member), ...card, ...options)).trim(),
    )
    wallet.setAccount(0, id, { checked: true })
    await saveWallet(join(folder, `${file}.json`), wallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
    return { id, client: clientOf(wallet.account(0), member) }
  }

  /** A node whose answers to one method pass through `change`. */
  function through(client, method, change) {
    const honest = http(cluster.nodes[0].rpc)
    const node = {
      name: 'changed',
      nodes: () => [node],
      request: async (name, ...rest) => {
        const answer = await honest.request(name, ...rest)
        return name === method ? change(answer) : answer
      },
    }
    return withTransport(client, node)
  }

  const anaWallet = createWallet({ chain: chain.id })
  const { tagKey } = anaWallet.addRelation(1)
  const ana = await enrolAccount(hospital, { kind: 'patient', keys: anaWallet.keys(0) })
  anaWallet.setAccount(0, ana.account, { checked: true })
  await saveWallet(join(folder, 'ana.json'), anaWallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
  const patient = {
    id: ana.account,
    client: clientOf(anaWallet.account(0)),
    tags: anaWallet.tags(0),
  }
  const rao = await hire('rao', 2, 'clinician', '--name', 'Dr Rao', '--title', 'Head of cardiology')

  const entriesOf = (length, type, confidentiality = 'N') =>
    Array.from({ length }, () => ({
      record: idInChart(patient.id, random(16)),
      version: 1,
      descriptor: utf8Bytes(type),
      content: random(20),
      class: 'clinical',
      confidentiality,
      summary: false,
      internal: false,
      tags: [patient.tags.add(typeOf(type))],
    }))
  const revision = async () => (await getChartLog(hospital, patient.id)).head.revision
  const store = async (entries) =>
    storeEntries(
      hospital,
      { subject: patient.id, custodian: 1, revision: await revision(), kinds: ['type'], entries },
      { keepPack: async () => {} },
    )
  const charts = (call, args) =>
    sendAndWait(hospital, { contract: 'charts', call, args: { subject: patient.id, ...args } })

  async function erase(record) {
    const { erasures } = await eraseRecords(hospital, [record], { subject: patient.id })
    await skipDelay(hospital, cluster.nodes[0].folder, erasures[0].id)
  }

  const network = [
    '--genesis',
    cluster.genesis,
    '--rpc',
    ...cluster.nodes.slice(0, 3).map(({ rpc }) => rpc),
  ]
  const asAna = ['--wallet', 'ana.json', ...network]
  const asAuditor = ['--wallet', 'okafor.json', '--subject', toHex(patient.id), ...network]
  const opening = (access) => ['--request', toHex(access.request).slice(0, 10)]
  const entryOf = async (viewer, access) =>
    JSON.parse(await stele('audit', ...viewer, ...opening(access), '--json'))[0]

  await stele('staff', 'publish', ...config(2), '--institution', 'Lakeside Clinic')
  const okafor = await hire('okafor', 1, 'auditor', '--name', 'Ms Okafor')
  const role = { account: rao.id, attribute: 'role', untilMs: Date.now() + 86_400_000 }
  await certifyAttribute(clinic, { ...role, value: 'physician' })
  // Another member's word about the role does not count.
  await certifyAttribute(hospital, { ...role, value: 'clerk' })
  const consent = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 30 }
  await grantConsent(patient.client, consent, patient.tags)
  const permitted = [
    ...entriesOf(52, 'Observation'),
    ...entriesOf(12, 'MedicationRequest'),
    ...entriesOf(7, 'Condition'),
  ]
  await store([...permitted, ...entriesOf(2, 'Condition', 'V')])
  const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
  const typed = { who: 'Prof. Somebody Else', device: 'ward 3', reason: 'check\x1b[2J\x9b\nup' }
  const whole = await requestChart(rao.client, { ...asked, details: typed })

  return {
    folder,
    cluster,
    chain,
    institutions,
    enrol,
    hospital,
    clinic,
    commands,
    stele,
    config,
    atNode,
    through,
    tagKey,
    patient,
    rao,
    revision,
    store,
    charts,
    erase,
    asAna,
    asAuditor,
    opening,
    entryOf,
    okafor,
    permitted,
    asked,
    typed,
    whole,
  }
}
