// The ways in. `send(scene, story, copy)` sends the story's facts, and returns the answers.
//
// `kinds` are the facts that a route can carry, and `covers` its entries in surface.ts. A route
// `lacks` what some closings need: a `code`, a `label` and an identifier that the sender has chosen,
// or a sensitive `topic`. With `suits`, it takes only some closings.
import assert from 'node:assert/strict'
import { grantConsent, publishDirectory } from '../../client/index.ts'
import * as portal from '../../main/sdk/portal.ts'
import { SteleError } from '../../primitives/error.ts'
import { eventually } from '../helpers/dev.ts'
import { exchange, framed } from '../helpers/clients/mllp.ts'
import { enrolPhysician } from '../helpers/scenes/physician.ts'
import { ORDINARY_CONSENT } from './closings.ts'
import * as facts from './facts.ts'

const ANY = ['result', 'problem', 'letter', 'prescription']
const HL7 = 'x-application/hl7-v2+er7'

export async function write({ net }, ...request) {
  const answer = await net.fhir(1, ...request)
  assert.ok(answer.status < 500 && answer.status !== 429, `${answer.status} ${answer.text}`)
  return { ...answer, isRefused: answer.status >= 400 }
}

export const ingest = (scene, text, type = HL7) =>
  write(scene, 'POST', '$ingest', text, { 'content-type': type })

async function mllp({ mllpPort }, message) {
  const [{ code, text }] = await exchange(mllpPort, framed(message))
  assert.notEqual(code, 'AR', text)
  return { text, isRefused: code !== 'AA' }
}

async function recordPut(scene, ...args) {
  const { code, stdout, stderr } = await scene.command('record', 'put', ...args)
  return { text: stdout + stderr, isRefused: code !== 0 }
}

async function upload({ turns }, send) {
  try {
    return { text: JSON.stringify(await turns.run('upload', send)), isRefused: false }
  } catch (error) {
    if (!(error instanceof SteleError) || error.retryable) throw error
    return { text: `${error.code} ${error.message}`, isRefused: true }
  }
}

const inOrder = (items, send) => Array.fromAsync(items, send)
const conditionOf = (fact) => `identifier=${facts.FACT_IDS}|${fact.id}`
const resourceOf = (story, fact, cited) =>
  facts.resourceOf(story, fact, `Patient/${story.account}`, cited)

/** One request for each fact. */
const single = (entry, requestOf) => ({
  kinds: ANY,
  covers: [entry],
  send: (scene, story) =>
    inOrder(story.facts, (fact) => write(scene, ...requestOf(fact, resourceOf(story, fact)))),
})

const CREATE = single('POST /fhir/:type', (fact, resource) => ['POST', fact.type, resource])

/** Each approves the application that writes, and returns the headers of its requests. */
const APPROVERS = {
  patient: (scene, { patient }) =>
    scene.connectApplication(patient, 'patient/*.cruds', [], scene.writingApplication),
  async clinician({ net, hospital, writingApplication }, { patient: { client, tags } }) {
    const doctor = await enrolPhysician(net, 1)
    await publishDirectory(hospital, { add: [{ account: doctor.id, name: 'Dr Aalto' }] })
    await grantConsent(client, { ...ORDINARY_CONSENT, grantee: { account: doctor.id } }, tags)
    return eventually(() => writingApplication.asClinician(doctor, 'user/*.cruds'), Boolean)
  },
}

const application = (applicationOf, kinds) => ({
  kinds,
  applicationOf,
  covers: ['POST /fhir/:type'],
  async send(scene, story) {
    story.writer ??= await APPROVERS[applicationOf](scene, story)
    return inOrder(story.facts, (fact) =>
      write(scene, 'POST', fact.type, resourceOf(story, fact), story.writer),
    )
  },
})

const bundle = (type) => ({
  kinds: ANY,
  covers: ['POST /fhir'],
  async send(scene, story, copy) {
    const entry = story.facts.map((fact) => ({
      fullUrl: `urn:uuid:${facts.uuidOf(fact.id, copy)}`,
      resource: resourceOf(story, fact),
      request: { method: 'POST', url: fact.type },
    }))
    const answer = await write(scene, 'POST', '', { resourceType: 'Bundle', type, entry })
    return [{ ...answer, isRefused: answer.isRefused || /"status":"4/.test(answer.text) }]
  },
})

const binary = (headersOf) => ({
  kinds: ['letter'],
  covers: ['POST /fhir/:type'],
  send: (scene, story) =>
    inOrder(story.facts, async (fact) => {
      const headers = { 'content-type': 'application/pdf', ...headersOf(story) }
      const file = await write(scene, 'POST', 'Binary', facts.pdfWith(fact), headers)
      if (file.isRefused) return file
      return write(scene, 'POST', fact.type, resourceOf(story, fact, `Binary/${file.json.id}`))
    }),
})

/** A file that a person adds under a new id is a new document, so each copy is a retry. */
const portalDocument = (authorOf, contentOf) => ({
  kinds: ['letter'],
  covers: ['document_add'],
  lacks: ['code', 'label'],
  async send(scene, story) {
    story.author ??= await authorOf(scene, story)
    return inOrder(story.facts, (fact) => {
      const document = { id: facts.uuidOf(fact.id), patient: story.patient.id, title: fact.text }
      const content = contentOf(story, fact)
      return upload(scene, () =>
        portal.addDocument(story.author, scene.portal, { ...document, ...content }),
      )
    })
  },
})
const scanOf = (kind) => (story, fact) => ({
  kind,
  date: story.time.slice(0, 10),
  files: [facts.pdfWith(fact)],
})

/** The formats that have an original. `write` returns one or more texts. */
const FORMATS = {
  ORU: { kinds: ['result', 'letter'], write: (story, copy) => [facts.oruOf(story, copy)] },
  'ORU and correction': {
    kinds: ['result'],
    write: (story, copy) =>
      [false, true].map((isCorrection) => facts.oruOf(story, copy, { isCorrection })),
  },
  'ORU with printout': {
    kinds: ['result'],
    write: (story, copy) => [facts.oruOf(story, copy, { withPrintout: true })],
  },
  ADT: { kinds: ['problem'], write: (story, copy) => [facts.adtOf(story, copy)] },
  RDE: { kinds: ['prescription'], write: (story, copy) => [facts.rdeOf(story, copy)] },
  MDM: {
    kinds: ['letter'],
    write: (story, copy) => story.facts.map((fact) => facts.mdmOf(story, copy, fact)),
  },
  'C-CDA': {
    kinds: ['problem', 'result'],
    type: 'application/xml',
    extension: 'xml',
    write: (story, copy) => [facts.ccdaOf(story, copy)],
  },
}

const CARRIERS = {
  $ingest: {
    covers: ['POST /fhir/$ingest'],
    carry: (scene, text, { type }) => ingest(scene, text, type),
  },
  MLLP: { covers: ['MLLP'], carry: mllp },
  'record put': {
    covers: ['stele record put'],
    carry: (scene, text, { name }) => recordPut(scene, '--fhir', scene.file(name, text)),
  },
  'portal import': {
    covers: ['startImport', 'importStatus'],
    carry(scene, text, { name }) {
      const file = { name, bytes: Buffer.from(text) }
      return upload(scene, () =>
        portal.runImport(scene.office, scene.portal, file, { enrol: true }),
      )
    },
  },
}

function carried({ kinds, type, extension = 'hl7', lacks = ['label'], write: textsOf }, carrier) {
  const { covers, carry } = CARRIERS[carrier]
  const send = (scene, story, copy) =>
    inOrder(textsOf(story, copy), (text) =>
      carry(scene, text, { type, name: `${story.number}.${extension}` }),
    )
  return { kinds, covers, lacks, send }
}

const by = (format, ...carriers) =>
  Object.fromEntries(
    carriers.map((each) => [`${format} by ${each}`, carried(FORMATS[format], each)]),
  )

const COLLECTION = {
  kinds: ANY,
  extension: 'json',
  lacks: [],
  write: (story) => [facts.collectionOf(story)],
}

/** The first message has another name and birth date, so it waits until the office files it. */
async function sendHeld(scene, story, copy) {
  const message = facts.oruOf(story, copy)
  if (story.wasHeld) return [await mllp(scene, message)]
  story.wasHeld = true
  const answer = await mllp(scene, message.replace(/Aldous\^\w+\|\|\d+/, 'Marlowe^Ida||19610203'))
  assert.match(answer.text, /MESSAGE_HELD/)
  async function findHeld() {
    const { items } = await portal.listHeldMessages(scene.office, scene.portal)
    return items.find(({ controlId }) => controlId.startsWith(`${story.number}-`))
  }
  const { id } = await eventually(findHeld, Boolean)
  const choice = { choice: 'patient', account: story.account }
  await portal.decideHeldMessage(scene.office, scene.portal, id, choice)
  await eventually(findHeld, (held) => held === undefined)
  return [answer]
}

/** Each problem is the reason of a prescription, which is sent even if the problem was refused. */
const sendCited = (scene, story) =>
  inOrder(story.facts, async (fact) => {
    const path = `${fact.type}/${fact.id}`
    const answer = await write(scene, 'PUT', path, { ...resourceOf(story, fact), id: fact.id })
    const drug = facts.factOf('prescription', `drug ${fact.id.slice(1)}`)
    const prescription = facts.citing(resourceOf(story, drug), path, fact.text)
    const citer = await write(scene, 'PUT', `${drug.type}/${drug.id}`, {
      ...prescription,
      id: drug.id,
    })
    assert.ok(story.isClosed || !citer.isRefused, citer.text)
    return answer
  })

/** The first time, registration sends `messagesOf(story, number)`, which use a second number. */
const misregistered = (covers, messagesOf) => ({
  kinds: ['result'],
  lacks: ['label'],
  covers,
  send(scene, story, copy) {
    const isFirst = story.secondNumber === undefined
    story.secondNumber = `W${story.index}`
    const messages = isFirst ? messagesOf(story, story.secondNumber) : [facts.oruOf(story, copy)]
    return inOrder(messages, (message) => ingest(scene, message))
  },
})

/** The office confirms that the merged account is hers, which erases it too. */
async function confirmDuplicate(scene, { given }) {
  async function findReview() {
    const reviews = await portal.listErasureReviews(scene.office, scene.portal)
    return reviews.find(({ patient }) => patient.names[0].includes(given))
  }
  const { id } = await eventually(findReview, Boolean)
  await portal.decideErasureReview(scene.office, scene.portal, { id, isSamePerson: true })
}

export const ROUTES = {
  create: CREATE,
  'worklist entry': { ...CREATE, kinds: ['visit', 'appointment', 'task'], lacks: ['code'] },
  "clinician's application": application('clinician', ANY),
  "patient's application": application('patient', ['result', 'letter']),
  "patient's questionnaire": { ...application('patient', ['answers']), lacks: ['code'] },
  update: single('PUT /fhir/:type/:id', ({ type, id }, resource) => [
    'PUT',
    `${type}/${id}`,
    { ...resource, id },
  ]),
  'conditional create': single('POST /fhir/:type', (fact, resource) => [
    'POST',
    fact.type,
    resource,
    { 'if-none-exist': conditionOf(fact) },
  ]),
  'conditional update': single('PUT /fhir/:type', (fact, resource) => [
    'PUT',
    `${fact.type}?${conditionOf(fact)}`,
    resource,
  ]),
  // One forbidden entry refuses a whole transaction.
  transaction: { ...bundle('transaction'), isAtomic: true },
  batch: bundle('batch'),
  // An upload that no record cites belongs to no patient, and waits at the gateway for a day.
  'uploaded Binary': { ...binary(() => ({})), unfiled: 'when refused' },
  'Binary in the chart': {
    ...binary(({ account }) => ({ 'x-security-context': `Patient/${account}` })),
    unfiled: 'when forbidden',
  },
  'catalogue Medication': {
    kinds: ['prescription'],
    covers: ['PUT /fhir/:type/:id'],
    // The catalogue refuses a sensitive drug. Its entries belong to no patient, and stay.
    lacks: ['topic'],
    unfiled: 'always',
    send: (scene, story) =>
      inOrder(story.facts, async (fact) => {
        const drug = `Medication/${fact.id}`
        await scene.ok(1, 'PUT', drug, { ...facts.medicationOf(fact), id: fact.id })
        return write(scene, 'POST', fact.type, resourceOf(story, fact, drug))
      }),
  },
  'FHIR document': {
    kinds: ANY,
    covers: ['POST /fhir', 'POST /fhir/:type', 'POST /fhir/$ingest'],
    async send(scene, story, copy) {
      const path = ['Bundle', '', '$ingest'][story.index % 3]
      const headers = { prefer: 'return=OperationOutcome' }
      return [await write(scene, 'POST', path, facts.documentOf(story, copy), headers)]
    },
  },
  $import: {
    kinds: ANY,
    covers: ['POST /fhir/$import'],
    async send(scene, story) {
      const headers = { 'content-type': 'application/fhir+ndjson' }
      return [await write(scene, 'POST', '$import', facts.ndjsonOf(story), headers)]
    },
  },
  'first load': {
    kinds: ANY,
    covers: ['stele record put'],
    async send(scene, story) {
      const file = scene.file(`${story.number}.ndjson`, facts.ndjsonOf(story))
      const options = ['--first-load', '--without-erased', '--threads', '1']
      return [await recordPut(scene, '--fhir', file, ...options)]
    },
  },
  'FHIR by record put': carried(COLLECTION, 'record put'),
  'FHIR by portal import': carried(COLLECTION, 'portal import'),
  ...by('ORU', '$ingest', 'MLLP', 'record put', 'portal import'),
  ...by('ORU and correction', '$ingest', 'MLLP'),
  ...by('ORU with printout', '$ingest'),
  ...by('ADT', 'MLLP'),
  ...by('RDE', '$ingest'),
  ...by('MDM', 'MLLP'),
  ...by('C-CDA', '$ingest', 'record put', 'portal import'),
  'problem that a prescription names': {
    kinds: ['problem'],
    covers: ['PUT /fhir/:type/:id'],
    send: sendCited,
  },
  // The first copy stays in a stranger's chart, where only an erasure has to reach it.
  'ORU of a moved visit': {
    ...misregistered(['POST /fhir/$ingest'], (story, number) => {
      const stranger = { ...story, number, given: `B${story.given.slice(1)}` }
      const visit = `V${number}`
      const admission = facts.adtOf({ ...stranger, facts: [] }, 0)
      return [admission, facts.oruOf(stranger, 0, { visit }), facts.moveOf(story, number, visit)]
    }),
    moves: true,
    suits: ({ isBeforehand }) => !isBeforehand,
  },
  'ORU that a merged duplicate has too': {
    ...misregistered(
      ['identity.merge', 'listErasureReviews', 'decideErasureReview'],
      (story, number) => [
        facts.oruOf(story, 0),
        facts.oruOf({ ...story, number }, 0),
        facts.mergeOf(story, number),
      ],
    ),
    merges: true,
    afterClosing: confirmDuplicate,
    suits: ({ destroys, reach }) => destroys === true && reach === 'chart',
  },
  'held ORU': {
    kinds: ['result'],
    covers: ['feed.held', 'feed.decide'],
    lacks: ['label'],
    send: sendHeld,
  },
  'portal letter': {
    ...portalDocument(
      async ({ net }) => (await enrolPhysician(net, 1)).client,
      (_story, { text }) => ({ kind: 'letter', text }),
    ),
    isByStaff: true,
  },
  'portal scan': { ...portalDocument(({ office }) => office, scanOf('scan')), isByStaff: true },
  "patient's upload": portalDocument((_scene, { patient }) => patient.client, scanOf('own')),
}
