/** A new network of release 0.2.0, and a program at its first member that uses that release's SDK. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { hex } from './fixture.ts'
import { weightOf } from './full/requests.ts'
import { CUSTODIAN_CONFIG, MEMBERS } from './network.ts'
import { importFrom } from './release.ts'

/** With 64 tags each, so many entries make the largest row, and a pack small enough to compact. */
export const PACK_ENTRIES = 32

const SOURCE = { system: 'urn:oid:2.999.1', value: 'laboratory' }

const random = (length: number) => new Uint8Array(randomBytes(length))
const json = (value: object) => new TextEncoder().encode(JSON.stringify(value))
/** Imports the module's bundle, which only an early release has, or else its source. */
const importBuilt = (checkout: string, name: string) =>
  importFrom(checkout, `${name}.js`, `${name}.ts`)

/** `Stele.startNetwork` replaces the ports. */
export async function createReleasedNetwork(
  checkout: string,
  directory: string,
  names: string[],
): Promise<void> {
  const { createNetwork } = await importBuilt(checkout, 'cli/devnet/create-network')
  const { KEYSTORE_TEST_COST: cost } = await importBuilt(checkout, 'keystore/keystore')
  const ports = await freePorts(names.length)
  const members = names.map((name, at) => ({
    name,
    custodianPort: 0,
    node: { host: '127.0.0.1', rpc: ports[at], admin: 0, p2p: ports[at] },
  }))
  const kind = 'development'
  await createNetwork({ network: kind, kind, directory, members, cost, timeMs: Date.now() })
}

export async function openReleasedHospital(checkout: string, folder: string) {
  const [old, node] = await Promise.all(
    ['client/index.js', 'node/index.js'].map((entry) => importFrom(checkout, entry)),
  )
  const passphrase = readFileSync(join(folder, MEMBERS[0], 'passphrase'), 'utf8').trim()
  const config = node.loadCustodianConfig(join(folder, CUSTODIAN_CONFIG))
  const institution = await node.openInstitution(config, passphrase)
  const { client, door } = institution
  const labeller = node.createLabeller()

  async function enrol(kind: string) {
    const keys = old.keysFromSeeds(random(32), random(32))
    const { account: id } = await old.enrolAccount(client, { kind, keys })
    const { chain, transport } = client
    return old.createClient({ chain, transport, account: { id, ...keys } })
  }

  const doctor = await enrol('clinician')
  const account = doctor.signer().id
  const untilMs = Date.now() + 86_400_000
  for (const [attribute, value] of Object.entries({ role: 'physician', licence: 'active' }))
    await old.certifyAttribute(client, { account, attribute, value, untilMs })

  /** A patient who consents to the doctor. `ids` names every resource that a reader must get. */
  async function newChart(name: string) {
    const patient = await enrol('patient')
    const subject = patient.signer().id
    const tagKey = random(32)
    const ids = new Set<string>()
    await door.keepRelation(subject, tagKey)
    const consent = { grantee: { account }, purposes: ['TREAT'], days: 30 }
    await old.grantConsent(patient, consent, old.createTagDictionary(tagKey))

    function fileOf(resource: object): string {
      const file = join(folder, `${name}.ndjson`)
      writeFileSync(file, json(resource))
      return file
    }

    async function importResource(resource): Promise<void> {
      await node.withImportPlan([fileOf(resource)], { labeller }, (plan) =>
        node.importFhir(institution, plan, { subject, source: SOURCE, flush: false }),
      )
      ids.add(resource.id)
    }

    /** Tags take most of a row, so many of them fill a chart with the fewest writes. */
    async function store(length: number, tags = 64): Promise<Uint8Array[]> {
      const entries = Array.from({ length }, () => {
        const record = Uint8Array.of(...random(16), ...subject.subarray(0, 16))
        const resource = weightOf(name, hex(record).slice(0, 32), 170, '8302-2')
        const { id, resourceType, code } = resource
        return {
          id,
          record,
          version: 1,
          class: 'clinical',
          confidentiality: 'N',
          summary: false,
          internal: false,
          tags: Array.from({ length: tags }, () => random(16)),
          descriptor: json({ id, resourceType, codes: code.coding }),
          content: json(resource),
        }
      })
      // Otherwise a backup in the background could take the revision.
      await door.backUp(subject)
      const { revision } = (await old.getChartLog(client, subject)).head
      await old.storeEntries(client, { subject, custodian: 1, revision, kinds: [], entries }, door)
      for (const { id } of entries) ids.add(id)
      return entries.map(({ record }) => record)
    }

    /** Ends when the ledger refuses even one entry without tags. */
    async function fill(): Promise<Uint8Array[]> {
      const records = await store(45 * PACK_ENTRIES)
      for (const [length, tags] of [
        [8, 64],
        [2, 64],
        [1, 0],
      ]) {
        const repeat = async () => {
          for (;;) await store(length, tags)
        }
        await repeat().catch((error) => assert.equal(error.details?.result, 'CHART_FULL', error))
      }
      return records
    }

    const identifier = [{ system: 'urn:oid:2.999.1', value: name }]
    await importResource({ resourceType: 'Patient', id: name, identifier })
    return { name, patient, subject, ids, fileOf, importResource, store, fill }
  }

  return { old, hospital: client, door, doctor, newChart, close: () => institution.close() }
}
