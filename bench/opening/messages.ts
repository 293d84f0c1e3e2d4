/** Writes one patient's HL7 v2 messages, visit by visit. Every length has the same drugs, tests and problems. */

/** Each letter is one message of a visit, by the keys of `MESSAGES`. */
const SHAPES = {
  /** Stays with 40 % laboratory panels, 35 % doses, 18 % drug orders and 7 % ADT. */
  ward: { steps: 'AOPDEODPDODEPDOEDPDETOPDEDPODEDPODEDPDEX', hoursApart: 3, patientClass: 'I' },
  /** Outpatient visits, each with diagnoses, vital signs, a note, three renewed drugs and one that is stopped. */
  clinic: { steps: 'GVPRRRRSNX', hoursApart: 12, patientClass: 'O' },
} as const
export type Shape = keyof typeof SHAPES

const TESTS = [
  ['2951-2^Sodium', 135, 'mmol/L'],
  ['2823-3^Potassium', 3, 'mmol/L'],
  ['2075-0^Chloride', 98, 'mmol/L'],
  ['1963-8^Bicarbonate', 22, 'mmol/L'],
  ['3094-0^Urea nitrogen', 12, 'mg/dL'],
  ['2160-0^Creatinine', 1, 'mg/dL'],
  ['2345-7^Glucose', 90, 'mg/dL'],
  ['17861-6^Calcium', 8, 'mg/dL'],
] as const
const VITAL_SIGNS = [
  ['8867-4^Heart rate', 70, '/min'],
  ['29463-7^Body weight', 68, 'kg'],
] as const
const DRUGS = [
  '314076^Lisinopril 10 MG Oral Tablet',
  '617311^Atorvastatin 40 MG Oral Tablet',
  '310429^Furosemide 20 MG Oral Tablet',
  '313782^Acetaminophen 325 MG Oral Tablet',
]
const DIAGNOSES = ['I10^Essential hypertension', 'I50.9^Heart failure', 'E78.5^Hyperlipidemia']
const ALLERGY = 'AL1|1|DA|7980^Penicillin G^RXNORM|SV|Hives'
const TABLET = '1||{tbl}^tablet^UCUM'
const BY_MOUTH = 'RXR|PO^Oral^HL70162'
const HOUR_MS = 3_600_000

/** Where a message stands in the chart. */
interface Step {
  /** The number of messages that follow it, so that charts of all lengths end alike. */
  readonly fromEnd: number
  readonly id: string
  readonly isFirstVisit: boolean
  /** The time of the message that comes so many later. */
  timeOf(later?: number): string
  /** The visit's PV1 segment. */
  visit(endTime?: string): string
  /** The number and the drug of this visit's newest order. */
  readonly order: { readonly id: string; readonly drug: string }
}

type Content = readonly [sender: string, type: string, ...segments: string[]]
type Test = readonly [code: string, lowest: number, unit: string]

function results(step: Step, sender: string, panel: string, tests: readonly Test[]): Content {
  const time = step.timeOf()
  return [
    sender,
    'ORU^R01',
    step.visit(),
    `OBR|1||${step.id}^${sender}|${panel}^LN|||${time}${'|'.repeat(15)}${time}|||F`,
    ...tests.map(([code, lowest, unit], at) => {
      const value = (lowest + ((step.fromEnd + at) % 17) / 10).toFixed(1)
      return `OBX|${at + 1}|NM|${code}^LN||${value}|${unit}|${lowest}-${lowest + 2}|N|||F`
    }),
  ]
}

function drugOrder(step: Step, control: string, timing: string): Content {
  const { id, drug } = step.order
  const common = `ORC|${control}|${id}|||||||${step.timeOf()}`
  return ['PHARM', 'RDE^O11', step.visit(), common, `RXE||${drug}|${TABLET}`, timing, BY_MOUTH]
}

function dose(step: Step): Content {
  const { id, drug } = step.order
  const time = step.timeOf()
  const given = `RXA|0|1|${time}|${time}|${drug}|1|{tbl}^tablet^UCUM${'|'.repeat(13)}CP`
  return ['PHARM', 'RAS^O17', step.visit(), `ORC|RE|${id}`, given, BY_MOUTH]
}

function note(step: Step): Content {
  const text = `Seen on ${step.timeOf()}. ${'She feels well, and takes her tablets. '.repeat(30)}`
  const header = `TXA|1|11506-3^Progress note^LN|TX|${step.timeOf()}${'|'.repeat(8)}${step.id}^NOTES|||||AU`
  return [
    'NOTES',
    'MDM^T02',
    step.visit(),
    header,
    `OBX|1|TX|11506-3^Progress note^LN||${text}||||||F`,
  ]
}

const diagnoses = DIAGNOSES.map((each, at) => `DG1|${at + 1}||${each}^I10|||F`)
const background = ({ isFirstVisit }: Step): string[] => (isFirstVisit ? [ALLERGY] : [])

const MESSAGES: Readonly<Record<string, (step: Step) => Content>> = {
  A: (step) => ['REG', 'ADT^A01', step.visit(), ...background(step)],
  G: (step) => ['REG', 'ADT^A04', step.visit(), ...background(step), ...diagnoses],
  T: (step) => ['REG', 'ADT^A02', step.visit().replace('W4^1', 'W4^2')],
  X: (step) => ['REG', 'ADT^A03', step.visit(step.timeOf())],
  E: (step) => results(step, 'LAB', '24326-1^Electrolytes', TESTS.slice(0, 4)),
  P: (step) => results(step, 'LAB', '51990-0^Basic metabolic panel', TESTS),
  V: (step) => results(step, 'WARD', '85353-1^Vital signs', VITAL_SIGNS),
  O: (step) => drugOrder(step, 'NW', `TQ1|1||BID||||${step.timeOf()}|${step.timeOf(8)}`),
  R: (step) => drugOrder(step, 'NW', `TQ1|1||QD||||${step.timeOf()}`),
  S: (step) => drugOrder(step, 'DC', `TQ1|1||QD||||${step.timeOf(-1)}|${step.timeOf()}`),
  D: dose,
  N: note,
}

export interface History {
  readonly shape: Shape
  readonly count: number
  /** The patient's record number and family name. */
  readonly name: string
  /** The time of the last message. */
  readonly endMs: number
}

/** Returns the messages of each visit, oldest first. The first visit is cut short to fit `count`. */
export function visitsOf({ shape, count, name, endMs }: History): string[][] {
  const { steps, hoursApart, patientClass } = SHAPES[shape]
  const visitCount = Math.ceil(count / steps.length)
  const timeAt = (fromEnd: number): string =>
    `${new Date(endMs - fromEnd * hoursApart * HOUR_MS).toISOString().replace(/\D/g, '').slice(0, 14)}+0000`

  function message(visitsAfter: number, at: number): string {
    const first = (visitsAfter + 1) * steps.length - 1
    const fromEnd = first - at
    const orders = steps.slice(0, at + 1).replace(/[^OR]/g, '').length
    const [sender, type, ...segments] = MESSAGES[steps[at]!]!({
      fromEnd,
      id: `${name}-${fromEnd}`,
      isFirstVisit: visitsAfter === visitCount - 1,
      timeOf: (later = 0) => timeAt(fromEnd - later),
      visit: (endTime = '') =>
        `PV1|1|${patientClass}|W4^1^A${'|'.repeat(16)}${name}-${visitsAfter}^^^BENCH^VN${'|'.repeat(25)}${timeAt(first)}|${endTime}`,
      order: {
        id: `${name}-${visitsAfter}-${orders}^PHARM`,
        drug: `${DRUGS.at((orders - 1) % DRUGS.length)}^RXNORM`,
      },
    })
    return [
      `MSH|^~\\&|${sender}|BENCH|STELE|HUB|${timeAt(fromEnd)}||${type}|${name}-${fromEnd}|P|2.5.1`,
      `PID|1||${name}^^^&2.999.95&ISO^MR||${name}^Ines||19500101|F`,
      ...segments,
    ].join('\r')
  }

  return Array.from({ length: visitCount }, (_, visit) => {
    const length = visit === 0 ? count - (visitCount - 1) * steps.length : steps.length
    return Array.from({ length }, (_, at) => message(visitCount - 1 - visit, at))
  })
}
