/** Makes DocumentReferences: of the document in an MDM message, and of every original message. */
import { DOCUMENT_ONLY } from '../fhir/originals.ts'
import { NOTE_TYPES } from '../updates/identity-form.ts'
import { CLINICAL_NOTE } from '../us-core.ts'
import type { Header } from './ack.ts'
import type { Chart } from './chart.ts'
import { clinicalSystem, CODE_POSITIONS, concept, localUri, mappedCodings } from './codes.ts'
import { clinician, entityIdentifier, identifierKey } from './datatypes.ts'
import { NO_DOCUMENT_NUMBER, numberInLaterComponent } from './document-number.ts'
import { withStandardType } from './document-types.ts'
import { mapAttachments } from './files.ts'
import { table, type Element } from './json.ts'
import { cutBefore, named, type Segment } from './message.ts'
import { TEXT_TYPES, textOf, valueType } from './observation-value.ts'
import { addObservations } from './observations.ts'
import { isAddendum } from './texts.ts'

const docStatusOf = table({ final: 'AU LA', preliminary: 'DI DO IP IN PA' })
const relationOfEvent = table({ appends: 'T05 T06', replaces: 'T09 T10' })
const CONTENT_VALUE_TYPES: ReadonlySet<string> = new Set([...TEXT_TYPES, 'ED', 'RP'])

/**
 * Maps an MDM message: TXA describes the document, and the OBX segments have its text and files.
 */
export function mapDocument(chart: Chart): void {
  const { segments, facility, times, event } = chart
  const [txa] = named(segments, 'TXA')
  if (txa === undefined) {
    chart.warnings.add('the MDM message has no TXA segment')
    return
  }
  const observations = named(segments, 'OBX')
  const texts = observations.filter((obx) => TEXT_TYPES.has(valueType(obx)))
  const title = txa.first(25).text().trim() || txa.first(2).whole(2) || txa.first(16).whole(1)
  const attachments = mapContent(chart, observations, textWithHeadings(texts), title)
  const standardNumber = entityIdentifier(txa.first(12), facility, 'document')
  const number = standardNumber ?? numberInLaterComponent(txa.first(12), facility)
  const parent =
    entityIdentifier(txa.first(13), facility, 'document') ??
    numberInLaterComponent(txa.first(13), facility)
  if (number === undefined) chart.warnings.add(NO_DOCUMENT_NUMBER)
  const isCancelled = event === 'T11' || txa.get(19) === 'CA'
  const status = txa.get(19) === 'OB' ? 'superseded' : 'current'
  // A notice only announces a document, and has a key of its own.
  const isNotice = attachments.length === 0 && !isCancelled && status === 'current'
  // The key gives the id, which must stay as released. The update rules find a note by its number.
  const key = [identifierKey(standardNumber) ?? chart.digest, isNotice ? 'notice' : 'content']
  const hasContent = attachments.length > 0
  const shown = hasContent ? attachments : [{ title: title || 'No content' }]
  const relationCode = relationOfEvent(event)
  const document = {
    masterIdentifier: number,
    status: isCancelled ? 'entered-in-error' : status,
    docStatus: docStatusOf(txa.get(17)),
    type: withStandardType(concept(txa.first(2), 'HL70270')),
    category: [CLINICAL_NOTE],
    subject: chart.subject,
    date: times.instant(txa, 6) ?? times.instant(txa, 4),
    author: txa.cleared(9) ?? txa.all(9).map(clinician),
    authenticator: clinician(txa.first(22)) ?? clinician(txa.first(10)),
    relatesTo:
      parent && relationCode ? [{ code: relationCode, target: { identifier: parent } }] : [],
    description: title,
    content: shown.map((attachment) => ({ attachment: withRtfType(attachment) })),
    context: { encounter: [chart.encounter], period: { start: times.dateTime(txa, 4) } },
  }
  // An addendum under its parent's number must not replace the parent's text, so its content
  // becomes its `subId`, which makes it a record of its own.
  const appends =
    relationOfEvent(event) === 'appends' ||
    (texts.length > 0 && isAddendum(texts.map((obx) => [obx])))
  const sharesParentsNumber = appends && identifierKey(parent ?? number) === identifierKey(number)
  // These elements hold only a default, so they must not replace what is stored.
  const defaults: string[] = []
  if (document.status === 'current') defaults.push('status')
  if (!hasContent) defaults.push('content')
  chart.add('DocumentReference', key, document, [], {
    defaults,
    isPartial: !hasContent,
    subId: sharesParentsNumber ? JSON.stringify(attachments) : '',
  })
  addOtherObservations(chart)
}

/** Lists a document's text, if it has any, and then its files. */
function mapContent(
  chart: Chart,
  observations: readonly Segment[],
  text: string,
  title: string,
): Element[] {
  const files = [...mapAttachments(chart, observations).values()].flat()
  if (text.trim() === '') return files
  const data = Buffer.from(text).toString('base64')
  return [{ contentType: NOTE_TYPES.plain, data, title }, ...files]
}

/** Maps the OBX segments that are not the document's content. */
function addOtherObservations(chart: Chart): void {
  const isContent = (obx: Segment): boolean => CONTENT_VALUE_TYPES.has(valueType(obx))
  for (const obx of named(chart.segments, 'OBX')) if (isContent(obx)) obx.markRead(3)
  const [, ...lines] = cutBefore(chart.segments, ({ name }) => name === 'OBX')
  addObservations(chart, lines.filter(([obx]) => !isContent(obx!)).flat(), {})
}

/** Corrects the media type of RTF that a sender has put into a text field. */
function withRtfType(attachment: Element): Element {
  if (attachment['contentType'] !== NOTE_TYPES.plain) return attachment
  const opening = Buffer.from(String(attachment['data']).slice(0, 256), 'base64').toString()
  return /^\s*\{\\rtf/.test(opening) ? { ...attachment, contentType: NOTE_TYPES.rtf } : attachment
}

/**
 * Joins a document's lines. If the lines have several names in OBX-3, each name is the heading of
 * its lines.
 */
function textWithHeadings(lines: readonly Segment[]): string {
  const nameOf = (obx: Segment | undefined): string | undefined => obx?.first(3).whole(2)
  const [, ...sections] = cutBefore(lines, (obx, last) => nameOf(obx) !== nameOf(last))
  const texts = sections.map((section) => {
    const text = section.map((obx) => textOf(obx, 5)).join('\n')
    if (sections.length === 1 || text.trim() === '') return text
    const heading = nameOf(section[0])
    return heading ? `${heading}:\n${text}` : text
  })
  return texts.join('\n')
}

/**
 * Adds the message itself as a DocumentReference, which must come last. It cites every mapped
 * resource and lists the message's clinical codes, so that it is at least as restricted as anything
 * in it, also where a code comes without words.
 */
export function addOriginal(
  chart: Chart,
  header: Header,
  bytes: Uint8Array,
  charset: string,
  asDocument: boolean,
): void {
  const code = [header.type, header.event].filter(Boolean).join('^').replace(/\s+/g, ' ')
  const attachment = {
    contentType: `x-application/hl7-v2+er7; charset=${charset}`,
    data: Buffer.from(bytes).toString('base64'),
  }
  const system = localUri('facility', chart.facility, 'message')
  chart.add('DocumentReference', ['original', chart.digest], {
    ...(asDocument && { meta: { tag: [DOCUMENT_ONLY] } }),
    identifier: header.controlId && [{ system, value: header.controlId }],
    status: 'current',
    type: withStandardType({
      coding: [{ system: localUri('message-type'), code }],
      text: 'HL7 v2 message',
    }),
    // US Core requires a category, but a search for notes must not find raw messages.
    category: [{ text: 'Original message' }],
    subject: chart.subject,
    date: chart.times.sent,
    content: [{ attachment }],
    context: { event: clinicalCodes(chart), related: [...chart.added] },
  })
}

/** Collects every code of a clinical code system in the message, whether it was mapped or not. */
function clinicalCodes({ segments }: Chart): Element[] {
  const found = new Map<string, Element>()
  for (const segment of segments) {
    const [, method] = ['DG1', 'PR1'].includes(segment.name) ? segment.values() : []
    let position = 0
    for (const value of segment.values()) {
      // DG1 and PR1 may name the system of their third field in the second.
      const defaultSystem = position === 2 ? method?.(1) : undefined
      for (const at of CODE_POSITIONS) {
        const system = clinicalSystem(value(at + 2) || defaultSystem || '')
        const code = system && value(at).replace(/\s+/g, ' ')
        if (code) found.set(`${system}|${code}`, { coding: [{ system, code }] })
      }
      // A lone letter or small number is a flag or a set id, so the settings do not translate it.
      const isCoded = value.sender.codes !== undefined && !/^(?:.|\d\d)$/.test(value.text())
      for (const { system, code } of isCoded ? mappedCodings(value) : [])
        found.set(`${system}|${code}`, { coding: [{ system, code }] })
      position++
    }
  }
  return [...found.values()]
}
