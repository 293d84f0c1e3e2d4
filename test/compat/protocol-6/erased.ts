/** Erin has erased one record of each way into a chart. A test may send each of them again. */
import type { Fixture } from '../full/open.ts'
import { weightOf } from '../full/requests.ts'
import { refresh, TREATMENT } from '../protocol-3/requests.ts'
import { configFlags, patientResource } from '../protocol-4/requests.ts'
import { ERASED_DOCUMENT, ERASED_RESULT } from './messages.ts'
import { ingest, post, send } from './requests.ts'

/** Returns Erin and one weight as NDJSON. */
const exported = (id: string, value: number): string =>
  [patientResource('erin'), weightOf('erin', id, value)]
    .map((each) => JSON.stringify(each))
    .join('\n')

/** The FHIR API refuses erased data with 410, where the other ways leave it out. */
const unlessGone = (writing: Promise<Response>) =>
  writing.catch((error) => {
    if (error.status !== 410) throw error
  })

const put = (f: Fixture, ...flags: string[]) =>
  f.stele.run('record', 'put', ...configFlags('city-hospital'), ...flags)

/** `value` occurs in that record and its original, and nowhere else. */
export const ERASED: Record<string, { value: number; send(f: Fixture, value: number) }> = {
  'HL7 v2': { value: 141.0731, send: (f) => send(f, ERASED_RESULT) },
  'C-CDA': { value: 61.0732, send: (f) => ingest(f, ERASED_DOCUMENT) },
  'FHIR API': {
    value: 61.0733,
    send: (f, value) =>
      unlessGone(f.fhir('PUT', 'Observation/api', weightOf('erin', 'api', value))),
  },
  $import: {
    value: 61.0734,
    send: (f, value) => post(f, '$import', 'application/fhir+ndjson', exported('bulk', value)),
  },
  'record put --fhir': {
    value: 61.0735,
    send(f, value) {
      f.write('erin.ndjson', exported('export', value))
      return put(f, '--source', 'main-ehr', '--fhir', 'erin.ndjson')
    },
  },
  'record put --file': {
    value: 61.0736,
    send(f, value) {
      f.write('erin.txt', `She weighs ${value} kg.`)
      return put(f, '--subject', f.notes.accounts.erin, '--file', 'erin.txt').catch((error) => {
        if (!/erased/.test(error.message)) throw error
      })
    },
  },
  "the portal's import": {
    value: 61.0737,
    async send(f, value) {
      const { client, at } = await f.person('adler')
      const bytes = Buffer.from(exported('upload', value))
      await f.portal.runImport(client, at, { name: 'erin.ndjson', bytes })
    },
  },
  'her application': {
    value: 61.0738,
    async send(f, value) {
      const token = await refresh(f, 1, f.notes.refreshToken)
      f.notes.refreshToken = token.refresh_token
      const headers = { authorization: `Bearer ${token.access_token}` }
      const weight = weightOf(token.patient, undefined, value)
      await unlessGone(f.fhir('POST', 'Observation', weight, headers))
    },
  },
}

/** Lists Erin's records by the way in which they came, with the originals that hold their values. */
export async function findErasable(f: Fixture): Promise<Record<string, Uint8Array[]>> {
  const { client, id } = await f.person('erin')
  const asked = { ...TREATMENT, subject: f.sdk.fromHex(id), purpose: 'PATRQT' }
  const records = (await f.sdk.readChart(client, asked)).resources.map(({ record, bytes }) => {
    const text = Buffer.from(bytes).toString()
    const attached = [...text.matchAll(/"data":"([^"]*)"/g)].map(([, data]) => atob(data))
    return { record, text: text + attached.join() }
  })
  const holding = (value: number) =>
    records.filter(({ text }) => text.includes(String(value))).map(({ record }) => record)
  return Object.fromEntries(Object.entries(ERASED).map(([way, { value }]) => [way, holding(value)]))
}
