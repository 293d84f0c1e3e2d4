// Nodes and up to three custodians in this process, with their logs on disk and their RPC traffic kept.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as stele from '../../../client/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { Custodian } from '../../../custodian/custodian.ts'
import { masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { CommandLine } from '../command-lines.ts'
import { shortFolder } from '../custodian-door.ts'
import { fileLogger, startServingNodes } from '../networks/serving-nodes.ts'
import { custodianAddOns } from '../networks/add-ons.ts'

const PASSPHRASE = 'a passphrase for tests'

/** Keeps both directions of every connection that this process accepts on `ports`. */
function recordTraffic(t, ports) {
  const flows = []
  const onSocket = ({ socket }) => {
    if (!ports.includes(socket.localPort)) return
    const received = []
    const sent = []
    const { write } = socket
    flows.push(received, sent)
    socket.on('data', (data) => received.push(data))
    socket.write = (data, ...rest) => {
      sent.push(Buffer.from(data))
      return write.call(socket, data, ...rest)
    }
  }
  subscribe('net.server.socket', onSocket)
  t.teardown(() => unsubscribe('net.server.socket', onSocket))
  return () => flows.map((parts) => ({ place: 'RPC traffic', bytes: Buffer.concat(parts) }))
}

/** The first `keepers` members run a custodian. `options` are those of `startServingNodes`. */
export async function startSearchScene(t, { members = 4, keepers = 3, ...options } = {}) {
  const directory = shortFolder(t)
  const network = await startServingNodes(join(directory, 'n'), members, {
    loggerOf: fileLogger,
    ...options,
  })
  const urls = network.nodes.map(({ rpc }) => rpc)
  const traffic = recordTraffic(
    t,
    urls.map((url) => Number(new URL(url).port)),
  )
  const genesis = readGenesis(network.genesis)
  const chain = stele.chainFromGenesis(genesis)
  const transport = stele.fallback(urls.map((url) => stele.http(url)))
  const shell = new CommandLine(directory, { STELE_PASSPHRASE: PASSPHRASE })

  const custodians = []
  const hospitals = await Promise.all(
    network.nodes.slice(0, keepers).map(async ({ folder, passphrase }) => {
      const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
      const operator = await readKeys(config.operator, 'operator', passphrase)
      const settings = {
        config,
        genesis,
        operator,
        masterKey: await masterKeyOf(config, passphrase, KEYSTORE_TEST_COST),
      }
      const custodian = new Custodian(settings, {
        addOns: await custodianAddOns(),
        logger: fileLogger(folder),
      })
      custodians.push(custodian)
      await custodian.start()
      return openInstitution(config, passphrase)
    }),
  )
  const stopCustodians = () => Promise.all(custodians.splice(0).map((each) => each.stop()))
  let stopping
  const stop = () =>
    (stopping ??= (async () => {
      await Promise.all([shell.stop(), stopCustodians(), transport.close()])
      await Promise.all(hospitals.map((hospital) => hospital.close()))
      await network.stop()
    })())
  t.teardown(stop)

  async function enrol(member, kind, role) {
    const hospital = hospitals[member - 1]
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(member)
    const { account: id } = await stele.enrolAccount(hospital.client, {
      kind,
      keys: wallet.keys(0),
    })
    wallet.setAccount(0, id)
    if (kind === 'patient') await hospital.door.keepRelation(id, tagKey)
    if (role !== undefined) {
      const certified = { account: id, attribute: 'role', value: role }
      await stele.certifyAttribute(hospital.client, {
        ...certified,
        untilMs: Date.now() + 86_400_000,
      })
    }
    const client = stele.createClient({ chain, transport, account: wallet.account(0) })
    return { id, member, wallet, client, tags: wallet.tags(0) }
  }

  /** Imports and indexes a file. Returns each stored resource with its record id in hex and its level. */
  async function importFile(patient, path) {
    const stored = []
    const importing = {
      subject: patient.id,
      source: { system: 'urn:test', value: 'ehr' },
      onStored(subject, { resourceType, id, confidentiality }, { record }) {
        if (stele.toHex(subject) === stele.toHex(patient.id))
          stored.push({ resourceType, id, confidentiality, record: stele.toHex(record) })
      },
    }
    await withImportPlan([path], { labeller: createLabeller({}) }, (plan) =>
      importFhir(hospitals[patient.member - 1], plan, importing),
    )
    return stored
  }

  return {
    directory,
    network,
    hospitals,
    traffic,
    enrol,
    importFile,
    stopCustodians,
    stop,
    importResources(patient, resources) {
      const path = join(directory, 'bundle.json')
      const entry = resources.map((resource) => ({ resource }))
      writeFileSync(path, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
      return importFile(patient, path)
    },
    /** Runs a command as the person. */
    async run(person, ...args) {
      const path = join(directory, `${stele.toHex(person.id)}.json`)
      person.saved ??= saveWallet(path, person.wallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
      await person.saved
      return shell.run(...args, '--wallet', path, '--genesis', network.genesis, '--rpc', ...urls)
    },
  }
}
