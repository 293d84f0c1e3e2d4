/**
 * The HL7 v2 messages that the fixture of 0.5.0 has received. All data is made up. A test may send
 * them again. Do not change them: the fixture holds these very bytes.
 */
import { segment } from '../../helpers/inputs/hl7v2.ts'
import { BIRTH_DATE, NUMBERS } from '../protocol-4/requests.ts'

/** The short name of the patient whom the departments write about. */
export const PATIENT = 'dora'
/** The only sender that has `acknowledge: queued`. */
export const QUEUED_SENDER = 'ANALYSER'
export const POTASSIUM = '2823-3'
export const SODIUM = '2951-2'

const PRESCRIBER = '4711^Ito^Ken^^^Dr^^^City'

/** `time` is the day and hour in September 2026, such as `0109`. */
const at = (time: string) => `202609${time}0000+0000`

function message(header: { from; type; id; time; patient? }, ...segments: string[]): string {
  const { from, type, id, time, patient = PATIENT } = header
  const number = `${patient}^^^City&${NUMBERS.replace('urn:oid:', '')}&ISO^MR`
  return [
    `MSH|^~\\&|${from}|CITY|STELE|CITY|${at(time)}||${type}|${id}|P|2.5.1`,
    `PID|1||${number}||${patient}^Sam||${BIRTH_DATE.replaceAll('-', '')}|F`,
    ...segments,
  ].join('\r')
}

export const controlIdOf = (text: string): string => text.split('|')[9]!

const ORAL = 'RXR|PO^Oral^HL70162'
const WARD = segment('PV1', { 1: '1', 2: 'I', 3: '4W^12^1', 19: 'V41', 44: at('0107') })
const orc = (control: string, number: string, time: string, more = {}) =>
  segment('ORC', { 1: control, 2: `${number}^EHR`, 9: at(time), ...more })
const dose = (drug: string, amount: string, unit: string, more = {}) =>
  segment('RXE', { 2: drug, 3: amount, 5: unit, ...more })

const METHOTREXATE = 'MTX^Methotrexate 2.5 mg tablet^L'
const WARFARIN = 'WARF^Warfarin^L'
const CEFTRIAXONE = 'CTX^Ceftriaxone^L'
const COLCHICINE = 'COL^Colchicine 0.5 mg tablet^L'

export const PHARMACY = [
  message(
    { from: 'PHARM', type: 'RDE^O11', id: 'WEEKLY', time: '0108' },
    orc('NW', 'P1', '0108', { 12: PRESCRIBER, 29: 'O' }),
    dose(METHOTREXATE, '15', 'mg', { 10: '24', 11: 'TAB', 12: '2' }),
    'TQ1|1||200571&Once weekly on Monday&L|0900',
    ORAL,
  ),
  message(
    { from: 'EHR', type: 'OMP^O09', id: 'ORDERED', time: '0109' },
    orc('NW', 'P2', '0109'),
    'TQ1|1||QD',
    segment('RXO', { 1: WARFARIN, 2: '1', 4: 'TAB', 14: PRESCRIBER, 18: '5', 19: 'mg' }),
    ORAL,
  ),
  message(
    { from: 'PHARM', type: 'RDE^O11', id: 'ENCODED', time: '0110' },
    orc('XO', 'P2', '0110', { 3: 'R2^PHARM' }),
    dose(WARFARIN, '1', 'TAB', { 25: '5', 26: 'mg' }),
    'TQ1|1||QD|1800',
    ORAL,
  ),
  message(
    { from: 'PHARM', type: 'RDE^O11', id: 'MAXIMUM', time: '0111' },
    orc('NW', 'P3', '0111'),
    dose(COLCHICINE, '0.5', 'mg', { 13: PRESCRIBER, 19: '1.5^mg' }),
    'TQ1|1||Q2H~PRN',
    ORAL,
  ),
  message(
    { from: 'PHARM', type: 'RDE^O11', id: 'INFUSION', time: '0112' },
    WARD,
    orc('NW', 'P4', '0112', { 12: PRESCRIBER, 29: 'I' }),
    dose(CEFTRIAXONE, '2', 'g', { 23: '200', 24: 'mL/hr' }),
    segment('TQ1', { 1: '1', 3: 'Q24H', 6: '7^d', 7: at('0113'), 14: '7' }),
    'RXR|IV^Intravenous^HL70162',
    'RXC|B|NS^Sodium chloride 0.9%^L|100|mL',
    `RXC|A|${CEFTRIAXONE}|2|g`,
  ),
  message(
    { from: 'MAR', type: 'RAS^O17', id: 'GIVEN', time: '0119' },
    WARD,
    orc('RE', 'P2', '0119'),
    `RXA|0|1|${at('0118')}|${at('0118')}|${WARFARIN}|1|TAB||||||5|mg||||||CP`,
    ORAL,
  ),
  message(
    { from: 'PHARM', type: 'RDS^O13', id: 'DISPENSED', time: '0209' },
    orc('RE', 'P1', '0209'),
    `RXD|1|${METHOTREXATE}|${at('0209')}|24|TAB||RX-1`,
    ORAL,
  ),
]

/** Stops the order of `MAXIMUM`. The fixture has not received this message. */
export const STOP = message(
  { from: 'PHARM', type: 'RDE^O11', id: 'STOP', time: '2009' },
  orc('DC', 'P3', '2009', { 5: 'DC' }),
  dose(COLCHICINE, '0.5', 'mg'),
)

/** Builds prescriptions that differ only in their control id and their order number. */
const prescriptionOf =
  (drug: string, prescriber: { orc?: object; rxe?: object }) => (id: string, number: string) =>
    message(
      { from: 'PHARM', type: 'RDE^O11', id, time: '0308' },
      orc('NW', number, '0308', { 29: 'O', ...prescriber.orc }),
      dose(drug, '1', 'TAB', {
        10: '8',
        11: 'TAB',
        19: '2^TAB',
        25: '70',
        26: 'mg',
        ...prescriber.rxe,
      }),
      'TQ1|1||200571&Once weekly on Monday&L|0700',
      ORAL,
    )

/** The patient has erased these two. Each names its prescriber in another field. */
export const ERASED = [
  {
    drug: 'Alendronate',
    number: 'P5',
    build: prescriptionOf('ALE^Alendronate^L', { orc: { 12: PRESCRIBER } }),
  },
  {
    drug: 'Risedronate',
    number: 'P6',
    build: prescriptionOf('RIS^Risedronate^L', { rxe: { 13: PRESCRIBER } }),
  },
]

/** Is like the erased prescriptions, but of another drug. The fixture has not received it. */
export const NOT_ERASED = prescriptionOf('IBA^Ibandronate^L', { rxe: { 13: PRESCRIBER } })(
  'OTHER',
  'P7',
)

const obr = (
  number: string,
  test: string,
  time: string,
  section: string,
  status: string,
  more = {},
) =>
  segment('OBR', {
    1: '1',
    3: number,
    4: test,
    7: at('0108'),
    22: at(time),
    24: section,
    25: status,
    ...more,
  })
const organism = (line: number, group: number, name: string, status: string) =>
  `OBX|${line}|CWE|11475-1^Microorganism identified^LN|${group}|${name}^L||||||${status}`
const susceptibility = (
  line: number,
  group: number,
  drug: string,
  result: string,
  status: string,
) => `OBX|${line}|ST|${drug}^L|${group}|${result}|||${result}|||${status}`

const URINE_CULTURE = '630-4^Urine culture^LN'

/** The final urine culture renumbers its isolates. The blood culture has a child order. */
export const MICROBIOLOGY = [
  message(
    { from: 'MICRO', type: 'ORU^R01', id: 'URINE-EARLY', time: '0208' },
    obr('M1^MICRO', URINE_CULTURE, '0208', 'MB', 'P'),
    organism(1, 1, 'ESCOLI^Escherichia coli', 'P'),
    susceptibility(2, 1, 'MER^Meropenem', 'S', 'P'),
    susceptibility(3, 1, 'NIT^Nitrofurantoin', 'S', 'P'),
  ),
  message(
    { from: 'MICRO', type: 'ORU^R01', id: 'URINE-FINAL', time: '0309' },
    obr('M1^MICRO', URINE_CULTURE, '0309', 'MB', 'F'),
    organism(1, 1, 'PSEOSA^Pseudomonas aeruginosa', 'F'),
    susceptibility(2, 1, 'MER^Meropenem', 'R', 'F'),
    organism(3, 2, 'ESCOLI^Escherichia coli', 'F'),
    susceptibility(4, 2, 'MER^Meropenem', 'S', 'F'),
    susceptibility(5, 2, 'NIT^Nitrofurantoin', 'S', 'F'),
  ),
  message(
    { from: 'MICRO', type: 'ORU^R01', id: 'BLOOD', time: '0408' },
    obr('M2^MICRO', '600-7^Blood culture^LN', '0408', 'MB', 'F'),
    'OBX|1|TX|664-3^Gram stain^LN||Gram positive cocci in chains||||||F',
    organism(2, 1, 'ENTLIS^Enterococcus faecalis', 'F'),
    obr('M3^MICRO', '29576-6^Susceptibility panel^LN', '0408', 'MB', 'F', {
      1: '2',
      26: '11475-1&Microorganism identified&LN^1^Enterococcus faecalis',
      29: '^M2&MICRO',
    }),
    'OBX|1|SN|28-1^Ampicillin MIC^LN|1|<=^2|ug/mL||S|||F',
    'OBX|2|SN|524-9^Vancomycin MIC^LN|1|^1|ug/mL||S|||F',
  ),
]

const impression = (text: string) => `OBX|2|TX|19005-8^Impression^LN||${text}||||||F`

export const RADIOLOGY = [
  message(
    { from: 'RIS', type: 'ORU^R01', id: 'HEAD', time: '0110' },
    obr('A1^RIS', 'CTH^CT head^L', '0110', 'CT', 'F'),
    'OBX|1|TX|18782-3^Findings^LN||Crescent of blood over the left convexity.~No midline shift.||||||F',
    impression('Left subdural hematoma, 9 mm.'),
  ),
  message(
    { from: 'RIS', type: 'ORU^R01', id: 'WRIST', time: '0111' },
    obr('A2^RIS', 'XRW^X-ray left wrist^L', '0111', 'RAD', 'F', { 7: at('0109') }),
    'OBX|1|TX|18782-3^Findings^LN||The carpal bones are aligned.||||||F',
    impression('No acute abnormality.'),
  ),
  message(
    { from: 'RIS', type: 'ORU^R01', id: 'CHEST', time: '0112' },
    obr('A3^RIS', 'XRC^X-ray chest^L', '0112', 'RAD', 'F', { 7: at('0110') }),
    'OBX|1|TX|XRC&GDT|1|The heart is of normal size.||||||F',
    'OBX|2|TX|XRC&IMP|1|Small left pleural effusion.||||||F',
  ),
]

/** All that stays in the patient's chart, in the order in which it was sent. */
export const DEPARTMENTS = [...PHARMACY, ...MICROBIOLOGY, ...RADIOLOGY]

const result = (header, test: string, value: number, status = 'F') =>
  message(
    { from: QUEUED_SENDER, type: 'ORU^R01', ...header },
    obr(`L-${test}`, `${test}^^LN`, header.time, 'CH', status),
    `OBX|1|NM|${test}^^LN||${value}|mmol/L^^UCUM|||||${status}`,
  )

/** Is charted before the queue stalls. */
export const CHARTED = result({ id: 'FIRST', time: '0509', patient: 'quincy' }, POTASSIUM, 4.1)

const NEW_RESULT = result({ id: 'NEW', time: '0511', patient: 'quincy' }, SODIUM, 139.5)

/** These wait in the queue: a correction, a result that came twice, and one of an unknown patient. */
export const QUEUED = [
  result({ id: 'CORRECTION', time: '0510', patient: 'quincy' }, POTASSIUM, 4.7, 'C'),
  NEW_RESULT,
  NEW_RESULT,
  result({ id: 'NEWCOMER', time: '0512', patient: 'nell' }, SODIUM, 131.5),
]
