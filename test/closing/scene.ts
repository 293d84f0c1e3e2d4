// The network of the marker test. Hospital 1 keeps the charts, and hospital 2 reads them.
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { readKeys } from '../../keystore/keys.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { registerApplication } from '../helpers/clients/applications.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { registerClient } from '../helpers/clients/fhir-clients.ts'
import { registerReader } from '../helpers/clients/reading-system.ts'
import { startReceiver } from '../helpers/clients/receiver.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

export async function startScene(t, { members = 2 } = {}) {
  const net = await startSampleNetwork(t, { members })
  const { directory, custodians } = net.network
  const folder = net.folderOf(1)
  const config = join(folder, 'custodian.yaml')
  const governance = join(folder, 'governance.json')
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const commandLine = new CommandLine(directory, { STELE_PASSPHRASE: passphrase })
  t.teardown(() => commandLine.stop())
  const [mllpPort] = await freePorts(1)
  await net.restartGateway(1, { mllp: { port: mllpPort, client: 'development' } })
  const portal = { member: 1, portal: net.gateway(1).portal }
  const scopes = 'launch/patient patient/*.rs'
  const reader = await registerApplication(net, 1, { scopes, mayWrite: false })

  /** Runs a command as hospital 1. */
  const command = (...args) => commandLine.run(...args, '--config', config, '--json')

  /** A FHIR request that must succeed. */
  async function ok(...request) {
    const answer = await net.fhir(...request)
    assert.ok(answer.status < 300, `${request[1]} ${request[2]}: ${answer.status} ${answer.text}`)
    return answer
  }

  function file(name, content) {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }

  /** She has her keys from the start, so that her own erasures are final at once. */
  async function enrolPatient() {
    const wallet = stele.createWallet({ chain: net.chain.id })
    const { tagKey } = wallet.addRelation(1)
    const { signer, sealKeys } = wallet.keys(0)
    const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
    const { account: subject } = await enrol(net.institution(1), 'patient', card)
    wallet.setAccount(0, subject)
    const { chain, transport } = net
    const client = stele.createClient({ chain, transport, account: wallet.account(0) })
    return { wallet, client, subject, id: stele.toHex(subject), tags: wallet.tags(0) }
  }

  /** Returns the headers of its requests. The gateway limits the rate of approvals. */
  function connectApplication({ wallet, client }, scope, topics = [], application = reader) {
    const sharer = { wallet, client, relations: [0] }
    return eventually(() => application.asPatient(sharer, scope, { topics }), Boolean)
  }

  async function provider(resource) {
    const { json } = await ok(1, 'POST', resource.resourceType, resource)
    return `${json.resourceType}/${json.id}`
  }

  /** Deletes the custodian's folder, and recovers it from the network. */
  async function recoverCustodian() {
    await custodians[0].stop()
    rmSync(loadCustodianConfig(config).dataDir, { recursive: true })
    const recovery = await command('custody', 'recover', '--governance', governance)
    assert.equal(recovery.code, 0, recovery.stdout + recovery.stderr)
    custodians[0] = await startCustodian(folder, undefined, net.launch)
    const { id } = await net.person('ana')
    await eventually(() => net.institution(1).door.tagKey(id), Boolean)
  }

  return {
    net,
    portal,
    mllpPort,
    hospital: net.institution(1).client,
    governanceKey: (await readKeys(governance, 'governance', passphrase)).governance,
    office: (await net.person('adler')).client,
    system: await registerClient(net, 2, { role: 'physician' }),
    ward: await registerReader(net, 1, 'Wardboard'),
    writingApplication: await registerApplication(net, 1),
    providers: {
      ward: await provider({ resourceType: 'Location', name: 'Ward 3' }),
      doctor: await provider({ resourceType: 'Practitioner', name: [{ family: 'Lind' }] }),
    },
    receiver: await startReceiver(t),
    /** The portal takes only two uploads at once, and a keeper only a few questions. */
    turns: new KeyedLock(),
    /** The kinds of question that a keeper has answered about a chart with a closed fact. */
    answeredKinds: new Set(),
    command,
    ok,
    file,
    enrolPatient,
    connectApplication,
    recoverCustodian,
  }
}
