/** Walks one resource, and sends its codes, words, labels and attachments to what judges them. */
import { asList, asObject, asText, type JsonObject } from '../fhir/json.ts'
import { citesOwnDocument } from '../fhir/links.ts'
import { decodeBase64, decodeDataUrl } from './attachment-text.ts'
import type { DecodedText } from './decoded-text.ts'
import { normaliseSystem, type CodeUse } from './code-systems.ts'
import type { FindCode } from './codes.ts'
import { isDrugTest } from './drug-tests.ts'
import {
  PROVIDER_TYPES,
  displaysName,
  isAttachment,
  PERSON_TYPES,
  TECHNICAL_KEYS,
  UNREAD_KEYS,
  withoutNames,
} from './elements.ts'
import { readHl7v2 } from './hl7v2-text.ts'
import { codesInXml, embeddedBase64, searchableTexts } from './markup.ts'
import { LABEL_EXTENSION, type SenderLabels } from './sender-labels.ts'
import { ruleOf, type Confidentiality, type Findings, type Unjudged } from './verdict.ts'
import type { FindWords } from './words.ts'
import { CLAIMED_PREFIX } from '../../clinical/order-marks.ts'

/**
 * Called for each attachment that has a URL. Return true to take it over: join the verdict of the
 * Binary that it names, or `judgeMissingAttachment(path)` if that Binary never turns up.
 */
export type FollowAttachment = (url: string, path: string) => boolean

export interface Judges {
  readonly findCode: FindCode
  readonly findWords: FindWords
  readonly labels: SenderLabels
  readonly unreadable: Confidentiality
}

/** The resource that an element belongs to, which may be a contained one. */
interface Owner {
  readonly type: string
  readonly resource: JsonObject
  /** How many attachments it lies inside. */
  readonly nesting: number
}

interface Element {
  readonly value: unknown
  readonly key: string
  readonly path: string
  readonly owner: Owner
  /** Only security labels count here. */
  readonly labelsOnly: boolean
}

const NESTING_MAX = 3
const LABEL_KEYS = new Set(['security', 'securityLabel', 'confidentiality'])
const GENETIC_TYPES = new Set(['MolecularSequence', 'GenomicStudy'])
const ICD_10_IN_TEXT = /(?<![\w.-])[A-Z]\d\d\.\d[\dA-Z]{0,3}(?![\w-]|\.\d)/g
const NOTE_TYPE = /^(?:DocumentReference|Binary|Composition|ClinicalImpression|Communication)$/
const UUID = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g
const DATE_TIME = /^\d{4}-[\d:.+TZ-]+$/
const ICD_10_CATEGORY = /^[A-Z]\d\d$/

export class ResourceScan {
  readonly #judges: Judges
  readonly #findings: Findings
  readonly #follow: FollowAttachment | undefined
  /** The elements still to visit. JSON inside an attachment can be nested too deep for recursion. */
  readonly #waiting: Element[] = []

  constructor(judges: Judges, findings: Findings, follow?: FollowAttachment) {
    this.#judges = judges
    this.#findings = findings
    this.#follow = follow
  }

  run(type: string, resource: JsonObject, labelsOnly = false): void {
    const owner = { type, resource, nesting: 0 }
    this.#visitObject(
      { ...resource, resourceType: type },
      { value: resource, key: '', path: '', owner, labelsOnly },
    )
    for (let element = this.#waiting.pop(); element !== undefined; element = this.#waiting.pop()) {
      if (typeof element.value === 'string') this.#visitString(element.value, element)
      else if (!Array.isArray(element.value))
        this.#visitObject(element.value as JsonObject, element)
      else for (const value of element.value) this.#enqueue({ ...element, value })
    }
  }

  addUnreadable(kind: Unjudged['kind'], path: string, contentType: string): void {
    const mediaType = contentType.split(';', 1)[0]!.trim() || 'unknown'
    this.#findings.add('attachment', path, mediaType, { level: this.#judges.unreadable })
    this.#findings.addUnjudged(kind, path, mediaType)
  }

  #enqueue(element: Element): void {
    const { value, labelsOnly } = element
    const isText = typeof value === 'string' && !labelsOnly
    if (isText || (typeof value === 'object' && value !== null)) this.#waiting.push(element)
  }

  #visitObject(object: JsonObject, element: Element): void {
    const { key, path } = element
    const type = asText(object['resourceType'])
    const owner =
      type === undefined
        ? element.owner
        : { type, resource: object, nesting: element.owner.nesting }
    const labelsOnly = element.labelsOnly || PROVIDER_TYPES.has(owner.type)
    const url =
      key === 'extension' || key === 'modifierExtension' ? (asText(object['url']) ?? '') : ''
    const isLabel = LABEL_EXTENSION.test(url)
    const attachment = isAttachment(key, object)
    if (type !== undefined && GENETIC_TYPES.has(type))
      this.#findings.add('code', 'resourceType', type, ruleOf('GDIS'))
    if (type !== undefined && !labelsOnly && isDrugTest(type, object))
      this.#findings.add('word', path ? `${path}.code` : 'code', 'drug test', ruleOf('SUD'))
    if (attachment && !labelsOnly) this.#visitAttachment(object, { ...element, owner })
    this.#visitCoding(object, path, owner, labelsOnly)

    for (const name of Object.keys(object)) {
      const value = object[name]
      if (typeof value === 'string') {
        // SampledData has numbers under `data`.
        if (TECHNICAL_KEYS.has(name) || (name === 'data' && (attachment || 'origin' in object)))
          continue
        if (name === 'code' && hasStandardSystem(object)) continue
        if (name === 'display' && displaysName(owner.type, key, object)) continue
      }
      const inner = childPath(path, name)
      if (LABEL_KEYS.has(name) || (isLabel && name.startsWith('value')))
        this.#judges.labels.judge(value, inner, this.#findings)
      else
        this.#enqueue({
          value,
          key: name,
          path: inner,
          owner,
          labelsOnly:
            labelsOnly || url.startsWith(CLAIMED_PREFIX) || isUnread(name, value, owner, url),
        })
    }
  }

  #visitCoding(object: JsonObject, path: string, owner: Owner, labelsOnly: boolean): void {
    const written = object['code']
    const code = typeof written === 'number' ? String(written) : asText(written)
    // The code of a quantity is its unit.
    if (code === undefined || typeof object['value'] === 'number') return
    const system = asText(object['system'])
    this.#judges.labels.judgeIfLabel(system, code, path, this.#findings)
    // A person's codes are demographic: 2106-3 is a race there, not LOINC's pregnancy test.
    if (labelsOnly || (system === undefined && PERSON_TYPES.has(owner.type))) return
    this.#judgeCode(system, code, path, owner)
  }

  #judgeCode(system: string | undefined, code: string, path: string, owner: Owner): void {
    for (const rule of this.#judges.findCode(system, code, inferCodeUse(path, owner.type)))
      this.#findings.add('code', path, `${system ?? ''}|${code}`, rule)
  }

  #visitString(text: string, element: Element): void {
    const { key, path, owner } = element
    if (DATE_TIME.test(text)) return
    // The update rules keep ids there, and one that begins with "cd4" says nothing of HIV.
    if (path === 'meta.extension.valueString' && !PERSON_TYPES.has(owner.type))
      return this.#judgeText(text.replaceAll(UUID, ' '), path, owner)
    if (key.endsWith('Base64Binary'))
      return this.#judgeContent(decodeBase64(text, ''), '', path, owner)
    if (path === 'code.text' && ICD_10_CATEGORY.test(text))
      this.#judgeCode('ICD-10', text, path, owner)
    if (!PERSON_TYPES.has(owner.type)) return this.#judgeText(text, path, owner)
    // A picture in a person's narrative is their photo.
    for (const reading of searchableTexts(text))
      this.#judgeWords(withoutNames(reading, owner.resource), path, owner)
  }

  #visitAttachment(attachment: JsonObject, { path, owner }: Element): void {
    const contentType = asText(attachment['contentType']) ?? ''
    const data = attachment['data']
    const url = asText(attachment['url'])
    const hasData = data !== undefined && data !== null && data !== ''
    if (hasData)
      this.#judgeContent(
        typeof data === 'string' ? decodeBase64(data, contentType) : { text: '', complete: false },
        contentType,
        path || 'data',
        owner,
      )
    // A document of the chart is judged as a record, and passes its level to what cites it.
    if (url === undefined || citesOwnDocument(attachment)) return
    if (/^data:/i.test(url)) {
      const decoded = decodeDataUrl(url)
      this.#judgeContent(decoded, decoded.contentType, path, owner)
    } else if (!this.#follow?.(url, path) && !hasData)
      this.addUnreadable('external-attachment', path, contentType)
  }

  #judgeContent(
    { text, complete }: DecodedText,
    contentType: string,
    path: string,
    outer: Owner,
  ): void {
    const owner = { ...outer, nesting: outer.nesting + 1 }
    if (!complete || owner.nesting > NESTING_MAX)
      this.addUnreadable('unreadable-attachment', path, contentType)
    if (owner.nesting > NESTING_MAX) return
    const message = readHl7v2(text)
    if (message) this.#judgeText(message.vaccines, path, { ...owner, type: 'Immunization' })
    this.#judgeText(message?.rest ?? text, path, owner)
    for (const value of parseJsonValues(text))
      this.#enqueue({ value, key: '', path, owner, labelsOnly: false })
  }

  #judgeText(text: string, path: string, owner: Owner): void {
    if (!/[<&\\]/.test(text)) this.#judgeWords(text, path, owner)
    else for (const reading of searchableTexts(text)) this.#judgeWords(reading, path, owner)
    if (owner.nesting === 0 && !text.includes(';base64,')) return
    for (const { system, code } of codesInXml(text)) {
      this.#judges.labels.judgeIfLabel(system, code, path, this.#findings)
      this.#judgeCode(system, code, path, owner)
    }
    for (const data of embeddedBase64(text))
      this.#judgeContent(decodeBase64(data, ''), '', path, owner)
  }

  #judgeWords(text: string, path: string, owner: Owner): void {
    this.#judges.findWords(
      text,
      owner.type.startsWith('Immunization'),
      (term, rule) => this.#findings.add('word', path, term, rule),
      NOTE_TYPE.test(owner.type) || path.startsWith('presentedForm'),
      owner.type.startsWith('Medication'),
    )
    for (const code of text.match(ICD_10_IN_TEXT) ?? [])
      this.#judgeCode('ICD-10', code, path, owner)
  }
}

/** Extends a path for the report. A very long one stops growing. */
function childPath(path: string, name: string): string {
  if (path === '') return name
  return path.length > 200 ? path : `${path}.${name}`
}

function inferCodeUse(path: string, type: string): CodeUse {
  const isMainCode = path.endsWith('code.coding')
  if (/procedure|productOrService/i.test(path)) return 'procedure'
  if (isMainCode && /^(?:Procedure|ServiceRequest)$/.test(type)) return 'procedure'
  const isDiagnosis =
    (isMainCode && type === 'Condition') || /reasonCode|diagnosis|condition\./.test(path)
  return isDiagnosis ? 'diagnosis' : 'other'
}

/** Whether a code can be left out of the word search. A local one is often a word: `hiv-viral-load`. */
function hasStandardSystem(coding: JsonObject): boolean {
  const system = asText(coding['system'])
  return (
    system !== undefined &&
    !normaliseSystem(system).startsWith('local:') &&
    !/category|specialty|service/i.test(system)
  )
}

/** Whether an element holds only names, addresses or the like, and so is not searched. */
function isUnread(key: string, value: unknown, owner: Owner, extensionUrl: string): boolean {
  if (UNREAD_KEYS.has(key)) return true
  if (key === 'name')
    return (
      owner.type === 'FamilyMemberHistory' ||
      asList(value).some((name) => asObject(name) !== undefined)
    )
  return (
    PERSON_TYPES.has(owner.type) &&
    (key === 'photo' || (key === 'valueString' && /name|birthplace/i.test(extensionUrl)))
  )
}

/** The values of a JSON or NDJSON text, so that their codes count. Other text has none. */
function parseJsonValues(text: string): unknown[] {
  if (!/^\s*[[{]\s*["{[]/.test(text)) return []
  const values: unknown[] = []
  try {
    for (const part of text.split(/(?<=\})\r?\n(?=\{)/)) values.push(JSON.parse(part))
  } catch {
    // It only looked like JSON. Its words have been searched all the same.
  }
  return values
}
