/**
 * Checks the orders that a person writes, and names her in what she writes (ADR 0150).
 * An order is confirmed if her role may give it, and it names nobody else as its giver.
 */
import { isDeepStrictEqual } from 'node:util'
import { saysOnlyWhetherDirectiveExists } from '../../../../clinical/directive-presence.ts'
import { emergencyKindOf } from '../../../../clinical/emergency-kind.ts'
import { listOf, objectOf, textAt, valuesAt, type Json } from '../../../../clinical/json.ts'
import {
  CLAIMED_PREFIX,
  markUnconfirmed,
  ORDER_SYSTEM,
  ORDERER_ELEMENTS,
  unconfirmedWriter,
  withClaimedNames,
  withTag,
  WRITER_SYSTEM,
} from '../../../../clinical/order-marks.ts'
import { foldedWords, nameWords } from '../../../../clinical/values.ts'
import type { Role } from '../../../../primitives/calls/attributes.ts'
import { DEFAULT_ORDER_ROLES, type OrderKind, type OrdersConfig } from '../../../config/orders.ts'
import { forbidden } from '../../../core/refusal.ts'

export interface Writer {
  readonly name: string
  readonly role: Role | undefined
  /** Her `fhirUser`, as `Practitioner/ID`. */
  readonly reference: string
  /** Finds the Practitioner or PractitionerRole behind a reference, if she may read it. */
  readonly findProvider: (reference: string) => Promise<Json | undefined>
}

/** The version that a write replaces. */
export interface Replaced {
  /** As the gateway serves it. Undefined if the writer cannot read it. */
  readonly json: Json | undefined
  /** The ledger flags it for the emergency summary, as it does every code status. */
  readonly isInSummary?: boolean
  /** For a patch: the served form of each reference that it has put back into its stored form. */
  readonly servedAs?: ReadonlyMap<unknown, string>
}

interface CheckedOrder {
  readonly resource: Json
  /** Why it is unconfirmed, and what the caller can do. Undefined if nothing is wrong. */
  readonly fault?: string | undefined
}

const SERVICE_TYPE = /^(?:ServiceRequest|DeviceRequest|NutritionOrder|VisionPrescription)$/
const STATUS_NOT_IN_FORCE = /^(?:draft|cancelled|revoked|stopped|entered-in-error)$/
const LEADING_TITLES = /^(?:(?:dr|dra|doctor|prof|med|mr|mrs|ms) )+/
const TRAILING_TITLES = /(?: (?:md|phd|dds|rn|np))+$/
const ACTIONS: Readonly<Record<OrderKind, string>> = {
  medicines: 'prescribe',
  services: 'order a service',
  codeStatus: 'set a code status',
}

/**
 * Tells which kind of order a resource is, if any. Any role may give an order of the kind `other`,
 * but only in her own name.
 */
function classifyOrder(json: Json): OrderKind | 'other' | undefined {
  const type = textAt(json, 'resourceType')
  const isRequest = type === 'MedicationRequest' || SERVICE_TYPE.test(type)
  // The emergency summary shows neither a proposal nor a draft as in force, so any role may write
  // them. It does list a request whose intent is `plan`.
  if (isRequest && (json['intent'] === 'proposal' || json['status'] === 'draft')) return 'other'
  if (type === 'MedicationRequest') return 'medicines'
  if (emergencyKindOf(json) === 'code-status' && !saysOnlyWhetherDirectiveExists(json))
    return 'codeStatus'
  if (isRequest) return 'services'
  return ORDERER_ELEMENTS.has(type) && textAt(json, 'intent').endsWith('order')
    ? 'other'
    : undefined
}

const containedIn = (json: Json): Json[] => listOf(json['contained']).map(objectOf)

export const holdsOrder = (json: Json): boolean =>
  [json, ...containedIn(json)].some((each) => classifyOrder(each) !== undefined)

/** Makes "Dr Imre Tóth" equal to "Toth, Imre". */
function comparableName(name: string): string {
  const bare = foldedWords(name).join(' ').replace(LEADING_TITLES, '').replace(TRAILING_TITLES, '')
  return bare.split(' ').sort().join(' ')
}

/** Whether all that a Reference says fits the writer. The gateway cannot verify an identifier. */
async function namesWriter(
  party: unknown,
  root: Json,
  writer: Writer,
  { followsRole = true } = {},
): Promise<boolean> {
  const isHerName = (name: string): boolean => comparableName(name) === comparableName(writer.name)
  const display = textAt(party, 'display')
  const reference = textAt(party, 'reference')
  if (display !== '' && !isHerName(display)) return false
  if (reference === '') return display !== '' && !('identifier' in objectOf(party))
  if (`/${reference}`.endsWith(`/${writer.reference}`)) return true
  const contained = containedIn(root).find((each) => `#${textAt(each, 'id')}` === reference)
  if (contained !== undefined && 'identifier' in contained) return false
  const provider = contained ?? (await writer.findProvider(reference))
  if (provider?.['resourceType'] === 'PractitionerRole')
    return (
      followsRole && namesWriter(provider['practitioner'], root, writer, { followsRole: false })
    )
  if (provider?.['resourceType'] !== 'Practitioner') return false
  const names = valuesAt(provider, 'name').map(nameWords)
  // The hospital's entry may list her former names, so one name must fit. A contained one is only
  // the caller's word, so all must.
  return names.some(isHerName) && (contained === undefined || names.every(isHerName))
}

/** Puts the writer into an element, and keeps what she sent there in extensions. */
function replaceOrderer(json: Json, element: string, { name }: Writer): Json {
  const url = CLAIMED_PREFIX + element
  const claimedOrderers = listOf(json[element]).map((valueReference) => ({ url, valueReference }))
  const herself = { display: name }
  return {
    ...json,
    extension: [...listOf(json['extension']), ...claimedOrderers],
    [element]: Array.isArray(json[element]) ? [herself] : herself,
  }
}

/** Says why the writer's role may not give this kind of order, or returns undefined if it may. */
function findRoleFault(
  kind: OrderKind,
  { role }: Writer,
  config: OrdersConfig,
): string | undefined {
  const roles = config[kind] ?? DEFAULT_ORDER_ROLES[kind]
  if (role !== undefined && roles.includes(role)) return undefined
  const who = role === undefined ? 'a person without a role' : `the role ${role}`
  return `${who} may not ${ACTIONS[kind]} (the gateway's setting orders.${kind}); send a request with the intent proposal`
}

/** Checks the writer's role and the named orderers of one resource, which `root` is or contains. */
async function checkOrder(
  json: Json,
  root: Json,
  writer: Writer,
  config: OrdersConfig,
): Promise<CheckedOrder> {
  const kind = classifyOrder(json)
  if (kind === undefined) return { resource: json }
  let fault = kind === 'other' ? undefined : findRoleFault(kind, writer, config)
  let resource = json
  for (const element of ORDERER_ELEMENTS.get(json['resourceType']) ?? []) {
    for (const party of listOf(json[element])) {
      if (await namesWriter(party, root, writer)) continue
      fault ??= `the ${element} of an order must be the person who writes it; give her fhirUser or only her name, or leave it out`
      resource = replaceOrderer(resource, element, writer)
      break
    }
  }
  return { resource, fault }
}

/** The kinds of order that a writer must be allowed to give, to replace this version unmarked. */
export function kindsReplaced(type: string, { json, isInSummary }: Replaced): OrderKind[] {
  const kinds = (json ? [json, ...containedIn(json)] : [])
    .map(classifyOrder)
    .filter((kind) => kind !== undefined && kind !== 'other')
  const isReadableAndConfirmed = json !== undefined && unconfirmedWriter(json) === undefined
  if (kinds.length > 0 || isReadableAndConfirmed) return kinds
  // The version is unreadable, or may be an order that an unconfirmed update has turned into
  // something else. So assume the kind of order that its type can be.
  if (type === 'MedicationRequest') return ['medicines']
  if (SERVICE_TYPE.test(type)) return [isInSummary ? 'codeStatus' : 'services']
  const mayBeCodeStatus = type !== 'Task' && (json !== undefined || isInSummary)
  return mayBeCodeStatus ? ['codeStatus'] : []
}

/**
 * Whether an update says only that a confirmed order was carried out. A code status never counts,
 * because completing it would end it.
 */
function onlyCompletes(next: Json, { json: before, servedAs }: Replaced): boolean {
  if (before === undefined || unconfirmedWriter(before) !== undefined) return false
  if (next['status'] !== 'completed' || classifyOrder(before) === 'codeStatus') return false
  if (STATUS_NOT_IN_FORCE.test(textAt(before, 'status'))) return false
  const contentOf = ({ id: _id, meta: _meta, status: _status, ...rest }: Json): unknown =>
    JSON.parse(JSON.stringify(rest), (name, value: unknown) =>
      name === 'reference' ? (servedAs?.get(value) ?? value) : value,
    )
  return isDeepStrictEqual(contentOf(next), contentOf(withoutAttribution(before)))
}

/**
 * Returns the resource with its writer's name, and marked if it is or contains an unconfirmed order,
 * or replaces an order that she may not give. Throws a 403 instead if the gateway refuses such orders.
 */
export async function attributeToWriter(
  json: Json,
  writer: Writer,
  config: OrdersConfig = {},
  replaced?: Replaced,
): Promise<Json> {
  const tag = { system: WRITER_SYSTEM, code: 'clinician', display: writer.name }
  if (replaced && onlyCompletes(json, replaced)) return withTag(json, tag)
  const mainCheck = await checkOrder(json, json, writer, config)
  const containedChecks: CheckedOrder[] = []
  for (const each of containedIn(json))
    containedChecks.push(await checkOrder(each, json, writer, config))
  const replacedKinds = replaced ? kindsReplaced(textAt(json, 'resourceType'), replaced) : []
  const forbiddenKind = replacedKinds.find((kind) => findRoleFault(kind, writer, config))
  const fault = forbiddenKind
    ? `only a role that may ${ACTIONS[forbiddenKind]} can change this record (the gateway's setting orders.${forbiddenKind}); ` +
      'create a new request with the intent proposal'
    : [mainCheck, ...containedChecks].find((each) => each.fault)?.fault
  if (fault === undefined) return withTag(json, tag)
  if (config.refuseUnconfirmed) throw forbidden(fault)
  const contained = containedChecks.map((each) =>
    each.fault ? markUnconfirmed(each.resource, writer.name) : each.resource,
  )
  const checkedResource = { ...mainCheck.resource, ...(contained.length > 0 && { contained }) }
  return markUnconfirmed(withTag(checkedResource, tag), writer.name)
}

function withoutOwnMarks(json: Json): Json {
  const { meta: givenMeta, ...rest } = withClaimedNames(json)
  const { tag: givenTags, ...others } = objectOf(givenMeta)
  const isMark = (system: string): boolean =>
    system === ORDER_SYSTEM || system.startsWith(WRITER_SYSTEM)
  const tag = listOf(givenTags).filter((each) => !isMark(textAt(each, 'system')))
  const meta = { ...others, ...(tag.length > 0 && { tag }) }
  return Object.keys(meta).length > 0 ? { ...rest, meta } : rest
}

/** Undoes `attributeToWriter`, so that a resource that is sent back is judged as it was at first. */
export function withoutAttribution(json: Json): Json {
  const contained = containedIn(json).map(withoutOwnMarks)
  return { ...withoutOwnMarks(json), ...(contained.length > 0 && { contained }) }
}
