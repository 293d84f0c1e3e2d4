// An application on `fhirclient` plots the vital signs of HL7 messages, and writes a weight back.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { press } from '../../helpers/clients/portal-join.ts'
import { BORN, HOME, startApp, write } from './scene.ts'

const pageOf = (clientId) => `<!doctype html><script src="/client.js"></script>
<svg viewBox="0 0 200 200" width="200" fill="none" stroke="black">
  <polyline id="29463-7"/><polyline id="8480-6"/><polyline id="8462-4"/>
</svg>
<label>Weight <input></label><button>Save</button><main></main>
<script type="module">
  const show = (words) => (document.querySelector('main').textContent = words)
  const fail = (error) => show('Done with ' + error.message)
  async function plot(smart) {
    const query = 'Observation?code=http://loinc.org|29463-7,http://loinc.org|85354-9&_sort=date'
    const found = await smart.patient.request(query, { flat: true, pageLimit: 0 })
    const parts = found.flatMap((each) => each.component ?? each)
    for (const line of document.querySelectorAll('polyline')) {
      const own = parts.filter(({ code }) => code?.coding.some((each) => each.code === line.id))
      const points = own.map(({ valueQuantity }, at) => [at * 50, 200 - valueQuantity.value])
      line.setAttribute('points', points.join(' '))
    }
    show('Done with the plot')
  }
  async function save(smart) {
    show('')
    const value = Number(document.querySelector('input').value)
    await smart.create({
      resourceType: 'Observation',
      status: 'final',
      subject: { reference: 'Patient/' + smart.patient.id },
      code: { coding: [{ system: 'http://loinc.org', code: '29463-7', display: 'Body weight' }] },
      effectiveDateTime: new Date().toISOString(),
      valueQuantity: { value, unit: 'kg', system: 'http://unitsofmeasure.org', code: 'kg' },
    })
    await plot(smart)
  }
  const scope = new URLSearchParams(location.search).get('ask')
  if (scope) FHIR.oauth2.authorize({ clientId: '${clientId}', scope, redirectUri: '/back' })
  else FHIR.oauth2.ready().then((smart) => {
    window.smart = smart
    document.querySelector('button').onclick = () => save(smart).catch(fail)
    return plot(smart)
  }).catch(fail)
</script>`

/** Returns the address that launches it. */
export async function startVitalsApp(t, net) {
  const settings = {
    name: 'Vitals',
    scopes: 'launch/patient patient/*.cruds',
    mayWrite: true,
    launchUrl: undefined,
  }
  const startOf = await startApp(t, net, settings, pageOf)
  return startOf('launch/patient patient/Observation.crs patient/DocumentReference.write')
}

/** The system of the patient's number is a `urn:uuid:`. */
export async function sendVitals(net, { system, value }) {
  for (const [day, weight, systolic, diastolic] of [
    ['20240301', 74, 142, 91],
    ['20240405', 72, 131, 84],
  ]) {
    const message = [
      `MSH|^~\\&|MONITOR|WARD|STELE|WARD|${day}090000+0000||ORU^R01|${randomUUID()}|P|2.5.1`,
      `PID|1||${value}^^^&${system.slice(9)}&UUID^MR||Voss^Mira||${BORN.replaceAll('-', '')}`,
      `OBR|1||V-${day}|85353-1^Vital signs^LN|||${day}080000+0000||||||||||||||||||F`,
      `OBX|1|NM|29463-7^Body weight^LN||${weight}|kg^^UCUM|||||F`,
      `OBX|2|NM|8480-6^Systolic blood pressure^LN||${systolic}|mm[Hg]^^UCUM|||||F`,
      `OBX|3|NM|8462-4^Diastolic blood pressure^LN||${diastolic}|mm[Hg]^^UCUM|||||F`,
    ].join('\r')
    await write(net, HOME, 'POST', '$ingest', message, {
      'content-type': 'x-application/hl7-v2+er7',
    })
  }
}

/** The values on the lines of weight, systolic and diastolic pressure. */
export async function plotted(page) {
  assert.equal(await page.getByText(/^Done with/).innerText(), 'Done with the plot')
  return page
    .locator('polyline')
    .evaluateAll((lines) => lines.map(({ points }) => [...points].map(({ y }) => 200 - y)))
}

export async function saveWeight(page, kilograms) {
  await page.getByLabel('Weight').fill(String(kilograms))
  await press(page, 'Save')
  return (await plotted(page))[0]
}
