/**
 * One create, update or deletion, whether it came alone, in a bundle or in a bulk import.
 *
 * A write is admitted once it has passed the caller's rules in `rules/admit.ts`. The catalogue holds
 * resources that belong to no patient, such as Medications.
 */
import { UUID_URN } from '../../../../interop/fhir/import/names.ts'
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import { linksOf, type Link } from '../../../../interop/fhir/links.ts'
import { PROVIDER_TYPES } from '../../../../interop/labels/elements.ts'
import type { Labeller } from '../../../../interop/labels/labeller.ts'
import { RESOURCE_TYPES } from '../../../../primitives/terminology/resource-types.ts'
import type { Caller } from '../../../auth/caller.ts'
import { Refusal } from '../../../core/refusal.ts'
import type { Served } from '../../read/served.ts'
import type { NoneMatch } from './preconditions.ts'

export const ENTRIES_MAX = 20_000

/** What the whole export of a bulk import says about one of its lines. */
export interface ExportLineFindings {
  /** The lowest confidentiality at which it may be stored, encoded as a number. 0 sets no limit. */
  readonly floor: number
  /** The export holds each Binary that it attaches, so `floor` covers their content. */
  readonly hasItsFiles: boolean
  /** It is an Encounter, and nothing in the export rules out the copy of it that studies read. */
  readonly hasStayCopy: boolean
}

/** What the caller asks for. A step that has something to add to a write returns a copy of it. */
export interface Write {
  readonly resource: JsonObject
  readonly type: string
  readonly isUpdate: boolean
  /** The id that an update names: the server's, or one that the client chose. */
  readonly id?: string | undefined
  /** The search parameters of a conditional create or update. */
  readonly condition?: string | undefined
  readonly ifMatch?: number | undefined
  readonly ifNoneMatch?: NoneMatch | undefined
  readonly fullUrl?: string | undefined
  /** Takes the place of the UUID in `fullUrl`, by which a repeated entry is recognized. */
  readonly uuid?: string | undefined
  /** Names the new record if nothing else does, so that every attempt stores the same record. */
  readonly randomName: string
  /** For a document that a patient adds: a labeller that has already judged its files. */
  readonly labeller?: Labeller
  /** For an entry of a FHIR document: the names that identify it in other documents. */
  readonly businessNames?: readonly string[]
  /** For a wrapper that keeps an unusable resource as sent: the `Type/id` by which others cite that. */
  readonly standsFor?: string
  /** For a line of a bulk import. `patientIndex` is the position of its Patient in the request. */
  readonly inExport?: ExportLineFindings & { readonly patientIndex: number | undefined }
  /** For a PATCH: the references that stay as stored, and the names that an import gave the record. */
  readonly patches?: {
    readonly kept: ReadonlySet<unknown>
    readonly source: Served['target'] | undefined
    /** The patch changes only labels, so its version is no news. */
    readonly isRestated: boolean
  }
  /** For a DELETE, whose `resource` is empty. Without `served`, nothing is left to delete. */
  readonly deletes?: { readonly served: Deleted | undefined }
  /** It is a Device that may be a patient's own, so the catalogue must not have it. */
  readonly isPersonal?: boolean
  /** The caller did not send it, but cited it in the catalogue or among the uploads. */
  readonly isCopy?: boolean
  /** For an application's admitted write: the accounts, in hex, to whose charts it may go. */
  readonly allowedAccounts?: readonly string[]
  /** For a clinician's admitted write that may replace an order: the resource without its writer. */
  readonly unattributed?: JsonObject
  /** Admission has checked the orders in it, and named their writer. */
  readonly hasCheckedOrders?: boolean
}

/** A write, with its refusal if it is malformed. Other entries may still cite a refused write. */
export interface ParsedWrite {
  readonly write: Write
  readonly refusal?: Refusal | undefined
}

/** A remark on a write that passed, which the response shows to the caller. */
export interface Warning {
  readonly write: Write
  readonly message: string
}

export const WHY_NOT_WRITABLE: Readonly<Record<string, string>> = {
  AuditEvent: 'the ledger writes the audit trail; an AuditEvent cannot be created',
  Bundle: 'a Bundle is not stored; post a document, transaction or batch to the base URL',
  Consent:
    'a stored Consent would look like a consent on the ledger but have no effect; ' +
    'only the patient can consent, in the portal or with `stele consent`',
  OperationOutcome: 'an OperationOutcome is a message, not a record',
  Parameters: 'Parameters is a message, not a record',
  Subscription: 'a Subscription is not a record; post it on its own to /Subscription',
}

export const isWritable = (type: string): boolean => !Object.hasOwn(WHY_NOT_WRITABLE, type)

/** Whether a type is a provider or a device. An application may cite only these by identifier. */
export const isProviderOrDevice = (type: string): boolean =>
  PROVIDER_TYPES.has(type) || type === 'Device'

/** Whether the caller's scopes let it create or update at least one writable type. */
export const mayWriteSomething = ({ scopes }: Caller): boolean =>
  RESOURCE_TYPES.some(
    (type) => isWritable(type) && (scopes.allows(type, 'c') || scopes.allows(type, 'u')),
  )

/** The UUID of an entry's `urn:uuid:`, which lasts when the bundle is sent again. */
export const uuidOf = ({ uuid, fullUrl = '' }: Write): string | undefined =>
  uuid ?? (UUID_URN.test(fullUrl) ? fullUrl.slice('urn:uuid:'.length).toLowerCase() : undefined)

/** Lists a write's references and URLs, except those that a PATCH leaves as they are stored. */
export const linksIn = ({ resource, patches }: Write): Link[] =>
  linksOf(resource).filter(({ target }) => !patches?.kept.has(target['reference']))

/**
 * The record that a DELETE names. It has no `size` if it is in no chart. If its writer cannot read
 * it, `size` is 0 and it has no `json`.
 */
export type Deleted = Pick<Served, 'type' | 'id' | 'subject' | 'record' | 'version' | 'size'> &
  Partial<Pick<Served, 'json'>>
