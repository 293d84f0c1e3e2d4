// Generates an untidy export, and says where each resource belongs and at which level.
import { chooser } from '../helpers/choose.ts'

const coded = (system, code) => ({ coding: [{ system, code }] })
const SNOMED = 'http://snomed.info/sct'
const INSURANCE = coded('http://terminology.hl7.org/CodeSystem/v2-0203', 'MB')
const RESTRICTED = coded('http://terminology.hl7.org/CodeSystem/v3-Confidentiality', 'R').coding
const PROBLEMS = [
  { level: 'N', code: coded(SNOMED, '38341003') },
  { level: 'R', code: coded(SNOMED, '44054006'), meta: { security: RESTRICTED } },
  { level: 'V', code: coded(SNOMED, '86406008') },
]
const DRUGS = [
  { level: 'N', code: { text: 'lisinopril' } },
  { level: 'V', code: { text: 'dolutegravir' } },
]
/** These get no account, so that nothing of theirs may be stored. */
export const SKIPPED = ['ambiguous', 'erased', 'absent']
export const NEWCOMERS = ['twin', 'sister', 'unnumbered']
export const KNOWN = ['enrolled', 'reviewed']

const highest = (...levels) => [...'VRN'].find((level) => levels.includes(level))

const LABEL = { level: 'R', meta: { security: RESTRICTED } }
/** Her Patient has the label. She shares the open drug with patients who have none. */
const LABELLED = 'twin'
export const levelIn = (who, { level }) => (who === LABELLED ? highest(level, LABEL.level) : level)

/**
 * One seed gives the same export in every `space`, which sets its ids and names apart, so that
 * one hospital can take several copies. Each line has a `resource`, a `level` and its `owners`.
 */
export function generateExport(seed, space) {
  const choose = chooser(seed)
  const pick = (list) => list[choose(list.length)]
  const number = (kind, value) => ({ system: `https://${space}.example/${kind}`, value })
  const lines = []
  function add(resourceType, owners, { level = 'N', ...content }) {
    const name = `r${lines.length}`
    const id = `${space}-${name}`
    // The gateway replaces ids, so the test knows a stored resource by this extension.
    const extension = [{ url: 'https://example.org/name', valueString: name }]
    const resource = { resourceType, id, extension, ...content }
    lines.push({ name, resource, level, owners, cited: { reference: `${resourceType}/${id}` } })
    return lines.at(-1)
  }

  const policy = { ...number('policy', 'F-7001'), type: INSURANCE }
  const people = {
    enrolled: ['Ines', number('national', 'N-5001'), number('mrn', 'M-1001')],
    reviewed: ['Rosa', number('mrn', 'M-1002'), number('region', 'R-6002')],
    twin: ['Tara', policy, number('mrn', 'M-1003')],
    sister: ['Zoë', number('mrn', 'M-1004'), policy],
    unnumbered: ['Uma'],
    ambiguous: ['Alma', number('mrn', 'M-1005'), number('clinic', 'C-2005')],
    erased: ['Edith', number('mrn', 'M-1006')],
  }
  const patients = {}
  for (const [who, [given, ...identifier]] of Object.entries(people)) {
    patients[who] = add('Patient', [who], {
      ...(identifier.length > 0 && { identifier }),
      name: [{ family: space, given: [given] }],
      birthDate: '1975-04-12',
      ...(who === LABELLED && LABEL),
    })
  }
  const doctor = add('Practitioner', ['directory'], { level: 'U', name: [{ family: space }] })
  const drugs = DRUGS.map((drug) => add('Medication', [], drug))

  for (const [at, who] of [...KNOWN, ...NEWCOMERS, ...SKIPPED].entries()) {
    const subject = patients[who]?.cited ?? { reference: `Patient/${space}-absent` }
    const day = () => new Date(Date.UTC(2020, 0, lines.length)).toISOString().slice(0, 10)
    const record = (type, content) => add(type, [who], { subject, ...content })
    const reasons = [PROBLEMS[at % PROBLEMS.length], pick(PROBLEMS)].map((problem) =>
      record('Condition', { ...problem, recordedDate: day(), recorder: doctor.cited }),
    )
    // Each procedure may be the reason for the next, so a level passes along chains.
    for (let left = 2 + choose(4); left > 0; left--) {
      const { level, cited } = pick(reasons)
      const dangling = choose(3) === 0 && { location: { reference: `Location/${space}-gone` } }
      const content = { status: 'completed', performedDateTime: day(), reasonReference: [cited] }
      reasons.push(record('Procedure', { level, ...content, ...dangling }))
    }
    const drug = drugs[at % drugs.length]
    const reason = pick(reasons.slice(0, 2))
    drug.owners.push(who)
    record('MedicationRequest', {
      level: highest(drug.level, reason.level),
      status: 'active',
      intent: 'order',
      authoredOn: day(),
      medicationReference: drug.cited,
      reasonReference: [reason.cited],
    })
  }
  // A level also passes from one patient's record to another's.
  add('Procedure', ['unnumbered'], {
    level: 'V',
    status: 'completed',
    subject: patients.unnumbered.cited,
    reasonReference: [
      add('Condition', ['twin'], { ...PROBLEMS[2], subject: patients.twin.cited }).cited,
    ],
  })
  // The role is closed only by what it cites, and so goes with the record that cites it.
  const therapist = add('Practitioner', ['sister'], LABEL)
  const role = add('PractitionerRole', ['sister'], { level: 'R', practitioner: therapist.cited })
  add('Condition', ['sister'], { subject: patients.sister.cited, recorder: role.cited })
  const shuffled = []
  for (const line of lines) shuffled.splice(choose(shuffled.length + 1), 0, line)
  return { lines: shuffled, patients }
}
