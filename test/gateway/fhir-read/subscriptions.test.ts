// Where a subscription may send, and what it sends. No ledger is needed.
import * as fc from 'fast-check'
import t from 'tap'
import {
  allowedEndpoint,
  requireSafeAllowLists,
  headersOf,
} from '../../../gateway/fhir/subscriptions/endpoints.ts'
import { send, sendDeletion } from '../../../gateway/fhir/subscriptions/send.ts'
import { startReceiver } from '../../helpers/clients/receiver.ts'

const ALLOWED = ['https://ehr.example/hooks', 'https://lab.example:8443']
const REFUSED = { code: 'SUBSCRIPTION_ENDPOINT_REFUSED' }

t.test('an endpoint must lie under an entry of the allow-list', async (t) => {
  for (const url of [
    'https://ehr.example/hooks',
    'HTTPS://EHR.example:443/hooks/a?key=1',
    'https://lab.example:8443/any',
  ])
    t.equal(allowedEndpoint(url, ALLOWED).href, new URL(url).href)
  for (const url of [
    'https://ehr.example/hooks-admin',
    'https://ehr.example/hooks/../admin',
    'https://ehr.example/hooks/%2e%2e/admin',
    'https://ehr.example/hooks/..%2fadmin',
    'https://ehr.example/hooks/..;/admin',
    'https://ehr.example/hooks#part',
    'https://ehr.example.other.example/hooks',
    'https://ehr.example@other.example/hooks',
    'https://user:secret@ehr.example/hooks',
    'https://lab.example/any',
    'http://ehr.example/hooks',
    'http://127.0.0.1:9000/',
    '/hooks',
  ])
    t.throws(() => allowedEndpoint(url, ALLOWED), REFUSED, url)
  t.ok(allowedEndpoint('http://[::1]:9000/x', ['loopback']))
  for (const url of ['https://ehr.example/', 'http://127.0.0.1.example/', 'ftp://127.0.0.1/'])
    t.throws(() => allowedEndpoint(url, ['loopback']), REFUSED, url)
})

t.test('no spelling leads out of a prefix', async (t) => {
  const piece = fc.constantFrom(
    '/',
    '\\',
    '..',
    '.',
    '%2e',
    '%2F',
    '@',
    ':',
    '?',
    '\t',
    'a',
    'hooks',
  )
  const property = fc.property(fc.array(piece), (pieces) => {
    let url
    try {
      url = allowedEndpoint(`https://ehr.example/hooks${pieces.join('')}`, ALLOWED)
    } catch (error) {
      return error.code === REFUSED.code
    }
    const { href } = new URL(decodeURIComponent(url.pathname), url)
    return /^https:\/\/ehr\.example\/hooks(?:\/|$)/.test(href)
  })
  await t.resolves(fc.assert(property, { seed: 26, numRuns: 2000 }))
})

t.test('an unsafe allow-list stops the start', async (t) => {
  const check = (endpoints, isDevelopment = false) =>
    requireSafeAllowLists({ config: { clients: [{ endpoints }] }, isDevelopment })
  t.doesNotThrow(() => check([...ALLOWED, 'http://127.0.0.1:9000']))
  t.doesNotThrow(() => check(['loopback'], true))
  for (const entry of ['loopback', 'http://ehr.example', 'https://ehr.example/?a', 'ehr.example'])
    t.throws(() => check([entry]), { code: 'CONFIG_INVALID' }, entry)
})

t.test('headers cannot redirect or split a request', async (t) => {
  t.same(headersOf(['Authorization: Bearer a:b']), [['Authorization', 'Bearer a:b']])
  for (const line of ['Host: a', 'content-length: 0', 'A: b\r\nHost: c', 'A: b\n', 'A b', 'A: é'])
    t.throws(() => headersOf([line]), { code: 'SUBSCRIPTION_INVALID' }, JSON.stringify(line))
})

t.test('a redirect is a failure, and is not followed', async (t) => {
  const receiver = await startReceiver(t)
  receiver.status = 307
  const served = { type: 'Observation', json: { id: 'a' } }
  const terms = { payload: 'application/fhir+json', header: [] }
  const sending = send(
    new URL(`${receiver.url}/base/?k=1`),
    terms,
    served,
    new AbortController().signal,
  )
  await t.rejects(sending, { code: 'SUBSCRIPTION_DELIVERY_FAILED', message: /307/ })
  t.same(
    receiver.requests.map(({ url }) => url),
    ['/base/Observation/a?k=1'],
  )
})

t.test('an endpoint that takes no deletions holds nothing up', async (t) => {
  const receiver = await startReceiver(t)
  const sendWith = (status, payload) => {
    receiver.status = status
    return sendDeletion(
      new URL(receiver.url),
      { payload, header: [] },
      'Flag/a',
      new AbortController().signal,
    )
  }
  t.equal(await sendWith(405, 'application/json'), false)
  await t.rejects(sendWith(503, 'application/json'), { code: 'SUBSCRIPTION_DELIVERY_FAILED' })
  t.equal(await sendWith(200), true)
  t.same(
    receiver.requests.map(({ method, url }) => `${method} ${url}`),
    ['DELETE /Flag/a', 'DELETE /Flag/a', 'POST /'],
  )
})
