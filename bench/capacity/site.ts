// One node with its custodian and an importer: the smallest set-up that stores charts for real.
import { randomUUID } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from '../../cli/devnet/children.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { flushIndex } from '../../institution/ingest/flush-index.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { retry } from '../../institution/core/retry.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { ASKED, enrol } from '../charts/chart-hospital.ts'
import type { Cleanup } from '../cleanup.ts'
import { timeMs } from '../measure.ts'
import { BenchNetwork } from '../network.ts'
import { chartOf } from './export.ts'

const SOURCE = { system: 'urn:stele:importer', value: 'benchmark' }
/** Enough for several transactions to share a block. */
const PATIENTS_AT_ONCE = 8

export type Site = Awaited<ReturnType<typeof openSite>>

export async function openSite(cleanup: Cleanup) {
  const network = await BenchNetwork.start(cleanup, 1)
  const { folder } = network.nodes[0]!.process
  const path = join(folder, 'custodian.yaml')
  const startCustodian = () =>
    startChild('custodian', ['custodian', '--config', path, '--json'], folder)
  let custodian = await startCustodian()
  cleanup.add(() => custodian.stop())
  const config = loadCustodianConfig(path)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const hospital = await openInstitution(config, passphrase)
  cleanup.add(() => hospital.close())
  const labeller = createLabeller({})
  const { client: physician, wallet } = await enrol(hospital, 'clinician')
  const grantee = { account: physician.signer().id }
  const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + 30 * DAY_MS } as const
  await stele.certifyAttribute(hospital.client, { ...grantee, ...role })
  const times = (count: number, each: (i: number) => Promise<void>) =>
    forEachBounded([...Array(count).keys()], PATIENTS_AT_ONCE, each)
  let consenting = 0

  /** Returns how long the import took. */
  async function importOne(resources: readonly object[], subject: Uint8Array): Promise<number> {
    const file = join(network.directory, `${randomUUID()}.json`)
    writeFileSync(file, JSON.stringify(resources))
    let stored = 0
    const options = { subject, source: SOURCE, flush: false, onStored: () => stored++ }
    const ms = await timeMs(() =>
      withImportPlan([file], { labeller }, (plan) => importFhir(hospital, plan, options)),
    )
    if (stored !== resources.length) throw new Error(`${stored} of ${resources.length} were stored`)
    rmSync(file)
    return ms
  }

  async function flush(): Promise<void> {
    const [warning] = await flushIndex(hospital.custodian)
    // The custodian stops waiting after 45 s, which a busy machine can need.
    if (warning?.includes('CUSTODIAN_INDEX_PENDING')) return flush()
    if (warning !== undefined) throw new Error(warning)
  }

  return {
    network,
    hospital,
    physicianWallet: wallet,
    physician,
    flush,
    custodian: {
      config: path,
      data: config.dataDir,
      get pid() {
        return custodian.pid
      },
      stop: () => custodian.stop(),
      async start(): Promise<void> {
        custodian = await startCustodian()
        await retry(hospital.client, () => hospital.custodian.tagKey(grantee.account))
      },
    },

    /** Adds one Observation to a chart, and returns how long that took. */
    write(subject: Uint8Array): Promise<number> {
      const about = { id: randomUUID(), subject: { reference: `Patient/${stele.toHex(subject)}` } }
      return importOne([{ ...chartOf(0, 3)[2], ...about, encounter: undefined }], subject)
    },

    /** Enrols patients with a wallet, who each give the physician a consent, and imports charts. */
    async importConsenting(patients: number, resources: number): Promise<Uint8Array[]> {
      const subjects: Uint8Array[] = []
      await times(patients, async () => {
        const { client, tags } = await enrol(hospital, 'patient')
        await stele.grantConsent(client, { grantee, purposes: ['TREAT'], days: 2 }, tags)
        subjects.push(client.signer().id)
        await importOne(chartOf(-++consenting, resources), client.signer().id)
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
