/** The requests that both fill the fixture of 0.6.0 and read it again. All data is made up. */
import assert from 'node:assert/strict'
import { sendAll } from '../../helpers/clients/feed.ts'
import type { Fixture } from '../full/open.ts'
import { requestToken, weightOf } from '../full/requests.ts'
import { TREATMENT } from '../protocol-3/requests.ts'
import { patientResource } from '../protocol-4/requests.ts'

/** The member whose node has pruned its first blocks. */
export const PRUNED = 4
/** Ana's second hospital, where Dr Castellano broke the glass during the outage. */
export const OUTAGE = { member: 3, relation: 1, reason: 'collapsed during the outage' }
export const GUEST = { doctor: 'Sam Reed (Elm Practice)', system: 'elm-lab', code: '3142-7' }
export const GUEST_SCOPES = 'system/Patient.c system/Observation.c'
export const LONG_CHART_CODE = '3141-9'

/** Ines's sensitive records. Release 0.6.0 shares one diagnosis and the medicine as ordinary ones. */
export const SPANISH = {
  diagnoses: ['Intento de suicidio', 'Dependencia del alcohol', 'Violencia de pareja'],
  open: 'Dependencia del alcohol',
  medicine: 'Metadona 40 mg',
}
/** Ines has refused the code E11. Release 0.6.0 still shares this subcode. */
export const SUBCODE = {
  system: 'http://hl7.org/fhir/sid/icd-10-cm',
  code: 'E11.9',
  display: 'Diabetes tipo 2',
}

/** Sends messages over MLLP. Each must be accepted. Returns the answers, with their warnings. */
export async function send(f: Fixture, ...messages: Buffer[]): Promise<string[]> {
  const answers = await sendAll(f.mllpPort, ...messages)
  assert.deepEqual(
    answers.map((each) => each.split(' ')[0]),
    messages.map(() => 'AA'),
    answers.join(),
  )
  return answers
}

/** Posts a body that is not FHIR JSON to an operation of the first gateway. */
export async function post(f: Fixture, operation: string, type: string, body): Promise<void> {
  const { fhir, token } = f.gateway(1)
  const headers = { authorization: `Bearer ${token}`, 'content-type': type }
  const response = await fetch(`${fhir}/${operation}`, { method: 'POST', headers, body })
  assert.equal(response.status, 200, await response.text())
}

export const ingest = (f: Fixture, document: Buffer) =>
  post(f, '$ingest', 'application/xml', document)

/** The patient as the portal's functions for sharing take her, with her first account. */
export async function sharer(f: Fixture, name: string) {
  const { client, wallet } = await f.person(name)
  return { client, wallet, relations: [0] }
}

/** The guest's laboratory signs in with its key, and sends Gwen with one result. */
export async function sendAsGuest(f: Fixture, value: number): Promise<void> {
  const asked = { client: GUEST.system, scope: GUEST_SCOPES }
  const { access_token: token } = await requestToken(f, `guest-${value}`, asked)
  const fullUrl = `urn:uuid:${crypto.randomUUID()}`
  const weight = { ...weightOf('', undefined, value, GUEST.code), subject: { reference: fullUrl } }
  const entry = [
    { fullUrl, resource: { ...patientResource('gwen'), id: undefined } },
    { resource: weight },
  ].map((each) => ({ ...each, request: { method: 'POST', url: each.resource.resourceType } }))
  const bundle = { resourceType: 'Bundle', type: 'transaction', entry }
  await f.fhir('POST', f.gateway(1).fhir, bundle, { authorization: `Bearer ${token}` })
}

/** A client that asks no node but the pruned one. */
export function atPrunedNode(f: Fixture, { chain, signer }) {
  const transport = f.sdk.http(f.running.nodes[PRUNED - 1].rpc)
  f.teardown(() => transport.close())
  return f.sdk.createClient({ chain, transport, account: signer() })
}

export const breakGlassAs = async (f: Fixture, doctor: string, patient: string, reason: string) =>
  f.emergency.breakGlass((await f.person(doctor)).client, {
    subjects: [f.sdk.fromHex(patient)],
    details: { ...TREATMENT.details, who: doctor, reason },
  })

/** Returns the bytes of a resource's first attachment, or of a Binary. */
export const attachedBytes = ({ content, data }): Buffer =>
  Buffer.from(content?.[0].attachment.data ?? data ?? '', 'base64')
