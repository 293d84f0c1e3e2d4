// The network of the marker test. Hospital 1 keeps the charts, and hospital 2 reads them.
import assert from 'node:assert/strict'
import { hash, randomUUID } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import * as stele from '../../client/index.ts'
import { approveAppAsPatient } from '../../client/portal/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { readKeys } from '../../keystore/keys.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { registerClient } from '../helpers/fhir-clients.ts'
import { startReceiver } from '../helpers/receiver.ts'
import { startSampleNetwork } from '../helpers/sample-network.ts'

const REDIRECT = 'http://127.0.0.1/never-opened'

export async function startScene(t) {
  const net = await startSampleNetwork(t, { members: 2 })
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
  const application = await registerClient(net, 1, { scopes, redirectUris: [REDIRECT] })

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

  /** Does what the application, its browser and the patient would. Returns its requests' headers. */
  async function connectApplication({ wallet, client }, scope, topics = []) {
    const { fhir } = net.gateway(1)
    const verifier = randomUUID() + randomUUID()
    const common = { client_id: application.id, redirect_uri: REDIRECT }
    const query = new URLSearchParams({
      ...common,
      response_type: 'code',
      state: randomUUID(),
      scope,
      aud: fhir,
      code_challenge_method: 'S256',
      code_challenge: hash('sha256', verifier, 'base64url'),
    })
    const { headers } = await eventually(
      () => fetch(new URL(`/auth/authorize?${query}`, fhir), { redirect: 'manual' }),
      ({ status }) => status !== 429,
    )
    const cookies = headers.getSetCookie().map((each) => each.split(';')[0])
    const until = new Date(Date.now() + 3 * DAY_MS).toISOString().slice(0, 10)
    const { url } = await approveAppAsPatient(client, portal, {
      request: headers.get('location').split('request=')[1],
      scope,
      sharer: { wallet, client, relations: [0] },
      members: [1],
      choices: { topics, withUnsorted: false, until },
      saveWallet: async () => {},
    })
    const back = await fetch(url, { redirect: 'manual', headers: { cookie: cookies.join('; ') } })
    const body = new URLSearchParams({
      ...common,
      grant_type: 'authorization_code',
      code_verifier: verifier,
      code: new URL(back.headers.get('location')).searchParams.get('code'),
    })
    const answer = await fetch(new URL('/auth/token', fhir), { method: 'POST', body })
    assert.equal(answer.status, 200)
    return { authorization: `Bearer ${(await answer.json()).access_token}` }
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
    receiver: await startReceiver(t),
    /** The portal takes only two uploads at once. */
    turns: new KeyedLock(),
    command,
    ok,
    file,
    enrolPatient,
    connectApplication,
    recoverCustodian,
  }
}
