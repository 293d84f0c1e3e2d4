/** The institutions of a demo's network, and the people whom they enrol, each with an SDK client. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import type { Stage } from '../../cli/demo/stage.ts'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import {
  certifyAttribute,
  createClient,
  createWallet,
  enrolAccount,
  publicKeysOf,
  publishDirectory,
} from '../../client/index.ts'
import type { Account, Client, Wallet } from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { readKeys } from '../../keystore/keys.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'

export interface Person {
  readonly name: string
  readonly member: number
  readonly id: Uint8Array
  readonly wallet: Wallet
  readonly client: Client
}

export interface Member {
  readonly institution: Institution
  readonly client: Client
  readonly governanceKey: Signer
}

export interface Cast {
  readonly members: readonly Member[]
  clientOf(account: Account): Client
  person(
    name: string,
    member: number,
    kind: 'patient' | 'clinician' | 'auditor',
    attributes?: Readonly<Record<string, string>>,
  ): Promise<Person>
  physician(name: string, member: number, specialty: string): Promise<Person>
  /** Needs the custodian of the patient's institution. */
  importChart(patient: Person, resources: readonly object[]): Promise<void>
  close(): Promise<void>
}

export async function openCast(stage: Stage): Promise<Cast> {
  const { chain, transport } = stage.client()
  const clientOf = (account: Account): Client => createClient({ transport, chain, account })
  const members = await Promise.all(
    stage.nodes.map(async ({ folder }) => {
      const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
      const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
      const institution = await openInstitution(config, passphrase, stage.urls)
      const keys = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
      return {
        institution,
        client: institution.client,
        governanceKey: createSigner(keys.governance),
      }
    }),
  )

  const person: Cast['person'] = async (name, member, kind, attributes = {}) => {
    const { institution, client } = members[member - 1]!
    const wallet = createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(member)
    const keys = wallet.keys(0)
    const { account } = await (stage.custodians[member - 1] !== undefined
      ? enrol(institution, kind, { ...publicKeysOf(keys), tagKey: tagKey! })
      : enrolAccount(client, { kind, keys }))
    wallet.setAccount(0, account)
    const untilMs = Date.now() + DAY_MS
    for (const [attribute, value] of Object.entries(attributes))
      await certifyAttribute(client, { account, attribute, value, untilMs })
    if (kind !== 'patient') {
      const directory = { name: INSTITUTIONS[member - 1]!.name, add: [{ account, name }] }
      await publishDirectory(client, directory)
    }
    return { name, member, id: account, wallet, client: clientOf(wallet.account(0)) }
  }

  return {
    members,
    clientOf,
    person,
    physician: (name, member, specialty) =>
      person(name, member, 'clinician', { role: 'physician', licence: 'active', specialty }),
    async importChart({ id: subject, member }, resources) {
      const file = join(stage.folder, `${toHex(subject)}.json`)
      const entry = resources.map((resource) => ({ resource }))
      writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
      const source = { system: 'urn:stele:importer', value: 'demo' }
      await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
        importFhir(members[member - 1]!.institution, plan, { subject, source }),
      )
    },
    async close() {
      await Promise.all([
        transport.close(),
        ...members.map(({ institution }) => institution.close()),
      ])
    },
  }
}
