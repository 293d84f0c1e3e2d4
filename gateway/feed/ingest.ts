/** `POST $ingest`: HL7 v2 messages, or a C-CDA or FHIR document. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { looksLikeCcda } from '../../interop/ccda/detect.ts'
import { groupLines, WarningList } from '../../interop/fhir/warnings.ts'
import { readHeader } from '../../interop/hl7v2/ack.ts'
import { looksLikeHl7v2, splitMessages } from '../../interop/hl7v2/split.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest, Refusal, refusalOf } from '../core/refusal.ts'
import { authenticate, outcomeOf, sendFhir } from '../fhir/http.ts'
import { parseBody } from '../fhir/write/body.ts'
import { isDocument, storeDocument } from '../fhir/write/document.ts'
import { asRefusal, noPatient } from '../fhir/write/refusals.ts'
import { warningOf } from '../fhir/write/responses.ts'
import { accept, partsOf, type Incoming, type Outcome } from './pipeline.ts'
import { requireScopes } from './rights.ts'
import { originOf, SenderStatistics } from './statistics.ts'

export async function ingest(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const body = (request.body ?? new Uint8Array(0)) as Uint8Array
  // The importer would also take FHIR, which must go through validation instead.
  const head = body.subarray(0, 16 * 1024)
  if (!looksLikeHl7v2(head) && !looksLikeCcda(head)) {
    const json = /^\s*\{/.test(new TextDecoder().decode(head)) ? parseBody(body).plain : {}
    if (isDocument(json))
      return sendFhir(reply, 200, await storeDocument(context, caller, body, json))
    throw badRequest('the body is neither an HL7 v2 message nor a C-CDA or FHIR document')
  }
  const versions = new Map<string, number>()
  const warnings = new WarningList()
  let refused = 0
  let status = 200
  for await (const { charted, notice, line } of acceptAll(context, caller, body)) {
    if (notice?.code === 'MESSAGE_HELD') status = 202
    if (charted === undefined) {
      warnings.add({ kind: 'write', message: `the message at line ${line} is ${notice!.message}` })
      continue
    }
    for (const message of charted.warnings)
      warnings.add({ kind: message.startsWith('kept only') ? 'unmapped' : 'converted', message })
    versions.set(charted.account, (versions.get(charted.account) ?? 0) + charted.stored)
    refused += charted.refused
  }
  const summaries = [...versions].map(([account, stored]) => {
    const diagnostics = `stored ${stored} new versions for Patient/${account}`
    return { severity: 'information', code: 'informational', diagnostics } as const
  })
  const leftOut = `the patient has forbidden the collection of ${refused} resources`
  const lines = [...warnings.groups().flatMap(groupLines), ...(refused > 0 ? [leftOut] : [])]
  return sendFhir(reply, status, outcomeOf([...summaries, ...lines.map(warningOf)]))
}

/** Stores nothing unless all of the body converts and is within the scopes. Stops at a failure. */
async function* acceptAll(
  context: GatewayContext,
  caller: Caller,
  body: Uint8Array,
): AsyncGenerator<Outcome & { readonly line: number }> {
  const statistics = context.service(SenderStatistics)
  const messages: (Incoming & { readonly line: number })[] = []
  let current = { ...originOf(context, caller.grant, body), line: 1 }
  let isBegun = false
  try {
    for (const { bytes, line } of looksLikeHl7v2(body.subarray(0, 16 * 1024))
      ? splitMessages(body)
      : [current]) {
      if (readHeader(bytes)?.type === 'ACK') continue
      current = { ...originOf(context, caller.grant, bytes), line }
      messages.push({
        ...current,
        parts: await partsOf(context, bytes, current.client, caller.scopes),
      })
      requireScopes(caller.scopes, messages.at(-1)!.parts)
    }
    if (messages.length === 0) throw noPatient('the message names no patient')
    for (const message of messages) {
      current = message
      let warning: Outcome['notice']
      for await (const outcome of accept(context, caller, message, 'refuse')) {
        isBegun = true
        warning ??= outcome.notice
        yield { ...outcome, line: message.line }
      }
      statistics.count(message.heading, { warning })
    }
  } catch (error) {
    const failure = asRefusal(error) ?? refusalOf(error, context.logger)
    statistics.count(current.heading, { failure })
    if (!isBegun) throw failure
    const rest = `the body was accepted only up to the message at line ${current.line}, and may be sent again`
    throw new Refusal(failure.status, failure.code, `${failure.message}; ${rest}`, failure.details)
  }
}
