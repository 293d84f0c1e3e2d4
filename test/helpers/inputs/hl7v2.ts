// Small HL7 v2 messages, and the resources that they convert to.
import { convertMessage } from '../../../interop/hl7v2/convert.ts'

/** A segment from its field numbers. */
export function segment(name: string, fields: Record<number, string>): string {
  return Array.from(Object.assign([name], fields), (field) => field ?? '').join('|')
}

export const PID =
  'PID|1||B-100^^^Birchfield&2.16.840.1.113883.19.5&ISO^MR||Aldous^Nora||19790402|F'
export const msh = (type: string, time = '20240301120000+0100', sender = 'EHR|Birchfield') =>
  `MSH|^~\\&|${sender}|Stele|Hub|${time}||${type}|c1|P|2.5.1`
export const message = (type: string, ...segments: string[]) =>
  [msh(type), PID, ...segments].join('\r')
export const obr = (status = 'F') =>
  segment('OBR', { 3: 'F1', 4: '24323-8^Metabolic panel^LN', 7: '202403010815', 25: status })
export const obx = (type: string, value: string, more: Record<number, string> = {}) =>
  segment('OBX', { 2: type, 3: '2345-7^Glucose^LN', 5: value, 11: 'F', ...more })

/** Some published samples are marked as training data. */
export const WITH_TRAINING = [{ processingIds: ['P', 'T'] }]

export function convert(input: string | Uint8Array, senders = []) {
  const [{ bundle, ...rest }] = convertMessage(Buffer.from(input), senders).conversions
  const text = Buffer.from(bundle).toString()
  const resources = JSON.parse(text).entry.map(({ resource }) => resource)
  const all = (type: string) => resources.filter(({ resourceType }) => resourceType === type)
  return { text, resources, all, one: (type: string) => all(type)[0], ...rest }
}

const rxa = (more: Record<number, string>) =>
  segment('RXA', { 3: '20240201', 5: '140^Influenza^CVX', ...more })

/** What the published samples lack. */
export const EDGE_CASES = {
  values: message(
    'ORU^R01',
    obr(),
    'NTE|1||Fasting',
    obx('NM', '+05.10', { 6: 'mmol/L^^UCUM', 7: '3.90-5.50', 8: 'H' }),
    'NTE|1||One~Two',
    obx('SN', '<^0.50', { 7: '<5' }),
    obx('SN', '^1^:^128'),
    obx('SN', '^10^-^20'),
    obx('SN', '^2^+'),
    obx('NM', '1,5'),
    obx('CWE', 'a^A^L~b^B^L'),
    obx('TX', 'first \\T\\ line'),
    obx('TX', 'second\\.br\\third \\X41\\'),
    obx('TS', '202402'),
    obx('NM', '""', { 11: 'X' }),
    obx('ED', '^AP^PDF^Base64^JVBERi0x'),
    obx('ED', '', { 11: 'D' }),
  ),
  vaccines: message(
    'VXU^V04',
    'ORC|RE||1',
    rxa({ 6: '0.50', 7: 'mL^^UCUM', 9: '00', 15: 'L1' }),
    'RXR|IM^^HL70162|LD^^HL70163',
    'ORC|RE||9999',
    rxa({ 6: '999', 20: 'RE' }),
    'ORC|RE||2',
    rxa({ 21: 'D' }),
  ),
  orders: message(
    'OML^O21',
    segment('ORC', { 1: 'NW', 2: 'P1', 4: 'G1', 9: '202403011100', 12: '7^Reyes^Ida' }),
    segment('TQ1', { 3: 'Q6H', 7: '202403011200', 9: 'S', 14: '3' }),
    'OBR|1|||2823-3^Potassium^LN',
    'NTE|1||No tourniquet',
    'DG1|1|I10|E87.5',
    'OBR|2|||2951-2^Sodium^LN',
    obr(),
    obx('NM', '5'),
    'ORC|CA||F7',
  ),
  prescriptions: message(
    'RDE^O11',
    'ORC|NW|P2|F2',
    'RXO|X^Asked for^L|1||g',
    'RXR|PO',
    segment('RXE', {
      1: '1^Q4-6H PRN^D3^^^^pain',
      2: '161^Acetaminophen^RXNORM',
      3: '0.50',
      4: '1',
      5: 'g^^UCUM',
      10: '20',
      12: '0',
    }),
    'ORC|NW|P3',
    'RXE||8640^Prednisone^RXNORM|40||mg',
    'TQ1|1|40^mg|QAM|0800||5^d',
    'TQ1|2|10^mg|BID~PC|||2^wk',
    'ORC|NW|P4',
    segment('RXE', { 23: '125', 24: 'mL/h' }),
    'RXR|IV',
    'RXC|B|NS^Saline^L|1000|mL',
    'RXC|A|KCL^Potassium chloride^L|20|meq',
    'ORC|DC|P5',
  ),
  doses: message(
    'RAS^O17',
    'ORC|RE|P2',
    ...[
      {},
      { 4: '202403010230', 20: 'PA' },
      { 20: 'RE' },
      { 18: '^Asleep' },
      { 21: 'D' },
      { 3: '', 6: '1/2', 20: 'ZZ' },
    ].map((more, at) =>
      rxa({ 3: `202403010${at + 1}00`, 5: '161^Acetaminophen^RXNORM', 6: '500', 7: 'mg', ...more }),
    ),
    'RXR|PO',
  ),
  vitals: message(
    'ORU^R01',
    obr(),
    obx('NM', '142', { 3: '8480-6^^LN', 6: 'mmHg', 8: 'H' }),
    obx('NM', '91', { 3: '8462-4^^LN', 6: 'mmHg' }),
    obx('NM', '70', { 3: 'HR^Pulse^L', 6: 'bpm' }),
    obx('NM', '37', { 3: '8310-5^^LN', 6: 'C' }),
    obx('NM', '97', { 3: '59408-5^^LN', 6: '%' }),
  ),
  appointment: message('SIU^S15', 'SCH|A1|||||^Unwell|^Review||||^^30^202403200900', 'AIL|1||4W'),
  problems: message('PPR^PC2', 'PRB|UP|2024|1^Gout^L|P1|||||20240201', 'PRB|DE|2024|2^Flu^L|P2'),
  notice: message('MDM^T01', segment('TXA', { 2: 'DS', 12: 'D1' })),
  visit: message(
    'ADT^A01',
    segment('PV1', { 2: 'X', 19: 'V1', 44: '20240301', 45: '202403011000' }),
    'AL1|1|DA|^Penicillin|SV',
  ),
}
