// Which displays are taken out of a resource, and that a reader of the named record gets them back.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { fillNames } from '../../client/charts/record-names.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { LabelGraph } from '../../custodian-api/labels/graph.ts'
import { withPlaceholders } from '../../institution/links/placeholders.ts'
import { refusalOf } from '../../institution/writes/collection.ts'
import { noteRefused, refusedFinder } from '../../institution/writes/refused-names.ts'
import { findNamedReferences } from '../../interop/fhir/displays.ts'
import { phraseReplacer } from '../../interop/fhir/narrative-phrases.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const record = new Uint8Array(32).fill(7)

function takeOut(text) {
  const json = JSON.parse(text)
  const named = findNamedReferences(json).map((each) => ({ ...each, record }))
  return withPlaceholders(Buffer.from(text), json, named)
}
const filled = (bytes, name) => Buffer.from(fillNames(bytes, () => name)).toString()

t.test('the name goes, and comes back with every other byte as it was', async (t) => {
  const play = (words, other, indent) => {
    const display = `Quillfeather${words}x`
    const reasonReference = [{ display, reference: 'Condition/1' }]
    const json = { resourceType: 'Procedure', dose: 0, other, reasonReference }
    const text = JSON.stringify(json, undefined, indent).replace('0', '1.50')
    const stored = takeOut(text)
    assert.doesNotMatch(JSON.stringify(JSON.parse(filled(stored))), /Quillfeather/)
    assert.equal(filled(stored, display), text)
  }
  const inputs = [fc.string({ unit: 'grapheme' }), fc.jsonValue(), fc.nat(3)]
  await t.resolves(fc.assert(fc.property(...inputs, play), { seed: 145, numRuns: 200 }))
})

t.test('translations, repeated members and escaped member names go too', async (t) => {
  for (const members of [
    '"_display":{"extension":[{"valueString":"Gout"}]},"display":"Gout"',
    '"display":"Gout","display":"Gout"',
    '"d\\u0069splay":"Gout"',
  ]) {
    const stored = takeOut(`{"resourceType":"Flag","a":{${members},"reference":"Condition/1"}}`)
    t.same(JSON.parse(filled(stored, 'x')).a, { display: 'x', reference: 'Condition/1' })
    t.notMatch(stored.toString(), /Gout/)
  }
})

t.test('drugs, people and contained resources keep their displays', async (t) => {
  const to = (reference) => ({ reference, display: reference })
  const found = findNamedReferences({
    resourceType: 'MedicationRequest',
    medicationReference: to('urn:uuid:1'),
    requester: to('urn:uuid:2'),
    supportingInformation: ['Practitioner/1', 'Medication/1', '#a', 'Observation/1'].map(to),
    reasonReference: [to('urn:uuid:3'), { display: 'text alone' }],
  })
  t.same(
    found.map(({ display }) => display),
    ['Observation/1', 'urn:uuid:3'],
  )
})

t.test('a narrative loses the phrase in any spelling, and stays well formed', async (t) => {
  for (const [phrase, html, expected] of [
    ["Crohn's disease", '<p>CROHN&#39;S\n <b>disease</b>.</p>', '<p>X<b></b>.</p>'],
    ['Ménière & co', '<a title="M&#xe9;nière &amp; co">x</a>', '<a title="X">x</a>'],
    ['Gout (disorder)', '(gout (disorder))', '(X)'],
    ['table', '<table>stable</table>', '<table>stable</table>'],
    ['5', '5 mg', '5 mg'],
    ['痛风', '因痛风服药', '因X服药'],
  ])
    t.equal(phraseReplacer(new Map([[phrase, 'X']]))(html), expected)
})

t.test("a name is text in a narrative, and the record's own drug stays there", async (t) => {
  const stored = takeOut(
    JSON.stringify({
      resourceType: 'MedicationAdministration',
      text: { div: '<div>Warfarin for Stroke</div>' },
      medicationCodeableConcept: { text: 'Warfarin 5 mg' },
      request: { reference: 'MedicationRequest/1', display: 'Warfarin' },
      reasonReference: [{ reference: 'Condition/1', display: 'Stroke' }],
    }),
  )
  t.equal(JSON.parse(filled(stored)).text.div, '<div>Warfarin for […]</div>')
  t.equal(JSON.parse(filled(stored, '<b>"')).text.div, '<div>Warfarin for &#60;b&#62;&#34;</div>')
})

t.test('only a narrative is filled', async (t) => {
  const placeholder = `[urn:stele:name-of:${'a'.repeat(64)}]`
  const code = { text: `"div":"${placeholder}` }
  const saying = (name) => JSON.stringify({ text: { div: `<p id="a">${name}</p>\\` }, code })
  t.equal(filled(Buffer.from(saying(placeholder)), 'Gout'), saying('Gout'))
})

t.test('a limit on collection takes only the names of what it refuses', async (t) => {
  const tags = createTagDictionary(record)
  const client = { signer: () => ({ id: record }), nowMs: () => 1 }
  let graph = new LabelGraph()
  const custodian = {
    async addLabels({ labels, isPreview }) {
      const next = LabelGraph.of(labels, graph)
      if (!isPreview) graph = next
      return next.about(labels.resources)
    },
  }
  const identifier = { system: 'urn:test', value: 'g-1' }
  const fullUrl = 'urn:uuid:0c3151bd-1cbf-4d64-b04d-cd9187a4c6e0'
  const missing = findNamedReferences({
    reasonReference: [
      { reference: 'Procedure/1', display: 'Mechanical mitral valve' },
      { reference: 'Condition/2', display: 'Opioid dependence' },
      { reference: 'Condition/3', display: 'Gout' },
      { reference: fullUrl, display: 'Gout' },
      { identifier, display: 'Gout' },
    ],
  })
  async function dropped(limit, kinds) {
    const terms = compileDirective({ effect: 'deny', actions: ['collect'], ...limit }, tags, 0)
    const rules = [{ owner: record, isRefused: refusalOf({ client, member: 1 }, [terms]) }]
    const find = refusedFinder({ client, custodian }, { subject: record, tags, rules, others: [] })
    return [...(await find(missing, kinds))].map((each) => missing.indexOf(each))
  }
  const gout = { codes: [{ system: 'http://snomed.info/sct', code: '90560007' }] }
  t.same(await dropped({ topics: ['substance-use'] }), [1])
  t.same(await dropped({ types: ['Procedure'] }), [0])
  t.same(await dropped(gout), [])
  t.same(await dropped(gout, []), [0, 1, 2, 3, 4], 'where the code may have been any')

  const subject = { reference: 'Patient/1' }
  const resource = { resourceType: 'Condition', id: '3', identifier: [identifier], subject }
  const bundle = { resourceType: 'Bundle', type: 'collection', entry: [{ fullUrl, resource }] }
  async function* open() {
    yield Buffer.from(JSON.stringify(bundle))
  }
  const plan = await planImport([{ name: 'input', open }], {
    labeller: createLabeller(),
    spool: memorySpool(),
  })
  await noteRefused({ client, custodian }, record, plan.allResources())
  t.same(await dropped(gout), [2, 3, 4], 'a refused record at level N, by each of its names')
  t.equal(graph.levelUnder(['Condition/3']), 0)
  t.notMatch(JSON.stringify([...graph.items()]), /Condition|urn:/)
})
