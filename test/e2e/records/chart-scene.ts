// Four nodes, one custodian and a physician. Its functions enrol patients, store their records, and
// observe the requests that reading a chart takes.
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  certifyAttribute,
  enrolAccount,
  listAudit,
  readChart,
  registerRecord,
  sendAndWait,
} from '../../../client/actions/index.ts'
import { RESOURCE_TYPE_SYSTEM } from '../../../client/consent-choices.ts'
import { createClient } from '../../../client/create-client.ts'
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import { createWallet } from '../../../client/wallet.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { CustodianDoorClient } from '../../../custodian-api/socket-client.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { observation, storeResources } from '../../helpers/inputs/chart-resources.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { eventually } from '../../helpers/dev.ts'
import { servingNodes } from '../../helpers/networks/serving-nodes.ts'

export const asking = ({ id }, more) => ({
  subject: id,
  purpose: 'TREAT',
  details: DETAILS,
  ...more,
})

export const contents = (list) =>
  list
    .map(({ bytes }) => toHex(bytes))
    .sort()
    .join('\n')
export const many = (count) => Array.from({ length: count }, (_, i) => observation(`c${i}`, '2020'))
export const condition = () => observation('38341003', '2019-05-05', { resourceType: 'Condition' })

export const decisionsOn = async ({ client }, count) =>
  (
    await eventually(
      async () => (await listAudit(client)).entries,
      (all) => all.length >= count,
    )
  ).map(({ decision }) => decision.decision)

export async function startChartScene(t) {
  const network = await startChartNetwork(t, 4, servingNodes({ apart: [0] }))
  const { cluster, chain, institutions, clientOf, enrol, grant } = network
  const [hospital] = institutions
  const [first] = cluster.nodes
  const folder = dirname(cluster.genesis)

  const configPath = join(first.folder, 'custodian.yaml')
  const config = loadCustodianConfig(configPath)
  const custodian = await startCustodianHere(first.folder)
  const door = new CustodianDoorClient({ socket: config.socket })
  const stopCustodian = () => (door.close(), custodian.stop())
  t.teardown(stopCustodian)

  const line = new CommandLine(folder, { STELE_PASSPHRASE: 'secret' })
  t.teardown(() => line.stop())
  const nodes = ['--genesis', cluster.genesis, '--rpc', ...cluster.nodes.map(({ rpc }) => rpc)]
  const as = (name, ...args) => line.run(...args, '--wallet', `${name}.json`, ...nodes)
  writeFileSync(join(folder, 'asking.json'), JSON.stringify(DETAILS))
  const asRao = (...args) => as('rao', ...args, '--details', 'asking.json')

  /** A person with a wallet file and one account at each of `members`. */
  async function person(file, kind, members) {
    const wallet = createWallet({ chain: chain.id })
    const accounts = []
    // A card that was never enrolled.
    if (file === 'synthea') wallet.addRelation(4)
    for (const member of members) {
      const { index } = wallet.addRelation(member)
      const keys = wallet.keys(index)
      const { account: id } = await enrolAccount(institutions[member - 1], { kind, keys })
      wallet.setAccount(index, id, { checked: true })
      const tags = createTagDictionary(wallet.relations[index].tagKey)
      accounts.push({ id, member, tags, client: clientOf({ id, ...keys }, member) })
    }
    await saveWallet(join(folder, `${file}.json`), wallet, 'secret', { cost: KEYSTORE_TEST_COST })
    return { wallet, accounts, ...accounts[0] }
  }

  const rao = await person('rao', 'clinician', [2])
  const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + 86_400_000 }
  await certifyAttribute(institutions[1], { account: rao.id, ...role })

  const store = (patient, resources, member = 1) =>
    storeResources(institutions[member - 1], member, patient, resources)

  const toRao = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 30 }
  const patient = async (resources, choices) => {
    const enrolled = await enrol(1, 'patient')
    const records = await store(enrolled, resources)
    return { ...enrolled, records, ...(await grant(enrolled, rao, choices)) }
  }

  async function storeFormatOne({ id, tags }, { descriptor, bytes, confidentiality }) {
    const source = { system: 'urn:test', value: 'ward' }
    const meanings = [
      { kind: 'type', system: RESOURCE_TYPE_SYSTEM, value: descriptor.resourceType },
    ]
    const input = {
      subject: id,
      tags,
      descriptor: encodeDescriptor(descriptor),
      sections: [{ plaintext: bytes, class: 'clinical', confidentiality, meanings }],
      custodians: [1],
      provenance: { activity: 'import', author: source, source, recordedAtMs: Date.now() },
    }
    return (await registerRecord(hospital, input, { keep: (entry) => door.keep(entry) })).record
  }

  async function withdraw({ id: subject }, records) {
    const args = { subject, records, reason: 'duplicate' }
    await sendAndWait(hospital, { contract: 'charts', call: 'withdraw', args })
  }

  /** The same client, with every request passing through `around(method, params, send)`. */
  function through(client, around) {
    const wrap = (inner) => ({
      name: inner.name,
      nodes: () => inner.nodes().map(wrap),
      bytes: (...args) => around('bytes', {}, () => inner.bytes(...args)),
      close: () => inner.close(),
      request: (method, params, options) =>
        around(method, typeof params === 'function' ? params() : params, () =>
          inner.request(method, params, options),
        ),
    })
    return createClient({ transport: wrap(client.transport), chain, account: client.account })
  }

  /** Reads a chart, and keeps the answers. How often a receipt is polled for depends on timing alone. */
  async function observed(input) {
    const answers = []
    const client = through(rao.client, async (method, _, send) => {
      const answer = await send()
      answers.push({ method, answer })
      return answer
    })
    const chart = await readChart(client, input)
    const methods = answers.map(({ method }) => method).filter((m) => !/^tx_(?!send)/.test(m))
    const answerTo = (wanted) => answers.findLast(({ method }) => method === wanted).answer
    return { chart, methods: methods.sort(), answerTo }
  }

  /** A busy node makes the client repeat a request, so this looks for a reading without repeats. */
  async function observedCalmly(input) {
    for (let tries = 1; ; tries++) {
      const seen = await observed(input)
      const others = seen.methods.filter((method) => method !== 'chain_proof')
      const isCalm =
        new Set(others).size === others.length && seen.methods.length - others.length <= 2
      if (isCalm || tries === 4) return seen
    }
  }

  return {
    cluster,
    chain,
    enrol,
    grant,
    hospital,
    first,
    folder,
    configPath,
    door,
    stopCustodian,
    line,
    as,
    asRao,
    person,
    rao,
    store,
    toRao,
    patient,
    storeFormatOne,
    withdraw,
    through,
    observed,
    observedCalmly,
  }
}
