// Finds what is current in Synthea's files. It shares no code with the product.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'

function resourcesAt(path: string) {
  if (statSync(path).isFile())
    return JSON.parse(readFileSync(path, 'utf8')).entry.map(({ resource }) => resource)
  return readdirSync(path)
    .filter((name) => name.endsWith('.ndjson.gz'))
    .flatMap((name) =>
      String(gunzipSync(readFileSync(join(path, name))))
        .trim()
        .split('\n'),
    )
    .map((line) => JSON.parse(line))
}

/** For each patient of a bundle or a bulk export, the sorted codes of each list. */
export function currentEntries(path: string) {
  const all = resourcesAt(path)
  const ofType = (type) => all.filter(({ resourceType }) => resourceType === type)
  return ofType('Patient').map(({ id }) => {
    const codes = (type) => {
      const active = ofType(type)
        .filter((each) => (each.subject ?? each.patient).reference.endsWith(id))
        .filter((each) => (each.status ?? each.clinicalStatus.coding[0].code) === 'active')
      return [
        ...new Set(
          active.map((each) => (each.code ?? each.medicationCodeableConcept).coding[0].code),
        ),
      ].sort()
    }
    return {
      id,
      allergies: codes('AllergyIntolerance'),
      medicines: codes('MedicationRequest'),
      problems: codes('Condition'),
    }
  })
}
