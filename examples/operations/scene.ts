/** The network of the operations demo, and its made-up patients. */
import { randomBytes } from 'node:crypto'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import type { Stage } from '../../cli/demo/stage.ts'
import { grantConsent } from '../../client/index.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { createAuthority } from '../../test/helpers/networks/certificates.ts'
import { openCast, type Cast, type Person } from '../shared/cast.ts'
import { concept } from '../shared/fhir.ts'

export interface Chart {
  readonly patient: Person
  /** The ids of the resources whose import was acknowledged. */
  readonly ids: string[]
}

export interface Scene extends Pick<Cast, 'close'> {
  readonly stage: Stage
  /** The first institution's folder, which stands for its disk. */
  readonly disk: string
  readonly physician: Person
  readonly charts: Chart[]
  /** Enrols a patient at the first institution, who stores a chart and shares it. */
  admit(): Promise<void>
  addReading(chart: Chart): Promise<void>
}

/** What is kept away from every institution's disk: certificates, passphrases and backups. */
export const safe = ({ folder }: Stage, name: string): string => join(folder, 'safe', name)

/** Gives an institution the files that no backup holds. */
export function provide(stage: Stage, slug: string): void {
  const names = { pem: 'tls.pem', key: 'tls.key', passphrase: 'passphrase' }
  for (const [ending, name] of Object.entries(names))
    copyFileSync(safe(stage, `${slug}.${ending}`), join(stage.folder, slug, name))
}

export async function startNetwork(stage: Stage): Promise<void> {
  await stage.startNodes(4, async () => {
    mkdirSync(safe(stage, ''), { mode: 0o700 })
    writeFileSync(safe(stage, 'backup.pass'), randomBytes(24).toString('base64url'))
    const { ca, issue } = createAuthority(safe(stage, ''))
    const { certificate, key } = issue('operator')
    // The commands and clients of this demo read these.
    const variables = { TLS_CA: ca, TLS_CERTIFICATE: certificate, TLS_KEY: key }
    for (const [name, path] of Object.entries(variables)) process.env[`STELE_${name}`] = path
    for (const { slug } of INSTITUTIONS.slice(0, 4)) {
      const at = (name: string): string => join(stage.folder, slug, name)
      issue(slug)
      copyFileSync(at('passphrase'), safe(stage, `${slug}.passphrase`))
      provide(stage, slug)
      const own = { certificate: 'tls.pem', key: 'tls.key' }
      await setYamlValue(at('config.yaml'), ['rpc', 'tls'], { ...own, clientCa: ca })
      await setYamlValue(at('custodian.yaml'), ['rpcTls'], { ...own, ca })
      const text = readFileSync(at('custodian.yaml'), 'utf8')
      writeFileSync(at('custodian.yaml'), text.replace('http://', 'https://'))
    }
  })
  await stage.restartCustodian(1)
}

export async function setScene(stage: Stage): Promise<Scene> {
  const cast = await openCast(stage)
  const physician = await cast.physician('Dr Rao', 2, 'cardiology')
  const charts: Chart[] = []

  async function addReading({ patient, ids }: Chart): Promise<void> {
    const reading = {
      resourceType: 'Observation',
      id: `${patient.name}-pulse-${ids.length}`,
      status: 'final',
      subject: { reference: `Patient/${patient.name}` },
      code: concept('http://loinc.org', '8867-4', 'Heart rate'),
      valueQuantity: { value: 60 + ids.length, unit: '/min' },
    }
    await cast.importChart(patient, [{ resourceType: 'Patient', id: patient.name }, reading])
    ids.push(reading.id)
  }

  async function admit(): Promise<void> {
    const patient = await cast.person(`patient-${charts.length + 1}`, 1, 'patient')
    const chart = { patient, ids: [patient.name] }
    await addReading(chart)
    const terms = { grantee: { account: physician.id }, purposes: ['TREAT' as const], days: 2 }
    await grantConsent(patient.client, terms, patient.wallet.tags(0))
    charts.push(chart)
  }

  await admit()
  await admit()
  return {
    close: cast.close,
    stage,
    disk: stage.nodes[0]!.folder,
    physician,
    charts,
    admit,
    addReading,
  }
}
