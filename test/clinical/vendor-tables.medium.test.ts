// Goal: what a C-CDA's own table calls active is in the summary, however its entry is written.
// The tables are read here by other means than the converter's.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { bundleEntries, summarize } from '../../client/summary/index.ts'
import { ccda, convert, LOINC, section, SNOMED, template } from '../helpers/inputs/ccda.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const VENDORS = corpusPath('ccda-vendors')
const KINDS = {
  '48765-2': 'allergies',
  '10160-0': 'medicines',
  '10183-2': 'medicines',
  '11450-4': 'conditions',
}

/** The summary at the start of the day on which the document was written. */
function summaryOf(xml) {
  const [, year, month, day] = /<effectiveTime\s[^>]*?value=["'](\d{4})(\d\d)(\d\d)/.exec(xml)
  const nowMs = Date.parse(`${year}-${month}-${day}`)
  return summarize(bundleEntries(JSON.parse(convert(xml).text), 'Vendor'), { nowMs })
}

const plain = (markup) => markup.replaceAll(/(?:<[^>]*>|\s)+/g, ' ').trim()

function* activeRows(xml) {
  for (const part of xml
    .replaceAll(/<!--.*?-->/gs, '')
    .split(/<section\b/)
    .slice(1)) {
    const kind = KINDS[/<code\s[^>]*?\bcode=["']([\d-]+)/.exec(part)?.[1]]
    const text = kind ? (/<text\b.*?<\/text>/s.exec(part)?.[0] ?? '') : ''
    // A table inside a cell belongs to that cell.
    const flat = text.replaceAll(
      /(<td\b(?:(?!<\/td>).)*?)(<table\b.*?<\/table>)/gs,
      (_, cell, inner) => `${cell} ${plain(inner)} `,
    )
    let isUnderActive = false
    for (const [row] of flat.matchAll(/<(tr|item)\b.*?<\/\1>/gs)) {
      const cells = row
        .split(/<\/t[dh]>/)
        .map(plain)
        .filter(Boolean)
      if (/^(?:Active|Expired|Discontinued)$/.test(plain(row)))
        isUnderActive = cells[0] === 'Active'
      else if (!/<th\b/.test(row) && (isUnderActive || /(?<!longer )\bactive\b/i.test(plain(row))))
        yield { kind, name: cells.find((cell) => !/^(?:\d\d\/|Problem$|Diagnosis$)/.test(cell)) }
    }
  }
}

/** Rows that are not shown as current, by the reason. */
const EXCEPTIONS = {
  'the row only says that there is no data': [1, 2, 3].map((n) => `LMR${n}TEST.xml: allergy`),
  "the entry's course ended before the document's day": [
    'John.xml: atorvastatin',
    'v2.xml: albuterol',
  ],
}
/** HL7's samples have the brand in the table, and the ingredient in the entry. */
const IN_ENTRY = { proventil: /proventil|albuterol/i }

t.test("the vendors' documents", { skip: !VENDORS && CORPUS_ABSENT }, async (t) => {
  const missing = []
  let count = 0
  for (const file of readdirSync(VENDORS)) {
    const xml = readFileSync(join(VENDORS, file), 'utf8')
    const { allergies, medicines, problems, notes } = summaryOf(xml)
    const shown = [...allergies, ...medicines, ...problems, ...notes]
    for (const { kind, name } of activeRows(xml)) {
      count += 1
      const word = /[a-z]{3,}/i.exec(name)[0].toLowerCase()
      const pattern = IN_ENTRY[word] ?? new RegExp(word, 'i')
      if (!shown.some((line) => line.kind === kind && pattern.test(line.text)))
        missing.push(`${file.split('-').at(-1)}: ${word}`)
    }
  }
  t.ok(count > 150, `${count} active rows`)
  t.strictSame(missing.sort(), Object.values(EXCEPTIONS).flat().sort())
})

t.test('a prescription is current, and is not called a plan', async (t) => {
  for (const name of ['ccda-open-order', 'ccda-only-planned']) {
    const file = new URL(`../cases/real-charts/${name}.xml`, import.meta.url)
    const { medicines } = summaryOf(readFileSync(file, 'utf8'))
    t.equal(medicines.length, 1, name)
    t.notMatch(medicines[0].text, /planned|completed/i)
  }
})

const DRUGS = ['Warfarin', 'Digoxin', 'Metformin', 'Ramipril']
const habits = fc.record({
  mood: fc.constantFrom('EVN', 'INT'),
  end: fc.constantFrom('', '<high nullFlavor="UNK"/>', '<high nullFlavor="NI"/>'),
  status: fc.constantFrom('Active', 'ACTIVE', 'Discontinued', ''),
  isCited: fc.boolean(),
})

t.test("an open entry that says `completed` follows its row's status", async (t) => {
  const property = fc.property(fc.array(habits, { minLength: 1, maxLength: 4 }), (all) => {
    const rows = all.map(
      ({ status }, at) =>
        `<tr><td ID="m${at}">${DRUGS[at]}</td><td>sig ${at}</td><td>${status}</td></tr>`,
    )
    const entries = all.map(
      ({ mood, end, isCited }, at) => `<substanceAdministration moodCode="${mood}">
      ${isCited ? `<text><reference value="#m${at}"/></text>` : ''}<statusCode code="completed"/>
      <effectiveTime><low value="2019"/>${end}</effectiveTime><consumable><manufacturedProduct>
      <manufacturedMaterial><name>${DRUGS[at]}</name></manufacturedMaterial>
      </manufacturedProduct></consumable></substanceAdministration>`,
    )
    const table = `<text><table><thead><tr><th>Name</th><th>Sig</th><th>Status</th></tr></thead>
      <tbody>${rows.join('')}</tbody></table></text>`
    const { medicines } = summaryOf(ccda(section('10160-0', entries, table)))
    return all.every(({ status }, at) => {
      const line = medicines.find(({ name }) => name === DRUGS[at])
      if (status === 'Discontinued') return line === undefined
      const hasDoubt = line.flags.some(({ code }) => code === 'unknown')
      return line.text.includes(`sig ${at}`) && hasDoubt === (status === '')
    })
  })
  await t.resolves(fc.assert(property, { seed: 60, numRuns: 100 }))
})

t.test('a new medicine is current if its row is active', async (t) => {
  const entry = `<substanceAdministration moodCode="INT"><statusCode code="new"/><consumable>
    <manufacturedProduct><manufacturedMaterial><name>Digoxin</name></manufacturedMaterial>
    </manufacturedProduct></consumable></substanceAdministration>`
  const countFor = (status) => {
    const text = `<text><list><item>Digoxin. Status: ${status}</item></list></text>`
    return summaryOf(ccda(section('10160-0', [entry], text))).medicines.length
  }
  t.strictSame(['Active', 'Pending'].map(countFor), [1, 0])
})

t.test('a completed concern does not end what the table calls active', async (t) => {
  const entry = `<act>${template(3)}<statusCode code="completed"/><entryRelationship><observation>
    ${template(4)}<value code="195967001" displayName="Asthma" ${SNOMED}/></observation></entryRelationship></act>`
  const countFor = (status) => {
    const text = `<text><list><item>Asthma. Status: ${status}</item></list></text>`
    return summaryOf(ccda(section('11450-4', [entry], text))).problems.length
  }
  t.strictSame(['Active', 'Inactive'].map(countFor), [1, 0])
})

t.test('an implant that is written as its procedure becomes a Device', async (t) => {
  const statusesFor = (code, name) => {
    const entry = `<procedure><code code="1" displayName="${name}"/><participant><participantRole>
      <playingDevice><code code="14106009" ${SNOMED}/></playingDevice></participantRole></participant></procedure>`
    return convert(ccda(section(code, [entry])))
      .of('Device')
      .map(({ status }) => status)
  }
  t.strictSame(statusesFor('46264-8', 'Insertion of pacemaker'), ['active'])
  t.strictSame(statusesFor('46264-8', 'Removal of pacemaker'), ['inactive'])
  t.strictSame(statusesFor('47519-4', 'Check'), [], 'an instrument of any procedure is none')
})

t.test('a susceptibility stands with its organism in each layout', async (t) => {
  const organizer = (
    name,
    parts,
    more = '',
  ) => `<organizer>${template(1)}<code displayName="${name}"/>
    <statusCode code="completed"/><effectiveTime value="20200301"/>${more}
    ${parts.map((part) => `<component>${part}</component>`).join('')}</organizer>`
  const observed = (code, name, rest) => `<observation>${template(2)}
    <code code="${code}" displayName="${name}" ${LOINC}/><statusCode code="completed"/>${rest}</observation>`
  const organism = (name, more = '') =>
    observed(
      '630-4',
      'Bacteria identified in Urine by Culture',
      `<value xsi:type="CD" displayName="${name}"/>${more}`,
    )
  const panel = (verdict, more) =>
    organizer(
      'Susceptibility panel',
      [
        observed(
          '18864-9',
          'Ampicillin [Susceptibility]',
          `<value xsi:type="ST">${verdict}</value>`,
        ),
      ],
      more,
    )
  const layouts = {
    cluster: (name, verdict) => organizer('Isolate', [organism(name), panel(verdict)]),
    nested: (name, verdict) =>
      organism(name, `<entryRelationship>${panel(verdict)}</entryRelationship>`),
    specimen: (name, verdict) =>
      panel(
        verdict,
        `<specimen><specimenRole><specimenPlayingEntity><name>${name}</name>
      </specimenPlayingEntity></specimenRole></specimen>`,
      ),
  }
  const truth = [
    ['Escherichia coli', 'Resistant'],
    ['Proteus mirabilis', 'Susceptible'],
  ]
  for (const [layout, write] of Object.entries(layouts)) {
    const entry = organizer(
      'Urine culture',
      truth.map((each) => write(...each)),
    )
    const { cultures } = summaryOf(ccda(section('30954-2', [entry])))
    const found = cultures.map((each) => [
      each.name,
      ...each.susceptibilities.map(({ value }) => value),
    ])
    t.strictSame(found, truth, layout)
  }
})

t.test('a filler date ends no medicine, and "Not-Taking" does', async (t) => {
  const xml = readFileSync(
    new URL('../cases/real-charts/ccda-open-order.xml', import.meta.url),
    'utf8',
  )
  const filled = xml.replace('<high nullFlavor="UNK"/>', '<high value="18991230"/>')
  for (const each of [filled, filled.replace(/<low .*?>/, '')])
    t.equal(summaryOf(each).medicines.length, 1)
  t.match(summaryOf(xml.replace('>Active<', '>Not-Taking<')).past, [{ text: /Stopped/ }])
})
