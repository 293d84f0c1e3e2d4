/** Reads which device the complication of an implant names, so that the list of implants can show it. */
import type { RecordFacts } from '../facts.ts'
import { extractTerms, isAbout, type Topic } from '../terminology/topics.ts'
import { isType } from './stated.ts'

/** What goes wrong with a device. The list is model-labelled. */
const COMPLICATION: Topic = {
  icd10: 'T8[2-5], M966, M97',
  icd9: '996',
  names: `compl(ications?)?, complicacion, [a-z]*thrombos(is|ed), trombosis, embolism, (re)?stenosis, occlu(sion|ded),
    infect(ion|ed), infeccion, [a-z]*infektion, inflammat[a-z]+, [a-z]+itis, sepsis, abscess, ha?emorrhage,
    ha?ematoma, (mal|dys)function[a-z]*, failure, failed, breakdown, broken, displace[a-z]+, dislo[cd][a-z]+,
    migrat[a-z]+, loosening, leak[a-z]*, ruptured?, erosion, fracture, osteolysis, obstruct[a-z]+,
    blocked, pain[a-z]*, contracture, disorder, pacemaker syndrome`,
  unless: '^presence of, in situ, in place, ^s p, ^status post, ^history of',
}
/** The words that say where a device is, or of what kind. */
const QUALIFIER = `left|right|internal|automatic|implant(?:able|ed)|permanent|cardiac|cardioverter|heart|
  aortic|mitral|mechanical|coronary|artery|vascular|peripheral|biliary|ureteral|indwelling|hip|knee|
  shoulder|joint|valve|ventricular|intracranial|ventriculoperitoneal|vp|electronic|spinal|cord|breast|penile`
/** "Prosthetic devices, implants and grafts" names a whole class, and is not among these. */
const DEVICE = `pacemaker|defibrillator|a?icd|stent|shunt|[a-z]*stimulator|lvad|assist device|
  (?:ivc|vena caval?) filter|insulin pump|intraocular lens|intrauterine contraceptive device|iud|
  (?:breast|cochlear) implant|(?:hip|knee|shoulder|joint|valve|breast) (?:prosthesis|replacement|arthroplasty)|
  (?:bio)?prosthetic (?:[a-z]+ ){0,2}?(?:hip|knee|shoulder|joint|valve)|mechanical (?:[a-z]+ )?valve|
  fixation device|marcapasos|[a-z]*schrittmacher`
const DEVICE_NAME = new RegExp(
  `\\b(?:(?:${QUALIFIER}) ){0,5}(?:${DEVICE})\\b`.replaceAll(/\n\s*/g, ''),
  'i',
)

/** The end of a name that says why a device was put in, as in "pacemaker for heart failure". */
const INDICATION = / (?:for|due to|because of) .*/

export function isComplication(record: RecordFacts): boolean {
  if (!isType(record, 'Condition')) return false
  const terms = extractTerms(record.json!['code'])
  return isAbout(
    COMPLICATION,
    terms.map(({ field, term }) => ({ field, term: term.replace(INDICATION, '') })),
  )
}

/** The device in a complication's name, in the sender's words, or ''. */
export function deviceNamedBy({ title }: RecordFacts): string {
  const [name = ''] = DEVICE_NAME.exec(title) ?? []
  return name.charAt(0).toUpperCase() + name.slice(1)
}
