// An application tries each kind of write on other writers' records, and none of them changes.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import * as fc from 'fast-check'
import { bySize } from '../../helpers/runner/size.ts'
import {
  AMEND,
  bundle,
  byNumber,
  nameOf,
  numbered,
  PATCH,
  posting,
  RESTRICTED,
  system,
  to,
} from './application-requests.ts'

const LONG = { timeout: 600_000 }

export async function foreignRecordSteps(t, scene) {
  const { desk, eva, hers, nurses, hospital, send, ok, create, subject, weight, letter } = scene

  await t.test('no write changes, opens or closes a record of another', LONG, async (t) => {
    async function victim(token, value, more) {
      const fullUrl = `urn:uuid:${randomUUID()}`
      const sent = bundle('transaction', posting(weight({ ...numbered(value), ...more }), fullUrl))
      const [{ response }] = (await ok(token, 'POST', '', sent)).entry
      return { resourceType: 'Observation', id: response.location.split('/')[1], value, fullUrl }
    }
    const open = await victim(hospital, 'open')
    const closed = await victim(hospital, 'closed', { meta: RESTRICTED })
    const ofOther = new Map([
      [hers, await victim(nurses, 'nurse')],
      [nurses, await victim(hers, 'eva')],
    ])
    const file = await create(hospital, {
      resourceType: 'Binary',
      contentType: 'text/plain',
      data: btoa('Uncited.'),
      securityContext: subject,
    })
    const note = await create(hospital, letter('Walks well.'))
    const citing = await create(
      hospital,
      weight({ derivedFrom: [to(open), { identifier: { system, value: 'open' } }] }),
    )
    const allergy = (code) => ({
      resourceType: 'AllergyIntolerance',
      patient: subject,
      clinicalStatus: {
        coding: [
          {
            system: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical',
            code: 'active',
          },
        ],
      },
      code: { coding: [{ system: 'http://snomed.info/sct', code }] },
    })
    const noAllergy = await create(hospital, allergy('716186003'))
    const guarded = [open, closed, ...ofOther.values(), file, note, citing, noAllergy]
    const reads = bundle(
      'batch',
      ...guarded.map((each) => ({ request: { method: 'GET', url: nameOf(each) } })),
    )
    const staff = await desk.signIn()
    const seen = () => Promise.all([hospital, staff].map((token) => ok(token, 'POST', '', reads)))
    const before = await seen()

    const closing = (more) => weight({ meta: RESTRICTED, ...more })
    const search = ({ value }) => `Observation?patient=${eva.ids[0]}&${byNumber(value)}`
    const post = (resource, fullUrl) => ['POST', resource.resourceType, resource, fullUrl]
    const byId = [
      (one) => ['PUT', nameOf(one), weight({ id: one.id })],
      (one) => ['PATCH', nameOf(one), AMEND],
      (one) => ['DELETE', nameOf(one)],
      (one) => post(closing({ hasMember: [to(one)] })),
      (one) => post(closing({ derivedFrom: [to(one)] })),
    ]
    const attempts = [
      ...byId,
      (one) => ['PUT', search(one), weight(numbered(one.value))],
      (one) => ['PUT', `Observation?_id=${one.id}`, weight()],
      (one) => ['PATCH', search(one), AMEND],
      (one) => ['DELETE', search(one)],
      (one) => ['PUT', `Observation/${one.fullUrl.slice(9)}`, weight({ id: one.fullUrl.slice(9) })],
      (one) => post(closing(numbered(one.value)), one.fullUrl),
      (one) => post(closing({ id: one.id }), `https://elsewhere.example/${nameOf(one)}`),
      (one) =>
        post({
          resourceType: 'DiagnosticReport',
          status: 'cancelled',
          code: { text: 'Panel' },
          subject,
          result: [to(one)],
        }),
      () => post(letter('New.', { relatesTo: [{ code: 'replaces', target: to(note) }] })),
      () => post(letter('', { content: [{ attachment: { url: nameOf(file) } }] })),
      () => post(weight({ focus: [to(file)] })),
      () => post(allergy('91936005')),
    ]
    let stored = 0
    async function holds(attempt, who, target, form) {
      const token = [nurses, hers][who]
      const [method, url, body, fullUrl] = attempts[attempt](
        [open, closed, ofOther.get(token)][target],
      )
      const resource =
        method === 'PATCH'
          ? {
              resourceType: 'Binary',
              contentType: PATCH['content-type'],
              data: btoa(JSON.stringify(body)),
            }
          : body
      const entry = { fullUrl, resource, request: { method, url } }
      const { status, text } = await (form === 'alone'
        ? send(token, method, url, body)
        : send(token, 'POST', '', bundle(form, entry)))
      assert.ok(status < 500 && status !== 400, text)
      if (status === 201 || text.includes('201 Created')) stored++
      assert.deepEqual(await seen(), before)
    }
    const inputs = [
      fc.nat(attempts.length - 1),
      fc.nat(1),
      fc.nat(2),
      fc.constantFrom('alone', 'batch', 'transaction'),
    ]
    const examples = attempts.map((_, at) => [at, 0, 0, 'transaction'])
    await fc.assert(fc.property(...inputs, holds), {
      seed: 129,
      examples,
      numRuns: bySize({ usual: 30, full: 200 }),
      endOnFailure: true,
    })
    t.ok(stored >= 5, 'some were stored beside the others')

    const unknown = { ...closed, id: '7'.repeat(32) + closed.id.slice(32) }
    for (const attempt of byId) {
      const [withheld, absent] = await Promise.all(
        [closed, unknown].map((each) => send(hers, ...attempt(each))),
      )
      t.same([withheld.status, withheld.text], [absent.status, absent.text], 'as if unknown')
    }
  })
}
