/** Maps AL1 and IAM segments, which agree in their first five fields, to AllergyIntolerances. */
import type { Hints } from '../conversion.ts'
import type { Role } from '../updates/state.ts'
import type { Chart } from './chart.ts'
import { concept, conceptKey, standardConcept, UNKNOWN, readWords } from './codes.ts'
import { entityIdentifier } from './datatypes.ts'
import { clearedPaths, table, type Element } from './json.ts'
import type { Segment } from './message.ts'

const category = table({
  medication: 'DA DRUG MED MEDICATION',
  food: 'FA FOOD',
  environment: 'EA AA PA LA ENVIRONMENT ENVIRONMENTAL',
})
const severity = table({
  severe: 'SV SEV SEVERE HIGH',
  moderate: 'MO MOD MODERATE MED MEDIUM',
  mild: 'MI MILD LOW',
})
/** HL7 tables 0436 and 0438. */
const kind = table({ allergy: 'AL', intolerance: 'IN' })
const verification = table({ confirmed: 'C I', unconfirmed: 'U P S D', 'entered-in-error': 'E' })

/** Adds every AL1 and IAM. `role` says whether the message states them, or only repeats them. */
export function addAllergies(chart: Chart, role: Role): void {
  for (const segment of chart.segments) {
    if (segment.name === 'AL1' || segment.name === 'IAM') addAllergy(chart, segment, role)
  }
}

/** Looks up a field's code, or else its text. One that the table lacks is reported. */
function readCode(
  chart: Chart,
  segment: Segment,
  field: number,
  lookUp: typeof severity,
): string | undefined {
  const words = [segment.get(field), segment.get(field, 2)].filter(Boolean)
  const found = words.map(lookUp).find(Boolean)
  // HL7's codes for "unknown" and "miscellaneous" have no counterpart in FHIR, and need no warning.
  if (!found && words[0] && !/^(?:U|UNKNOWN|MA|MC)$/i.test(words[0]))
    chart.omit(
      `${segment.name}-${field}`,
      `an ${segment.name}-${field} is not a known code and is only in the original`,
    )
  return found
}

function addAllergy(chart: Chart, segment: Segment, role: Role): void {
  const iam = segment.name === 'IAM' ? segment : undefined
  const code = concept(segment.first(3))
  if (code === undefined && !iam?.get(7)) {
    chart.warnings.add(`an ${segment.name} without an allergen was left out`)
    return
  }
  const manifestation = segment
    .all(5)
    .map((reaction) => ({ text: readWords(reaction) || 'unknown' }))
  const level = readCode(chart, segment, 4, severity)
  const hasReaction = manifestation.length > 0 || level !== undefined
  const onsetField = iam ? 11 : 6
  const reaction = {
    manifestation: manifestation.length > 0 ? manifestation : [UNKNOWN],
    severity: level,
  }
  const allergy = {
    clinicalStatus: standardConcept('allergyintolerance-clinical', 'active'),
    category: segment.cleared(2) ?? [readCode(chart, segment, 2, category)],
    code,
    patient: chart.subject,
    onsetDateTime: segment.cleared(onsetField) ?? chart.times.dateTime(segment, onsetField),
    reaction: hasReaction ? [reaction] : [],
    ...(iam && mapIamFields(chart, iam)),
  }
  const hints = readHints(segment, allergy, role)
  chart.add('AllergyIntolerance', [conceptKey(segment.first(3)) || iam?.get(7)], allergy, [], hints)
}

/**
 * Tells the update rules what the sender does with the allergy. IAM-6 is an action code, and IAM-17
 * a status.
 */
function readHints(segment: Segment, allergy: Element, role: Role): Hints {
  const iam = segment.name === 'IAM' ? segment : undefined
  const reaction = { severity: segment.cleared(4), manifestation: segment.cleared(5) }
  // A sender takes a value back with `""`, or by omitting it from an AL1 that is always complete.
  const isTakenBack = (field: number): boolean => {
    if (segment.cleared(field)) return true
    return !iam && segment.first(3).sender.snapshots && segment.all(field).length === 0
  }
  // It adds, deletes, inactivates or updates the allergy, or calls it erroneous or inactive.
  const isExplicitAction = iam && (/^[ADIU]$/i.test(iam.get(6)) || /^[EI]$/i.test(iam.get(17)))
  // The action code X means "no change".
  const keepsStatus = iam && /^X$/i.test(iam.get(6)) && !iam.get(17)
  // These override what the resource shows. An empty list takes a fact back, and none says nothing.
  const claims: Record<string, string[] | undefined> = {}
  if (keepsStatus) claims['status'] = undefined
  if (isTakenBack(4)) claims['severity'] = []
  if (isTakenBack(5)) claims['reaction'] = []
  return {
    cleared: clearedPaths({ ...allergy, reaction }),
    isChange: /^U$/i.test(iam?.get(6) ?? ''),
    isPartial: iam !== undefined || role === 'copy',
    defaults: keepsStatus ? ['clinicalStatus'] : [],
    role: isExplicitAction && role !== 'copy' ? 'action' : role,
    claims,
  }
}

function mapIamFields({ times, facility }: Chart, iam: Segment): Element {
  const verificationCode = /^D$/i.test(iam.get(6)) ? 'entered-in-error' : verification(iam.get(17))
  const status = [6, 17].some((field) => /^I$/i.test(iam.get(field))) ? 'inactive' : 'active'
  return {
    identifier: [entityIdentifier(iam.first(7), facility, 'allergy')],
    clinicalStatus: standardConcept(
      'allergyintolerance-clinical',
      verificationCode === 'entered-in-error' ? undefined : status,
    ),
    verificationStatus: standardConcept('allergyintolerance-verification', verificationCode),
    type: iam.cleared(9) ?? kind(iam.get(9)),
    recordedDate: times.dateTime(iam, 13),
    note: iam.cleared(8) ?? [{ text: iam.first(8).text() }],
  }
}
