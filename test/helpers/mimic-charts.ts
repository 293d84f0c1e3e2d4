// The patients of the MIMIC-IV demo, each with the shared records that hers cite.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'

const idOf = (reference?: { reference: string }) => reference?.reference.split('/')[1]

export function readMimicCharts(directory: string) {
  const all = readdirSync(directory)
    .filter((name) => name.endsWith('.gz'))
    .flatMap((name) =>
      gunzipSync(readFileSync(join(directory, name)))
        .toString()
        .trim()
        .split('\n'),
    )
    .map((line) => JSON.parse(line))
  const byId = new Map(all.map((each) => [each.id, each]))
  const charts = Map.groupBy(all, (each) =>
    each.resourceType === 'Patient' ? each.id : idOf(each.subject),
  )
  charts.delete(undefined)
  return [...charts.values()].map((own) => {
    const chart = new Set(own)
    for (const { medicationReference, ingredient = [] } of chart)
      for (const cited of [
        medicationReference,
        ...ingredient.map((each: { itemReference?: object }) => each.itemReference),
      ])
        if (cited) chart.add(byId.get(idOf(cited)))
    return [...chart]
  })
}
