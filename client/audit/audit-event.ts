/** Maps an audit entry to a FHIR R4 AuditEvent. */
import { concatBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import type { RpcMergeEntry } from '../../primitives/rpc-types.ts'
import type { ExportedEntry } from './exported-entry.ts'
import { CHART_URLS } from '../charts/bundle.ts'
import { capacityOf, FAMILY_WORDS } from './capacity.ts'
import type { AuditCapacity } from './capacity.ts'
import { descriptionOf, oneLine, proofOf, statedReasonOf } from './export-facts.ts'
import { mergeSentence } from './merge-sentence.ts'
import type { Requester } from './requesters.ts'
import { timeOf } from './trail-range.ts'
import { institutionWords, nameRemarks } from './sentence.ts'
import { paperSentence, type PaperStep } from '../paper/history.ts'

export interface AuditEvent extends Readonly<Record<string, unknown>> {
  readonly resourceType: 'AuditEvent'
  /** For a request, its id. */
  readonly id: string
}

const DICOM = 'http://dicom.nema.org/resources/ontology/DCM'
const PATIENT_RECORD = { system: DICOM, code: '110110', display: 'Patient Record' }
const SECURITY_ALERT = { system: DICOM, code: '110113', display: 'Security Alert' }
const OVERRIDE = { system: DICOM, code: '110127', display: 'Emergency Override Started' }

const hl7 = (system: string, code: string): object => ({
  system: `http://terminology.hl7.org/CodeSystem/${system}`,
  code,
})
const concept = (system: string, code: string): object => ({ coding: [hl7(system, code)] })
const identified = (kind: string, id: Uint8Array): object => ({
  identifier: { system: `urn:stele:${kind}`, value: toHex(id) },
})
/** FHIR allows no empty string. */
const detailsOf = (values: Readonly<Record<string, string>>): object[] =>
  Object.entries(values).flatMap(([type, valueString]) =>
    valueString === '' ? [] : [{ type, valueString }],
  )

const FAMILY_ROLES: Readonly<Partial<Record<AuditCapacity, object>>> = {
  guardian: concept('v3-RoleClass', 'GUARD'),
  representative: concept('v3-RoleCode', 'RESPRSN'),
}

/** Anyone can name a capacity in a request, so a denial gets no code for it. */
function familyRole(entry: ExportedEntry): object | undefined {
  const capacity = capacityOf(entry)
  const text = FAMILY_WORDS[capacity]
  if (text === undefined) return undefined
  if (entry.decision.decision === 'deny') return { text: `claimed to be a ${text}` }
  return { ...FAMILY_ROLES[capacity], text }
}

export function auditEventOf(entry: ExportedEntry): AuditEvent {
  const { decision, requester, source } = entry
  const isPermit = decision.decision === 'permit'
  const isEmergency = capacityOf(entry) === 'emergency' || decision.purpose === 'BTG'
  const interaction = {
    system: 'http://hl7.org/fhir/restful-interaction',
    code: equalBytes(decision.record, WHOLE_CHART) ? 'search' : 'read',
  }
  const text = descriptionOf(entry).replaceAll(/[&<>]/g, (each) => `&#${each.charCodeAt(0)};`)
  return {
    resourceType: 'AuditEvent',
    id: toHex(decision.request),
    text: {
      status: 'generated',
      div: `<div xmlns="http://www.w3.org/1999/xhtml">${text}</div>`,
    },
    type: isEmergency ? SECURITY_ALERT : PATIENT_RECORD,
    subtype: [isEmergency ? OVERRIDE : interaction],
    action: 'R',
    recorded: new Date(timeOf(entry)).toISOString(),
    outcome: isPermit ? '0' : '4',
    outcomeDesc: isPermit ? 'allowed' : 'refused',
    purposeOfEvent: [concept('v3-ActReason', decision.purpose)],
    agent: [
      requestingAgent(entry),
      ...(requester === null ? [] : [organization(requester, { text: "requester's institution" })]),
      ...(source === null ? [] : [organization(source, concept('v3-ParticipationType', 'CST'))]),
    ],
    source: sourceOf(entry.chain),
    entity: [patientEntity(decision.subject), requestEntity(entry), ...recordEntities(entry)],
  }
}

const sourceOf = (chain: Uint8Array): object => ({
  observer: { ...identified('chain', chain), display: 'Stele ledger' },
  type: [hl7('security-source-type', '6')],
})

const patientEntity = (account: Uint8Array): object => ({
  what: { type: 'Patient', ...identified('account', account) },
  type: hl7('audit-entity-type', '1'),
  role: hl7('object-role', '1'),
})

/** A change is in the trail of each account that it concerns, under an id of its own in each. */
export function mergeEventOf(
  chain: Uint8Array,
  subject: Uint8Array,
  entry: RpcMergeEntry,
): AuditEvent {
  const { change, from, into, height, timeMs } = entry
  const transaction = fromHex(entry.transaction)
  return {
    resourceType: 'AuditEvent',
    id: sha256Hex(concatBytes(transaction, subject)),
    type: PATIENT_RECORD,
    subtype: [{ system: 'urn:stele:merge-change', code: change }],
    action: 'U',
    recorded: new Date(timeMs).toISOString(),
    outcome: '0',
    outcomeDesc: mergeSentence(entry),
    agent: [{ role: [concept('v3-ParticipationType', 'CST')], requestor: false }],
    source: sourceOf(chain),
    entity: [
      patientEntity(subject),
      {
        what: identified('transaction', transaction),
        detail: detailsOf({ block: String(height), from, into }),
      },
    ],
  }
}

/** A step that an officer took for a patient who signs on paper. */
export function paperEventOf(chain: Uint8Array, subject: Uint8Array, entry: PaperStep): AuditEvent {
  const { step, kind, officer, officerName, transaction, height, timeMs } = entry
  return {
    resourceType: 'AuditEvent',
    id: sha256Hex(concatBytes(transaction, subject)),
    type: PATIENT_RECORD,
    subtype: [{ system: 'urn:stele:paper-step', code: step }],
    action: 'U',
    recorded: new Date(timeMs).toISOString(),
    outcome: '0',
    outcomeDesc: oneLine(paperSentence(entry)),
    agent: [{ who: identified('account', officer), name: oneLine(officerName), requestor: true }],
    source: sourceOf(chain),
    entity: [
      patientEntity(subject),
      {
        what: identified('transaction', transaction),
        detail: detailsOf({ block: String(height), kind }),
      },
    ],
  }
}

function requestingAgent(entry: ExportedEntry): object {
  const { decision, requester, opened } = entry
  const isOwn = equalBytes(decision.requester, decision.subject)
  const role = [
    isOwn ? concept('v3-RoleClass', 'PAT') : familyRole(entry),
    requester?.role ? { text: requester.role } : undefined,
  ].filter(Boolean)
  const bases = decision.decision === 'deny' || isOwn ? [] : (opened?.bases ?? [decision.basis])
  const name = requester ? oneLine((requester.name ?? '') + nameRemarks(requester)) : ''
  return {
    type: concept('v3-ParticipationType', 'IRCP'),
    ...(role.length > 0 && { role }),
    who: identified('account', decision.requester),
    ...(name !== '' && { name }),
    requestor: true,
    ...(bases.length > 0 && { policy: bases.map((id) => `urn:stele:basis:${toHex(id)}`) }),
  }
}

function organization(
  { member, ...named }: Pick<Requester, 'member' | 'institution' | 'isInstitutionRenamed'>,
  role: object,
): object {
  const identifier = { system: CHART_URLS.member, value: String(member) }
  const who = {
    type: 'Organization',
    identifier,
    display: oneLine(institutionWords(named)) || String(member),
  }
  return { role: [role], who, requestor: false }
}

function requestEntity(entry: ExportedEntry): object {
  const { decision, height, count, details, outage } = entry
  return {
    what: identified('request', decision.request),
    type: hl7('audit-entity-type', '2'),
    role: hl7('object-role', '21'),
    detail: detailsOf({
      block: String(height),
      proof: proofOf(entry),
      action: decision.action,
      capacity: capacityOf(entry),
      records: String(count ?? ''),
      'stated-name': oneLine(details?.who ?? ''),
      'stated-device': oneLine(details?.device ?? ''),
      'stated-reason': statedReasonOf(entry),
      ...(outage && {
        'outage-since': new Date(outage.sinceMs).toISOString(),
        'outage-reported': new Date(outage.reportedMs).toISOString(),
        'outage-flagged': String(outage.isFlagged),
      }),
    }),
  }
}

/** One for each kind of record, because a chart request opens up to thousands. */
function recordEntities({ decision, records }: ExportedEntry): object[] {
  const data = {
    ...(!equalBytes(decision.record, WHOLE_CHART) && {
      what: identified('record', decision.record),
    }),
    type: hl7('audit-entity-type', '2'),
    role: hl7('object-role', '4'),
  }
  if (records.length === 0) return 'what' in data ? [data] : []
  const kinds = Map.groupBy(records, (each) => `${each.type} ${each.class} ${each.confidentiality}`)
  return [...kinds.values()].map((kind) => {
    const { type, class: coarse, confidentiality } = kind[0]!
    return {
      ...data,
      securityLabel: [hl7('v3-Confidentiality', confidentiality)],
      detail: detailsOf({ type: type ?? '', class: coarse, count: String(kind.length) }),
    }
  })
}
