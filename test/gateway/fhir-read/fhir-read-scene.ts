// Two hospitals, of which the first holds Ida's chart and has clients with different scopes.
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { labellerOf } from '../../../cli/support/options/import-options.ts'
import { grantConsent } from '../../../client/actions/consent.ts'
import { createClient } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { importFile } from '../../../institution/ingest/file-import.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

const SOURCE = { system: 'urn:example:source', value: 'ehr' }
export const RUN = randomUUID()
export const MRN = 'urn:example:mrn'
export const CODES = `urn:example:codes:${RUN}`
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}

const observation = (id, code, effectiveDateTime, encounter, more = {}) => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  code: { coding: [{ system: CODES, code }] },
  subject: { reference: 'Patient/p' },
  effectiveDateTime,
  encounter: { reference: `Encounter/${encounter}` },
  ...more,
})
const encounter = (id, more) => ({
  resourceType: 'Encounter',
  id,
  status: 'finished',
  class: { system: 'http://terminology.hl7.org/CodeSystem/v3-ActCode', code: 'AMB' },
  subject: { reference: 'Patient/p' },
  ...more,
})
export const PATIENT = {
  resourceType: 'Patient',
  id: 'p',
  identifier: [{ system: MRN, value: RUN }],
  name: [{ family: 'Reyes', given: ['Ida'] }],
  birthDate: '1970-01-02',
}
const chartWith = (status) => [
  PATIENT,
  {
    resourceType: 'Practitioner',
    id: RUN,
    identifier: [{ system: 'urn:example:npi', value: RUN }],
  },
  encounter('open'),
  encounter('closed', { meta: RESTRICTED }),
  observation('a', 'mass', '2021-05-01', 'open', {
    status,
    valueQuantity: { value: 'DECIMAL' },
    performer: [{ reference: `Practitioner?identifier=urn:example:npi|${RUN}` }],
  }),
  observation('b', 'mass', '2022-05-01T10:00:00Z', 'open'),
  observation('c', 'pulse', '2023-05-01', 'open', { hasMember: [{ reference: 'Observation/b' }] }),
  observation('secret', 'mass', '2024-05-01', 'closed', { meta: RESTRICTED }),
]

export const resources = ({ json }, mode) =>
  (json.entry ?? [])
    .filter(({ search }) => mode === undefined || search.mode === mode)
    .map(({ resource }) => resource)
export const years = (answer) =>
  resources(answer, 'match').map((each) => each.effectiveDateTime.slice(0, 4))
export const nextOf = ({ json }) => json.link.find(({ relation }) => relation === 'next')?.url

export async function startReadScene(t) {
  const net = await startSampleNetwork(t, { members: 2 })
  const folder = testDirectory(t)
  const validator = await loadValidator()
  const errorsOf = ({ json }) =>
    validator.validate(json).filter(({ severity }) => severity === 'error')
  const get = (member, path, headers) => net.fhir(member, 'GET', path, undefined, headers)

  async function newPatient() {
    const wallet = createWallet({ chain: net.chain.id })
    wallet.addRelation(1)
    const { signer, sealKeys } = wallet.keys(0)
    const card = {
      signKey: ed25519KeyId(signer.publicKey),
      sealKey: sealKeys.publicKey,
      tagKey: wallet.relations[0].tagKey,
    }
    const { account: subject } = await enrol(net.institution(), 'patient', card)
    wallet.setAccount(0, subject)
    const client = createClient({
      chain: net.chain,
      transport: net.transport,
      account: wallet.account(0),
    })
    const tags = wallet.tags(0)
    const grant = (member, more) =>
      grantConsent(client, { grantee: { member }, purposes: ['TREAT'], days: 2, ...more }, tags)
    const put = async (file) =>
      withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
        importFhir(net.institution(), plan, { subject, source: SOURCE, samePerson: true }),
      )
    return { subject, id: toHex(subject), client, tags, grant, put }
  }
  const fileOf = (content) => {
    const file = join(folder, `${randomUUID()}.json`)
    writeFileSync(file, content)
    return file
  }
  const bundleOf = (list) => {
    const bundle = {
      resourceType: 'Bundle',
      type: 'collection',
      entry: list.map((resource) => ({ resource })),
    }
    return fileOf(JSON.stringify(bundle).replace('"DECIMAL"', '71.50'))
  }

  const tokens = {}
  const clients = [
    { id: 'development', scopes: 'system/*.cruds', role: 'physician', readBack: true },
    {
      id: 'narrow',
      scopes: 'system/Observation.rs system/Patient.r',
      role: 'physician',
      readBack: true,
    },
    {
      id: 'summary',
      scopes: `Patient AllergyIntolerance Condition Observation DiagnosticReport Medication
        MedicationRequest MedicationStatement MedicationDispense MedicationAdministration`
        .split(/\s+/)
        .map((type) => `system/${type}.r`)
        .join(' '),
      role: 'physician',
      readBack: true,
    },
    { id: 'ward', scopes: 'system/*.rs', role: 'physician' },
    { id: 'officer', scopes: 'system/*.rs', role: 'privacy-officer' },
  ].map((client) => {
    if (client.id === 'development')
      return { ...client, name: 'Development system', tokenFile: 'gateway-token' }
    const token = randomUUID()
    tokens[client.id] = { authorization: `Bearer ${token}` }
    return { ...client, name: client.id, tokenFile: fileOf(token) }
  })

  const ida = await newPatient()
  await ida.put(bundleOf(chartWith('preliminary')))
  const between = new Date().toISOString()
  await ida.put(bundleOf(chartWith('final')))
  const pdf = Buffer.from('%PDF-1.7 a scan')
  await importFile(
    net.institution(),
    { subject: ida.subject, tags: ida.tags, source: SOURCE },
    { resourceType: 'Media', codes: [], class: 'clinical', confidentiality: 'N', content: pdf },
  )
  await net.restartGateway(1, { clients })
  const mine = `patient=${ida.id}`
  const [a, b, c, secret] = resources(await get(1, `Observation?${mine}&_sort=date`))

  return {
    net,
    errorsOf,
    get,
    newPatient,
    fileOf,
    bundleOf,
    tokens,
    ida,
    between,
    pdf,
    mine,
    a,
    b,
    c,
    secret,
  }
}
