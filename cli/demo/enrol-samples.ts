/**
 * Enrols the sample people on a running network and imports their records. Every step is safe to
 * repeat, so the next start finishes a setup that was killed.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setAuditors } from '../../client/actions/audit/auditors.ts'
import { certifyAttribute, checkAccount } from '../../client/actions/index.ts'
import { publishDirectory } from '../../client/actions/staff/publish-directory.ts'
import { createWallet } from '../../client/wallet.ts'
import type { Wallet } from '../../client/wallet.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { writeDurably } from '../../host/durable-file.ts'
import type { Card } from '../../institution/enrolment/card-file.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { openWallet, saveWallet } from '../../keystore/wallet-store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { RunStep } from '../support/add-on.ts'
import { labellerOf } from '../support/options/import-options.ts'
import { INSTITUTIONS } from './people.ts'
import { SAMPLE_PEOPLE, sampleBundle } from './sample-people.ts'
import type { SamplePerson } from './sample-people.ts'
import { allEnded } from './setup-steps.ts'

const CERTIFIED_MS = 3650 * DAY_MS
/** The default source of `stele record put`, so that it recognises these records. */
const SOURCE = { system: 'urn:stele:importer', value: 'stele record put' }

export interface EnrolledPerson {
  readonly name: string
  readonly fullName: string
  readonly kind: SamplePerson['kind']
  readonly wallet: string
  readonly passphraseFile: string
  readonly accounts: readonly { relation: number; member: number; account: string }[]
}

/** Each person's accounts, by short name. It is written last, and marks the setup as complete. */
type AccountsFile = Record<string, EnrolledPerson['accounts']>

const accountsPath = (directory: string): string => join(directory, 'people', 'accounts.json')

function filesOf(directory: string, name: string) {
  const folder = join(directory, 'people', name)
  return { folder, wallet: join(folder, 'wallet.json'), passphraseFile: join(folder, 'passphrase') }
}

/** The people of a complete setup; undefined before that. */
export function enrolledSamples(directory: string): EnrolledPerson[] | undefined {
  if (!existsSync(accountsPath(directory))) return undefined
  const accounts = JSON.parse(readFileSync(accountsPath(directory), 'utf8')) as AccountsFile
  return SAMPLE_PEOPLE.flatMap(({ name, fullName, kind }) => {
    const { wallet, passphraseFile } = filesOf(directory, name)
    const own = accounts[name]
    return own ? [{ name, fullName, kind, wallet, passphraseFile, accounts: own }] : []
  })
}

/** Writes the list that the portals offer to sign in as. */
export function listSamples(directory: string, people: readonly EnrolledPerson[]): void {
  const list = people.map(({ name, fullName, kind, accounts }) => {
    const person = SAMPLE_PEOPLE.find((each) => each.name === name)!
    const members = accounts.map(({ member }) => member)
    const role = 'attributes' in person && person.attributes.find(([key]) => key === 'role')
    return { name, fullName, members, role: role ? role[1] : kind }
  })
  writeFileSync(join(directory, 'people', 'people.json'), `${JSON.stringify(list, null, 2)}\n`)
}

/** On a network of fewer than four `members`, people get accounts only at the members that exist. */
export async function enrolSamples(
  directory: string,
  members: number,
  run: RunStep,
): Promise<EnrolledPerson[]> {
  const people = SAMPLE_PEOPLE.map((person) => ({
    ...person,
    members: person.members.filter((member) => member <= members),
  })).filter((person) => person.members.length > 0)
  const institutions = await Promise.all(
    INSTITUTIONS.slice(0, members).map(({ slug }) => {
      const config = loadCustodianConfig(join(directory, slug, 'custodian.yaml'))
      return openInstitution(config, readFileSync(config.passphraseFile!, 'utf8').trim())
    }),
  )
  try {
    const accounts: AccountsFile = {}
    await allEnded(
      people.map(async (person) => {
        accounts[person.name] = await run(`the account of ${person.fullName}`, () =>
          setUp(person, directory, institutions),
        )
      }),
    )
    await writeDurably(accountsPath(directory), `${JSON.stringify(accounts, null, 2)}\n`)
    return enrolledSamples(directory)!
  } finally {
    await Promise.all(institutions.map((institution) => institution.close()))
  }
}

async function setUp(
  person: SamplePerson,
  directory: string,
  institutions: readonly Institution[],
): Promise<EnrolledPerson['accounts']> {
  const { folder, wallet: path, passphraseFile } = filesOf(directory, person.name)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  await writeDurably(passphraseFile, `${randomBytes(24).toString('base64url')}\n`)
  const passphrase = readFileSync(passphraseFile, 'utf8').trim()
  const save = (wallet: Wallet): Promise<void> =>
    saveWallet(path, wallet, passphrase, { replace: true, cost: KEYSTORE_TEST_COST })

  // The keys are saved before they are enrolled, so a second attempt gets the same accounts.
  if (!existsSync(path)) await save(newWallet(person, institutions[0]!.client.chain.id))
  const wallet = await openWallet(path, passphrase)
  await allEnded(
    person.members.map(async (member, relation) => {
      const institution = institutions[member - 1]!
      // An account that the wallet has proven stays, whichever one the custodian remembers.
      const account =
        wallet.relations[relation]!.account ??
        (await enrol(institution, person.kind, cardOf(wallet, relation))).account
      wallet.setAccount(relation, account)
      await checkAccount(institution.client, wallet, relation)
      if (person.kind !== 'patient') return introduce(institution, account, person)
      const file = join(folder, `${INSTITUTIONS[member - 1]!.slug}.fhir.json`)
      // A second attempt keeps the first one's file, and so imports the same ids and dates.
      await writeDurably(file, sampleBundle(person, relation, Date.now()))
      await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
        importFhir(institution, plan, { subject: account, source: SOURCE }),
      )
    }),
  )
  await save(wallet)
  return person.members.map((member, relation) => {
    return { relation, member, account: toHex(wallet.account(relation).id) }
  })
}

function cardOf(wallet: Wallet, relation: number): Card {
  const { signer, sealKeys } = wallet.keys(relation)
  return {
    signKey: ed25519KeyId(signer.publicKey),
    sealKey: sealKeys.publicKey,
    tagKey: wallet.relations[relation]!.tagKey!,
  }
}

function newWallet(person: SamplePerson, chain: Uint8Array): Wallet {
  const wallet = createWallet({ chain })
  for (const member of person.members) wallet.addRelation(member)
  if (person.kind === 'patient') {
    wallet.setHolder({ name: person.fullName, birthDate: person.birthDate })
  }
  return wallet
}

/** Certifies a member of staff, and lists them in the institution's directory. */
async function introduce(
  { client, member }: Institution,
  account: Uint8Array,
  { fullName, kind, attributes }: Exclude<SamplePerson, { kind: 'patient' }>,
): Promise<void> {
  const untilMs = Date.now() + CERTIFIED_MS
  const { name } = INSTITUTIONS[member - 1]!
  await allEnded([
    publishDirectory(client, { name, add: [{ account, name: fullName }] }),
    ...(kind === 'auditor' ? [setAuditors(client, [account])] : []),
    ...attributes.map(([attribute, value]) =>
      certifyAttribute(client, { account, attribute, value, untilMs }),
    ),
  ])
}
