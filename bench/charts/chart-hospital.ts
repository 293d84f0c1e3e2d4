/** A hospital with its custodian on a benchmark network, its patients, and a physician elsewhere. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from '../../cli/devnet/children.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { patientBundle } from './chart-bundle.ts'
import type { Cleanup } from '../cleanup.ts'
import type { BenchNetwork } from '../network.ts'

export const ASKED = {
  purpose: 'TREAT',
  details: { who: 'Dr Example', device: 'ward 3', reason: 'follow-up' },
} as const
const SOURCE = { system: 'urn:stele:importer', value: 'benchmark' }
const FORMAT_1_READS_AT_ONCE = 16

export interface Patient {
  readonly subject: Uint8Array
  /** The bundle, and the number of resources in it. */
  readonly file: string
  readonly count: number
  /** Filled by the import. */
  readonly records: Uint8Array[]
}

export class ChartHospital {
  readonly #hospital: Institution
  readonly #physician: stele.Client
  readonly #directory: string
  readonly #labeller = createLabeller({})

  private constructor(hospital: Institution, physician: stele.Client, directory: string) {
    this.#hospital = hospital
    this.#physician = physician
    this.#directory = directory
  }

  static async open(network: BenchNetwork, cleanup: Cleanup): Promise<ChartHospital> {
    const open = async (index: number): Promise<Institution> => {
      const { folder } = network.nodes[index]!.process
      const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
      const config = loadCustodianConfig(join(folder, 'custodian.yaml'))
      const institution = await openInstitution(config, passphrase)
      cleanup.add(() => institution.close())
      return institution
    }
    const { folder } = network.nodes[0]!.process
    const args = ['custodian', '--config', join(folder, 'custodian.yaml'), '--json']
    const custodian = await startChild('custodian', args, folder)
    cleanup.add(() => custodian.stop())
    const hospital = await open(0)
    const clinic = await open(1)
    const { client: physician } = await enrol(clinic, 'clinician')
    await stele.certifyAttribute(clinic.client, {
      account: physician.signer().id,
      attribute: 'role',
      value: 'physician',
      untilMs: Date.now() + DAY_MS,
    })
    return new ChartHospital(hospital, physician, network.directory)
  }

  get custodian(): Institution['custodian'] {
    return this.#hospital.custodian
  }

  get physician(): stele.Client {
    return this.#physician
  }

  /** Enrols patients who consent to the physician, and writes a bundle for each. */
  async admit(count: number, visits?: number): Promise<Patient[]> {
    const patients: Patient[] = []
    await forEachBounded([...Array(count).keys()], 16, async () => {
      const { client, tags } = await enrol(this.#hospital, 'patient')
      const grantee = { account: this.#physician.signer().id }
      await stele.grantConsent(client, { grantee, purposes: ['TREAT'], days: 2 }, tags)
      const subject = client.signer().id
      const file = join(this.#directory, `${toHex(subject)}.json`)
      const bundle = patientBundle(visits)
      writeFileSync(file, bundle.text)
      patients.push({ subject, file, count: bundle.count, records: [] })
    })
    return patients
  }

  /** What `stele record put --fhir` does. Without `flush` it leaves the indexing for later. */
  async import(
    { subject, file, count, records }: Patient,
    format: 1 | 2,
    flush = true,
  ): Promise<void> {
    await withImportPlan([file], { labeller: this.#labeller }, (plan) =>
      importFhir(this.#hospital, plan, {
        subject,
        source: SOURCE,
        format,
        flush,
        onStored: (_subject, _resource, { record }) => records.push(record),
      }),
    )
    if (records.length !== count) throw new Error(`${records.length} of ${count} were stored`)
    rmSync(file)
  }

  async readChart({ subject, count }: Patient): Promise<void> {
    const { resources } = await stele.readChart(this.#physician, { ...ASKED, subject })
    if (resources.length !== count) throw new Error(`${resources.length} of ${count} were read`)
  }

  /** The body of each record, by its id. */
  async readRecords({ subject, records }: Patient): Promise<void> {
    await forEachBounded(records, FORMAT_1_READS_AT_ONCE, async (record) => {
      const asked = { ...ASKED, subject, record, sections: [1], action: 'read' } as const
      await stele.readRecord(this.#physician, asked)
    })
  }
}

export async function enrol(
  { client, custodian, member }: Institution,
  kind: 'patient' | 'clinician',
) {
  const { chain, transport } = client
  const wallet = stele.createWallet({ chain: chain.id })
  const { tagKey } = wallet.addRelation(member)
  const { account } = await stele.enrolAccount(client, { kind, keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  if (kind === 'patient') await custodian.keepRelation(account, tagKey!)
  return {
    client: stele.createClient({ chain, transport, account: wallet.account(0) }),
    tags: wallet.tags(0),
    wallet,
  }
}
