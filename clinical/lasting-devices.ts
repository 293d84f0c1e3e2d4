/** Recognises the devices that stay with a patient although no record calls them implants. */
import { deviceTerms, emergencyKindOf, type EmergencyKind } from './emergency-kind.ts'
import { isDeviceData } from './facts.ts'
import { textAt, type Json } from './json.ts'
import { isFromPatientsApplication } from './origin.ts'
import { MENTION } from './terminology/conditions.ts'
import { NOT_IMPLANTED } from './terminology/procedures.ts'
import { isAbout, extractTerms, type Terms, type Topic } from './terminology/topics.ts'

/** In ICD-10-PCS, the third character is the operation. The sixth is the device that stays, or Z. */
const LEAVES_DEVICE: Topic = { pcs: '0.[147GHLRSUV]..[^Z], X[2HNR][7GHRSUV]' }
/** Procedures whose "device" is tissue, or is removed soon. The list is model-labelled. */
const TISSUE_OR_SHORT_TERM: Topic = {
  pcs: [
    '0.[14RU]..[79AK], 0.G..[7K]', // Grafts of human tissue
    '0[^J]H..[23Y], 0JH..3', // Catheters and probes
    '0[9CD]H..[BU], 0BH1.[DE]', // Airways and feeding tubes
    '0[NP-S][GHS]..5, 0[PQ][HS]..[8BCD]', // External fixation
    '06L.[478]C', // Bands on varices
    '02HA.R, 0[24][LV]..DJ, XHR', // Short-term heart pumps, balloons and skin substitutes
  ].join(', '),
}
const IN_VESSEL: Topic = {
  names: `intraluminal devices?, coil emboli[sz]ation, (aneurysm|endovascular) coiling,
    (bare|bioactive|emboli[sz]ation|aneurysm) coils?, (coiling|clipping) of( [a-z]+){0,4} aneurysm,
    aneurysm clipping, flow diverter, stenting, endograft`,
}
/** An insulin pump is worn outside the body, but goes on dosing an unconscious patient. */
const INSULIN_PUMP: Topic = {
  icd10: 'Z9641, Z4681',
  icd9: 'V4585, V5391',
  names: 'insulin (infusion )?pump, bomba de insulina',
  unless: '^no, not, needs?, declined, refused, planned, training',
}

export function isLastingDevice(terms: Terms): boolean {
  if (isAbout(LEAVES_DEVICE, terms)) return !isAbout(TISSUE_OR_SHORT_TERM, terms)
  const isNamed =
    isAbout(INSULIN_PUMP, terms) || (isAbout(IN_VESSEL, terms) && !isAbout(NOT_IMPLANTED, terms))
  return isNamed && !isAbout(MENTION, terms)
}

/**
 * The list of the summary that a record belongs in. It knows more implants than `emergencyKindOf`.
 * It also decides what break-glass opens, and so changes only with a new `SUMMARY_RULE`.
 */
export function summaryKindOf(json: Json): EmergencyKind | undefined {
  const kind = emergencyKindOf(json)
  // Only an operation, or a record that is in no list, can turn out to be an implant.
  if (kind !== undefined && kind !== 'operation') return kind
  if (!/^(?:Condition|Procedure|Device|DeviceUseStatement)$/.test(textAt(json, 'resourceType')))
    return kind
  if (isDeviceData({ json }) || isFromPatientsApplication(json)) return kind
  return isLastingDevice([...extractTerms(json['code']), ...deviceTerms(json)]) ? 'implant' : kind
}
