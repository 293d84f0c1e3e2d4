/**
 * The custodian's side of an update. It runs the operations that read stored resources, and answers
 * the writer without their content. in-custodian.ts is the writer's side.
 */
import { LRUCache } from 'lru-cache'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { createLabeller, type Labeller } from '../../interop/labels/labeller.ts'
import { invariant } from '../../primitives/assert.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { verify } from '../../primitives/signature.ts'
import { ImportRun } from '../writes/import-run.ts'
import { isOutdated, type UpdateContext } from './apply-updates.ts'
import { findLate, joinPatient, storeJoined } from './fhir-rules.ts'
import {
  decodeMessage,
  encodeMessage,
  updateAuthorizationBytes,
  UNKNOWN_LABELLER,
} from './messages.ts'
import type { Outline, UpdateRequest, UpdateResponse } from './messages.ts'
import { applyConversionsAfterMoves, applyMessageAfterMoves } from './late-messages.ts'
import { moveVisit } from './move-visit.ts'
import { findRestated } from './restated.ts'
import { settle } from './settle.ts'

/** The operations that a writer may ask for. Their results go back to the writer. */
export type Operations = typeof OPERATIONS
const OPERATIONS = {
  applyMessage: applyMessageAfterMoves,
  applyConversions: applyConversionsAfterMoves,
  moveVisit,
  findLate,
  findRestated,
  joinPatient,
  storeJoined,
  settle,
  isOutdated,
}

const labellers = new LRUCache<string, Labeller>({ max: 8 })

/** Checks the writer's signature, runs the requested operation, and reports what it has stored. */
export async function serveUpdate(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  request: Uint8Array,
): Promise<Uint8Array> {
  const asked = decodeMessage(request) as UpdateRequest
  const { pass, operation, input, source, by, indexSoon } = asked
  const { publicKey } = parts.client.signer().signer
  if (
    !(pass instanceof Uint8Array) ||
    !verify(publicKey, updateAuthorizationBytes(subject), pass)
  ) {
    const message = 'the writer and the custodian have different operator keys'
    throw new SteleError({ code: 'CUSTODIAN_NOT_OPERATOR', message })
  }
  invariant(Object.hasOwn(OPERATIONS, operation), 'the custodian knows the operation')
  const labeller = resolveLabeller(asked)
  if (labeller === undefined) return encodeMessage(UNKNOWN_LABELLER)
  const offered: Outline[] = []
  const stored: UpdateResponse['stored'][number][] = []
  const run = new ImportRun(parts, {
    source,
    by,
    indexSoon,
    onAccount: (account, all) => all.forEach((each) => offered.push(outline(account, each))),
    onStored: (account, resource, version) => stored.push([outline(account, resource), version]),
  })
  const update: UpdateContext = { run, subject, labeller }
  const outcome = await OPERATIONS[operation as keyof Operations](update, input as never).then(
    (result) => ({ result }),
    (error: unknown) => {
      // Only our own errors are known to quote nothing.
      if (!(error instanceof SteleError)) throw error
      const { code, message, details, retryable } = error
      return { error: { code, message, details, retryable } }
    },
  )
  const { stillOpen, skipped, placed, relabelled, refused } = run
  const counts = { stillOpen, skipped, placed, relabelled, refused }
  return encodeMessage({ ...counts, offered, stored, ...outcome } satisfies UpdateResponse)
}

function outline(subject: Uint8Array, resource: PlannedResource): Outline {
  const { name, resourceType } = resource
  return { subject, name, resourceType, level: packLevel(resource) }
}

/** Builds a labeller from its options, or finds a cached one by their digest. */
function resolveLabeller({ labeller: given }: UpdateRequest): Labeller | undefined {
  if (typeof given === 'string') return labellers.get(given)
  const labeller = createLabeller(given)
  labellers.set(sha256Hex(encodeMessage(given)), labeller)
  return labeller
}
