// Reading through the FHIR gateway on a real network: read-back, consent, and withheld data.
import { randomBytes } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { revokeConsent } from '../../../client/actions/consent.ts'
import { erasePatient } from '../../../client/actions/erasure/erase.ts'
import { listAudit } from '../../../client/actions/list-audit.ts'
import { readChart } from '../../../client/actions/read-chart.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { Aliases } from '../../../gateway/fhir/aliases.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { createLogger } from '../../../host/logger.ts'
import { readText } from '../../../host/yaml.ts'
import {
  bundleEntries,
  loadUnits,
  summarize,
  summarizeChart,
} from '../../../client/summary/index.ts'
import { generatePatientBundle } from '../../../interop/fhir/generator.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { eventually } from '../../helpers/dev.ts'
import { settled } from '../../helpers/time/settled.ts'
import { careRangeSteps } from './care-range-steps.ts'
import {
  CODES,
  MRN,
  nextOf,
  PATIENT,
  resources,
  RUN,
  startReadScene,
  years,
} from './fhir-read-scene.ts'

t.setTimeout(0)
const SLOW = { timeout: 600_000 }

t.test('reading through the gateway', { timeout: 1_800_000 }, async (t) => {
  const scene = await startReadScene(t)
  const { net, errorsOf, get, newPatient, fileOf, bundleOf } = scene
  const { tokens, ida, between, pdf, mine, a, b, c, secret } = scene

  await t.test('metadata is valid, and needs no token', SLOW, async (t) => {
    const answer = await get(1, 'metadata', { authorization: '' })
    t.same(errorsOf(answer), [])
    const listed = answer.json.rest[0].resource.find(({ type }) => type === 'Observation')
    const values = {
      token: 'x',
      date: '2020',
      reference: ida.id,
      string: 'x',
      quantity: 1,
      uri: 'x',
    }
    const all = listed.searchParam.map(({ name, type }) => `${name}=${values[type]}`)
    all.push(...listed.searchInclude.map((each) => `_include=${each}`))
    t.match((await get(1, `Observation?${all.join('&')}`)).json, { total: 0 })
    t.equal((await get(1, `Patient/${ida.id}`, { authorization: '' })).status, 401)
  })

  await t.test('read, vread and history', SLOW, async (t) => {
    const read = await get(1, `Observation/${a.id}`)
    t.same(read.json, a)
    t.match(read.text, '"value":71.50')
    t.equal(read.headers.get('etag'), 'W/"2"')
    t.equal(read.headers.get('last-modified'), new Date(a.meta.lastUpdated).toUTCString())
    t.equal(a.subject.reference, `Patient/${ida.id}`)
    t.equal(c.hasMember[0].reference, `Observation/${b.id}`)
    t.match((await get(1, a.encounter.reference)).json, { resourceType: 'Encounter' })
    t.match((await get(1, a.performer[0].reference)).json, { identifier: [{ value: RUN }] })
    t.match((await get(1, `Patient/${ida.id}/_history/1`)).json, {
      id: ida.id,
      birthDate: '1970-01-02',
    })
    t.equal((await get(1, `Observation/${a.id}/_history/1`)).json.status, 'preliminary')
    for (const path of [`Observation/${a.id}/_history/3`, `Condition/${a.id}`, `Patient/${a.id}`])
      t.equal((await get(1, path)).status, 404)
    const history = await get(1, `Observation/${a.id}/_history`)
    t.same(
      resources(history).map(({ status }) => status),
      ['final', 'preliminary'],
    )
    t.same(errorsOf(history), [])
    const first = await get(1, `Observation/${a.id}/_history?_count=1`)
    t.match(resources(await get(1, nextOf(first))), [{ meta: { versionId: '1' } }])
    const [file] = resources(await get(1, `DocumentReference?${mine}`))
    t.match(file.content[0].attachment, {
      contentType: 'application/pdf',
      data: pdf.toString('base64'),
    })
  })

  await t.test('search', SLOW, async (t) => {
    const cases = [
      [`Observation?subject=Patient/${ida.id}`, ['2024', '2023', '2022', '2021']],
      [`Patient/${ida.id}/Observation?code=pulse,other`, ['2023']],
      [`Observation?${mine}&date=ge2022&date=lt2024&_sort=date`, ['2022', '2023']],
      [`Observation?${mine}&encounter=${secret.encounter.reference}`, ['2024']],
      [`Observation?${mine}&_lastUpdated=gt${between}`, ['2021']],
      [`Observation?_id=${a.id},${c.id}`, ['2023', '2021']],
      [`Observation?patient.identifier=${MRN}|${RUN}&code=${CODES}|pulse`, ['2023']],
      [`Observation?code=${CODES}|mass&date=le2022`, ['2022', '2021']],
    ]
    const answers = await Promise.all(cases.map(([path]) => get(1, path)))
    for (const [at, [path, expected]] of cases.entries())
      t.same(years(answers[at]), expected, path.replaceAll(/[0-9a-f-]{36,}/g, 'X'))
    const form = { 'content-type': 'application/x-www-form-urlencoded' }
    t.same(years(await net.fhir(1, 'POST', 'Observation/_search?code=pulse', mine, form)), ['2023'])
    const counted = await get(1, `Observation?${mine}&_count=0&_totalMethod=count`)
    t.same([counted.json.total, counted.json.entry, nextOf(counted)], [4, undefined, undefined])
    const [bare] = resources(await get(1, `Observation?_id=${b.id}&_elements=id,resourceType`))
    t.same(Object.keys(bare).sort(), ['id', 'meta', 'resourceType'])
    const included = await get(
      1,
      `Observation?_id=${a.id}&_include=Observation:performer&_include=Observation:patient`,
    )
    t.same(
      resources(included, 'include').map((each) => each.resourceType),
      ['Patient', 'Practitioner'],
    )
    t.same(errorsOf(included), [])
    t.equal((await get(1, `Practitioner?identifier=${RUN}`)).json.total, 1)
    t.match(resources(await get(1, `Patient?identifier=${RUN}`)), [{ id: ida.id }])
    for (const path of [
      'Observation?_sort=status',
      'Observation?status=final&_offset=1',
      `Observation?${mine}&code:exact=a`,
      'Patient?gender=female&_summary=count',
    ])
      t.match(
        await get(1, path),
        { status: 400, json: { resourceType: 'OperationOutcome' } },
        path.slice(0, 24),
      )
  })

  await t.test(
    '$summary has a code status, or says that the scopes leave it out',
    SLOW,
    async (t) => {
      const patient = await newPatient()
      await patient.put(join(import.meta.dirname, '../../cases/real-charts/code-status.json'))
      const path = `Patient/${patient.id}/$summary`
      t.match((await get(1, path)).text, 'Do Not Resuscitate')
      const { text } = await get(1, path, tokens.summary)
      t.match(text, 'scopes leave out Consent, Flag')
      t.notMatch(text, 'Resuscitate')
    },
  )

  await t.test('scopes limit searches, includes and $everything', SLOW, async (t) => {
    t.equal((await get(1, `Encounter?${mine}`, tokens.narrow)).status, 403)
    t.equal((await get(1, `Patient/${ida.id}/$summary`, tokens.narrow)).status, 403)
    const included = await get(
      1,
      `Observation?${mine}&_include=Observation:encounter`,
      tokens.narrow,
    )
    t.same([included.json.total, resources(included, 'include')], [4, []])
    const all = await get(1, `Patient/${ida.id}/$everything`, tokens.narrow)
    t.same(
      [...new Set(resources(all).map((each) => each.resourceType))],
      ['Patient', 'Observation'],
    )
    const next = nextOf(await get(1, `Observation?${mine}&_count=1`))
    t.equal((await get(1, next, tokens.narrow)).status, 400, "another caller's cursor")
  })

  /** The answers about Ida and about something that does not exist differ only in the echoed id. */
  async function sameAsAbsent(t, path, id, status) {
    const absent = `${randomBytes(16).toString('hex')}${id.slice(32)}`.slice(0, id.length)
    const [hidden, none] = await Promise.all(
      [id, absent].map((each) => get(2, path.replace('@', each))),
    )
    t.same([hidden.status, hidden.text.replaceAll(id, absent)], [status, none.text], path)
    const headers = ({ headers: all }) => [...all].filter(([name]) => name !== 'date')
    t.same(headers(hidden), headers(none))
  }
  const recordChecks = (t, { id }) =>
    Promise.all([
      ...['', '/_history', '/_history/1'].map((end) =>
        sameAsAbsent(t, `Observation/@${end}`, id, 404),
      ),
      sameAsAbsent(t, 'Observation?_id=@', id, 200),
    ])
  const searches = [
    'Observation?patient=@&_include=Observation:patient',
    'Consent?patient=@',
    'AuditEvent?patient=@',
  ]
  async function patientChecks(t) {
    await Promise.all([
      ...['', '/$everything', '/$everything?start=2024', '/$summary', '/_history'].map((end) =>
        sameAsAbsent(t, `Patient/@${end}`, ida.id, 404),
      ),
      ...searches.map((path) => sameAsAbsent(t, path, ida.id, 200)),
    ])
    // A search of the indexes warns while one of them is behind or slow, whatever it looks for.
    await settled()
    await sameAsAbsent(t, `Patient?identifier=${MRN}|@`, RUN, 200)
    await sameAsAbsent(t, 'Observation?code=urn:example:codes:@|mass', RUN, 200)
  }

  await t.test('without consent, a patient looks like one who does not exist', SLOW, async (t) => {
    await patientChecks(t)
    await recordChecks(t, a)
    const texts = await Promise.all(
      [a.id, toHex(randomBytes(32)), 'alias'].map(
        async (id) => (await get(2, `Observation/${id}`)).text,
      ),
    )
    t.equal(new Set(texts).size, 1)
    t.equal((await get(1, `Patient?identifier=${MRN}|${RUN}`, tokens.ward)).json.total, 0)
  })

  const { consent } = await ida.grant(2)
  await t.test(
    'with consent, another hospital sees what is permitted and no more',
    SLOW,
    async (t) => {
      const found = await get(2, `Observation?${mine}&_sort=date&_include=Observation:encounter`)
      t.same([found.json.total, resources(found, 'match')], [3, [a, b, c]])
      t.equal(resources(found, 'include').length, 1)
      t.same(years(await get(2, `Observation?code=${CODES}|mass`)), ['2022', '2021'])
      t.equal(nextOf(await get(2, `Observation?${mine}&_count=3&_sort=date`)), undefined)
      await recordChecks(t, secret)
      const summary = await get(2, `Patient/${ida.id}/$summary`)
      t.match(summary.text, '2021-05-01')
      t.notMatch(summary.text, /2024-05-01|May 2024/, 'the summary lacks the withheld result')
      const all = await get(2, `Patient/${ida.id}/$everything`)
      const types =
        'Patient DocumentReference Encounter Observation Observation Observation Practitioner'
      t.equal(
        resources(all)
          .map((each) => each.resourceType)
          .join(' '),
        types,
      )
      t.same([all.json.total, errorsOf(all)], [7, []])
      const parameter = [
        { name: '_type', valueCode: 'Observation' },
        { name: '_since', valueInstant: between },
      ]
      const posted = await net.fhir(2, 'POST', `Patient/${ida.id}/$everything`, {
        resourceType: 'Parameters',
        parameter,
      })
      t.same(resources(posted), [a])
      const match = (resource) =>
        net.fhir(2, 'POST', 'Patient/$match', {
          resourceType: 'Parameters',
          parameter: [{ name: 'resource', resource }],
        })
      const graded = (valueCode) => [
        { resource: { id: ida.id }, search: { extension: [{ valueCode }] } },
      ]
      t.match((await match(PATIENT)).json.entry, graded('certain'))
      t.match((await match({ ...PATIENT, birthDate: '1999-09-09' })).json.entry, graded('possible'))
      t.equal((await get(2, `Patient/${ida.id}`, { 'x-purpose-of-use': 'HRESCH' })).status, 404)
      const { entries } = await listAudit(ida.client)
      t.match(entries[0], {
        decision: { decision: 'deny', purpose: 'HRESCH' },
        details: { device: 'FHIR gateway' },
      })
    },
  )

  await t.test('Consent and AuditEvent', SLOW, async (t) => {
    const consents = await get(1, `Consent?${mine}&status=active`)
    t.match(consents.json, { total: 1, entry: [{ resource: { id: toHex(consent) } }] })
    t.same((await get(1, `Consent/${toHex(consent)}`)).json, resources(consents)[0])
    t.equal(resources(consents)[0].patient.reference, `Patient/${ida.id}`)
    t.equal((await get(1, `Consent/${toHex(consent)}`, tokens.ward)).status, 404)
    const own = await ida.grant(1, { types: ['Encounter'] })
    t.same(
      resources(await get(1, `Consent?${mine}`, tokens.ward)).map(({ id }) => id),
      [toHex(own.consent)],
    )
    const events = await get(1, `AuditEvent?${mine}&_count=3`, tokens.officer)
    const [newest, before] = resources(events, 'match')
    t.match(
      newest,
      { outcome: '0', agent: [{ name: 'officer' }] },
      'the read itself is in the trail',
    )
    t.match(before, { agent: [{ name: 'ward' }] })
    const marketing = { 'x-purpose-of-use': 'HMARKT' }
    for (const [path, token] of [
      [`Consent?${mine}`],
      [`Consent?_id=${toHex(consent)}`],
      [`Consent?${mine}`, tokens.ward],
      [`AuditEvent?${mine}`],
      [`AuditEvent?${mine}`, tokens.officer],
    ]) {
      t.equal((await get(1, path, { ...token, ...marketing })).json.total, 0, path)
    }
    t.match((await listAudit(ida.client)).entries[0], {
      decision: { decision: 'deny', purpose: 'HMARKT' },
      details: { who: 'officer', reason: /audit trail/ },
    })
    t.same([...errorsOf(consents), ...errorsOf(events)], [])
    t.ok((await get(1, `AuditEvent?${mine}`)).json.total >= events.json.total, 'with read-back')
    t.match((await get(1, `AuditEvent?${mine}`, tokens.ward)).json, {
      total: 0,
      entry: [{ search: { mode: 'outcome' } }],
    })
  })

  await t.test('a revocation stops the next page', SLOW, async (t) => {
    const first = await get(2, `Observation?${mine}&_count=1`)
    const second = await get(2, nextOf(first))
    const chart = await get(2, `Patient/${ida.id}/$everything?_count=2`)
    t.same([...years(first), ...years(second)], ['2023', '2022'])
    await revokeConsent(ida.client, consent)
    const third = await get(2, nextOf(second))
    t.same([third.json.total, third.json.entry, nextOf(third)], [0, undefined, undefined])
    t.equal((await get(2, nextOf(chart))).status, 404)
    await patientChecks(t)
  })

  await t.test('$everything within dates of care', SLOW, async (t) =>
    careRangeSteps(t, net, { patient: await newPatient(), bundleOf, narrow: tokens.narrow }),
  )

  const synthea = corpusPath('fhir/synthea')
  for (const [name, skip, file] of [
    ['a generated', false, () => fileOf(generatePatientBundle(26, 0))],
    ['a Synthea', !synthea && CORPUS_ABSENT, () => join(synthea, readdirSync(synthea).sort()[0])],
  ]) {
    await t.test(`$everything returns ${name} bundle whole`, { ...SLOW, skip }, async (t) => {
      const patient = await newPatient()
      await patient.put(file())
      await patient.grant(2, { confidentialityMax: 'V' })
      const all = await get(2, `Patient/${patient.id}/$everything`)
      const stored = await readChart(patient.client, {
        subject: patient.subject,
        purpose: 'PATRQT',
        details: { who: 'Ida', device: 'test', reason: '' },
      })
      const names = new Set(resources(all).map((each) => `${each.resourceType}/${each.id}`))
      const expected = stored.resources.map(
        ({ descriptor: { resourceType: type }, record }) =>
          `${type}/${type === 'Patient' ? patient.id : toHex(record)}`,
      )
      t.ok(expected.length > 20)
      t.same(
        expected.filter((each) => !names.has(each)),
        [],
      )
      const references = [...all.text.matchAll(/"reference":"([^#"][^"]*)"/g)].map(
        ([, each]) => each,
      )
      t.same(
        references.filter((each) => !names.has(each)),
        [],
        'every reference resolves in the bundle',
      )
      t.same(resources(await get(1, `Patient/${patient.id}/$everything`)), resources(all))

      const options = { nowMs: Date.now(), convert: await loadUnits() }
      const lists = ({ allergies, medicines, problems, results }) =>
        [allergies, medicines, problems, results].map((list) => list.map((one) => one.name).sort())
      const { json } = await get(2, `Patient/${patient.id}/$summary`)
      const own = lists(summarizeChart(stored.resources, options))
      t.ok(own[3][0])
      t.same(lists(summarize(bundleEntries(json, 'gateway'), options)), own, '$summary')
    })
  }

  await t.test(
    'aliases are served at their gateway, until the patient is erased',
    SLOW,
    async (t) => {
      const config = loadGatewayConfig(net.gateway(1).config)
      const masterKey = await gatewayKeyOf(
        config,
        readText(join(net.folderOf(1), 'passphrase')).trim(),
      )
      const logger = createLogger('error')
      const context = new GatewayContext(config, {
        institution: net.institution(),
        rpc: '',
        masterKey,
        logger,
      })
      const aliases = context.service(Aliases)
      const caller = { grant: { profile: { id: 'client development' } } }
      await aliases.setAll(caller, [
        { type: 'Patient', alias: RUN, id: ida.id },
        { type: 'Observation', alias: RUN, id: b.id },
      ])
      // A running gateway does not expect another process in its folder.
      await net.reopenGateway(1)
      t.equal((await get(1, `Observation/${b.id}`, tokens.narrow)).json.id, b.id, 'only its own')
      t.match((await get(1, `Observation/${c.id}`)).json, {
        subject: { reference: `Patient/${RUN}` },
        hasMember: [{ reference: `Observation/${RUN}` }],
      })
      for (const id of [RUN, b.id]) t.equal((await get(1, `Observation/${id}`)).json.id, RUN)
      const found = await get(
        1,
        `Observation?patient=${RUN}&code=pulse&_include=Observation:has-member`,
      )
      t.match(resources(found), [{ id: c.id }, { id: RUN }])
      const stored = () => new Aliases(context).resolve(caller, 'Patient', RUN)
      t.equal(await stored(), ida.id)
      await erasePatient(ida.client)
      await eventually(stored, (id) => id === undefined)
      t.equal((await get(1, `Patient/${ida.id}/$everything`)).status, 404)
    },
  )
})
