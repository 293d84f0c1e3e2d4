// The callers of gateway 1's FHIR listener, and one well-formed request for each route.
// table-network.long.test.ts describes a case.
import { randomUUID } from 'node:crypto'
import { generateKeyPair } from 'jose'
import { signedMethod } from '../../client/gateway/call.ts'
import * as stele from '../../client/index.ts'
import { eventually } from '../helpers/dev.ts'
import { message, obr, obx } from '../helpers/inputs/hl7v2.ts'
import { exchange, framed } from '../helpers/clients/mllp.ts'
import { startReceiver } from '../helpers/clients/receiver.ts'

const failure = (code, text) => Object.assign(new Error(text), { code })

export async function fhirCallers({ net, fhir, office, allow }) {
  const bearer = (token) => async () => ({ authorization: `Bearer ${await token()}` })
  const as = (name, words, headers, more) => ({
    name,
    member: 1,
    words: words.split(' '),
    headers,
    ...more,
  })
  const callers = [
    as(
      fhir.development.name,
      'client author grantee',
      bearer(() => net.gateway(1).token),
    ),
    as('Dr Kim', 'client physician grantee', bearer(fhir.userToken), {
      role: 'physician',
      readsOnly: true,
    }),
    as(
      'stranger',
      'client',
      bearer(() => fhir.tokens.stranger),
      { readsOnly: true },
    ),
    as(
      'client without the scope',
      '',
      bearer(() => fhir.tokens.narrow),
    ),
    as(
      "another member's client",
      '',
      bearer(() => net.gateway(2).token),
    ),
    as('operator 1', '', () => office(1).signedHeaders(signedMethod(1, 'fhir'), {})),
    as('nobody', '', () => ({})),
  ]
  // The first request enrols a caller's account.
  for (const caller of callers.filter(({ words }) => words.includes('client'))) {
    await net.fhir(1, 'GET', 'Patient?identifier=none', undefined, await caller.headers())
    const [{ staff }] = await stele.getDirectories(office(1), { members: [1] })
    caller.id = staff.find(({ name }) => name === caller.name).account
  }
  await allow(callers[1].id)
  return callers
}

function routesOf({ net }) {
  const { origin } = new URL(net.gateway(1).fhir)
  /** `name` is the route, and `path` its path with the values. */
  return (name, path, { body, headers, ...options } = {}) => ({
    name,
    ...options,
    async send(caller) {
      const response = await fetch(origin + (path ?? name.split(' ')[1]), {
        method: name.split(' ')[0],
        body: typeof body === 'object' ? JSON.stringify(body) : body,
        headers: {
          ...(body && { 'content-type': 'application/fhir+json' }),
          ...headers,
          ...(await caller.headers()),
        },
      })
      const text = await response.text()
      if (!response.ok) throw failure(response.status, text)
      return {
        text,
        location: response.headers.get('content-location') ?? response.headers.get('location'),
      }
    },
  })
}

async function* records(scene) {
  const route = routesOf(scene)
  const id = stele.toHex(scene.callers.patient.id)
  const valueString = `note ${randomUUID()}`
  const identifier = [{ system: 'urn:test', value: 'one' }]
  const resource = {
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Note' },
    subject: { reference: `Patient/${id}` },
    valueString,
  }
  const write = (body, headers) => ({ body, headers, writes: true })
  const { text } = yield route('POST /fhir/:type', '/fhir/Observation', write(resource))
  const made = JSON.parse(text).id
  const one = `/fhir/Observation/${made}`
  yield route('PUT /fhir/:type/:id', one, write({ ...resource, id: made, status: 'amended' }))
  yield route(
    'PUT /fhir/:type',
    '/fhir/Observation?identifier=urn:test|one',
    write({ ...resource, identifier }),
  )
  const entry = [{ resource, request: { method: 'POST', url: 'Observation' } }]
  yield route(
    'POST /fhir',
    undefined,
    write({ resourceType: 'Bundle', type: 'transaction', entry }),
  )
  const ndjson = { 'content-type': 'application/fhir+ndjson' }
  const lines = route(
    'POST /fhir/$import',
    undefined,
    write({ ...resource, id: 'imported' }, ndjson),
  )
  yield {
    ...lines,
    // A refused line is reported under a 200. A caller who may not write must get a 403 instead.
    async send(caller) {
      const { text: report } = await lines.send(caller)
      const outcome = JSON.parse(report).parameter.find(({ name }) => name === 'outcome')
      const error = outcome?.resource.issue.find(({ severity }) => severity === 'error')
      if (error) throw failure(error.code, report)
    },
  }
  const inBackground = write(
    { ...resource, id: 'imported' },
    { ...ndjson, prefer: 'respond-async' },
  )
  const { location } = await route('POST /fhir/$import', undefined, inBackground).send(
    scene.fhirCallers[0],
  )
  yield route('GET /fhir/_import/:id', new URL(location).pathname)
  yield route('DELETE /fhir/_import/:id', new URL(location).pathname)
  const parameter = []
  for (const name of ['source-patient', 'target-patient']) {
    const own = [{ system: 'urn:test:duplicates', value: randomUUID() }]
    const { json } = await scene.net.fhir(1, 'POST', 'Patient', {
      resourceType: 'Patient',
      identifier: own,
    })
    parameter.push({ name, valueReference: { reference: `Patient/${json.id}` } })
  }
  yield route(
    'POST /fhir/Patient/$merge',
    undefined,
    write({ resourceType: 'Parameters', parameter }),
  )
  const result = () =>
    message('ORU^R01', obr(), obx('NM', '5')).replace('|c1|', `|${randomUUID().slice(0, 8)}|`)
  yield route(
    'POST /fhir/$ingest',
    undefined,
    write(result(), { 'content-type': 'x-application/hl7-v2+er7' }),
  )
  yield {
    name: 'MLLP',
    only: [scene.fhir.development.name],
    async send() {
      const [{ code, text: answer }] = await exchange(scene.fhir.mllpPort, framed(result()))
      if (code !== 'AA') throw failure(/GATEWAY_\w+/.exec(answer)?.[0], answer)
    },
  }
  const patch = write([{ op: 'add', path: '/status', value: 'corrected' }], {
    'content-type': 'application/json-patch+json',
  })
  for (const [name, start] of [
    ['/fhir/:type/:id', '/fhir/Observation/'],
    ['/fhir/:type', '/fhir/Observation?_id='],
  ]) {
    const { json } = await scene.net.fhir(1, 'POST', 'Observation', resource)
    yield route(`PATCH ${name}`, start + made, patch)
    yield route(`DELETE ${name}`, start + json.id, write())
  }
  yield route('POST /fhir/:type/$validate', '/fhir/Observation/$validate', { body: resource })
  yield route('POST /fhir/:type/:id/$validate', `${one}/$validate`, {
    secret: ['resourceType', 'grantee'],
  })

  const read = { secret: [valueString, 'grantee'] }
  const form = {
    ...read,
    body: `_id=${made}`,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
  }
  yield route('GET /fhir/:type/_history', '/fhir/Observation/_history', read)
  yield route('GET /fhir/:type/:id', one, read)
  yield route('GET /fhir/:type/:id/_history', `${one}/_history`, read)
  yield route('GET /fhir/:type/:id/_history/:version', `${one}/_history/1`, read)
  for (const [name, path] of [
    ['/fhir/:type', '/fhir/Observation'],
    ['/fhir/Patient/:id/:type', `/fhir/Patient/${id}/Observation`],
  ]) {
    yield route(`GET ${name}`, `${path}?_id=${made}`, read)
    yield route(`GET ${name}/_search`, `${path}/_search?_id=${made}`, read)
    yield route(`POST ${name}/_search`, `${path}/_search`, form)
  }
  await scene.net.fhir(1, 'POST', 'DocumentReference', {
    resourceType: 'DocumentReference',
    status: 'current',
    type: { coding: [{ system: 'urn:test', code: 'note' }] },
    subject: resource.subject,
    content: [{ attachment: { title: valueString } }],
  })
  for (const [path, query] of [
    ['/fhir/DocumentReference/$docref', 'type=note'],
    ['/fhir/Observation/$lastn', `_id=${made}`],
  ])
    for (const method of ['GET', 'POST'])
      yield route(`${method} ${path}`, `${path}?patient=${id}&${query}`, read)
  const named = { secret: ['Silva', 'grantee'] }
  for (const method of ['GET', 'POST'])
    yield route(
      `${method} /fhir/Patient/:id/$everything`,
      `/fhir/Patient/${id}/$everything?_type=Patient`,
      named,
    )
  for (const method of ['GET', 'POST'])
    yield route(`${method} /fhir/Patient/:id/$summary`, `/fhir/Patient/${id}/$summary`, named)
  const identified = '/fhir/Patient/$summary?identifier=urn:example:mrn|MRN-1001'
  for (const method of ['GET', 'POST'])
    yield route(`${method} /fhir/Patient/$summary`, identified, named)
  yield route('GET /fhir/Patient/:id/$conflicts', `/fhir/Patient/${id}/$conflicts`, {
    secret: ['resourceType', 'grantee'],
  })
  const wanted = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:example:mrn', value: 'MRN-1001' }],
  }
  const body = { resourceType: 'Parameters', parameter: [{ name: 'resource', resource: wanted }] }
  yield route('POST /fhir/Patient/$match', undefined, { ...named, body })
  const pix = '/fhir/Patient/$ihe-pix'
  for (const method of ['GET', 'POST'])
    yield route(`${method} ${pix}`, `${pix}?sourceIdentifier=urn:example:mrn%7CMRN-1001`, {
      secret: ['targetId', 'grantee'],
      // PIXm's answer to a caller who sees no identifier of the system.
      orElse: [400],
    })
}

async function* jobs(scene) {
  const route = routesOf(scene)
  const by = scene.fhir.development.name
  const [owner] = scene.fhirCallers
  let job
  for (const level of ['', '/Patient', '/Group/all']) {
    for (const method of ['GET', 'POST']) {
      if (job) await route('DELETE /', job).send(owner)
      const path = `/fhir${level}/$export`
      const { location } = yield route(`${method} ${path}`, `${path}?_type=Patient`, {
        by,
        headers: { prefer: 'respond-async' },
      })
      job = new URL(location).pathname
    }
  }
  await eventually(
    () => route('GET /', job).send(owner),
    ({ text }) => text !== '',
  )
  yield route('GET /fhir/_export/:id', job)
  yield route('GET /fhir/_export/:id/:file', `${job}/Patient.ndjson`)
  yield route('DELETE /fhir/_export/:id', job)

  const channel = { type: 'rest-hook', endpoint: (await startReceiver(scene.t)).url }
  const body = {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'Care',
    criteria: 'Condition',
    channel,
  }
  const { id } = JSON.parse((yield route('POST /fhir/Subscription', undefined, { by, body })).text)
  const path = `/fhir/Subscription/${id}`
  yield route('GET /fhir/Subscription', undefined, { secret: [id, 'author'] })
  yield route('GET /fhir/Subscription/:id', path)
  yield route('PUT /fhir/Subscription/:id', path, { body: { ...body, id } })
  yield route('DELETE /fhir/Subscription/:id', path)
}

async function* others(scene) {
  const route = routesOf(scene)
  const variant = {
    assemblyId: 'GRCh38',
    referenceName: '2',
    start: 999,
    referenceBases: 'G',
    alternateBases: 'C',
  }
  const filters = 'DUO:0000006'
  yield route(
    'GET /beacon/g_variants',
    `/beacon/g_variants?${new URLSearchParams({ ...variant, filters })}`,
    { writes: true },
  )
  const query = {
    requestParameters: { g_variant: { ...variant, start: [999] } },
    filters: [{ id: filters }],
  }
  yield route('POST /beacon/g_variants', undefined, {
    writes: true,
    body: { meta: { apiVersion: 'v2.0.0' }, query },
  })

  const { id, name } = scene.fhir.development
  const aud = new URL('/auth/token', scene.net.gateway(1).fhir).href
  const { privateKey: otherKey } = await generateKeyPair('ES384')
  yield* ['token', 'introspect', 'revoke'].map((endpoint) => ({
    name: `POST /auth/${endpoint}`,
    writes: true,
    async send(caller) {
      const claims = { iss: id, sub: id, aud, jti: randomUUID() }
      const body = new URLSearchParams({
        grant_type: 'client_credentials',
        client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
        client_assertion: await scene.fhir.jwt(claims, caller.name === name ? undefined : otherKey),
        scope: 'system/*.rs',
        token: 'unknown',
      }).toString()
      const headers = { 'content-type': 'application/x-www-form-urlencoded' }
      return route(`POST /auth/${endpoint}`, undefined, { body, headers }).send(caller)
    },
  }))
}

export const FHIR_CASES = [records, jobs, others]
