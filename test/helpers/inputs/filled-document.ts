// A C-CDA document with every section and entry that the converter reads, each richly filled.
// Releases have converted these very values, so change none. See filled-sources.ts.
import { hash } from 'node:crypto'
import type { IsSent } from './filled-segments.ts'

const SYSTEMS = { loinc: '6.1', snomed: '6.96', rxnorm: '6.88', cpt: '6.12', cvx: '12.292' }
/** Brackets mark a part that a sender may leave out. Such parts do not nest. */
const OPTIONAL = /\[\[([^]*?)\]\]/g
const optional = (...parts: string[]): string => parts.map((part) => `[[${part}]]`).join('')
/** Takes out the layout of this file, which is no part of the document. */
const oneLine = (text: string): string => text.replace(/\s+/g, ' ')

const template = (number: number | string): string =>
  `<templateId root="2.16.840.1.113883.10.20.${typeof number === 'number' ? '22.4.' : ''}${number}"/>`
const id = (name: string): string => `<id root="1.2.3.4.5" extension="${name}"/>`
const code = (tag: string, value: string, system: keyof typeof SYSTEMS = 'snomed'): string =>
  `<${tag} code="${value}" codeSystem="2.16.840.1.113883.${SYSTEMS[system]}" displayName="Name ${value}">
  <originalText>Words ${value}</originalText><translation code="L${value}" codeSystem="1.2.3.4.7"
  displayName="Local ${value}"/></${tag.split(' ')[0]}>`
const coded = (value: string): string => code('value xsi:type="CD"', value)
const amount = (value: string, unit: string): string =>
  `<value xsi:type="PQ" value="${value}" unit="${unit}"/>`

const PERIOD = `<effectiveTime xsi:type="IVL_TS"><low value="202003010800-0500"/>
  <high value="202003020900-0500"/></effectiveTime>`
const CONTACT = `<addr use="WP"><streetAddressLine>1 Elm Road</streetAddressLine><city>Birch</city>
  <state>MA</state><postalCode>01234</postalCode><country>US</country></addr>
  <telecom use="WP" value="tel:+1-555-0100"/><telecom value="mailto:desk@example.org"/>`
const name = (family: string): string =>
  `<name use="L"><prefix>Dr</prefix><given>Ida</given><family>${family}</family><suffix>MD</suffix></name>`
const organization = (tag: string): string =>
  `<${tag}>${id(tag)}<name>Birchfield Clinic</name>${CONTACT}</${tag}>`
const person = (tag: string, family: string): string =>
  `<${tag}>${id(family)}${code('code', '309343006')}${CONTACT}<assignedPerson>${name(family)}
  </assignedPerson>${organization('representedOrganization')}</${tag}>`
const author = (family: string): string =>
  `<author><time value="202003030700-0500"/>${person('assignedAuthor', family)}</author>`
const acting = (tag: string, family: string): string =>
  `<${tag}><time value="20200301"/>${person('assignedEntity', family)}</${tag}>`
const participant = (type: string, role: string): string =>
  `<participant typeCode="${type}"><participantRole>${role}</participantRole></participant>`
const related = (statement: string, type = 'SUBJ'): string =>
  `<entryRelationship typeCode="${type}">${statement}</entryRelationship>`
const detail = (number: number, value: string): string =>
  related(`<observation moodCode="EVN">${template(number)}${PERIOD}${coded(value)}</observation>`)
const remark = (number: number, text: string): string =>
  related(`<act moodCode="INT">${template(number)}<text>${text}</text></act>`)

const LOCATION = participant(
  'LOC',
  `${id('ward')}${code('code', '225746001')}${CONTACT}<playingEntity><name>Ward 4</name></playingEntity>`,
)
const DEVICE = participant(
  'DEV',
  `<id root="2.16.840.1.113883.3.3719" extension="(01)00643169007222"/><playingDevice>
  ${code('code', '14106009')}<manufacturerModelName>Pace 2</manufacturerModelName></playingDevice>
  <scopingEntity>${id('maker')}<desc>Acme</desc></scopingEntity>`,
)
const SPECIMEN = `<specimen><specimenRole>${id('tube')}<specimenPlayingEntity>
  ${code('code', '119297000')}<name>Blood</name></specimenPlayingEntity></specimenRole></specimen>`
const SITE = optional(code('targetSiteCode', '368208006'), code('methodCode', '129264002'))

/** Makes a statement with the parts that any statement may have, after its own. */
function statement(kind: string, number: number | string, ...parts: string[]): string {
  const [tag, mood = 'EVN'] = kind.split(' ')
  const common = optional(
    id(hash('sha256', oneLine(kind + number + parts.join(''))).slice(0, 8)),
    `<text>Text of ${number}</text>`,
    '<statusCode code="completed"/>',
    PERIOD,
    code('priorityCode', '394849002'),
    '<languageCode code="en-US"/>',
    acting('performer', 'Okafor'),
    author('Reyes'),
    acting('informant', 'Lind'),
    detail(19, '38341003'),
    remark(20, 'Rest afterwards'),
    remark(64, 'A comment'),
    related(`<encounter moodCode="EVN">${id('visit')}</encounter>`, 'COMP'),
    `<reference typeCode="REFR"><externalDocument>${id('letter')}</externalDocument></reference>`,
  )
  return `<${tag} moodCode="${mood}">${template(number)}${parts.join('')}${common}</${tag}>`
}

const RANGE = `<referenceRange><observationRange><text>Normal</text><value xsi:type="IVL_PQ">
  <low value="1" unit="g"/><high value="2" unit="g"/></value></observationRange></referenceRange>`
const INTERPRETATION = '<interpretationCode code="H" codeSystem="2.16.840.1.113883.5.83"/>'
const observation = (number: number | string, loinc: string, value: string): string =>
  statement(
    'observation',
    number,
    code('code', loinc, 'loinc'),
    value,
    SITE,
    optional(INTERPRETATION, SPECIMEN, RANGE),
  )
const organizer = (number: number, head: string, ...members: string[]): string =>
  statement('organizer', number, head, ...members.map((each) => `<component>${each}</component>`))
const AGE = related(`<observation>${template(31)}${amount('40', 'a')}</observation>`)
const problem = (snomed: string): string =>
  statement(
    'observation',
    4,
    code('code', '55607006'),
    coded(snomed),
    SITE,
    optional(detail(6, '55561003'), detail(8, '6736007'), detail(5, '81323004'), AGE),
  )
const ALLERGY = statement(
  'observation',
  7,
  coded('416098002'),
  participant('CSM', `<playingEntity>${code('code', '7980', 'rxnorm')}</playingEntity>`),
  related(statement('observation', 9, coded('247472004'), optional(detail(8, '24484000'))), 'MFST'),
  optional(detail(28, '55561003'), detail(8, '255604002'), detail(145, 'CRITH')),
)

const product = (drug: string): string =>
  `<manufacturedProduct>${id('product')}<manufacturedMaterial>${drug}<name>Brand</name>
  <lotNumberText>Lot 1</lotNumberText></manufacturedMaterial>
  ${organization('manufacturerOrganization')}</manufacturedProduct>`
const supply = (number: number, mood: string, drug: string): string =>
  related(`<supply moodCode="${mood}">${template(number)}${id(`supply-${number}`)}${PERIOD}
  <statusCode code="completed"/><repeatNumber value="2"/><quantity value="30"/>
  <product>${product(drug)}</product>${acting('performer', 'Chemist')}${author('Novak')}</supply>`)
const administration = (mood: string, number: number, drug: string, ...more: string[]): string =>
  statement(
    `substanceAdministration ${mood}`,
    number,
    `<consumable>${product(drug)}</consumable>`,
    ...more,
    optional(
      `<effectiveTime xsi:type="PIVL_TS" institutionSpecified="true" operator="A">
      <phase><low value="202003010900"/></phase><period value="8" unit="h"/></effectiveTime>`,
      '<effectiveTime xsi:type="EIVL_TS"><event code="AC"/><offset value="1" unit="h"/></effectiveTime>',
      '<repeatNumber value="3"/>',
      code('routeCode', '26643006'),
      code('approachSiteCode', '368209003'),
      '<doseQuantity value="2.0" unit="mg"/>',
      '<rateQuantity value="5" unit="mL/h"/>',
      '<maxDoseQuantity><numerator value="6" unit="mg"/><denominator value="1" unit="d"/></maxDoseQuantity>',
      code('administrationUnitCode', '385055001'),
      participant(
        'CSM',
        `${template(24)}<playingEntity>${code('code', '11713004')}</playingEntity>`,
      ),
      remark(147, 'Two before meals'),
      detail(9, '422587007'),
      supply(17, 'INT', drug),
      supply(18, 'EVN', drug),
      `<precondition><criterion>${coded('22253000')}</criterion></precondition>`,
    ),
  )
const drug = (mood: string, number: number, rxnorm: string): string =>
  administration(mood, number, code('code', rxnorm, 'rxnorm'))
const care = (kind: string, number: number | string, snomed: string, ...more: string[]): string =>
  statement(kind, number, code('code', snomed), SITE, optional(SPECIMEN, LOCATION), ...more)

const RELATIVE = `<subject><relatedSubject>${code('code', '72705000')}<subject>${name('Aldous')}
  <administrativeGenderCode code="F"/><birthTime value="1950"/><sdtc:deceasedInd value="true"/>
  <sdtc:deceasedTime value="2010"/></subject></relatedSubject></subject>`
const VISIT_CODE = `<code code="99213" codeSystem="2.16.840.1.113883.6.12" displayName="Office visit">
  <translation code="AMB" codeSystem="2.16.840.1.113883.5.4"/></code>`
const DISPOSITION = code('sdtc:dischargeDispositionCode', '306689006')

/** The entries of each section, by its LOINC code. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  '48765-2': [statement('act', 30, related(ALLERGY))],
  '11450-4': [statement('act', 3, related(problem('44054006')))],
  '75310-3': [statement('act', 132, related(problem('161891005')))],
  '11535-2': [statement('act', 33, related(problem('233604007')))],
  '10160-0': [drug('EVN', 16, '11289'), drug('INT', 16, '8640')],
  '10183-2': [statement('act', 35, related(drug('INT', 16, '6851')))],
  '29549-3': [drug('EVN', 16, '161')],
  '11369-6': [
    administration('EVN', 52, code('code', '140', 'cvx')),
    administration('EVN', 52, code('code', '03', 'cvx'), detail(53, 'PATOBJ')).replace(
      'moodCode',
      'negationInd="true" moodCode',
    ),
  ],
  '30954-2': [
    organizer(
      1,
      code('code', '58410-2', 'loinc') + optional(SPECIMEN),
      observation(2, '718-7', amount('13.50', 'g/dL')),
      observation(2, '600-7', coded('112283007')),
      organizer(1, code('code', '29576-6', 'loinc'), observation(2, '28-1', amount('8', 'ug/mL'))),
    ),
    organizer(
      1,
      code('code', '70450', 'cpt'),
      observation(2, '19005-8', '<value xsi:type="ST">No fracture</value>'),
    ),
  ],
  '18782-3': [observation('6.2.14', '21889-1', amount('4', 'mm'))],
  '8716-3': [
    organizer(
      26,
      code('code', '46680005'),
      observation(27, '8480-6', amount('142', 'mmHg')),
      observation(27, '8462-4', amount('91', 'mm[Hg]')),
      observation(27, '3137-7', amount('65.0', '[in_us]')),
    ),
  ],
  '29762-2': [observation(78, '72166-2', coded('8517006'))],
  '47420-5': [observation(67, '54522-8', coded('105504002'))],
  '10190-7': [
    observation(74, '8693-4', coded('40917007')),
    observation(
      69,
      '9269-2',
      `<value xsi:type="INT" value="14"/>${related(observation(86, '9267-6', coded('248240001')))}`,
    ),
  ],
  '42348-3': [observation(48, '75320-2', coded('304253006'))],
  '47519-4': [
    care('procedure', 14, '80146002', optional(DEVICE)),
    care('observation', 13, '73761001', coded('17621005')),
    care('act', 12, '108241001'),
  ],
  '46264-8': [
    care('procedure', 14, '307280005', DEVICE),
    statement('supply', 50, '<quantity value="1"/>', DEVICE.replace('14106009', '58938008')),
  ],
  '46240-8': [
    statement(
      'encounter',
      49,
      id('visit'),
      optional(VISIT_CODE, DISPOSITION, LOCATION),
      related(statement('act', 80, related(problem('10509002')))),
    ),
  ],
  '18776-5': [
    care('procedure RQO', 41, '52734007'),
    care('observation PRP', 44, '104177005'),
    care('encounter ARQ', 40, '185389009'),
    care('act INT', 39, '409073007'),
    drug('INT', 42, '1191'),
    statement('supply INT', 43, DEVICE),
  ],
  '61146-7': [statement('observation GOL', 121, code('code', '4548-4', 'loinc'), amount('7', '%'))],
  '10157-6': [
    organizer(
      45,
      RELATIVE,
      statement('observation', 46, coded('22298006'), optional(AGE, detail(47, '419099009'))),
    ),
  ],
  '48768-6': [care('act', 60, '310627008')],
  '11488-4': [care('act', 202, '371530004')],
  '10164-2': [],
}

const PATIENT = `<recordTarget><patientRole>${id('B-100')}${CONTACT}<patient>${name('Aldous')}
  <administrativeGenderCode code="F" codeSystem="2.16.840.1.113883.5.1"/><birthTime value="19790402"/>
  <maritalStatusCode code="M" codeSystem="2.16.840.1.113883.5.2"/>
  <religiousAffiliationCode code="1013" codeSystem="2.16.840.1.113883.5.1076"/>
  <raceCode code="2106-3" codeSystem="2.16.840.1.113883.6.238"/><sdtc:raceCode code="2108-9"/>
  <ethnicGroupCode code="2135-2" codeSystem="2.16.840.1.113883.6.238"/>
  <guardian>${code('code', '72705000')}${CONTACT}<guardianPerson>${name('Ward')}</guardianPerson></guardian>
  <birthplace><place>${CONTACT}</place></birthplace><languageCommunication><languageCode code="es"/>
  <preferenceInd value="true"/></languageCommunication></patient>
  ${organization('providerOrganization')}</patientRole></recordTarget>`
const HEADER = optional(
  author('Reyes'),
  `<author><time value="20200304"/><assignedAuthor>${id('ehr')}<assignedAuthoringDevice>
  <manufacturerModelName>Acme</manufacturerModelName><softwareName>EHR</softwareName>
  </assignedAuthoringDevice></assignedAuthor></author>`,
  ...['dataEnterer', 'informant', 'legalAuthenticator', 'authenticator'].map((tag) =>
    acting(tag, tag),
  ),
  `<custodian><assignedCustodian>${organization('representedCustodianOrganization')}</assignedCustodian></custodian>`,
  `<participant typeCode="IND"><associatedEntity classCode="NOK">${CONTACT}
  <associatedPerson>${name('Kin')}</associatedPerson></associatedEntity></participant>`,
  `<inFulfillmentOf><order>${id('order')}</order></inFulfillmentOf>`,
  `<documentationOf><serviceEvent>${code('code', '11429006')}${PERIOD}${acting('performer', 'Okafor')}
  </serviceEvent></documentationOf>`,
  `<relatedDocument typeCode="RPLC"><parentDocument>${id('earlier')}</parentDocument></relatedDocument>`,
)
const VISIT = `<componentOf><encompassingEncounter>${id('visit')}${optional(
  VISIT_CODE,
  PERIOD,
  code('dischargeDispositionCode', '306689006'),
  acting('responsibleParty', 'Reyes'),
  acting('encounterParticipant', 'Okafor'),
  `<location><healthCareFacility>${id('ward')}${code('code', '225746001')}<location><name>Ward 4</name>
  </location>${organization('serviceProviderOrganization')}</healthCareFacility></location>`,
)}</encompassingEncounter></componentOf>`

const sections = Object.entries(SECTIONS).map(
  ([loinc, entries]) =>
    `<component><section>${code('code', loinc, 'loinc')}<title>Section ${loinc}</title>
    <text>Narrative</text>${entries.map((each) => `<entry>${each}</entry>`).join('')}</section></component>`,
)
/** A medication whose name, status and instructions are only in the section's table. */
const TABLE = `<component><section>${code('code', '10160-0', 'loinc')}<text><table><thead><tr>
  <th>Medication</th><th>Instructions</th><th>Start Date</th><th>End Date</th><th>Status</th></tr></thead>
  <tbody><tr ID="row"><td ID="drug">Warfarin</td><td>One at night</td>
  <td>03/01/2020</td><td/><td>Active</td></tr></tbody></table></text><entry>
  <substanceAdministration moodCode="EVN">${template(16)}${optional(id('listed'), '<text><reference value="#row"/></text>')}
  <statusCode code="completed"/><consumable><manufacturedProduct><manufacturedMaterial>
  <code nullFlavor="UNK"><originalText><reference value="#drug"/></originalText></code>
  </manufacturedMaterial></manufacturedProduct></consumable></substanceAdministration></entry></section></component>`
const DOSE_COLUMNS = TABLE.replace('</th>', '</th><th>Dose</th><th>Route</th>').replace(
  '</td>',
  '</td><td>5 mg</td><td>Oral</td>',
)
const BODIES = {
  'C-CDA with dose columns': `<structuredBody>${DOSE_COLUMNS}</structuredBody>`,
  'C-CDA with a table': `<structuredBody>${TABLE}</structuredBody>`,
  'C-CDA': `<structuredBody>${sections.join('')}</structuredBody>`,
  'C-CDA with a file':
    '<nonXMLBody><text mediaType="application/pdf" representation="B64">JVBERi0x</text></nonXMLBody>',
}

/** Fills each document, and returns the documents by name. */
export function fillDocuments(isSent: IsSent): [string, string][] {
  return Object.entries(BODIES).map(([title, body]) => {
    const document = `<ClinicalDocument xmlns="urn:hl7-org:v3" xmlns:sdtc="urn:hl7-org:sdtc"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">${id('doc')}${code('code', '34133-9', 'loinc')}
    <title>Summary</title><effectiveTime value="202003041030-0500"/><languageCode code="en-US"/>
    <confidentialityCode code="N" codeSystem="2.16.840.1.113883.5.25"/><setId root="1.2.3.4.8"/>
    <versionNumber value="2"/>${PATIENT}${HEADER}${VISIT}<component>${body}</component></ClinicalDocument>`
    return [title, oneLine(document).replace(OPTIONAL, (_, part) => (isSent(part) ? part : ''))]
  })
}
