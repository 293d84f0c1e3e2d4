/** The network of `stele up`, with what the gateway's benchmark does on it. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { SampleNetwork } from '../cli/demo/sample-network.ts'
import * as stele from '../client/index.ts'
import { loadCustodianConfig } from '../custodian/config.ts'
import { openInstitution, type Institution } from '../institution/institution.ts'
import { claimAccount } from '../institution/unclaimed.ts'
import { openWallet } from '../keystore/wallet-store.ts'
import { ed25519KeyId } from '../primitives/signature.ts'
import type { Cleanup } from './cleanup.ts'

export interface GatewayNetwork {
  readonly network: SampleNetwork
  /** Member 1, which stores. */
  readonly hospital: Institution
  /** A physician of member 2, which reads. */
  readonly physician: stele.Client
  /** Throws unless the response is a success. */
  fhir(member: number, path: string, body?: string): Promise<string>
  /** Claims an account, and lets member 2 read it. */
  consent(account: Uint8Array): Promise<stele.Client>
}

const read = (path: string): string => readFileSync(path, 'utf8').trim()

export async function startGatewayNetwork(cleanup: Cleanup): Promise<GatewayNetwork> {
  const network = new SampleNetwork(undefined)
  cleanup.add(() => network.stop().then(() => network.removeFolder()))
  const { signal } = new AbortController()
  await network.start({ signal, onProgress: () => {}, onWarning: console.error })
  const open = async (index: number): Promise<Institution> => {
    const config = loadCustodianConfig(join(network.nodes[index]!.folder, 'custodian.yaml'))
    const institution = await openInstitution(config, read(config.passphraseFile!))
    cleanup.add(() => institution.close())
    return institution
  }
  const [hospital, clinic] = [await open(0), await open(1)]
  const clientAt = ({ client }: Institution, account: stele.Account): stele.Client =>
    stele.createClient({ chain: client.chain, transport: client.transport, account })
  const rao = network.people.find(({ name }) => name === 'rao')!
  const wallet = await openWallet(rao.wallet, read(rao.passphraseFile))
  return {
    network,
    hospital,
    physician: clientAt(clinic, wallet.account(0)),
    async fhir(member, path, body) {
      const { fhir, token } = network.gateways[member - 1]!
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
      const sending = body !== undefined && { method: 'POST', body }
      const response = await fetch(`${fhir}/${path}`, { headers, ...sending })
      const text = await response.text()
      if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`)
      return text
    },
    async consent(account) {
      const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
      const [signKey, sealKey] = [ed25519KeyId(keys.signer.publicKey), keys.sealKeys.publicKey]
      await claimAccount(hospital.client, { account, signKey, sealKey })
      const patient = clientAt(hospital, { id: account, ...keys })
      const tags = stele.createTagDictionary((await hospital.door.tagKey(account))!)
      const terms = { grantee: { member: 2 }, purposes: ['TREAT'], days: 1 } as const
      await stele.grantConsent(patient, terms, tags)
      return patient
    },
  }
}
