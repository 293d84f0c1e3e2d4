/** Reads a Communication: who sent it, what it says, and whether it is a message to the patient. */
import { listOf, objectOf, textAt, textOf, textsAt, type Json } from './json.ts'
import { namesService } from './person-display.ts'
import { conceptWords, personName } from './values.ts'
import { text } from './words/words.ts'

/** Finds the resource that a reference of the message points to, if the reader has it. */
export type FindTarget = (reference: unknown) => Json | undefined

const PEOPLE = /^(?:Patient|Practitioner|RelatedPerson)$/

export const isMessage = (json: Json | undefined): boolean =>
  json?.['resourceType'] === 'Communication'

export const messageDate = (json: Json): string => textAt(json, 'sent', 'received')

/** The written parts of a message. Its attachments are shown as files. */
export const messageText = (json: Json): string =>
  textsAt(json, 'payload.contentString').join('\n\n')

/**
 * Names the sender. A clinic's name in the sender's own record is not used, because it may tell of a
 * sensitive topic, and the message's label does not cover it.
 */
function senderName(json: Json, findTarget: FindTarget): string {
  const target = findTarget(json['sender']) ?? {}
  const isPerson = PEOPLE.test(textOf(target['resourceType']))
  const name = isPerson ? personName(target) : ''
  return textAt(json, 'sender.display') || (namesService(name) ? '' : name)
}

/** Names a message by its sender and its topic. */
export function messageTitle(json: Json, findTarget: FindTarget): string {
  const sender = senderName(json, findTarget)
  const name = sender ? text.messageFrom(sender) : text.types.Communication
  const topic = conceptWords(json['topic'])
  return topic ? `${name}: ${topic}` : name
}

/** Whether it went out. A draft did not, nor did one that was held, stopped or entered by mistake. */
function wasSent(json: Json): boolean {
  const status = textOf(json['status'])
  if (status === 'completed') return true
  return /^(?:in-progress|unknown)$/.test(status) && messageDate(json) !== ''
}

/** Whether a reference names the patient whose chart has the message. */
function isThePatient(reference: unknown, json: Json, findTarget: FindTarget): boolean {
  const target = findTarget(reference)
  if (target !== undefined) return target['resourceType'] === 'Patient'
  const { subject } = json
  const isSame = (path: string): boolean =>
    textAt(reference, path) !== '' && textAt(reference, path) === textAt(subject, path)
  if (isSame('reference')) return true
  const type = textOf(objectOf(reference)['type'])
  const hasSameSystem =
    textAt(reference, 'identifier.system') === textAt(subject, 'identifier.system')
  if (isSame('identifier.value') && hasSameSystem) return type === '' || type === 'Patient'
  const url = textAt(reference, 'reference')
  const isPatient = url === '' ? type === 'Patient' : /(?:^|\/)Patient\//.test(url)
  if (!isPatient || subject === undefined) return isPatient
  // Beside a subject, another Patient may be somebody else, such as a newborn's mother.
  const number = objectOf(reference)['identifier']
  if (url === '' && number === undefined)
    return textAt(reference, 'display') === '' || isSame('display')
  const isSameNumber = (each: unknown): boolean =>
    ['system', 'value'].every((part) => textAt(each, part) === textAt(number, part))
  return url === '' && listOf(findTarget(subject)?.['identifier']).some(isSameNumber)
}

/**
 * Whether somebody else has sent the message to the patient. One that names no recipient may be a
 * note between staff, so it does not count.
 */
export function isMessageToPatient(json: Json | undefined, findTarget: FindTarget): boolean {
  if (json === undefined || !isMessage(json) || !wasSent(json)) return false
  const isHers = (reference: unknown): boolean => isThePatient(reference, json, findTarget)
  return listOf(json['recipient']).some(isHers) && !isHers(json['sender'])
}
