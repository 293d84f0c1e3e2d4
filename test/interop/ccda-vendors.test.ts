// Goal: the ways in which vendors write statuses, sides, roots and allergens keep their meaning.
import t from 'tap'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { ccda, convert, problem, section, SNOMED, template } from '../helpers/inputs/ccda.ts'

const one = (type, code, entry) => convert(ccda(section(code, [entry]))).of(type)[0]
const nested = (content) =>
  `<entryRelationship><observation>${content}</observation></entryRelationship>`

t.test("a medicine's status observation counts, unless its course is over", async (t) => {
  for (const [stated, value, end, expected] of [
    ['completed', 'code="55561003"', 'nullFlavor="UNK"', 'active'],
    ['completed', 'code="55561003"', 'value="2020"', 'active'],
    ['completed', 'code="55561003"', 'value="20200303"', 'completed'],
    ['completed', 'code="421139008"', '', 'on-hold'],
    ['completed', 'code="421139008" displayName="No Longer Active"', '', 'completed'],
    ['active', 'code="73425007"', '', 'completed'],
    ['aborted', 'code="55561003"', '', 'stopped'],
    ['nullified', 'code="55561003"', '', 'entered-in-error'],
  ]) {
    for (const [mood, type] of [
      ['EVN', 'MedicationStatement'],
      ['INT', 'MedicationRequest'],
    ]) {
      const entry = `<substanceAdministration moodCode="${mood}"><statusCode code="${stated}"/>
      <effectiveTime><low value="2019"/><high ${end}/></effectiveTime>
      ${nested(`<code code="33999-4"/><value ${value}/>`)}</substanceAdministration>`
      t.equal(one(type, '10160-0', entry).status, expected, `${stated} ${value} ${end}`)
    }
  }
})

t.test('a qualifier stays with its site or its code', async (t) => {
  const right = '<qualifier><name code="272741003"/><value code="24028007"/></qualifier>'
  const site = `<targetSiteCode code="72696002" displayName="Knee" ${SNOMED}>${right}</targetSiteCode>`
  t.equal(one('Condition', '11450-4', problem('3723001', site)).bodySite[0].text, 'Knee (Right)')
  t.equal(
    one('Procedure', '47519-4', `<procedure><code code="1"/>${site}</procedure>`).bodySite[0].text,
    'Knee (Right)',
  )
  const value = `<value code="193570009" displayName="Cataract">${right}</value>`
  t.equal(
    one(
      'Condition',
      '11450-4',
      `<observation negationInd="true">${template(4)}${value}</observation>`,
    ).code.text,
    'Does not have Cataract (Right)',
  )
})

t.test('an OID made from a UUID is a system', async (t) => {
  const [{ identifier }] = convert(ccda().replace('1.2.3.4.6', '2.25.8812345678901234567890')).of(
    'Patient',
  )
  t.same(identifier, [{ system: 'urn:oid:2.25.8812345678901234567890', value: 'B-100' }])
})

t.test('a patient who was enrolled as root:extension is still found', async (t) => {
  const store = new PatientStore({ directory: t.testdir() }, new Uint8Array(32).fill(7))
  await store.start()
  const account = new Uint8Array(32).fill(1)
  const known = (system, value) =>
    toIdentity({ identifiers: [{ system, value }], names: ['Zoë Aldous'] })
  const now = known('urn:oid:2.25.881', 'B:1')
  await store.claim(account, known('', '2.25.881:B:1'), 'add')
  t.same(await store.find(now), [account])
  t.same(await store.find(known('urn:oid:2.25.882', 'B:1')), [])
  t.same((await store.match(now))[0].identity.identifiers.at(-1), now.identifiers[0])
  t.same((await store.claim(account, now, 'add')).differing, [])
  await store.erase([account], t.error)
  t.same(await store.find(now), [])
})

t.test('a reaction does not name the allergen', async (t) => {
  const textOf = (id) => {
    const entry = `<observation>${template(7)}<participant><participantRole><playingEntity>
    <code code="5640" displayName="Ibuprofen"><originalText><reference value="#${id}"/></originalText></code>
    </playingEntity></participantRole></participant>
    ${nested(`${template(9)}<value code="271807003" displayName="Rash"/>`)}</observation>`
    const narrative = '<text><td ID="a">Advil</td><td ID="b">rash</td></text>'
    return convert(ccda(section('48765-2', [entry], narrative))).of('AllergyIntolerance')[0].code
      .text
  }
  t.same(['a', 'b'].map(textOf), ['Advil', 'Ibuprofen'])
})

t.test('an entry that says its section is empty records no care', async (t) => {
  const named = (text, code = 'nullFlavor="NI"') =>
    `<code ${code}><originalText>${text}</originalText></code>`
  const entries = {
    Procedure: (name) => `<procedure>${name}<statusCode code="completed"/></procedure>`,
    Encounter: (name) => `<encounter>${name}</encounter>`,
    Goal: (name) => `<observation moodCode="GOL">${name}</observation>`,
    Immunization: (name) => `<substanceAdministration>${template(52)}<consumable>
      <manufacturedProduct><manufacturedMaterial>${name}</manufacturedMaterial></manufacturedProduct>
      </consumable></substanceAdministration>`,
  }
  const convertEntry = (type, name) => convert(ccda(section('47519-4', [entries[type](name)])))
  const countOf = (type, name) => convertEntry(type, name).of(type).length
  for (const [type, placeholder, real] of [
    ['Procedure', 'No information on procedures.', 'No-scalpel vasectomy'],
    ['Procedure', 'No known procedures', 'No information available'],
    ['Encounter', 'No encounters on file', 'No show'],
    ['Goal', 'No goals recorded', 'No falls'],
    ['Immunization', 'No vaccination data is available', 'No vaccine name on the card'],
  ]) {
    t.equal(countOf(type, named(placeholder)), 0, placeholder)
    t.equal(convertEntry(type, named(placeholder)).unmapped.length, 1, 'it is reported')
    t.equal(countOf(type, named(placeholder, `code="1" ${SNOMED}`)), 1, 'a coded entry stays')
    t.equal(countOf(type, named(real)), 1, real)
  }
  const diagnosis = `<entryRelationship>${problem('10509002')}</entryRelationship>`
  for (const fact of ['<effectiveTime value="2019"/>', diagnosis])
    t.equal(countOf('Encounter', named('No encounter data') + fact), 1, 'a visit with a fact stays')
})
