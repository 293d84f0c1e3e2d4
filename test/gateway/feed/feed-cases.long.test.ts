// Messages and documents whose right chart is known, sent over HTTP to a gateway with default settings.
import t from 'tap'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import {
  caseText,
  checkCharts,
  long,
  person,
  results,
  search,
  stateOf,
  testStreams,
} from './feed-streams.ts'

t.setTimeout(0)
t.jobs = 3
const net = await startSampleNetwork(t, { members: 1 })
const { fhir } = net
const ingest = (body, type) => fhir(1, 'POST', '$ingest', body, { 'content-type': type })

async function deliver(t, message, { isTraining }) {
  const { status, text } = await ingest(message, 'x-application/hl7-v2+er7')
  t.match(String(status), isTraining ? /^4/ : /^200/, '$ingest', { text })
}

// Both routes share one pipeline, and feed-cases-mllp.long.test.ts sends every stream.
const only = bySize({ usual: ['training', 'partial-correction', 'merge'], full: undefined })
t.test('HL7 v2 messages', long(), (t) => testStreams(t, net, deliver, { only }))

t.test('C-CDA documents', long(), async (t) => {
  for (const name of [
    'current-drug-a',
    'later-document-a.1',
    'later-document-a.2',
    'body-side-a',
    'uuid-oid-a',
  ])
    t.equal((await ingest(caseText(`${name}.xml`), 'application/xml')).status, 200)
  await checkCharts(t, net, [
    ['H4X331', ['MedicationStatement', (it) => it.status], 'active'],
    ['H4X311', ['Condition', stateOf], 'resolved'],
    ['H4X341', ['Condition', (it) => /left/i.test(JSON.stringify(it.bodySite))], true],
    ['urn:oid:2.25.190384756102938475610293847561029384|H4X351', person, 'Tamsin 1968-04-12'],
  ])
})

t.test('FHIR transactions', long(), async (t) => {
  for (const name of ['local-day', 'long-id', 'next-page', 'binary-read'])
    t.equal((await fhir(1, 'POST', '', caseText(`${name}-a.json`))).status, 200)
  t.equal((await search(net, 'Observation?patient=H4X411&date=2025-03-08')).length, 1)
  await checkCharts(t, net, [['H4X401', results, 'final 70']])
  const { json: first } = await fhir(1, 'GET', 'Observation?patient=H4X421&_count=2')
  const { url } = first.link.find(({ relation }) => relation === 'next')
  t.equal(first.entry.length + (await search(net, url)).length, 3)
  const binary = await fhir(1, 'GET', 'Binary/H4X431-file', undefined, { accept: 'text/plain' })
  t.equal(binary.text, 'Seen in clinic.')
})
