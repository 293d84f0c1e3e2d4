/** The institutions and people of the emergency demo, each with an SDK client. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import type { Stage } from '../../cli/demo/stage.ts'
import { labellerOf } from '../../cli/support/import-options.ts'
import {
  certifyAttribute,
  createClient,
  createWallet,
  enrolAccount,
  publicKeysOf,
  publishDirectory,
  setAuditors,
} from '../../client/index.ts'
import type { Account, Client, Wallet } from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian/config.ts'
import { enrol } from '../../institution/enrolment.ts'
import { withImportPlan } from '../../institution/fhir-import-plan.ts'
import { importFhir } from '../../institution/fhir-import.ts'
import { openInstitution } from '../../institution/institution.ts'
import { readKeys } from '../../keystore/keys.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import { BUNDLE } from './chart.ts'

const DAY_MS = 86_400_000

export interface Person {
  readonly name: string
  readonly id: Uint8Array
  readonly wallet: Wallet
  readonly client: Client
}

export interface Scene extends Record<'ana' | 'rao' | 'ito' | 'castellano' | 'weber', Person> {
  readonly members: readonly { readonly client: Client; readonly governanceKey: Signer }[]
  readonly guardians: readonly [Person, Person, Person]
  clientOf(account: Account): Client
  close(): Promise<void>
}

export async function setScene(stage: Stage): Promise<Scene> {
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
  const hospital = members[0]!.institution

  const person = async (
    name: string,
    member: number,
    kind: 'patient' | 'clinician' | 'auditor',
    attributes: Readonly<Record<string, string>> = {},
  ): Promise<Person> => {
    const { institution, client } = members[member - 1]!
    const wallet = createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(member)
    const keys = wallet.keys(0)
    // Only the hospital that keeps Ana's chart runs a custodian here.
    const { account } = await (institution === hospital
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
    return { name, id: account, wallet, client: clientOf(wallet.account(0)) }
  }
  const physician = (name: string, member: number, specialty: string): Promise<Person> =>
    person(name, member, 'clinician', { role: 'physician', licence: 'active', specialty })

  const [ana, weber, rao, castellano, ito, ...guardians] = await Promise.all([
    person('Ana Silva', 1, 'patient'),
    person('Jo Weber', 1, 'auditor'),
    physician('Dr Rao', 2, 'internal-medicine'),
    physician('Dr Castellano', 3, 'dermatology'),
    physician('Dr Ito', 4, 'psychiatry'),
    person('Ben', 2, 'patient'),
    person('Carla', 3, 'patient'),
    person('Dan', 4, 'patient'),
  ])
  await setAuditors(hospital.client, [weber.id])
  const file = join(stage.folder, 'ana.json')
  writeFileSync(file, JSON.stringify(BUNDLE))
  const source = { system: 'urn:stele:importer', value: 'emergency demo' }
  await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
    importFhir(hospital, plan, { subject: ana.id, source }),
  )
  const close = async (): Promise<void> => {
    await Promise.all([transport.close(), ...members.map(({ institution }) => institution.close())])
  }
  return { members, ana, weber, rao, castellano, ito, guardians, clientOf, close }
}
