// Writes input files, imports them by command or in this process, and reads back what was stored.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as stele from '../../../client/index.ts'
import { entryContent } from '../../../client/packs/open-entries.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { DETAILS } from '../../helpers/networks/chart-network.ts'

export const pulse = (patient, id, value = 60, more = {}) => ({
  resourceType: 'Observation',
  id,
  subject: { reference: `Patient/${patient}` },
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  valueQuantity: { value },
  ...more,
})
export const pulses = (patient, count) =>
  Array.from({ length: count }, (_, i) => pulse(patient, `o${i}`, i))

export const lines = (text) =>
  text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
export const digests = (contents) => contents.map((bytes) => toHex(sha256(bytes))).sort()
export const digestsOf = (resources) =>
  digests(resources.map((each) => utf8Bytes(JSON.stringify(each))))

/** Everything that the patient can open, by page. */
export async function chartOf({ client, account }) {
  const entries = []
  for (let after; ;) {
    const decision = await stele.requestChart(client, {
      subject: account,
      purpose: 'TREAT',
      details: DETAILS,
      ...(after && { after }),
    })
    for (const entry of (await stele.openChartPage(client, decision)).entries) {
      entries.push({ ...entry, bytes: await entryContent(client, entry, 2 ** 24) })
    }
    after = decision.next
    if (after === null) return entries
  }
}
export const contentsOf = async (patient) =>
  digests((await chartOf(patient)).map(({ bytes }) => bytes))

export function createImporter({ scene, hospital }) {
  let files = 0
  function write(content) {
    const path = join(scene.directory, `input-${++files}.json`)
    writeFileSync(path, content)
    return path
  }
  const bundle = (...resources) =>
    write(
      JSON.stringify({
        resourceType: 'Bundle',
        entry: resources.map((resource) => ({ resource })),
      }),
    )

  const put = ({ id }, file, ...more) =>
    scene.run('record', 'put', '--subject', id, '--fhir', file, ...more)

  const logOf = (subject) => stele.getChartLog(hospital.client, subject)

  /** Imports in this process, and lists the RPC methods that it called. */
  async function run(paths, options = {}) {
    const calls = []
    const stored = []
    const watched = (transport) => ({
      ...transport,
      name: transport.name,
      bytes: (...args) => transport.bytes(...args),
      request: (method, ...rest) => (calls.push(method), transport.request(method, ...rest)),
      nodes: () => transport.nodes().map(watched),
    })
    const { chain, transport } = hospital.client
    const client = stele.createClient({
      chain,
      transport: watched(transport),
      account: hospital.client.signer(),
    })
    const onStored = (subject, resource, version) => stored.push({ subject, resource, ...version })
    const result = await withImportPlan(paths, { labeller: createLabeller() }, (plan) =>
      importFhir({ ...hospital, client }, plan, { source: IMPORTER, onStored, ...options }),
    )
    const sent = calls.filter((method) => ['tx_send', 'chart_commit'].includes(method)).length
    return { ...result, stored, calls, sent }
  }

  /** Every entry on the ledger, also of an incomplete import, has its key at the custodian. */
  async function keysMissing(subject) {
    let missing = 0
    for (const { change } of (await logOf(subject)).rows) {
      if (change.kind !== 'pack') continue
      const kept = new Set(
        (await hospital.door.packNotes(change.value.pack)).map(({ slot }) => slot),
      )
      missing += change.value.slots.filter((slot) => !kept.has(slot)).length
    }
    return missing
  }

  return { write, bundle, put, logOf, run, keysMissing }
}
