/** Reduces the dosages of converted messages to those of release 0.5.0, which had no details or maximum. */
import { DOSAGE_DETAIL_URI, instructionsOf, kindOfDetail } from '../../clinical/dosage-details.ts'
import { listOf, objectOf, textAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

export function withoutPrescriptionDetails({ dosageInstruction }: Resource): Resource {
  if (dosageInstruction === undefined) return {}
  const dosages = listOf(dosageInstruction).map((each) => {
    const { additionalInstruction: _all, maxDosePerPeriod: _maximum, ...dosage } = objectOf(each)
    const others = instructionsOf(objectOf(each)).filter((one) => kindOfDetail(one) === '')
    return others.length > 0 ? { ...dosage, additionalInstruction: others } : dosage
  })
  const stated = dosages.filter((dosage) => Object.keys(dosage).length > 0)
  return { dosageInstruction: stated.length > 0 ? stated : undefined }
}

export function withoutGivenDetails({ dosage }: Resource): Resource {
  const { extension, text, ...elements } = objectOf(dosage)
  if (textAt(extension, 'url') !== DOSAGE_DETAIL_URI) return {}
  const words = textAt(extension, 'valueString')
  if (text === words) return { dosage: elements }
  const suffix = `; ${words}`
  const hasSuffix = typeof text === 'string' && text.endsWith(suffix)
  return { dosage: { text: hasSuffix ? text.slice(0, -suffix.length) : text, ...elements } }
}
