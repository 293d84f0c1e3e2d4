// `$match` must not call a namesake certain because her rival's Patient did not open.
import t from 'tap'
import { RequestReading } from '../../../gateway/fhir/read/reading.ts'
import { matchPatient } from '../../../gateway/fhir/search/match.ts'

const json = {
  resourceType: 'Patient',
  id: 'ana',
  name: [{ family: 'Lima', given: ['Ana'] }],
  birthDate: '1980-02-03',
  gender: 'female',
  telecom: [{ system: 'phone', value: '555 010 0199' }],
}

/** It finds the one Patient without a node. */
class OneNamesake extends RequestReading {
  get confined() {
    return []
  }
  named = async () => [{ type: 'Patient', id: json.id, json }]
  link = async () => {}
}

async function gradeWith(code) {
  const context = { service: () => ({}), config: { fhir: { url: 'https://gateway.example' } } }
  const grant = { connection: {}, profile: {} }
  const client = { signer: () => ({ id: new Uint8Array(32) }) }
  const caller = { client, grant, details: {}, charts: [], scopes: { allows: () => true } }
  const reading = new OneNamesake(context, caller)
  reading.isInstitutionChart = () => false
  if (code) reading.chart(new Uint8Array(32)).missing.set('rival', code)
  const { entry } = await matchPatient(reading, new URLSearchParams(), json)
  return entry[0].search.extension[0].valueCode
}

t.test('a match without an identifier is certain only if every candidate opened', async (t) => {
  t.equal(await gradeWith(undefined), 'certain')
  t.equal(await gradeWith('CLIENT_SHARES_TOO_FEW'), 'probable')
  t.equal(await gradeWith('CLIENT_RECORD_LOST'), 'probable')
})
