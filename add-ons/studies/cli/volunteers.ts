/** Made-up patients who consent to research, so that studies can be tried on `stele up`. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { keysFromSeeds } from '../../../client/account.ts'
import { grantConsent, listConsents } from '../../../client/actions/consent.ts'
import { createClient, type Client } from '../../../client/create-client.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { writeDurably } from '../../../host/durable-file.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { flushIndex } from '../../../institution/ingest/flush-index.ts'
import { openInstitution, type Institution } from '../../../institution/core/institution.ts'
import { SYSTEM } from '../../../interop/fhir/codings.ts'
import { concatBytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import type { RunStep } from '../../../cli/support/add-on.ts'
import { labellerOf } from '../../../cli/support/options/import-options.ts'
import { dayText } from '../../../cli/support/usage.ts'
import { INSTITUTIONS } from '../../../cli/demo/people.ts'
import { runOnce } from '../../../cli/demo/setup-steps.ts'

export const VOLUNTEER_SITES = [1, 2, 3]
const SOURCE = { system: 'urn:stele:importer', value: 'stele up' }
/** Enough for many transactions to share a block. */
const AT_ONCE = 32

export interface Volunteer {
  readonly id: string
  readonly member: number
  readonly sex: 'female' | 'male'
  readonly birthDate: string
  readonly region: 'North' | 'South'
  readonly hasDiabetes: boolean
  readonly hba1c: number
  /** The day of a respiratory infection, in the four weeks from 2026-01-05. */
  readonly illOn: string
  readonly illness: 'influenza' | 'covid'
}

/** The first eight of a site have diabetes, and are two of each sex below and above fifty. */
export function volunteersOf(count: number): Volunteer[] {
  return VOLUNTEER_SITES.flatMap((member) =>
    Array.from({ length: count }, (_, at): Volunteer => {
      const years = (at % 4 < 2 ? 32 : 54) + ((at * 7 + member * 3) % 15)
      const illMs = Date.parse('2026-01-05') + [1, 8, 9, 12, 15, 16, 18, 20, 23][at % 9]! * DAY_MS
      return {
        id: `volunteer-${member}-${at + 1}`,
        member,
        sex: at % 2 === 0 ? 'female' : 'male',
        birthDate: `${new Date().getUTCFullYear() - years}-01-01`,
        region: (at + member) % 3 === 0 ? 'South' : 'North',
        hasDiabetes: at % 9 < 8,
        hba1c: (56 + ((at * 3 + member) % 12) * 3 + member) / 10,
        illOn: dayText(illMs),
        illness: at % 3 === 2 ? 'covid' : 'influenza',
      }
    }),
  )
}

function bundleOf(volunteer: Volunteer): string {
  const { id, sex, birthDate, region, hasDiabetes, hba1c, illOn, illness } = volunteer
  const subject = { reference: `Patient/${id}` }
  const condition = (name: string, code: string, onsetDateTime: string): object => ({
    resourceType: 'Condition',
    id: `${id}-${name}`,
    subject,
    code: { coding: [{ system: SYSTEM.snomed, code }] },
    onsetDateTime,
  })
  const result = (effectiveDateTime: string, value: number): object => ({
    resourceType: 'Observation',
    id: `${id}-${effectiveDateTime}`,
    status: 'final',
    subject,
    code: { coding: [{ system: SYSTEM.loinc, code: '4548-4', display: 'Hemoglobin A1c' }] },
    effectiveDateTime,
    valueQuantity: { value, unit: '%', system: 'http://unitsofmeasure.org', code: '%' },
  })
  const identifier = [{ system: 'urn:example:mrn', value: id }]
  const resources = [
    {
      resourceType: 'Patient',
      id,
      identifier,
      gender: sex,
      birthDate,
      address: [{ state: region }],
    },
    result('2025-11-03', hba1c),
    result('2024-11-04', 12.5),
    condition(illness, illness === 'covid' ? '840539006' : '6142004', illOn),
    ...(hasDiabetes ? [condition('diabetes', '44054006', '2020-03-02')] : []),
  ]
  const entry = resources.map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

/** Anyone can derive a volunteer's keys, so this is for development networks only. */
async function enrolled(institution: Institution, { id }: Volunteer) {
  const { chain, transport } = institution.client
  const seed = (use: string): Uint8Array => sha256(concatBytes(chain.id, utf8Bytes(`${id} ${use}`)))
  const keys = keysFromSeeds(seed('sign'), seed('seal'))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey: seed('tags') }
  const { account } = await enrol(institution, 'patient', card)
  const client = createClient({ chain, transport, account: { id: account, ...keys } })
  return { account, client, tags: createTagDictionary(card.tagKey) }
}

export const volunteerClient = async (institution: Institution, who: Volunteer): Promise<Client> =>
  (await enrolled(institution, who)).client

async function add(institution: Institution, volunteer: Volunteer, folder: string): Promise<void> {
  const file = join(folder, `${volunteer.id}.fhir.json`)
  const done = join(folder, `${volunteer.id}.enrolled`)
  if (existsSync(done)) return
  const { account, client, tags } = await enrolled(institution, volunteer)
  await writeDurably(file, bundleOf(volunteer))
  await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
    importFhir(institution, plan, { subject: account, source: SOURCE, flush: false }),
  )
  const grantee = { member: volunteer.member }
  const choices = {
    grantee,
    purposes: ['HRESCH', 'PUBHLTH'],
    actions: ['export'],
    classes: ['research'],
    days: 3650,
  } as const
  if ((await listConsents(client)).length === 0) await grantConsent(client, choices, tags)
  writeFileSync(done, '')
}

export function openSampleInstitution(directory: string, member: number): Promise<Institution> {
  const { slug } = INSTITUTIONS[member - 1]!
  const config = loadCustodianConfig(join(directory, slug, 'custodian.yaml'))
  return openInstitution(config, readFileSync(config.passphraseFile!, 'utf8').trim())
}

/** Imports a FHIR bundle for each of `count` patients at three hospitals. Safe to repeat. */
export async function addVolunteers(
  directory: string,
  count: number,
  run: RunStep = runOnce,
): Promise<void> {
  const folder = join(directory, 'volunteers')
  mkdirSync(folder, { recursive: true })
  const atSite = async (member: number): Promise<void> => {
    const institution = await openSampleInstitution(directory, member)
    const waiting = volunteersOf(count).filter((each) => each.member === member)
    const addOne = (each: Volunteer): Promise<void> =>
      run('the volunteers', () => add(institution, each, folder))
    try {
      while (waiting.length > 0) await Promise.all(waiting.splice(0, AT_ONCE).map(addOne))
      await run('the volunteers', () => flushIndex(institution.custodian))
    } finally {
      await institution.close()
    }
  }
  await Promise.all(VOLUNTEER_SITES.map(atSite))
}
