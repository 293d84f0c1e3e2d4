// What Home asks the network: which records are new since her last visit, and which are ordinary.
import { toHex } from '../../../client/index.ts'
import { openChart } from '../../../client/summary/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { eventually } from '../../helpers/dev.ts'
import { store } from './lost-phone-scene.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const ROSA = { name: 'Rosa Imhof', birthDate: '1958-03-04' }
const purpose = 'PATRQT'

function namesOf(resources): string[] {
  const parsed = resources.map(({ bytes }) => JSON.parse(Buffer.from(bytes)))
  return parsed.flatMap((each) => (each.code ?? each.medicationCodeableConcept)?.text ?? []).sort()
}

export async function findNews(t, { net }): Promise<void> {
  const city = addressOf(net, 1)
  const { clients, ids } = await joinedPatient(net, ROSA, [1])
  const [[client], [subject]] = [clients, ids]
  const add = (resource) =>
    store(net, { ...resource, subject: { reference: `Patient/${toHex(subject)}` } })
  const result = (text) => add({ resourceType: 'Observation', status: 'final', code: { text } })
  const accounts = [{ subject }]
  async function visit() {
    const details = { who: ROSA.name, device: '', reason: '' }
    const opened = await openChart(client, { accounts, purpose, details })
    const since = sdk.sinceOf(await sdk.listOpenings(client, city), accounts, purpose)
    const { records, seen } = await opened.loadNews(since)
    await sdk.saveOpening(client, city, { accounts: seen, purpose })
    const { resources } = opened.chart
    const news = namesOf(resources.filter(({ record }) => records.has(toHex(record))))
    return { resources, seen, news }
  }

  await result('Sodium')
  // This prescription is stored as ordinary, and is raised with its reason.
  const reason = { resourceType: 'Condition', id: 'home-reason', code: { text: 'Tiredness' } }
  await add(reason)
  await add({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    medicationCodeableConcept: { text: 'Tablet Q' },
    reasonReference: [{ reference: 'Condition/home-reason' }],
  })
  await add({ ...reason, code: { text: 'HIV infection' } })
  const first = await visit()
  t.same(first.news, [], 'nothing is new at a first visit')
  const { resources } = first
  t.same(namesOf(await sdk.ordinaryAmong(client, { subject, purpose, resources })), ['Sodium'])

  await result('Potassium')
  const openings = first.seen.map((each) => ({ ...each, purpose, openedMs: 0 }))
  await eventually(
    () => sdk.markPatients(client, openings, [{ accounts }]),
    ([status]) => status === 'news',
  )
  t.same((await visit()).news, ['Potassium'])
  t.same((await visit()).news, [])
}
