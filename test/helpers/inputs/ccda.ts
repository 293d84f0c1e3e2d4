// Small C-CDA documents, those of the corpus, and their converted resources.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { convertCcda } from '../../../interop/ccda/convert.ts'
import { corpusPath } from '../corpus.ts'

export const SNOMED = 'codeSystem="2.16.840.1.113883.6.96"'
export const LOINC = 'codeSystem="2.16.840.1.113883.6.1"'
export const template = (number) => `<templateId root="2.16.840.1.113883.10.20.22.4.${number}"/>`

export const section = (code, entries, more = '') =>
  `<component><section><code code="${code}" ${LOINC}/>${more}
  ${entries.map((entry) => `<entry>${entry}</entry>`).join('')}</section></component>`

export const problem = (code, more = '', attributes = '') =>
  `<observation moodCode="EVN" ${attributes}>${template(4)}<id root="1.2.3.4.5" extension="1"/>
  ${more}<value xsi:type="CD" code="${code}" ${SNOMED}/></observation>`

export const result = (value, more = '', attributes = '') =>
  `<observation moodCode="EVN" ${attributes}>${template(2)}<code code="718-7" ${LOINC}/>
  <statusCode code="completed"/>${more}${value}</observation>`

export function ccda(
  sections = '',
  { mrn = 'B-100', given = 'Zoë', level = 'N', time = '202003041030-0500', body = '' } = {},
) {
  return `<ClinicalDocument xmlns="urn:hl7-org:v3" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <id root="1.2.3.4.5" extension="doc"/><code code="34133-9" ${LOINC}/><title>Summary</title>
  <effectiveTime value="${time}"/>
  <confidentialityCode code="${level}" codeSystem="2.16.840.1.113883.5.25"/>
  <recordTarget><patientRole><id root="1.2.3.4.6" extension="${mrn}"/><patient>
  <name><given>${given}</given><family>Aldous</family></name><birthTime value="19790402"/>
  </patient></patientRole></recordTarget>
  <component>${body || `<structuredBody>${sections}</structuredBody>`}</component></ClinicalDocument>`
}

const NEGATED = 'negationInd="true"'
const allergy = (text) =>
  `<observation>${template(7)}${text}<value xsi:type="CD" code="419199007" ${SNOMED}/></observation>`

/** Denials, withdrawals and other entries that the corpus lacks. */
export const EDGE_CASES = ccda(
  [
    section('11450-4', [
      problem('55607006', '', NEGATED),
      problem('195967001', '', NEGATED),
      problem(
        '38341003',
        '<statusCode code="nullified"/><effectiveTime><high value="2019"/></effectiveTime>',
      ),
      problem('44054006', '<subject><relatedSubject><code code="MTH"/></relatedSubject></subject>'),
    ]),
    section('48765-2', [
      allergy('<text>NKDA</text>'),
      allergy('<text>No known allergies</text>'),
      allergy(''),
    ]),
    section('47519-4', [
      `<procedure ${NEGATED}><code code="6025007" ${SNOMED}/><statusCode code="completed"/>
      <effectiveTime><low value="20200101"/><high value="202001011200-0500"/></effectiveTime></procedure>`,
    ]),
    section('10160-0', [
      `<substanceAdministration moodCode="RQO" ${NEGATED}><effectiveTime xsi:type="PIVL_TS">
      <period value="8" unit="h"/></effectiveTime><doseQuantity value="1.0" unit="tablet"/>
      </substanceAdministration>`,
    ]),
    section('30954-2', [
      result(`<value xsi:type="CD" code="271737000" displayName="Anemia" ${SNOMED}/>`, '', NEGATED),
      result('<value xsi:type="RTO"><numerator value="1"/><denominator value="80"/></value>'),
      result(
        '<value xsi:type="IVL_PQ"><low value="1" unit="g"/><high value="2" unit="g"/></value>',
      ),
    ]),
    section('46240-8', [
      `<encounter><code code="AMB" codeSystem="2.16.840.1.113883.5.4"/><entryRelationship>
      <act>${template(80)}<entryRelationship>${problem('10509002')}</entryRelationship></act>
      </entryRelationship></encounter>`,
    ]),
    section('10164-2', [], '<title>Of Zoë</title><text>Feels well.</text>'),
  ].join(''),
).replace('</patient>', '<sdtc:deceasedTime value="202003"/></patient>')

export function convert(source, senders = []) {
  const { bundle, unmapped, warnings } = convertCcda(Buffer.from(source), senders)
  const text = Buffer.from(bundle).toString()
  const resources = JSON.parse(text).entry.map(({ resource }) => resource)
  const of = (type) => resources.filter(({ resourceType }) => resourceType === type)
  return { text, resources, of, unmapped, warnings }
}

export const CCDA_CORPUS = corpusPath('ccda')

/** Every sample by its path in the corpus. A section is wrapped in a document. */
export function corpusDocuments(): Map<string, Buffer> {
  const paths = readdirSync(CCDA_CORPUS, { recursive: true }).filter((path) =>
    path.endsWith('.xml'),
  )
  return new Map(
    paths.sort().map((path) => {
      const bytes = readFileSync(join(CCDA_CORPUS, path))
      if (!path.startsWith('sections')) return [path, bytes]
      const text = bytes.toString().replace(/<!--[^]*?-->/g, '')
      const [fragment] = /<section[^]*<\/section>/.exec(text)
      return [path, Buffer.from(ccda(`<component>${fragment}</component>`))]
    }),
  )
}
