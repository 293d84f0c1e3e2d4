// Today's gateway reads a large chart whose keeper runs a release.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as sdk from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { candidatesScene, range } from '../gateway/fhir-read/candidates-scene.ts'
import { MEMBERS } from './network.ts'

const KEEPER = 1
const READER = 3
const RESULTS = 12

/** The nodes and custodians of both members must be running. */
async function openMembers(t, folder: string) {
  const folderOf = (member: number): string => join(folder, MEMBERS[member - 1])
  const institutions = new Map()
  for (const member of [KEEPER, READER]) {
    const config = loadCustodianConfig(join(folderOf(member), 'custodian.yaml'))
    const passphrase = readFileSync(join(folderOf(member), 'passphrase'), 'utf8').trim()
    const institution = await openInstitution(config, passphrase)
    t.teardown(() => institution.close())
    institutions.set(member, institution)
  }
  return {
    folderOf,
    institution: (member: number) => institutions.get(member),
    gateway: (member: number) => ({ config: join(folderOf(member), 'gateway.yaml') }),
  }
}

/** Returns the means to start the reader's gateways, and the reads that check the chart through one. */
async function storeLongChart(t, folder: string) {
  const net = await openMembers(t, folder)
  // The gateways run in this process, and listen on no port.
  const gateway =
    'version: 1\ncustodian: custodian.yaml\nfhir: { port: 8080, url: "http://127.0.0.1" }\n'
  writeFileSync(net.gateway(READER).config, gateway)
  const { account, startGateway, unlisted, storeRaw } = await candidatesScene(t, net, READER)

  const keeper = net.institution(KEEPER)
  const { chain, transport } = keeper.client
  const wallet = sdk.createWallet({ chain: chain.id })
  const { tagKey } = wallet.addRelation(KEEPER)
  const { signer, sealKeys } = wallet.keys(0)
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(keeper, 'patient', card)
  wallet.setAccount(0, subject)
  const patient = sdk.createClient({ chain, transport, account: wallet.account(0) })
  const terms = { grantee: { account }, purposes: ['TREAT'], days: 2 }
  await sdk.grantConsent(patient, terms, wallet.tags(0))
  const args = { subject, volumeBytes: 256 }
  await sdk.sendAndWait(keeper.client, { contract: 'charts', call: 'advanceIndex', args })
  for (const value of range(RESULTS)) {
    const date = String(2000 + value)
    const result = {
      resourceType: 'Observation',
      status: 'final',
      code: { text: 'Lactate' },
      effectiveDateTime: date,
      valueQuantity: { value },
    }
    await storeRaw(subject, { resourceType: 'Observation', date }, JSON.stringify(result))
  }

  const id = sdk.toHex(subject)
  async function search({ get }) {
    const { total, entry } = await get(`Observation?patient=${id}&_sort=-date&_count=2`)
    t.same([total, entry.map(({ resource }) => resource.valueQuantity.value)], [RESULTS, [11, 10]])
  }
  async function summarize({ get }) {
    const summary = await get(`Patient/${id}/$summary`)
    t.match(JSON.stringify(summary), /"valueQuantity":\{"value":11\}/)
  }
  return { startGateway, unlisted, reads: [search, summarize] }
}

/** For a keeper on release 0.6.0 or later. */
export async function testAnsweringKeeper(t, folder: string): Promise<void> {
  const { unlisted, reads } = await storeLongChart(t, folder)
  for (const read of reads) {
    const { count } = await unlisted(read)
    t.ok(count('keeper_ask') > 0, 'it asks, and does not list')
  }
}

/** For a keeper on release 0.5.0, which answers no question. */
export async function testSilentKeeper(t, folder: string): Promise<void> {
  const { startGateway, reads } = await storeLongChart(t, folder)
  for (const read of reads) {
    const gateway = startGateway()
    await read(gateway)
    const { count, probe } = gateway
    t.same([count('keeper_ask'), probe.hasListed], [1, true], 'it asks once, and then lists')
  }
}
