// Goal: HAPI's validator accepts what HL7 v2 messages convert to.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { corpusPath } from '../helpers/corpus.ts'
import { convert, EDGE_CASES, WITH_TRAINING } from '../helpers/inputs/hl7v2.ts'
import { validateWithHapi } from './hapi.ts'

t.test('converted messages are valid FHIR R4', { timeout: 280_000 }, async (t) => {
  const folder = corpusPath('hl7v2/messages')
  const samples = (folder ? readdirSync(folder) : []).map((name) => [
    name,
    readFileSync(join(folder, name)),
  ])
  const inputs = [...Object.entries(EDGE_CASES), ...samples]
  const bundles = Object.fromEntries(
    inputs.map(([name, input]) => [name, convert(input, WITH_TRAINING).text]),
  )
  const errors = await validateWithHapi(t, bundles)
  for (const name of Object.keys(bundles)) t.same(errors[name], [], name)
})
