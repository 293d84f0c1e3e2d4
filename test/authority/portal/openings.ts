// The cases of a reader's record of the charts that she has opened.
import * as stele from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { gatewayOf, random } from './common.ts'

export async function* openings(scene) {
  const { t, callers, staff } = scene
  const at = scene.at(1)
  const call = gatewayOf(scene, 1)
  const subject = random()
  const accounts = [{ subject, height: 7 }]
  yield call('opening_save', { accounts, purpose: 'TREAT', box: random() })
  yield call('opening_list')
  yield call('opening_recent')
  yield call('opening_forgetNames', { subjects: [subject] })

  const { client } = await staff(1, 'physician')
  t.same(await api.listOpenings(client, at), [], "nobody gets another's openings")
  const save = (height) =>
    api.saveOpening(client, at, {
      accounts: [{ subject: callers.patient.id, height }],
      purpose: 'HMARKT',
      patient: {
        name: 'Ana Example',
        birthDate: '1980-01-01',
        accounts: [{ subject: callers.patient.id, source: { member: 1, name: 'City' } }],
      },
    })
  await save(9)
  await save(8)
  t.match(await api.listOpenings(client, at), [{ height: 9 }], 'a height never falls')
  const kept = () => api.callPortalSigned(client, at, 'opening_recent', {})
  const { boxes } = await kept()
  t.equal(boxes.length, 1)
  t.notMatch(boxes[0].box, stele.toHex(Buffer.from('Ana')), 'the gateway gets no name')
  t.same(await api.listRecentCharts(client, at), [], 'a chart that is closed to her is not recent')
  t.same((await kept()).boxes, [], 'and its name is deleted')

  const forPatient = {
    charts: [{ subject: stele.toHex(callers.patient.id), after: 0, purpose: 'PATRQT' }],
    reader: stele.toHex(callers.patient.id),
  }
  t.match(await scene.office(1).callSigned('chart_news', forPatient), {
    items: [{ status: 'news' }],
  })
  for (const other of [client, scene.office(2)])
    await t.rejects(other.callSigned('chart_news', forPatient), { code: 'RPC_FORBIDDEN' })
}
