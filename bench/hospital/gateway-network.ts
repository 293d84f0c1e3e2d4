/** The network of `stele up`, with what the gateway's benchmark does on it. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startDevGateway } from '../../cli/demo/sample-gateways.ts'
import { SampleNetwork, type SampleOptions } from '../../cli/demo/sample-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { openInstitution, type Institution } from '../../institution/core/institution.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { Cleanup } from '../cleanup.ts'
import { FACILITIES } from './feed-sender.ts'

export interface GatewayNetwork {
  readonly network: SampleNetwork
  /** Member 1. */
  readonly hospital: stele.Client
  /** Throws unless the response is a success. */
  fhir(member: number, path: string, body?: string): Promise<string>
  /** Claims an account, and lets member 2 read it. */
  consent(account: Uint8Array): Promise<stele.Client>
}

type Layout = Pick<SampleOptions, 'members' | 'configure'>

const read = (path: string): string => readFileSync(path, 'utf8').trim()

export async function startSampleNetwork(
  cleanup: Cleanup,
  layout: Layout = {},
): Promise<SampleNetwork> {
  const network = new SampleNetwork(undefined)
  cleanup.add(() => network.stop().then(() => network.removeFolder()))
  const { signal } = new AbortController()
  await network.start({ ...layout, signal, onProgress: () => {}, onWarning: console.error })
  return network
}

/** Gives member 1 an MLLP listener, and returns its port. */
export async function openFeed(network: SampleNetwork): Promise<number> {
  const port = (await freePorts(1))[0]!
  await setYamlValue(network.gateways[0]!.config, ['mllp'], { port, client: 'development' })
  const senders = [{ facility: FACILITIES.queued, acknowledge: 'queued' }]
  await setYamlValue(join(network.nodes[0]!.folder, 'custodian.yaml'), ['senders'], senders)
  await network.gateways[0]!.child.stop()
  network.gateways[0] = await startDevGateway(network.nodes[0]!.folder)
  return port
}

export async function startGatewayNetwork(
  cleanup: Cleanup,
  layout: Layout = {},
): Promise<GatewayNetwork> {
  const network = await startSampleNetwork(cleanup, layout)
  const config = loadCustodianConfig(join(network.nodes[0]!.folder, 'custodian.yaml'))
  const hospital = await openInstitution(config, read(config.passphraseFile!))
  cleanup.add(() => hospital.close())
  return {
    network,
    hospital: hospital.client,
    async fhir(member, path, body) {
      const { fhir, token } = network.gateways[member - 1]!
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
      const sending = body !== undefined && { method: 'POST', body }
      const response = await fetch(`${fhir}/${path}`, { headers, ...sending })
      const text = await response.text()
      if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`)
      return text
    },
    consent: (account) => claimAndConsent(hospital, account, [2]),
  }
}

/** Claims a patient's account, and lets these members read all of it for a year. Returns her client. */
export async function claimAndConsent(
  { client, custodian }: Institution,
  account: Uint8Array,
  members: readonly number[],
): Promise<stele.Client> {
  const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const sealKey = keys.sealKeys.publicKey
  await claimAccount(client, { account, signKey, sealKey })
  const { chain, transport } = client
  const patient = stele.createClient({ chain, transport, account: { id: account, ...keys } })
  const tags = stele.createTagDictionary((await custodian.tagKey(account))!)
  for (const member of members) {
    const terms = { grantee: { member }, purposes: ['TREAT'], days: 365 } as const
    await stele.grantConsent(patient, { ...terms, confidentialityMax: 'V' }, tags)
  }
  return patient
}
