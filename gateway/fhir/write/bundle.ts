/** Transaction and batch bundles. */
import { STATUS_CODES } from 'node:http'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { loadValidator, type Issue } from '../../../interop/validation/validate.ts'
import type { Caller } from '../../auth/caller.ts'
import { Availability } from '../../core/availability.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, forbidden, Refusal, tooLarge } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, outcomeOfRefusal, sendFhir } from '../http.ts'
import { answerGet } from '../interactions/interactions.ts'
import { ConditionScans } from '../search/list-condition.ts'
import { APPLICATION_LIMITS } from './app-limits.ts'
import { parseBody } from './body.ts'
import { isDocument, storeDocument } from './document.ts'
import { changeOf } from './existing.ts'
import { PATCH_LIMITS } from './json-patch.ts'
import { Lookups } from './lookups.ts'
import {
  etagOf,
  locationOf,
  outcomeOfDeletion,
  outcomeOfWritten,
  preferenceOf,
} from './responses.ts'
import { representationOf, type Preference } from './responses.ts'
import type { Written } from './results.ts'
import { prepareSubmission } from './submission.ts'
import { transact } from './transact.ts'
import { ENTRIES_MAX, invalid, writeOf, type Write } from './write.ts'

/** Each costs an access decision. */
const READS_MAX = 100
const REFUSALS_SHOWN_MAX = 100

/** A write, or the URL of a GET. */
type Step = Write | string

const isWrite = (step: Step): step is Write => typeof step !== 'string'
const statusLine = (status: number): string => `${status} ${STATUS_CODES[status]}`

export async function writeBundle(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const { json: bundle, plain } = parseBody(request.body as Uint8Array | undefined)
  const methods = valuesAt(plain, 'entry.request.method')
  if (isDocument(plain) || methods.some((each) => each !== 'GET' && each !== 'HEAD'))
    await context.service(Availability).require('writes')
  if (isDocument(plain))
    return sendFhir(
      reply,
      200,
      await storeDocument(context, caller, request.body as Uint8Array, plain),
    )
  const { type } = bundle
  if (bundle['resourceType'] !== 'Bundle' || (type !== 'transaction' && type !== 'batch'))
    throw badRequest('the base URL takes a Bundle of type document, transaction or batch')
  const isAtomic = type === 'transaction'
  const added = isAtomic ? await prepareSubmission(context, caller, bundle, plain) : 0
  const steps = await stepsOf(context, caller, bundle, plain)
  const security = valuesAt(plain, 'meta.security')
  const writes = steps.filter(isWrite)
  const written = await transact(context, caller, writes, { isAtomic, security })
  if (isAtomic && writes.some(({ refusal }) => refusal)) throw refusalOfAll(steps)

  const preference = preferenceOf(request.headers['prefer']) ?? 'minimal'
  const entry: object[] = []
  for (const step of steps.slice(0, steps.length - added)) {
    if (!isWrite(step)) entry.push(await readEntry(context, caller, step))
    else if (step.refusal !== undefined) {
      const outcome = outcomeOfRefusal(step.refusal)
      entry.push({ response: { status: statusLine(step.refusal.status), outcome } })
    } else if (step.deletes) {
      entry.push({ response: { status: statusLine(200), outcome: outcomeOfDeletion(step) } })
    } else {
      entry.push(await writtenEntry(context, caller, written.get(step)!, preference))
    }
  }
  const response = { resourceType: 'Bundle', type: `${type}-response` }
  return sendFhir(reply, 200, entry.length === 0 ? response : { ...response, entry })
}

async function stepsOf(
  context: GatewayContext,
  caller: Caller,
  bundle: JsonObject,
  plain: JsonObject,
): Promise<Step[]> {
  const entries = asList(bundle['entry'])
  if (entries.length > ENTRIES_MAX) throw tooLarge(`a bundle has at most ${ENTRIES_MAX} entries`)
  const validator = await loadValidator()
  const validate = (json: unknown): Issue[] => validator.validate(json, { takesLongIds: true })
  const isBatch = bundle['type'] === 'batch'
  const plainEntries = asList(plain['entry']).map(asObject)
  // In a batch, an invalid resource fails only its own entry.
  const envelopes = plainEntries.map((entry) => entry && { ...entry, resource: undefined })
  const hasList = isBatch && Array.isArray(plain['entry'])
  const refusal = invalid(validate(hasList ? { ...plain, entry: envelopes } : plain))
  if (refusal !== undefined) throw refusal

  const methods = valuesAt(plain, 'entry.request.method')
  if (methods.filter((each) => each !== 'POST' && each !== 'PUT').length > READS_MAX)
    throw tooLarge(`a bundle has at most ${READS_MAX} GET entries, patches and deletions`)
  const base = `${baseUrlOf(context)}/`
  const scans = new ConditionScans()
  const stepOf = (item: unknown, at: number): Step | Promise<Step> => {
    const { fullUrl, request, resource } = item as JsonObject
    const { method, url, ifMatch, ifNoneMatch, ifNoneExist } = request as Record<
      string,
      string | undefined
    >
    const relative = url?.startsWith(base) ? url.slice(base.length) : (url ?? '')
    if (method === 'GET' || method === 'HEAD') return relative
    const given = plainEntries[at]!['resource']
    const issues: Issue[] = isBatch && given !== undefined ? validate(given) : []
    const asked = {
      method: method!,
      url: relative,
      ifMatch,
      ifNoneMatch,
      ifNoneExist,
      fullUrl: asText(fullUrl),
    }
    if (method === 'POST' || method === 'PUT')
      return writeOf(caller, asked, asObject(resource), issues)
    // A JSON Patch comes as the content of a Binary.
    const patch = Buffer.from(asText(asObject(resource)?.['data']) ?? '', 'base64')
    return changeOf(context, caller, asked, patch, scans)
  }
  const steps: Step[] = []
  const patchedMax = caller.grant.author ? APPLICATION_LIMITS.patchedBytes : PATCH_LIMITS.readBytes
  let patchedBytes = 0
  for (const [at, item] of entries.entries()) {
    const step = await stepOf(item, at)
    if (methods[at] === 'PATCH') patchedBytes += JSON.stringify((step as Write).resource).length
    if (patchedBytes > patchedMax) throw tooLarge('the patched resources are too large')
    steps.push(step)
  }
  const reads = steps.filter((step) => typeof step === 'string')
  // Reads come after the commit, when it is too late to refuse the transaction.
  for (const url of isBatch || !steps.some(isWrite) ? [] : reads) {
    const type = /^\/?([A-Za-z]*)/.exec(url)![1]!
    const { scopes } = (await new Lookups(context, caller).reading('s')).caller
    if (!scopes.allows(type, 'r') && !scopes.allows(type, 's'))
      throw forbidden(`the token lacks the scope ${type}.rs`)
  }
  return steps
}

/** Has the status of the first refused entry, and one issue for each. */
function refusalOfAll(steps: readonly Step[]): Refusal {
  const refused = steps.flatMap((step, at) =>
    isWrite(step) && step.refusal ? [{ at, refusal: step.refusal }] : [],
  )
  const issues = refused.slice(0, REFUSALS_SHOWN_MAX).flatMap(({ at, refusal }) => {
    const { issue } = outcomeOfRefusal(refusal) as { issue: object[] }
    return issue.map((each) => ({ ...each, expression: [`Bundle.entry[${at}]`] }))
  })
  const { status, code, message } = refused[0]!.refusal
  return new Refusal(status, code, message, { issues })
}

async function readEntry(context: GatewayContext, caller: Caller, url: string): Promise<object> {
  const { status, resource } = await answerGet(context, caller, url)
  const response = { status: statusLine(status) }
  return status < 400 ? { resource, response } : { response: { ...response, outcome: resource } }
}

async function writtenEntry(
  context: GatewayContext,
  caller: Caller,
  written: Written,
  preference: Preference,
): Promise<object> {
  const hasOutcome = preference === 'operationoutcome' || written.warnings.length > 0
  const resource =
    preference === 'representation' ? await representationOf(context, caller, written) : undefined
  return {
    ...(resource && { fullUrl: `${baseUrlOf(context)}/${written.type}/${written.id}`, resource }),
    response: {
      status: statusLine(written.status),
      location: locationOf(written),
      etag: etagOf(written),
      lastModified: written.lastUpdated,
      ...(hasOutcome && { outcome: outcomeOfWritten(written) }),
    },
  }
}
