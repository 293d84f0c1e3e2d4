/** Recognizes a drug test by its local name. The drug's name alone may be that of a medicine. */
import { asText, valuesAt, type JsonObject } from '../fhir/json.ts'

const anyOf = (words: string): RegExp =>
  new RegExp(`(?<![a-z])(?:${words.trim().split(/\s+/).join('|')})(?![a-z])`, 'i')

/** Drugs that are screened for. This list and the next ones are model-labelled. */
const DRUG = anyOf(`opi opiates? opioids? amph amphet (?:meth)?am(?:ph|f)etamines? methamph?
  benzos? benzodia[a-z]{0,9} bzo bzd barbs? barbit(?:urates?)? cannab[a-z]{0,9} thc coc fent
  (?:nor)?fentanyl oxycod (?:nor)?(?:oxy|hydro)(?:codone|morphone) morphine codeine tramadol
  tapentadol meperidine propoxyphene eddp ketamine xylazine methaqualone ethanol etg
  (?:nor)?diazepam (?:ox|tem|lor|clon)azepam alprazolam`)
const TEST = anyOf(`u ur urn urine ua scr scrn screen(?:ing)? ql qual qualitative quant conf
  confirm(?:ation)? metabolites? tox saliva hair meconium serum lvl`)
const FINDING = /^(?:presumptive |not |none )?(?:pos|neg|positive|negative|detected|ng\/ml)\b/i
const PANEL = anyOf(`(?:drugs?|tox|doa|pcp).(?:scr|scrn|scn) (?:u|ur|urine).(?:drugs?|tox|pcp|doa)
  (?:pcp|toxicology),?.(?:ur|urine) (?:drugs?|tox|toxicology|doa).panel`)

/** Whether a resource names a drug panel, or a drug together with a word or a result of testing. */
export function isDrugTest(type: string, resource: JsonObject): boolean {
  if (!/^(?:Observation|DiagnosticReport|ServiceRequest)$/.test(type)) return false
  return [resource, ...valuesAt(resource, 'component')].some((part) => {
    const texts = (...paths: string[]): string[] =>
      paths.flatMap((path) => valuesAt(part, path)).flatMap((each) => asText(each) ?? [])
    const wordsOf = (name: string): string[] =>
      texts(`${name}.text`, `${name}.coding.display`, `${name}.coding.code`)
    const name = wordsOf('code').join('\n')
    if (PANEL.test(name)) return true
    if (!DRUG.test(name) || /\bIgE\b|allerg/i.test(name)) return false
    const values = [
      ...texts('valueString', 'valueQuantity.unit'),
      ...wordsOf('valueCodeableConcept'),
    ]
    return TEST.test(name) || values.some((value) => FINDING.test(value))
  })
}
