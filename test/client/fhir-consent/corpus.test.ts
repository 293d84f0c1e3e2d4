// The example Consents of IHE PCF and of FHIR R4.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { compile, dictionary, refusalOf, roundTrip } from '../../helpers/inputs/fhir-consent.ts'

const folder = corpusPath('consent')
const skip = folder === undefined && CORPUS_ABSENT

const consentsIn = (name) =>
  readdirSync(join(folder, name))
    .filter((file) => file.startsWith('Consent-'))
    .map((file) => JSON.parse(readFileSync(join(folder, name, file), 'utf8')))

t.test('every Consent of IHE PCF survives import and export', { skip }, async (t) => {
  const consents = consentsIn('ihe-pcf')
  t.ok(consents.length >= 16)
  const coded = ({ provision = [], actor = [], data = [], ...rest }) => ({
    ...rest,
    actor: actor.map(({ role }) => role),
    data: data.map((each) => JSON.stringify(each)).sort(),
    provision: provision.map(coded),
  })
  for (const consent of consents) {
    const tags = dictionary()
    const { terms } = compile(consent, tags)
    const { exported, again } = roundTrip(terms, tags)
    t.strictSame(again, terms, consent.id)
    t.strictSame(coded(exported.provision), coded(consent.provision), `${consent.id} as written`)
  }
})

t.test("HL7's examples mean what their narrative says, or are refused", { skip }, async (t) => {
  const outcomes = consentsIn('hl7-r4').map((consent) => {
    const name = consent.id.replace('consent-example-', '')
    const refusal = refusalOf(consent)
    if (refusal !== undefined) return [name, refusal.path]
    const tags = dictionary()
    const { terms } = compile(consent, tags)
    t.strictSame(roundTrip(terms, tags).again, terms, name)
    const [{ effect, actors, purposes, filters }] = terms.rules
    const kinds = filters.flatMap((each) => each.kinds)
    const words = [terms.exclusive ? 'exclusive' : [], effect, actors.map(({ kind }) => kind)]
    return [name, [...words, purposes, kinds].flat().join(' ')]
  })
  t.strictSame(Object.fromEntries(outcomes), {
    basic: 'exclusive permit TREAT',
    Out: 'exclusive deny',
    notAuthor: 'deny',
    notOrg: 'deny member',
    notThem: 'deny account',
    smartonfhir: 'exclusive permit type',
    notThis: 'Consent.provision.data[0].reference',
    Emergency: 'Consent.provision.type',
    signature: 'Consent.provision.type',
  })
})
