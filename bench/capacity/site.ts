// One node with its custodian and an importer: the smallest set-up that stores charts for real.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from '../../cli/devnet/children.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian/config.ts'
import { importFhir } from '../../institution/fhir-import.ts'
import { withImportPlan } from '../../institution/fhir-import-plan.ts'
import { flushIndex } from '../../institution/flush-index.ts'
import { identityOf } from '../../institution/import-routing.ts'
import { openInstitution } from '../../institution/institution.ts'
import { findOrEnrolPatient } from '../../institution/unclaimed.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { patientBundle } from '../chart-bundle.ts'
import { ASKED, enrol } from '../chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import { BenchNetwork } from '../network.ts'

const SOURCE = { system: 'urn:stele:importer', value: 'benchmark' }
/** Enough for several transactions to share a block. */
const PATIENTS_AT_ONCE = 8

export type Site = Awaited<ReturnType<typeof openSite>>

export async function openSite(cleanup: Cleanup) {
  const network = await BenchNetwork.start(cleanup, 1)
  const { folder } = network.nodes[0]!.process
  const path = join(folder, 'custodian.yaml')
  const custodian = await startChild('custodian', ['custodian', '--config', path, '--json'], folder)
  cleanup.add(() => custodian.stop())
  const config = loadCustodianConfig(path)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const hospital = await openInstitution(config, passphrase)
  cleanup.add(() => hospital.close())
  const labeller = createLabeller({})
  const { client: physician, wallet } = await enrol(hospital, 'clinician')
  const grantee = { account: physician.signer().id }
  const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + DAY_MS } as const
  await stele.certifyAttribute(hospital.client, { ...grantee, ...role })
  const times = (count: number, each: (i: number) => Promise<void>) =>
    forEachBounded([...Array(count).keys()], PATIENTS_AT_ONCE, each)
  let files = 0

  /** Without `subject`, the patient gets an account without a wallet, as from an HL7 feed. */
  async function importOne(resources: number, subject?: Uint8Array): Promise<void> {
    const bundle = JSON.parse(patientBundle(Math.ceil(resources / 14)).text)
    const entry = bundle.entry.slice(0, resources)
    entry[0].resource.name[0].family += ++files
    const file = join(network.directory, `chart-${files}.json`)
    writeFileSync(file, JSON.stringify({ ...bundle, entry }))
    let stored = 0
    await withImportPlan([file], { labeller }, async (plan) => {
      const identity = identityOf(plan.patients[0]!, SOURCE.value)
      subject ??= (await findOrEnrolPatient(hospital, identity)).account
      const options = { subject, source: SOURCE, flush: false, onStored: () => stored++ }
      await importFhir(hospital, plan, options)
    })
    if (stored !== resources) throw new Error(`${stored} of ${resources} were stored`)
    rmSync(file)
  }

  async function flush(): Promise<void> {
    const [warning] = await flushIndex(hospital.door)
    // The custodian stops waiting after 45 s, which a busy machine can need.
    if (warning?.includes('CUSTODIAN_INDEX_PENDING')) return flush()
    if (warning !== undefined) throw new Error(warning)
  }

  return {
    network,
    hospital,
    physicianWallet: wallet,
    custodian: { pid: custodian.pid, data: config.dataDir },

    /** Enrols patients, and imports and indexes a chart for each. */
    async import(patients: number, resources: number): Promise<void> {
      await times(patients, () => importOne(resources))
      await flush()
    },

    /** The same for patients with a wallet, who each give the physician a consent. */
    async importConsenting(patients: number, resources: number): Promise<Uint8Array[]> {
      const subjects: Uint8Array[] = []
      await times(patients, async () => {
        const { client, tags } = await enrol(hospital, 'patient')
        await stele.grantConsent(client, { grantee, purposes: ['TREAT'], days: 1 }, tags)
        subjects.push(client.signer().id)
        await importOne(resources, client.signer().id)
      })
      await flush()
      return subjects
    },

    async read(subjects: readonly Uint8Array[], expected: number): Promise<void> {
      await times(subjects.length, async (i) => {
        const { resources } = await stele.readChart(physician, { ...ASKED, subject: subjects[i]! })
        if (resources.length !== expected)
          throw new Error(`${resources.length} of ${expected} were read`)
      })
    },
  }
}
