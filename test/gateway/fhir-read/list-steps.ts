// Lists, worklists and polls, on the network of candidates.long.test.ts. No write passes the
// gateway that reads.
import {
  agreeToMerge,
  eraseRecords,
  listAudit,
  revokeConsent,
} from '../../../client/actions/all.ts'
import { COST_MS, SearchAllowance } from '../../../gateway/core/search-allowance.ts'
import { fromHex } from '../../../primitives/bytes.ts'

export const nextOf = ({ link }) =>
  link.find(({ relation }) => relation === 'next')?.url.split('/fhir/')[1]
export const resourcesOf = (...pages) =>
  pages.flatMap(({ entry = [] }) => entry.map(({ resource }) => resource))
export const idsOf = (...pages) => resourcesOf(...pages).map(({ id }) => id)
const versionsOf = (...pages) =>
  resourcesOf(...pages).map(({ id, meta }) => `${id}/${meta.versionId}`)

export async function testLists(t, { net, startGateway, newPatient, send, storeRaw, RESTRICTED }) {
  const { get } = startGateway()
  async function pagesOf(path, scope) {
    const page = await get(path, scope)
    return [page, ...(nextOf(page) ? await pagesOf(nextOf(page), scope) : [])]
  }
  const watermark = async () => (await get('Flag/_history')).meta.lastUpdated
  const create = (resource) => send('POST', resource.resourceType, resource)
  const update = (resource, more) =>
    send('PUT', `${resource.resourceType}/${resource.id}`, { ...resource, ...more })
  const to = ({ resourceType = 'Patient', id }) => ({ reference: `${resourceType}/${id}` })

  const patients = await Promise.all([1, 1, 1, 1].map(newPatient))
  const [ann, closed, bea, cleo] = patients
  await revokeConsent(closed.client, closed.consent)
  const start = await watermark()
  const ward = await create({
    resourceType: 'Location',
    identifier: [{ system: 'urn:w', value: 'W4' }],
  })
  const doctor = await create({ resourceType: 'Practitioner', name: [{ family: 'Lister' }] })
  const stay = (patient, day, more) => ({
    resourceType: 'Encounter',
    status: 'in-progress',
    class: { code: 'IMP' },
    subject: to(patient),
    period: { start: `2024-03-${day}T23:30:00-08:00` },
    location: [{ location: to(ward) }],
    ...more,
  })
  const stays = []
  for (const [at, patient] of patients.entries()) stays.push(await create(stay(patient, 20 - at)))
  const open = [0, 2, 3].map((at) => stays[at].id)
  await create(stay(ann, 10, { meta: RESTRICTED }))

  await t.test('a page costs one decision for each of its patients, and no other', async (t) => {
    const trails = () =>
      Promise.all(patients.map(async ({ client }) => (await listAudit(client)).entries.length))
    async function costOf(path) {
      const before = await trails()
      const gateway = startGateway()
      const page = await gateway.get(path)
      const added = (await trails()).map((count, at) => count - before[at])
      return { page, cost: [idsOf(page), added, gateway.count('tx_send')] }
    }
    const first = await costOf('Encounter?status=in-progress&_count=2')
    t.same(first.cost, [open.slice(0, 2), [1, 0, 1, 0], 2])
    const second = await costOf(nextOf(first.page))
    t.same(second.cost, [[open[2]], [0, 0, 0, 1], 1])
    t.same(
      [first.page.total, second.page.total, nextOf(second.page)],
      [undefined, undefined, undefined],
    )
    t.same(
      (await costOf('Encounter?date=lt2024-03-18')).cost,
      [[open[2]], [0, 0, 0, 1], 1],
      'a near miss',
    )
    t.same((await costOf('Encounter?class=IMP&_sort=date&_count=1')).cost, [
      [open[2]],
      [0, 0, 0, 1],
      1,
    ])
  })

  await t.test('included patients count against the rate of lists of patients', async (t) => {
    const charged = t.capture(SearchAllowance.prototype, 'charge')
    await get('Encounter?status=in-progress&_count=2&_include=Encounter:patient')
    t.same(
      charged.args().map(([, costMs]) => costMs),
      [COST_MS.search, ...[2, -2, 2].map((count) => count * COST_MS.patient)],
      'the page is reserved, given back, and charged as served',
    )
  })

  await t.test('worklists', async (t) => {
    const location = [
      { location: { reference: 'Location?identifier=urn:w|W4', display: 'Main, ICU, 2' } },
    ]
    const imported = { ...stay(bea, 12, { status: 'planned', location }), id: 'imported' }
    const planned = await storeRaw(
      bea.subject,
      { resourceType: 'Encounter', id: 'imported' },
      JSON.stringify(imported),
    )
    const task = await create({
      resourceType: 'Task',
      status: 'ready',
      intent: 'order',
      priority: 'stat',
      for: to(ann),
      owner: to(doctor),
    })
    const visit = await create({
      resourceType: 'Appointment',
      status: 'booked',
      start: '2024-05-01T09:00:00Z',
      end: '2024-05-01T09:30:00Z',
      participant: [bea, doctor].map((each) => ({ actor: to(each), status: 'accepted' })),
    })
    for (const [path, ids] of Object.entries({
      [`Encounter?location=${ward.id}`]: [...open, planned],
      'Encounter?location:text=icu': [planned],
      'Encounter?location=Location/nowhere': [],
      'Encounter?date=ge2025&status:not=planned&_sort=date&_count=2': open.toReversed(),
      [`Task?owner=${doctor.id}&status=ready,draft`]: [task.id],
      [`Appointment?date=2024-05-01&practitioner=Practitioner/${doctor.id}`]: [visit.id],
      'Task?intent=order&priority=stat': [task.id],
      'Task?intent=plan': [],
      'Task?priority=routine': [],
      'Appointment?date=2024-05-02': [],
      [`Location/_history?_since=${start}`]: [ward.id],
    }))
      t.same(idsOf(...(await pagesOf(path))), ids, path.slice(0, 24))
    const [page] = await pagesOf(
      'Encounter?class=IMP&_count=2',
      'system/Encounter.rs?status=planned',
    )
    t.same([idsOf(page), page.total, nextOf(page)], [[planned], 1, undefined], 'a granular scope')
  })

  await t.test('each patient is listed once, by her newest permitted record', async (t) => {
    const records = [
      [ann, 'old', 'N'],
      [ann, 'new', 'N'],
      [closed, 'new', 'N'],
      [bea, 'old', 'N'],
      [bea, 'new', 'R'],
    ]
    for (const [{ subject }, id, level] of records) {
      const head = { resourceType: 'Patient', id }
      await storeRaw(subject, head, JSON.stringify({ ...head, name: [{ text: id }] }), level)
    }
    const listed = resourcesOf(...(await pagesOf('Patient?_count=3')))
    t.same(
      [ann, closed, bea].map((patient) =>
        listed.filter(({ id }) => id === patient.id).map(({ name }) => name[0].text),
      ),
      [['new'], [], ['old']],
    )
  })

  await t.test('polls miss no version, whatever happens between their pages', async (t) => {
    const first = await get(`Encounter?_lastUpdated=gt${start}&status=in-progress&_count=1`)
    await update(stays[0], { status: 'onleave' })
    await update(stays[0], { status: 'finished' })
    await update(stays[2], { status: 'finished' })
    await revokeConsent(cleo.client, cleo.consent)
    const rest = await pagesOf(nextOf(first))
    t.same(versionsOf(first, ...rest), [`${open[0]}/1`, `${open[1]}/1`])
    t.same(rest.at(-1).meta, first.meta, 'every page has the same watermark')
    const since = first.meta.lastUpdated
    t.same(versionsOf(await get(`Encounter?_lastUpdated=gt${since}`)), [
      `${open[0]}/3`,
      `${open[1]}/2`,
    ])
    const history = `Encounter/_history?_since=${since}&_count=2`
    t.same(versionsOf(...(await pagesOf(history))), [
      `${open[1]}/2`,
      `${open[0]}/3`,
      `${open[0]}/2`,
    ])
    await t.rejects(startGateway('no ciphertext').get(`Encounter?_lastUpdated=gt${since}`), {
      status: 503,
    })

    await send('DELETE', `Encounter/${open[0]}`)
    await eraseRecords(bea.client, [fromHex(open[1])])
    const entries = (await pagesOf(history)).flatMap(({ entry = [] }) => entry)
    t.strictSame(
      entries.map(({ request, resource }) => [request.method, request.url, resource]),
      [open[1], open[0]].map((id) => ['DELETE', `Encounter/${id}`, undefined]),
      'of deleted and erased records, only a notice is left',
    )
  })

  await t.test('a token for one patient gets only her history, up to its watermark', async (t) => {
    const ids = []
    // Each write comes after the request has checked its read session.
    const racing = startGateway(undefined, async () =>
      ids.unshift((await create(stay(ann, 11))).id),
    )
    await create(stay(bea, 11))
    const charts = [{ subject: ann.subject, client: (await racing.caller()).client }]
    async function history() {
      const { entry } = await racing.get('Encounter/_history', 'patient/*.rs', charts)
      t.same(entry.at(-1).request, { method: 'DELETE', url: `Encounter/${open[0]}` })
      return { entry: entry.slice(0, -1) }
    }
    for (const title of ['a first poll', 'a cached listing'])
      t.same(idsOf(await history()), ids, title)
    await update({ ...stay(ann, 12), id: ids[0] })
    t.same(versionsOf(await history()).slice(1, 3), [`${ids[1]}/2`, `${ids[1]}/1`])
    await t.rejects(startGateway('no ciphertext').get('Encounter'), { status: 503 })
  })

  await t.test('patients and appointments that came by HL7 v2 are listed', async (t) => {
    async function ingest(...segments) {
      const headers = { 'content-type': 'x-application/hl7-v2+er7' }
      const { status, text } = await net.fhir(1, 'POST', '$ingest', segments.join('\r'), headers)
      t.equal(status, 200, 'the message is accepted', { text })
    }
    const msh = (type, id) =>
      `MSH|^~\\&|REG|RIVERSIDE|STELE|HIE|20250303080000-0500||${type}|${id}|P|2.5.1`
    const pid = 'PID|1||A123^^^RIVERSIDE^MR||Quill^Nora||19700412|F'
    await ingest(msh('ADT^A28', 'A0042'), 'EVN|A28|202503030800', pid)
    const first = await send('GET', 'Patient?_count=20')
    // On a shared network, the patients of earlier files may fill the first page.
    const page = nextOf(first) ? await send('GET', `Patient?_lastUpdated=gt${start}`) : first
    t.equal(resourcesOf(page).filter(({ name }) => name?.[0].family === 'Quill').length, 1)

    const booking = [
      'SCH||A1|||||||||^^30^202503200900',
      pid,
      'AIG|1||5^Scope',
      'AIL|1||East^Room7',
      'AIP|1||77^Reyes^Ida',
    ]
    for (const id of ['S1', 'S2']) await ingest(msh('SIU^S12', id), ...booking)
    for (const [filter, total] of Object.entries({
      'practitioner:identifier=77': 1,
      'practitioner:text=reyes': 1,
      'location:text=room7': 1,
      'location:identifier=77': 0,
      'location:text=reyes,scope': 0,
      'practitioner:text=room7,scope,quill': 0,
    }))
      t.equal((await send('GET', `Appointment?${filter}`)).total, total, filter)
  })

  await t.test('two merged patients are listed as reads serve them', async (t) => {
    const since = await watermark()
    const kept = await newPatient()
    const old = await newPatient()
    const parameter = [
      { name: 'source-patient', valueReference: to(old) },
      { name: 'target-patient', valueReference: to(kept) },
    ]
    await send('POST', 'Patient/$merge', { resourceType: 'Parameters', parameter })
    await agreeToMerge(old.client, { other: kept.subject })
    await agreeToMerge(kept.client, { other: old.subject })
    const pages = await pagesOf(`Patient?_lastUpdated=gt${since}&_count=1`)
    t.same(
      resourcesOf(...pages).map(({ id, active, link }) => [
        id,
        active,
        link[0].type,
        link[0].other,
      ]),
      [
        [kept.id, undefined, 'replaces', to(old)],
        [old.id, false, 'replaced-by', to(kept)],
      ],
    )
  })

  await t.test('refusals name their cause', async (t) => {
    for (const [path, message] of Object.entries({
      'Encounter?status=planned&type=a&_count=0': /opened to test type;/,
      'Task?status=ready&owner:text=a&_offset=1': /opened to test owner:text;/,
      'Task?owner=a&_summary=count': /opened to test owner;/,
      'Encounter?location.name=a&_count=0': /opened to test a chain on location;/,
      'Patient?active=true&_summary=count': /cannot be counted or skipped/,
      'Patient?_offset=100001': /skips too many/,
      'Consent?status=active': /must name one of: patient/,
      'Bundle?identifier=a': /must name one of: patient/,
      'Patient?_sort=family': /must be one of: _lastUpdated/,
      'Task/_history?_since=yesterday': /_since must be an instant/,
    }))
      await t.rejects(get(path), { status: 400, message }, path)
    await t.rejects(get('Task/_history', 'system/Task.r'), { status: 403 })
    await t.rejects(startGateway('old node').get('Patient'), { status: 503, message: /upgrade/ })
  })
}
