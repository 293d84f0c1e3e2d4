// Packs and key shares on four nodes, through the SDK, with no custodian running.
import { randomBytes } from 'node:crypto'
import t from 'tap'
import {
  getChartLog,
  listAudit,
  openChartPage,
  readRecord,
  requestChart,
  revokeConsent,
  sendAndWait,
  storeEntries,
} from '../../../client/actions/index.ts'
import { openedOf } from '../../../client/actions/request-access.ts'
import { RESOURCE_TYPE_SYSTEM } from '../../../client/consent-choices.ts'
import { entryContent } from '../../../client/packs/open-entries.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { sealDetails } from '../../../privacy/audit-details.ts'
import { shareAnswer } from '../../../privacy/packs/share-messages.ts'
import { createSealKeyPair } from '../../../privacy/seal.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { servingNodes } from '../../helpers/networks/serving-nodes.ts'

t.setTimeout(290_000)

const {
  cluster,
  chain,
  institutions: [hospital],
  enrol,
  grant,
} = await startChartNetwork(t, 4, servingNodes())
const [patient, doctor] = await Promise.all([
  enrol(1, 'patient'),
  enrol(2, 'clinician'),
  enrol(1, 'auditor'),
])
const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
const random = (length) => new Uint8Array(randomBytes(length))

const entryOf = (type, content, confidentiality = 'N') => ({
  record: idInChart(patient.id, random(16)),
  version: 1,
  descriptor: utf8Bytes(type),
  content,
  class: 'clinical',
  confidentiality,
  summary: false,
  internal: false,
  tags: [patient.tags.add({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value: type })],
})
const observations = Array.from({ length: 600 }, (_, i) => entryOf('Observation', random(500 + i)))
const scan = entryOf('DocumentReference', random(3_000_000))
const closed = entryOf('Observation', random(100), 'V')

async function store(entries) {
  const { head } = await getChartLog(hospital, patient.id)
  const input = {
    subject: patient.id,
    custodian: 1,
    revision: head.revision,
    kinds: ['type'],
    entries,
  }
  return storeEntries(hospital, input, { keepPack: async () => {} })
}

const digests = (list) =>
  list.map(([record, content]) => `${toHex(record)} ${toHex(sha256(content))}`).sort()
const expected = (entries) => digests(entries.map(({ record, content }) => [record, content]))

async function read(reader) {
  const { entries, faults } = await openChartPage(
    reader.client,
    await requestChart(reader.client, asked),
  )
  const contents = await Promise.all(
    entries.map((entry) => entryContent(reader.client, entry, 2 ** 24)),
  )
  return { found: digests(entries.map(({ record }, i) => [record, contents[i]])), faults }
}

t.test('a chart opens in one decision, with exactly what the consent covers', async (t) => {
  t.equal((await store([...observations, scan, closed])).length, 2)
  t.same((await read(patient)).found, expected([...observations, scan, closed]))
  await t.rejects(read(doctor), { code: 'CLIENT_ACCESS_DENIED' })
  await grant(patient, doctor, { types: ['Observation'] })
  t.same(await read(doctor), { found: expected(observations), faults: [] })
  await t.rejects(
    getChartLog(doctor.client, patient.id),
    { code: 'RPC_NOT_FOUND' },
    'a reader gets no labels',
  )
  const { entries: trail } = await listAudit(patient.client, { subject: patient.id })
  t.ok(trail.some(({ details }) => details?.who === DETAILS.who))
})

t.test('the action for single records reads a packed one', async (t) => {
  const { record, descriptor, content } = observations[7]
  const { sections } = await readRecord(doctor.client, {
    ...asked,
    record,
    sections: [0, 1],
    action: 'read',
  })
  t.same(
    sections.map(({ plaintext }) => toHex(plaintext)),
    [descriptor, content].map(toHex),
  )
})

t.test(
  'no share is released until the details are sealed to the patient and the auditor',
  async (t) => {
    const readerKey = createSealKeyPair(doctor.client.random).publicKey
    const selection = { classes: [], keys: [], changedAfter: 0n, after: null }
    const args = {
      subject: patient.id,
      selection,
      part: 'body',
      action: 'read',
      purpose: 'TREAT',
      localPurpose: null,
      capacity: 'self',
      readerKey,
    }
    const answersWith = async (recipientsOf) => {
      const receipt = await sendAndWait(doctor.client, {
        contract: 'access',
        call: 'requestChart',
        args: { ...args, detailsHash: random(32) },
      })
      const request = toHex(receipt.id)
      const recipients = recipientsOf(openedOf(receipt).recipients)
      if (recipients.length > 0) {
        const context = {
          chain: chain.id,
          request: receipt.id,
          record: new Uint8Array(32),
          version: 0,
          section: 0,
          readerKey,
        }
        const sealed = toHex(
          await sealDetails(context, random(32), DETAILS, recipients, doctor.client.random),
        )
        await doctor.client.callSigned('vault_mailbox_put', {
          request,
          section: 0,
          kind: 'details',
          sealed,
        })
      }
      const { answers, refusals } = await doctor.client.callSigned('chart_shares', { request })
      return answers.length >= 3
        ? 'released'
        : [answers.length, ...new Set(refusals.map(({ code }) => code))].join()
    }
    t.equal(await answersWith(() => []), '0,SHARES_DETAILS_MISSING')
    t.equal(await answersWith((all) => all.slice(0, 1)), '0,SHARES_DETAILS_MISSING')
    t.equal(await answersWith((all) => all), 'released')
  },
)

t.test('after a revocation a final permit gets neither ciphertext nor enough shares', async (t) => {
  const reader = await enrol(3, 'clinician')
  const { consent } = await grant(patient, reader)
  const decision = await requestChart(reader.client, asked)
  await revokeConsent(patient.client, consent)
  const { answers } = await reader.client.callSigned('chart_shares', {
    request: toHex(decision.request),
  })
  t.ok(answers.map((hex) => decode(shareAnswer, Buffer.from(hex, 'hex'))).length < 3)
  await t.rejects(openChartPage(reader.client, decision, { keyWaitMs: 0 }), {
    code: /RELEASE_REFUSED|CLIENT_SHARES_TOO_FEW/,
  })
})

t.test(
  'with one node down charts are stored and read; with two the error counts the members',
  async (t) => {
    await cluster.stopNode(3)
    const later = entryOf('Observation', random(10))
    await store([later])
    t.same((await read(doctor)).found, expected([...observations, later]))
    const decision = await requestChart(doctor.client, asked)
    await cluster.stopNode(2)
    await t.rejects(openChartPage(doctor.client, decision, { keyWaitMs: 0 }), {
      code: 'CLIENT_SHARES_TOO_FEW',
      details: {
        answered: 2,
        needed: 3,
        faults: [
          { node: 3, code: /^UNREACHABLE$/ },
          { node: 4, code: /^UNREACHABLE$/ },
        ],
      },
    })
  },
)
