// A made-up bulk export. A patient's number decides all her resources, so a chart can be checked.
import { hash } from 'node:crypto'
import { appendFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { patientBundle } from '../charts/chart-bundle.ts'

const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g
const PATIENTS_PER_WRITE = 100

export interface Resource {
  readonly resourceType: string
  readonly id: string
  readonly identifier?: readonly { readonly system: string; readonly value: string }[]
  readonly code?: { readonly coding: readonly { readonly system: string; readonly code: string }[] }
}

export const loincOf = ({ code }: Resource): string | undefined =>
  code?.coding.find(({ system }) => system === 'http://loinc.org')?.code

/** The Patient, an Encounter, an Observation with the LOINC code `planted` if given, and so on. */
export function chartOf(patient: number, resources: number, planted?: string): Resource[] {
  const ids = new Map<string, string>()
  const text = patientBundle(Math.ceil(resources / 14)).text.replace(UUID, (random) => {
    if (!ids.has(random)) ids.set(random, hash('md5', `${patient} ${ids.size}`))
    return ids.get(random)!.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  })
  const entries = JSON.parse(text).entry.slice(0, resources)
  entries[0].resource.name[0].family += patient
  if (planted)
    entries[2].resource.code = { coding: [{ system: 'http://loinc.org', code: planted }] }
  const chart: Resource[] = entries.map(({ resource }: { resource: Resource }) => resource)
  const names = new Map(
    chart.map(({ resourceType, id }) => [`urn:uuid:${id}`, `${resourceType}/${id}`]),
  )
  return JSON.parse(JSON.stringify(chart, (_, value) => names.get(value) ?? value))
}

/** One gzipped NDJSON file for each resource type. */
export function writeExport(
  folder: string,
  count: number,
  chartAt: (i: number) => Resource[],
): void {
  mkdirSync(folder)
  for (let from = 0; from < count; from += PATIENTS_PER_WRITE) {
    const length = Math.min(PATIENTS_PER_WRITE, count - from)
    const all = Array.from({ length }, (_, i) => chartAt(from + i)).flat()
    for (const [type, list] of Map.groupBy(all, ({ resourceType }) => resourceType)) {
      const lines = list.map((each) => `${JSON.stringify(each)}\n`).join('')
      appendFileSync(join(folder, `${type}.ndjson.gz`), gzipSync(lines))
    }
  }
}
