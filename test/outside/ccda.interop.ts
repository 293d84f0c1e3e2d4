// HAPI's validator judges the bundles that the C-CDA converter makes.
import t from 'tap'
import { ccda, CCDA_CORPUS, convert, corpusDocuments, EDGE_CASES } from '../helpers/inputs/ccda.ts'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'
import { validateWithHapi } from './hapi.ts'

t.setTimeout(600_000)

const body =
  '<nonXMLBody><text mediaType="application/pdf" representation="B64">JVBERi0x</text></nonXMLBody>'
const documents = new Map(CCDA_CORPUS === undefined ? [] : corpusDocuments())
documents.set('edge cases', Buffer.from(EDGE_CASES))
documents.set('nonXMLBody', Buffer.from(ccda('', { body })))
const bundles = Object.fromEntries([...documents].map(([name, xml]) => [name, convert(xml).text]))
const broken = bundles['edge cases'].replace('"not-done"', '"skipped"')
const errors = await validateWithHapi(t, { ...bundles, broken })

if (CCDA_CORPUS === undefined) t.test("HL7's examples", { skip: CORPUS_ABSENT }, async () => {})
for (const name of documents.keys()) t.same(errors[name], [], name)
t.match(errors.broken, [/skipped/], 'the validator does find a wrong status')
