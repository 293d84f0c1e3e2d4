/** Requests a study with a proof of a credential instead of the researcher's account. */
import { toHex, u32Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { hash } from '../../../primitives/hash.ts'
import type { Client } from '../../../client/create-client.ts'
import {
  authorise,
  oneTimeClient,
  type AnonymousOptions,
} from '../../../client/credentials/anonymous.ts'
import { holderSecret } from '../../../client/credentials/credentials.ts'
import { callPortal } from '../../../client/gateway/call.ts'
import { requestStudy, type StudyRequest } from './studies.ts'
import type { StudyStatus } from './study-types.ts'

/** The client that follows, fetches or cancels the person's anonymous study of this name. */
export const anonymousStudyClient = (client: Client, name: string): Client =>
  oneTimeClient(client, hash('anonymous-key', holderSecret(client), utf8Bytes(name)))

/** As `requestStudy`, for a table. The study's account ends after 30 days. Safe to repeat. */
export async function requestStudyAnonymously(
  client: Client,
  file: StudyRequest,
  options: AnonymousOptions,
): Promise<StudyStatus> {
  type Checked = { readonly text: string; readonly name: string; readonly purpose: Purpose }
  const { own } = options
  const { text, name, purpose } = await callPortal<Checked>(own, 'study_check', { text: file.text })
  const oneTime = anonymousStudyClient(client, name)
  const { id, sealKeys } = oneTime.signer()
  const salt = hash('anonymous-key', sealKeys!.secretKey)
  const asked = { ...file, text, salt: toHex(salt) }
  try {
    return await requestStudy(oneTime, own, asked)
  } catch (error) {
    if (errorCode(error) !== 'GATEWAY_UNAUTHENTICATED') throw error
  }
  const target = hash('study', salt, u32Bytes(own.member), id, utf8Bytes(text))
  await authorise(client, oneTime, { kind: 'study', purpose, target }, { ...options, relay: own })
  return requestStudy(oneTime, own, asked)
}
