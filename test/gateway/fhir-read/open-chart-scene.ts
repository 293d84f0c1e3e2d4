// Long charts, readers whose calls are counted, and the comparison of an opened chart with the whole.
import assert from 'node:assert/strict'
import { openChart } from '../../../client/actions/open-chart.ts'
import { readMergedChart } from '../../../client/actions/read-chart.ts'
import { withTransport } from '../../../client/create-client.ts'
import { summarizeChart } from '../../../client/summary/index.ts'
import { bytesToText, toHex } from '../../../primitives/bytes.ts'
import { grantConsent } from '../../../client/actions/index.ts'
import { isRepeatedQuestion } from '../../helpers/clients/keeper-questions.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'

export const details = { who: 'Dr Rao', device: 'ward', reason: 'follow-up' }
export const range = (length, from = 0) => Array.from({ length }, (_, n) => from + n)
export const hourOf = (n) => new Date(Date.UTC(2024, 0, 1, n)).toISOString()
export const idsOf = ({ resources }) => resources.map(({ record }) => toHex(record))

const TESTS = [
  ['2823-3', 'Potassium'],
  ['2951-2', 'Sodium'],
]

/** A client whose calls are listed in `calls`. `before` may hold a call back, or fail it. */
export function counting(client) {
  const probe = { calls: [], bytes: 0, before: undefined }
  const transport = {
    name: 'counting',
    nodes: () => [transport],
    bytes: (...args) => client.transport.bytes(...args),
    async request(method, params, ...rest) {
      if (!(await isRepeatedQuestion(method, params))) probe.calls.push(method)
      await probe.before?.(method)
      const result = await client.transport.request(method, params, ...rest)
      probe.bytes += JSON.stringify(result ?? null).length
      return result
    },
  }
  const count = (name) => probe.calls.filter((each) => each === name).length
  return Object.assign(probe, { client: withTransport(client, transport), count })
}

/** The current lines and conflicts, without their history. */
export function currentOf({ resources }, nowMs) {
  const lines = { ...summarizeChart(resources, { nowMs }), past: [] }
  return JSON.parse(JSON.stringify(lines, (key, value) => (key === 'records' ? undefined : value)))
}

const contentOf = ({ version, bytes, mergedInto }) => [version, bytesToText(bytes), mergedInto]

/** Asserts that each record of a part is as in the whole chart, and that both have one summary. */
export function assertPartOf(part, whole) {
  const nowMs = Date.now()
  assert.deepEqual(currentOf(part, nowMs), currentOf(whole, nowMs))
  const contents = new Map(whole.resources.map((each) => [toHex(each.record), contentOf(each)]))
  for (const each of part.resources)
    assert.deepEqual(contentOf(each), contents.get(toHex(each.record)))
  assert.equal(new Set(idsOf(part)).size, part.resources.length)
}

/**
 * Repeats work until it takes the short way, since a busy keeper's answer may come too late. Work on
 * several accounts returns `isWhole` for the one that it is about.
 */
export async function shortly(work, attempts = 5) {
  const result = await work()
  if (!(result.isWhole ?? result.opened.isWhole)) return result
  assert.ok(attempts > 1, 'the chart was read whole')
  return shortly(work, attempts - 1)
}

/** Opens a chart the short way at every account, and compares it with the whole. */
export async function openShort(client, input) {
  const whole = await readMergedChart(client, input)
  const { opened, probe } = await eventually(
    async () => {
      const probe = counting(client)
      return { opened: await openChart(probe.client, input), probe }
    },
    ({ opened }) =>
      whole.resources.every(
        ({ subject, record }) => opened.loadedSinceMs({ like: [{ subject, record }] }) === Infinity,
      ),
    30_000,
  )
  assertPartOf(opened.chart, whole)
  assert.ok(opened.chart.resources.length < whole.resources.length)
  assert.deepEqual([opened.chart.failed, opened.chart.added], [whole.failed, whole.added])
  return { opened, probe, whole }
}

export function chartScene(net, reader) {
  async function send(member, ...request) {
    const { status, json, text } = await net.fhir(member, ...request)
    assert.ok(status < 300, text)
    return json
  }

  /** A patient who shares with `reader`. Her chart counts as long unless `volumeBytes` is null. */
  async function newPatient(member, volumeBytes = 16_384) {
    const patient = await enrolPatient(net, member, volumeBytes)
    const terms = { grantee: { account: reader.id }, purposes: ['TREAT'], days: 2 }
    const { consent } = await grantConsent(patient.client, terms, patient.tags)
    const subject = { reference: `Patient/${patient.id}` }
    const result = (n, more) => ({
      resourceType: 'Observation',
      status: 'final',
      code: {
        coding: [{ system: 'http://loinc.org', code: TESTS[n % 2][0], display: TESTS[n % 2][1] }],
      },
      subject,
      effectiveDateTime: hourOf(n),
      valueQuantity: { value: n, unit: 'mmol/L' },
      ...more,
    })
    const order = (n, drug, status, more) => ({
      resourceType: 'MedicationRequest',
      status,
      intent: 'order',
      medicationCodeableConcept: { text: drug },
      subject,
      authoredOn: hourOf(n),
      ...more,
    })
    const dose = (n) => ({
      resourceType: 'MedicationAdministration',
      status: 'completed',
      medicationCodeableConcept: { text: 'Heparin' },
      subject,
      effectiveDateTime: hourOf(n),
    })
    /** Stores resources, and returns their ids. */
    async function add(...resources) {
      const entry = resources.map((resource) => ({
        resource,
        request: { method: 'POST', url: resource.resourceType },
      }))
      const bundle = { resourceType: 'Bundle', type: 'transaction', entry }
      const stored = await send(member, 'POST', '', bundle)
      return stored.entry.map(({ response }) => response.location.split('/')[1])
    }
    const put = (id, resource) =>
      send(member, 'PUT', `${resource.resourceType}/${id}`, { ...resource, id })
    return { ...patient, consent, reference: subject, result, order, dose, add, put }
  }

  return { send, newPatient }
}
