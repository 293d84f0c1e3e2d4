/** The writer's side of an update: asks the custodian, and adds its report to the import. */
import { coarseClass } from '../../interop/fhir/classes.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { unpackLevel } from '../../interop/fhir/import/spread.ts'
import type { LabellerOptions } from '../../interop/labels/labeller.ts'
import { topicsOf } from '../../interop/labels/verdict.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { retry } from '../core/retry.ts'
import { forgetStoredChart } from '../charts/stored-chart.ts'
import {
  decodeMessage,
  encodeMessage,
  updateAuthorizationBytes,
  UNKNOWN_LABELLER,
} from './messages.ts'
import type { Outline, UpdateRequest, UpdateResponse } from './messages.ts'
import type { Operations } from './serve.ts'

export interface UpdateCaller {
  readonly run: ImportRun
  readonly subject: Uint8Array
  readonly labelling?: LabellerOptions | undefined
  /** The writer's own copy of a resource, which the import's callbacks get. */
  readonly sentAs?: (name: string) => PlannedResource | undefined
}

/** The default options, for input that the writer has labelled itself. */
const DEFAULT_LABELLING: LabellerOptions = { unreadable: 'N' }
const labellingDigests = new WeakMap<LabellerOptions, string>()

/**
 * Runs one of the operations of serve.ts in the custodian. Every operation is safe to repeat, so it
 * waits for a custodian that restarts.
 */
export async function inCustodian<Name extends keyof Operations>(
  caller: UpdateCaller,
  operation: Name,
  input: Parameters<Operations[Name]>[1],
): Promise<Awaited<ReturnType<Operations[Name]>>> {
  const { run, subject, labelling = DEFAULT_LABELLING } = caller
  const { parts } = run
  const { source, by, indexSoon } = run.options
  // The signature shows the custodian that this writer has the operator key.
  const pass = parts.client.signer().signer.sign(updateAuthorizationBytes(subject))
  const ask = async (labeller: UpdateRequest['labeller']): Promise<unknown> => {
    const request = encodeMessage({ pass, operation, input, source, by, indexSoon, labeller })
    const response = await retry(parts.client, () => parts.custodian.update(subject, request))
    if (response) return decodeMessage(response)
    // No response means a custodian of an earlier release. The operation then runs here, where no
    // stored record can be opened.
    const { serveUpdate } = await import('./serve.ts')
    return decodeMessage(await serveUpdate(parts, subject, request))
  }
  // The labeller's options can be large, so their digest is sent first. The options follow only if
  // the custodian does not know it.
  if (!labellingDigests.has(labelling))
    labellingDigests.set(labelling, sha256Hex(encodeMessage(labelling)))
  const first = await ask(labellingDigests.get(labelling)!)
  const response = (first === UNKNOWN_LABELLER ? await ask(labelling) : first) as UpdateResponse
  if (response.stored.length > 0) forgetStoredChart(parts, subject)
  addToRun(caller, response)
  if (response.error !== undefined) throw new SteleError(response.error)
  return response.result as Awaited<ReturnType<Operations[Name]>>
}

/** Adds what the custodian has stored or skipped to the writer's own counts. */
function addToRun({ run, sentAs }: UpdateCaller, response: UpdateResponse): void {
  const { offered, stored, skipped } = response
  run.stillOpen.push(...response.stillOpen)
  run.relabelled += response.relabelled
  run.refused += response.refused
  for (const name of response.placed) run.placed.add(name)
  for (const why of ['withdrawn', 'erased', 'directory'] as const) run.skipped[why] += skipped[why]
  const resourceOf = (outline: Outline): PlannedResource => {
    const level = unpackLevel(outline.level)
    const topics = topicsOf(level.sensitivities)
    return { ...(sentAs?.(outline.name) ?? withoutContent(outline)), ...level, topics }
  }
  const [lastStored] = stored.at(-1) ?? []
  if (lastStored) run.countSent(lastStored.subject, stored.length, stored.length)
  for (const [each, version] of stored) run.countStored(each.subject, resourceOf(each), version)
  for (const list of Map.groupBy(offered, ({ subject }) => toHex(subject)).values())
    run.countOffered(list[0]!.subject, list.map(resourceOf))
}

/**
 * Stands in for a record that the input does not have under that name, such as a cancelled order's
 * result.
 */
const withoutContent = ({ name, resourceType }: Outline) => ({
  name,
  resourceType,
  class: coarseClass(resourceType, {}),
  reference: name.slice(name.lastIndexOf(' ') + 1),
  bytes: new Uint8Array(),
  digest: '',
  entry: 0,
  owner: 'unknown' as const,
  codes: [],
  reasons: [],
  unjudged: [],
  citedAs: [],
  cites: [],
  leaves: [],
})
