// Messages and a document with the details that release 0.4.0 did not convert.
import { ccda, LOINC, result, section, SNOMED, template } from './ccda.ts'
import { adt, at, mdm, order, oru, sent } from './feed-messages.ts'
import { msh, obx, segment } from './hl7v2.ts'

export const weight = (value = '70', more = {}) =>
  obx('NM', value, { 3: '29463-7^Body weight^LN', 6: 'kg', ...more })
export const insurance = (more = {}) =>
  segment('IN1', { 2: 'P7^Gold', 4: 'Birch Mutual', 8: 'G4', 17: 'SEL', 36: 'M55', ...more })
export const person = (hour: number, fields: Record<number, string>, ...segments: string[]) =>
  [
    msh('ADT^A31', at(hour)),
    segment('PID', { 3: 'B-100', 5: 'Aldous^Nora', 8: 'F', ...fields }),
    ...segments,
  ].join('\r')

export const DETAILED_MESSAGES = {
  admission: adt('A01', 7, { 7: '77^Reyes^Ida' }, weight(), insurance()),
  person: person(
    7,
    {
      10: 'W^White^L~2028-9',
      13: '^PRN^PH^nora@example.org^^555^0100',
      15: 'spa',
      22: 'H^^HL70189',
    },
    'PD1||||88^Okafor^Ben',
    insurance(),
  ),
  note: mdm('T02', 9, {}) + obx('FT', String.raw`{\E\rtf1 Known H\E\b IV infection.}`),
  measurements: oru(
    9,
    order('F', { 16: '99^Cocaine^Al' }),
    obx('NM', '131', { 3: '4a05^Pressure^MDIL', 6: '0004-0f20^mmHg^MDIL', 7: '90-140' }),
    obx('NM', '120', { 3: 'BW^Birth weight^L', 6: 'oz' }),
    obx('ED', '^TEXT^PLAIN^A^Well', { 3: 'FILE^Printout' }),
  ),
  prescription: sent(
    'OMP^O09',
    9,
    'ORC|NW|P1',
    segment('RXO', {
      1: '11289^Warfarin^RXNORM',
      2: '1',
      4: 'C48542^Tablet^NCIT',
      14: 'AB1^Reyes^Ida',
    }),
  ),
}

const TIME = '<effectiveTime value="20200301"/>'
const panel = (id: number, author = '') =>
  `<organizer moodCode="EVN">${template(1)}<id root="1.2.3.4.5" extension="${id}"/>
  <code code="58410-2" ${LOINC}/><statusCode code="completed"/>${TIME}${author}
  <component>${result(`<value xsi:type="PQ" value="1${id}" unit="g/dL"/>`)}</component></organizer>`
const drug = (code: string, more = '') =>
  `<substanceAdministration moodCode="INT">${template(16)}<consumable><manufacturedProduct>
  <manufacturedMaterial><code code="${code}" codeSystem="2.16.840.1.113883.6.88"/></manufacturedMaterial>
  </manufacturedProduct></consumable>${more}</substanceAdministration>`
const SUPPLY = `<entryRelationship><supply moodCode="INT">${template(17)}<author><assignedAuthor>
  <assignedPerson><name><given>Ida</given><family>Reyes</family></name></assignedPerson>
  </assignedAuthor></author></supply></entryRelationship>`
const HEIGHT = `<observation><code code="8302-2" ${LOINC}/>${TIME}
  <value xsi:type="PQ" value="65.0" unit="[in_us]"/></observation>`
const MOBILITY = `<observation>${template(67)}<code code="54522-8" ${LOINC}/>
  <value xsi:type="CD" code="105504002" ${SNOMED}/></observation>`

export const DETAILED_DOCUMENT = ccda(
  [
    section('8716-3', [HEIGHT]),
    section('47420-5', [MOBILITY]),
    section('30954-2', [panel(1, '<author><time value="202003020900-0500"/></author>'), panel(2)]),
    section('10160-0', [drug('161', SUPPLY), drug('8640')]),
    section('46240-8', [`<encounter>${TIME}</encounter>`]),
  ].join(''),
).replace('</patient>', '<raceCode code="2106-3"/><ethnicGroupCode nullFlavor="UNK"/></patient>')
