// The Patient that is served for merged accounts, and what is stored when it is sent back.
import t from 'tap'
import { dropJoined, patientAt } from '../../../gateway/fhir/read/merged.ts'

async function served(...patients) {
  const charts = patients.map((json, at) => ({
    hex: String(at),
    ofTypes: async () => [{ type: 'Patient', json }],
  }))
  return (await patientAt(charts[0], charts)).json
}

t.test("the other account's death is shown, and is not stored with the survivor", async (t) => {
  const death = { deceasedDateTime: '2025-02-03' }
  const patient = await served({ gender: 'male' }, death)
  t.match(patient, death)
  const corrected = { ...patient, deceasedDateTime: '2025-02-04' }
  for (const each of [patient, corrected]) dropJoined(each)
  t.strictSame(patient, { gender: 'male' })
  t.strictSame(corrected, { gender: 'male', deceasedDateTime: '2025-02-04' })
  t.match(await served({}, { deceasedBoolean: true }), { deceasedBoolean: true })
  t.equal((await served({ deceasedBoolean: false }, death)).deceasedDateTime, undefined)
})
