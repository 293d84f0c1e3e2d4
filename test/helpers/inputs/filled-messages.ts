// A message of each type, with every segment that it may have and every field filled.
// Releases have converted these very values, so change none. See filled-sources.ts.
import { fillSegment, type IsSent, type SegmentPlan } from './filled-segments.ts'

const PATIENT: SegmentPlan[] = [['PID', { 3: 'B-100^^^Birchfield^MR' }], 'PD1', 'NK1']
const VISIT: SegmentPlan[] = [...PATIENT, 'PV1', 'PV2']

const orc = (control: string): SegmentPlan => ['ORC', { 1: control }]
const obx = (type: string, code: string, value: string, more = {}): SegmentPlan => [
  'OBX',
  { 2: type, 3: code, 5: value, ...more },
]
/** A dose that was given has no reason for a refusal. */
const GIVEN: SegmentPlan = ['RXA', { 18: '' }]
const VACCINE = '140^Influenza^CVX^49281-0421-50^Fluzone^NDC'
const PDF = 'Lab^AP^PDF^Base64^JVBERi0x'
const VITAL_SIGNS = [
  obx('NM', '29463-7^Body weight^LN', '70', { 6: 'kg^kilogram^UCUM' }),
  obx('NM', '8480-6^Systolic^LN', '142', { 6: '0004-0f20^mmHg^MDIL' }),
  obx('NM', '8462-4^Diastolic^LN', '91', { 6: 'mmHg' }),
]
const VALUES = [
  obx('SN', '2823-3^Potassium^LN', '<^0.50'),
  obx('SN', '5048-4^Titre^LN', '^1^:^128'),
  obx('SN', '5821-4^Leukocytes^LN', '^10^-^20'),
  obx('CWE', '882-1^Blood group^LN', '278149003^A positive^SCT^AP^A pos^L^1^2^Group A'),
  obx('ST', '5778-6^Colour^LN', 'Yellow'),
  obx('TS', '8665-2^Last period^LN', '20240105'),
  obx('ED', '11502-2^Report^LN', PDF),
  obx('RP', 'IMG^Image^L', 'https://example.org/1^Archive^IM^JPEG'),
]
const ADMISSION: SegmentPlan[] = [
  'EVN',
  ...VISIT,
  'ROL',
  'OBX',
  ...VITAL_SIGNS,
  obx('CWE', '75320-2^Advance directive^LN', '304253006^Not for resuscitation^SCT'),
  ...'AL1 DG1 DRG PR1 GT1 IN1 ACC'.split(' '),
]
const ORDER: SegmentPlan[] = ['TQ1', 'TQ2', 'OBR', 'NTE', 'PRT', 'DG1', 'OBX']
const REQUESTED: SegmentPlan[] = ['TQ1', 'TQ2', 'RXO', 'NTE', 'RXR', 'RXC']
const ENCODED: SegmentPlan[] = ['RXE', 'NTE', 'TQ1', 'TQ2', 'RXR', 'RXC', ['RXC', { 1: 'A' }]]
const DOCUMENT: SegmentPlan[] = ['EVN', ...VISIT, orc('RE'), 'TQ1', 'OBR', 'NTE']
const APPOINTMENT = ['SCH', 'TQ1', 'NTE', ...VISIT, ...'OBX DG1 RGS AIS AIG AIL AIP'.split(' ')]

const report = (code: string, section: string, more = {}): SegmentPlan[] => [
  orc('RE'),
  ['OBR', { 4: code, 24: section, 26: '', 29: '', ...more }],
  'NTE',
  'TQ1',
]
const organism = (subId: string, name: string): SegmentPlan[] => [
  obx('CWE', '600-7^Bacteria identified^LN', name, { 4: subId }),
  obx('ST', '564-5^Colony count^LN', 'Many', { 4: subId }),
]
const susceptibility = (subId: string): SegmentPlan[] => [
  ...report('29576-6^Susceptibility^LN', 'MB', {
    3: `S${subId}`,
    26: `600-7&Bacteria identified&LN^${subId}^Organism`,
    29: 'OBRf2&Birchfield^OBRf3&Birchfield',
  }),
  obx('SN', '28-1^Ampicillin^LN', `>=^${subId}6`, { 4: subId, 6: 'ug/mL^^UCUM', 8: 'R' }),
]

/** The segments of each message, by its type and, after a space, what sets it apart. */
const MESSAGES: Readonly<Record<string, readonly SegmentPlan[]>> = {
  'ADT^A01': ADMISSION,
  'ADT^A02': ['EVN', ...VISIT],
  'ADT^A03': ['EVN', ...VISIT, 'DG1', 'PR1'],
  'ADT^A04': ['EVN', ...PATIENT, ['PV1', { 2: 'E', 45: '' }], 'PV2', ['DG1', { 6: 'A' }]],
  'ADT^A05': ['EVN', ...PATIENT, ['PV1', { 2: 'P' }], 'PV2', ['PR1', { 5: '202404010800' }]],
  'ADT^A08': ADMISSION,
  'ADT^A11': ['EVN', ...VISIT],
  'ADT^A31': ['EVN', ...VISIT, 'AL1'],
  'ADT^A40': ['EVN', ...PATIENT, 'MRG', 'PV1'],
  'ADT^A60': ['EVN', ...VISIT, 'IAM', 'NTE', 'IAR'],
  'ORU^R01': [...VISIT, orc('RE'), ...ORDER, 'NTE', ...VALUES, 'FT1', 'CTI', 'SPM', 'OBX'],
  'ORU^R01 vital signs': [...VISIT, ...report('85353-1^Vital signs^LN', 'NRS'), ...VITAL_SIGNS],
  'ORU^R01 microbiology': [
    ...VISIT,
    ...report('600-7^Blood culture^LN', 'MB'),
    obx('TX', '664-3^Gram stain^LN', 'Gram-negative rods'),
    ...organism('1', '112283007^Escherichia coli^SCT'),
    ...organism('2', '3092008^Staphylococcus aureus^SCT'),
    'SPM',
    ...susceptibility('1'),
    ...susceptibility('2'),
  ],
  'ORU^R01 radiology': [
    ...VISIT,
    ...report('24725-4^CT head^LN', 'CT'),
    obx('TX', '24725-4&GDT^Findings^LN', 'A thin collection.', { 4: '1' }),
    obx('TX', '24725-4&GDT^Findings^LN', 'No shift.', { 4: '2' }),
    obx('FT', '19005-8^Impression^LN', 'Subdural haematoma.'),
    obx('TX', '24725-4&IMP^Impression^LN', 'Repeat tomorrow.'),
    'IPC',
  ],
  'ORU^R01 pathology': [
    ...VISIT,
    ...report('11529-5^Surgical pathology^LN', 'SP'),
    obx('TX', '22634-0^Gross description^LN', 'Skin, 2 cm.', { 4: '1' }),
    obx('TX', '22637-3^Final diagnosis^LN', 'Naevus.', { 4: '1' }),
    obx('TX', '22637-3^Final diagnosis^LN', 'Keratosis.', { 4: '2' }),
    'SPM',
  ],
  'OUL^R22': [...VISIT, 'SPM', 'SAC', 'OBR', orc('RE'), 'NTE', 'TQ1', 'OBX', 'NTE'],
  'ORM^O01': [...VISIT, 'IN1', 'AL1', orc('NW'), 'OBR', 'NTE', 'DG1', 'OBX', 'CTI', 'BLG'],
  'ORM^O01 drug': [...VISIT, orc('NW'), 'RXO', 'NTE', 'RXR'],
  'ORM^O01 diet and supply': [...VISIT, orc('NW'), 'ODS', 'ODT', orc('NW'), 'RQD'],
  'OML^O21': [...VISIT, orc('NW'), ...ORDER, 'SPM', 'SAC'],
  'OMG^O19': [...VISIT, orc('XO'), ...ORDER],
  'OMI^O23': [...VISIT, orc('NW'), ...ORDER, 'IPC'],
  'ORR^O02': [...PATIENT, orc('OK'), 'OBR', 'NTE'],
  'ORL^O22': [...PATIENT, orc('OK'), 'TQ1', 'OBR', 'SPM'],
  'ORG^O20': [...PATIENT, orc('UA'), 'TQ1', 'OBR'],
  'ORI^O24': [...PATIENT, orc('CR'), 'TQ1', 'OBR', 'IPC'],
  'OMP^O09': [...VISIT, 'AL1', orc('NW'), ...REQUESTED, 'OBX', 'FT1', 'BLG'],
  'OMP^O09 stopped': [...VISIT, orc('DC'), 'TQ1', 'RXO', 'RXR'],
  'ORP^O10': [...PATIENT, orc('OK'), ...REQUESTED],
  'RDE^O11': [...VISIT, orc('NW'), ...REQUESTED, ...ENCODED, 'OBX'],
  'RDE^O11 without TQ1': [...VISIT, orc('NW'), 'RXE', 'RXR'],
  'RDE^O11 taper': [
    ...VISIT,
    orc('NW'),
    ['RXE', { 1: '', 4: '', 22: '', 23: '' }],
    ['TQ1', { 2: '40^mg', 3: 'QAM' }],
    ['TQ1', { 1: '2', 2: '10^mg', 3: 'Q1W', 9: 'PRN' }],
    'RXR',
  ],
  'RDE^O11 weekly': [...VISIT, orc('NW'), ['RXE', { 1: '' }], ['TQ1', { 3: 'QJ1~MWF' }], 'RXR'],
  'RDE^O25': [...VISIT, orc('RF'), 'RXE', 'TQ1', 'RXR'],
  'RRE^O12': [...PATIENT, orc('OK'), ...ENCODED],
  'RDS^O13': [...VISIT, orc('RE'), ...REQUESTED, ...ENCODED, 'RXD', 'NTE', 'RXR', 'RXC', 'FT1'],
  'RGV^O15': [...VISIT, orc('RE'), ...ENCODED, 'RXG', 'TQ1', 'RXR', 'RXC'],
  'RAS^O17': [...VISIT, orc('RE'), ...REQUESTED, ...ENCODED, GIVEN, 'RXC', 'RXR', 'OBX', 'NTE'],
  'RAS^O17 refused': [...VISIT, orc('RE'), ['RXA', { 20: 'RE' }], 'RXR'],
  'VXU^V04': [...VISIT, orc('RE'), 'TQ1', ['RXA', { 5: VACCINE, 18: '' }], 'RXR', 'OBX', 'NTE'],
  'VXU^V04 refused': [...VISIT, orc('RE'), ['RXA', { 5: VACCINE, 9: '01', 20: 'RE' }], 'RXR'],
  'MDM^T01': [...DOCUMENT, 'TXA'],
  'MDM^T02': [...DOCUMENT, 'TXA', obx('TX', 'NOTE^Note^L', 'Feels well.'), 'NTE', 'OBX'],
  'MDM^T02 file': [...DOCUMENT, ['TXA', { 2: '18842-5^Summary^LN' }], obx('ED', 'F^File^L', PDF)],
  'MDM^T06': [...DOCUMENT, 'TXA', obx('FT', 'NOTE^Note^L', String.raw`{\E\rtf1 Added.}`)],
  'SIU^S12': APPOINTMENT,
  'SIU^S15': APPOINTMENT,
  'PPR^PC1': [...VISIT, 'PRB', 'NTE', 'ROL', 'OBX', 'GOL', orc('NW'), 'OBR'],
  'DFT^P03': ['EVN', ...VISIT, 'FT1', 'PR1', 'DG1'],
}

/** Fills each message, and returns the messages by name. */
export function fillMessages(isSent: IsSent): [string, string][] {
  return Object.entries(MESSAGES).map(([name, plans]) => {
    const [type] = name.split(' ')
    const header = `MSH|^~\\&|EHR|Birchfield|Stele|Hub|20240301120000+0100|Key|${type}|c1|P|2.5.1|7||AL|NE|USA|UNICODE UTF-8|en||Profile`
    const segments = ['SFT', ...plans].map((plan) => fillSegment(plan, isSent))
    return [name, [header, ...segments].join('\r')]
  })
}
