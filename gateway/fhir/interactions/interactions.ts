/** The reading interactions, for HTTP routes, batches, conditional writes and exports alike. */
import { requireScope, type Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, notFound, refusalOf, type Refusal } from '../../core/refusal.ts'
import { ServedCopies } from '../copies/served-copies.ts'
import { outcomeOfRefusal } from '../http.ts'
import { isFhirId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { crossReference } from '../search/cross-reference.ts'
import { findMatches, type FindOptions } from '../search/find.ts'
import { matchPatient } from '../search/match.ts'
import { LEDGER_TYPES, parametersOf, SERVED_TYPES } from '../search/parameters.ts'
import { refuseOtherParameters, parseQuery } from '../search/query.ts'
import { searchset } from '../search/searchset.ts'
import { subsetter } from '../search/subset.ts'
import { docref } from './docref.ts'
import { lastn } from './lastn.ts'
import { everything, collectEverything, type EverythingOptions } from './everything.ts'
import { openReading } from './open-reading.ts'
import { requireJournalled } from '../read/outage-answers.ts'
import { summary } from './summary.ts'
import { barePatient, ownPractitioner } from './fhir-user.ts'
import { notFoundOrGone, history, readVersion, typeHistory } from './instance.ts'
import { NEWEST_VERSION } from '../read/permits.ts'
import { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'

export type { Served }

const IN_SESSION = { usesSession: true }
/** A positive number of at most nine digits. */
const VERSION_ID = /^[1-9]\d{0,8}$/
/** `handling=lenient` in a Prefer header. */
const LENIENT_HANDLING = /\bhandling\s*=\s*"?lenient\b/i

/**
 * Reads a resource. Returns undefined both if it does not exist and if it is withheld. It checks no
 * scope.
 */
export function readResource(
  context: GatewayContext,
  caller: Caller,
  type: string,
  id: string,
): Promise<Served | undefined> {
  return readVersion(new RequestReading(context, caller, IN_SESSION), type, id)
}

/**
 * Finds all matches, in no order. A record that does not open gives a 503, so an empty list means
 * that the caller can see none. A record whose loss was accepted counts as absent, so that a
 * conditional write can store it again. The caller checks the scope. By default a patient's
 * identifier is looked up here only. The references in the matches may still be as stored.
 */
export async function findResources(
  context: GatewayContext,
  caller: Caller,
  type: string,
  query: URLSearchParams,
  options: FindOptions = { isLocal: true },
): Promise<readonly Served[]> {
  const reading = new RequestReading(context, caller, IN_SESSION)
  const parameters = await parametersOf(type)
  const found = await findMatches(reading, parseQuery(type, query, parameters), parameters, options)
  reading.requireNoOutage()
  return found
}

/**
 * A chart and the provider resources that it cites, within the caller's scopes. Empty if it is
 * withheld. `issues` says what is permitted but could not be read.
 */
export async function readEverything(
  context: GatewayContext,
  caller: Caller,
  subject: Uint8Array,
  options: EverythingOptions = {},
): Promise<{ readonly resources: readonly Served[]; readonly issues: RequestReading['issues'] }> {
  const reading = new RequestReading(context, caller, IN_SESSION)
  const resources = await collectEverything(reading, subject, options)
  return { resources, issues: reading.issues }
}

export interface Answer {
  readonly resource: FhirJson
  /** Set for a read, which has an ETag. */
  readonly served?: Served
  /** For a read: what the chart may lack. A single resource has no place to say so. */
  readonly warnings?: readonly string[]
}

interface InteractionRequest {
  readonly reading: RequestReading
  readonly type: string
  readonly id: string
  /** The last part of the path: a version, or the type within a compartment. */
  readonly last: string
  readonly params: URLSearchParams
  readonly body: FhirJson | undefined
  readonly isLenient: boolean
}

export interface Interaction {
  /** Its code in a CapabilityStatement, if it is no operation. */
  readonly code?: string
  readonly path: string
  /** What a POST carries. Without it, there is only GET. */
  readonly post?: 'form' | 'parameters'
  readonly isPostOnly?: true
  /** The types that do not have it. */
  readonly except?: readonly string[]
  readonly answer: (asked: InteractionRequest) => Promise<Answer>
}

/** Answers a read or vread, and notes the record in `reading` as handed out. */
async function read(
  { reading, type, id, params }: InteractionRequest,
  version = NEWEST_VERSION,
): Promise<Answer> {
  const user = version === NEWEST_VERSION ? ownPractitioner(reading.caller, type, id) : undefined
  if (user !== undefined) return { resource: user }
  requireScope(reading.caller, type, 'r')
  refuseOtherParameters(params, ['_elements', '_summary'])
  const subsetOf = await subsetter(
    params.get('_summary') ?? undefined,
    params.get('_elements')?.split(','),
  )
  const served = await readVersion(reading, type, id, version)
  if (served === undefined) {
    const bare = version === NEWEST_VERSION ? barePatient(reading.caller, type, id) : undefined
    if (bare) return { resource: bare }
    throw await notFoundOrGone(reading, type, id)
  }
  reading.recordAsServed([served])
  const gaps = reading.isIncomplete ? ['some records of this chart are missing'] : []
  return { resource: subsetOf(served.json), served, warnings: [...gaps, ...reading.unapplied] }
}

async function vread(asked: InteractionRequest): Promise<Answer> {
  if (!VERSION_ID.test(asked.last)) throw notFound()
  return read(asked, Number(asked.last))
}

async function search({ reading, type, params, isLenient }: InteractionRequest): Promise<Answer> {
  return { resource: await searchset(reading, type, params, isLenient) }
}

function searchCompartment(asked: InteractionRequest): Promise<Answer> {
  const { id, last: type } = asked
  if (!SERVED_TYPES.includes(type)) throw noInteraction()
  const params = new URLSearchParams([
    [type === 'Patient' ? '_id' : 'patient', id],
    ...asked.params,
  ])
  return search({ ...asked, type, params })
}

/**
 * All reading interactions. The first that fits a path answers it. The routes and `metadata` come
 * from this list.
 */
export const INTERACTIONS: readonly Interaction[] = [
  { code: 'search-type', path: ':type', answer: search },
  { path: ':type/_search', post: 'form', answer: search },
  {
    path: 'Patient/$ihe-pix',
    post: 'parameters',
    answer: async ({ reading, params }) => ({ resource: await crossReference(reading, params) }),
  },
  {
    path: 'Patient/$match',
    post: 'parameters',
    isPostOnly: true,
    answer: async ({ reading, params, body }) => ({
      resource: await matchPatient(reading, params, body),
    }),
  },
  {
    path: 'Patient/$summary',
    post: 'parameters',
    answer: async ({ reading, params }) => ({
      resource: await summary(reading, undefined, params),
      warnings: reading.unapplied,
    }),
  },
  {
    path: 'DocumentReference/$docref',
    post: 'parameters',
    answer: async ({ reading, params }) => ({ resource: await docref(reading, params) }),
  },
  {
    path: 'Observation/$lastn',
    post: 'parameters',
    answer: async ({ reading, params, isLenient }) => ({
      resource: await lastn(reading, params, isLenient),
    }),
  },
  {
    code: 'history-type',
    path: ':type/_history',
    except: LEDGER_TYPES,
    answer: async ({ reading, type, params }) => ({
      resource: await typeHistory(reading, type, params),
    }),
  },
  { code: 'read', path: ':type/:id', except: ['AuditEvent'], answer: (asked) => read(asked) },
  { code: 'vread', path: ':type/:id/_history/:last', except: LEDGER_TYPES, answer: vread },
  {
    code: 'history-instance',
    path: ':type/:id/_history',
    except: LEDGER_TYPES,
    answer: async ({ reading, type, id, params }) => ({
      resource: await history(reading, type, id, params),
    }),
  },
  {
    path: 'Patient/:id/$everything',
    post: 'parameters',
    answer: async ({ reading, id, params }) => ({
      resource: await everything(reading, id, params),
    }),
  },
  {
    path: 'Patient/:id/$summary',
    post: 'parameters',
    answer: async ({ reading, id, params }) => ({
      resource: await summary(reading, id, params),
      warnings: reading.unapplied,
    }),
  },
  { path: 'Patient/:id/:last', answer: searchCompartment },
  { path: 'Patient/:id/:last/_search', post: 'form', answer: searchCompartment },
]

const noInteraction = (): Refusal =>
  notFound('this server has no such interaction; see /fhir/metadata')

function splitPath(path: string): string[] {
  try {
    return path.split('/').filter(Boolean).map(decodeURIComponent)
  } catch {
    throw badRequest('the path has a malformed escape')
  }
}

function matchesPath({ path }: Interaction, parts: readonly string[]): boolean {
  const steps = path.split('/')
  const fits = (step: string, at: number): boolean => {
    if (step === ':id') return isFhirId(parts[at]!)
    return step.startsWith(':') || step === parts[at]
  }
  return steps.length === parts.length && steps.every(fits)
}

const takesMethod = ({ post, isPostOnly }: Interaction, method: 'GET' | 'POST'): boolean =>
  method === 'GET' ? !isPostOnly : post !== undefined

const takesType = ({ except = [] }: Interaction, type: string): boolean =>
  SERVED_TYPES.includes(type) && !except.includes(type)

/** An interaction about one resource needs the permission to read, and any other that to search. */
function permissionFor(interaction: Interaction): 'r' | 's' {
  if (interaction.answer === searchCompartment) return 's'
  const { path } = interaction
  return path.includes(':id') || path.includes('$summary') ? 'r' : 's'
}

/**
 * Runs the interaction that a URL names, and notes the served records. `url` is relative to the
 * base. `posted` is the body of a POST. Throws a `Refusal`.
 */
export async function answer(
  context: GatewayContext,
  caller: Caller,
  url: string,
  posted?: { readonly params: URLSearchParams; readonly body?: FhirJson },
  prefer = '',
): Promise<Answer> {
  const [path = '', ...query] = url.split('?')
  const segments = splitPath(path)
  const params = new URLSearchParams([
    ...new URLSearchParams(query.join('?')),
    ...(posted?.params ?? []),
  ])
  const interaction = INTERACTIONS.find((each) => matchesPath(each, segments))
  const [type = '', id = ''] = segments
  const method = posted === undefined ? 'GET' : 'POST'
  if (!interaction || !takesMethod(interaction, method) || !takesType(interaction, type))
    throw noInteraction()
  const last = segments[interaction.path.split('/').indexOf(':last')] ?? ''
  const reading = await openReading(context, caller, permissionFor(interaction))
  const isLenient = LENIENT_HANDLING.test(prefer)
  const asked = { reading, type, id, last, params, body: posted?.body, isLenient }
  const answering = interaction.answer(asked)
  const answered = await (context.outage ? requireJournalled(reading, answering) : answering)
  await context.service(ServedCopies).note(caller, reading.copies)
  return answered
}

/** Answers a GET entry of a batch. It never throws: a failure is an OperationOutcome. */
export async function answerGet(
  context: GatewayContext,
  caller: Caller,
  relativeUrl: string,
): Promise<{ readonly status: number; readonly resource: object }> {
  try {
    return { status: 200, resource: (await answer(context, caller, relativeUrl)).resource }
  } catch (error) {
    const refusal = refusalOf(error, context.logger)
    return { status: refusal.status, resource: outcomeOfRefusal(refusal) }
  }
}
