/** One create, update or deletion, whether it came alone, in a bundle or in a bulk import. */
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { linksOf, type Link } from '../../../interop/fhir/links.ts'
import { UUID_URN } from '../../../interop/fhir/names.ts'
import { PROVIDER_TYPES } from '../../../interop/labels/elements.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'
import type { Issue } from '../../../interop/validation/validate.ts'
import { RESOURCE_TYPES } from '../../../primitives/resource-types.ts'
import { requireScope, type Caller } from '../../auth/caller.ts'
import { badRequest, notFound, Refusal } from '../../core/refusal.ts'
import type { OutcomeIssue } from '../http.ts'
import { isFhirId, isLedgerId } from '../ids.ts'
import { dropResolved } from '../read/logical-references.ts'
import { dropJoined } from '../read/merged.ts'
import type { Served } from '../read/served.ts'
import type { UnfiledPlace } from '../unfiled.ts'
import { parseNoneMatch, type NoneMatch } from './preconditions.ts'
import { asRefusal, notWritable } from './refusals.ts'
import type { Deleted } from './withdrawals.ts'

export const ENTRIES_MAX = 20_000

/** What the whole export of a bulk import says about one of its lines. */
export interface ExportVerdict {
  /** The lowest level at which it may be stored, packed. It is 0 unless that level is closed. */
  readonly floor: number
  /** The export holds each Binary that it attaches, so `floor` covers their content. */
  readonly hasItsFiles: boolean
  /** It is a stay, and nothing in the export rules out its copy for studies. */
  readonly hasStayCopy: boolean
}

export interface Write {
  /** The rules for its writer replace it once, before anything else reads it. */
  resource: JsonObject
  readonly type: string
  readonly isUpdate: boolean
  /** Of an update: a server id, or one that the client chose. */
  readonly id?: string | undefined
  /** The search parameters of a conditional create or update. */
  readonly condition?: string | undefined
  readonly ifMatch?: number | undefined
  readonly ifNoneMatch?: NoneMatch | undefined
  readonly fullUrl?: string | undefined
  /** Stands in for the UUID of a `fullUrl`. */
  uuid?: string | undefined
  /** Of a patient's document: knows the verdict on its files. */
  labeller?: Labeller
  /** Of a document's entry: what identifies it in other documents. */
  businessNames?: readonly string[]
  /** Of a create that has no other name. Every attempt uses the same. */
  randomName?: string
  /** Of an original: the `Type/id` of its content, by which others cite it. */
  standsFor?: string
  /** Of a line of a bulk import. `patient` is the Patient of this request whom it is about. */
  inExport?: ExportVerdict & { readonly patient: Write | undefined }
  /** Of a PATCH: the references that stay as stored, and the names that an import gave the record. */
  readonly patches?: {
    readonly kept: ReadonlySet<unknown>
    readonly source: Served['target'] | undefined
  }
  /** Of a DELETE, which has no resource. Without `served`, nothing is left to do. */
  readonly deletes?: { readonly served: Deleted | undefined }
  /** Its place in the catalogue or among the uploads. */
  unfiled?: UnfiledPlace | undefined
  /** Of a Device that is, or may be, a patient's own. The catalogue must not have it. */
  isPersonal?: boolean
  /** The caller did not send it, but cited it. */
  readonly isCopy?: boolean
  /** Set once it is known that this write will not be stored. */
  refusal?: Refusal | undefined
  /** The accounts, in hex, whose charts it was meant for in its last attempt. */
  homes?: Iterable<string>
  /** Its id is an older alias of somebody else, and becomes an alias of the caller's own. */
  hidesOlder?: boolean
  /** The account that was found or made for a Patient who had none when the request began. */
  enrolled?: { readonly account: string; readonly isNew: boolean }
}

/** The request line and headers, or `Bundle.entry.request`. `url` is relative to the base. */
export interface WriteRequest {
  readonly method: string
  readonly url: string
  readonly ifMatch?: string | undefined
  readonly ifNoneMatch?: string | undefined
  readonly ifNoneExist?: string | undefined
  readonly fullUrl?: string | undefined
}

const NOT_CREATED: Readonly<Record<string, string>> = {
  AuditEvent: 'the ledger writes the audit trail; an AuditEvent cannot be created',
  Bundle: 'a Bundle is not stored; post a document, transaction or batch to the base URL',
  Consent:
    'a stored Consent would look like a consent on the ledger but have no effect; ' +
    'only the patient can consent, in the portal or with `stele consent`',
  OperationOutcome: 'an OperationOutcome is a message, not a record',
  Parameters: 'Parameters is a message, not a record',
  Subscription: 'a Subscription is not a record; post it on its own to /Subscription',
}

export const isWritable = (type: string): boolean => !Object.hasOwn(NOT_CREATED, type)

/** An application may cite only these by identifier. */
export const isParty = (type: string): boolean => PROVIDER_TYPES.has(type) || type === 'Device'

/** The upload or catalogue entry that is dropped once a chart has this write. */
export const movedBy = ({ type, unfiled, isPersonal }: Write): UnfiledPlace | undefined =>
  type === 'Binary' || isPersonal ? unfiled : undefined

export const mayWriteSomething = ({ scopes }: Caller): boolean =>
  RESOURCE_TYPES.some(
    (type) => isWritable(type) && (scopes.allows(type, 'c') || scopes.allows(type, 'u')),
  )

/** The UUID of an entry's `urn:uuid:`, which lasts when the bundle is sent again. */
export const uuidOf = ({ uuid, fullUrl = '' }: Write): string | undefined =>
  uuid ?? (UUID_URN.test(fullUrl) ? fullUrl.slice('urn:uuid:'.length).toLowerCase() : undefined)

/** Never throws for a bad request: the write then has its `refusal`. `issues` are the validator's. */
export function writeOf(
  caller: Caller,
  request: WriteRequest,
  resource: JsonObject | undefined,
  issues: readonly Issue[],
): Write {
  if (resource?.['resourceType'] === 'Patient') dropJoined(resource)
  dropResolved(resource ?? {}, ({ type }) => Boolean(caller.grant.author) && !isParty(String(type)))
  const known = {
    resource: resource ?? {},
    type: asText(resource?.['resourceType']) ?? '',
    isUpdate: request.method === 'PUT',
    fullUrl: request.fullUrl,
  }
  try {
    const target = readTarget(caller, request, resource)
    return { ...known, ...target, refusal: invalid(issues) }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return { ...known, refusal: error }
  }
}

export function readUrl(
  url: string,
): { type: string } & Record<'inUrl' | 'query', string | undefined> {
  const [, type = '', inUrl, query] = /^\/?([^/?]*)(?:\/([^?]+))?\/?(?:\?(.*))?$/s.exec(url) ?? []
  if (!RESOURCE_TYPES.includes(type))
    throw notFound('the URL must start with a resource type of R4')
  if (!isWritable(type)) throw notWritable(NOT_CREATED[type]!)
  return { type, inUrl, query }
}

/** The references and URLs that are the caller's to resolve. */
export const linksIn = ({ resource, patches }: Write): Link[] =>
  linksOf(resource).filter(({ target }) => !patches?.kept.has(target['reference']))

function readTarget(
  caller: Caller,
  { method, url, ifMatch, ifNoneMatch, ifNoneExist }: WriteRequest,
  resource: JsonObject | undefined,
): Pick<Write, 'id' | 'condition' | 'ifMatch' | 'ifNoneMatch'> {
  const { type, inUrl, query } = readUrl(url)
  requireScope(caller, type, method === 'PUT' ? 'u' : 'c')
  if (resource?.['resourceType'] !== type)
    throw badRequest(`the resource must be of the type ${type}`)
  if (method === 'POST') {
    if (inUrl !== undefined) throw badRequest(`create with POST ${type}, or choose the id with PUT`)
    // Some clients put the condition of a create into the URL.
    return { condition: conditionOf(ifNoneExist?.replace(/^[^=]*\?/, '') ?? query) }
  }
  const id = inUrl ?? asText(resource['id'])
  const condition = inUrl === undefined ? conditionOf(query) : undefined
  if (inUrl === undefined && condition === undefined)
    throw badRequest('an update needs an id or search parameters in its URL')
  if (id !== undefined && !isFhirId(id))
    throw badRequest(
      'an id has 1 to 255 letters, digits, hyphens and full stops, and is not . or ..',
    )
  // A resource that was read by its alias carries the server's id.
  const own = asText(resource['id'])
  if (own !== id && (own === undefined || !isLedgerId(own) || isLedgerId(id!)))
    throw badRequest('the id of the resource must be the id in the URL')
  return {
    id,
    condition,
    ifMatch: ifMatch === undefined ? undefined : versionIn(ifMatch),
    ifNoneMatch: parseNoneMatch(ifNoneMatch),
  }
}

export function conditionOf(query = ''): string | undefined {
  const parameters = query
    .split('&')
    .filter((each) => !/^(?:_format=|_pretty=|_filename=|$)/.test(each))
  return parameters.length === 0 ? undefined : parameters.join('&')
}

export function versionIn(etag: string): number {
  const version = /^(?:W\/)?"?(\d{1,9})"?$/.exec(etag.trim())?.[1]
  if (version === undefined) throw badRequest('If-Match must be an ETag such as W/"1"')
  return Number(version)
}

export const issueOf = ({ severity, code, message, expression }: Issue): OutcomeIssue => ({
  severity,
  code,
  diagnostics: message,
  expression: [expression],
})

/** 400 if the structure is wrong, 422 if only a rule is broken. Undefined if nothing is an error. */
export function invalid(all: readonly Issue[]): Refusal | undefined {
  const errors = all.filter(({ severity }) => severity === 'error')
  if (errors.length === 0) return undefined
  const issues = errors.map(issueOf)
  const status = errors.some(({ code }) => code === 'structure') ? 400 : 422
  return new Refusal(status, 'GATEWAY_INVALID_RESOURCE', errors[0]!.message, { issues })
}

/** Runs a step for some writes. If the caller is at fault, they get the refusal. */
export async function refusing(writes: readonly Write[], step: () => unknown): Promise<void> {
  try {
    await step()
  } catch (error) {
    const refusal = asRefusal(error)
    if (refusal === undefined) throw error
    for (const write of writes) write.refusal ??= refusal
  }
}
