/** The parts of a response to a write, for HTTP headers and bundle entries alike. */
import {
  groupLines,
  type ImportWarning,
  type WarningList,
} from '../../../interop/fhir/import/warnings.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { ServedCopies } from '../copies/served-copies.ts'
import { informed, outcomeOf, type OutcomeIssue } from '../http.ts'
import { readVersion } from '../interactions/instance.ts'
import { copiesAmong } from '../read/copy.ts'
import { Lookups } from './shared/lookups.ts'
import type { Write } from './shared/write.ts'
import type { Written } from './shared/written.ts'

export type Preference = 'minimal' | 'representation' | 'operationoutcome'

/** Reads the `return` preference of a `Prefer` header. */
export const parsePreference = (header: string | string[] | undefined): Preference | undefined =>
  /\breturn="?(minimal|representation|operationoutcome)\b/.exec(
    String(header).toLowerCase(),
  )?.[1] as Preference | undefined

export const locationOf = ({ type, id, version }: Written): string =>
  `${type}/${id}/_history/${version}`

export const etagOf = ({ version }: Written): string => `W/"${version}"`

export const warningOf = (diagnostics: string): OutcomeIssue => ({
  severity: 'warning',
  code: 'informational',
  diagnostics,
})

export const groupedWarnings = (warnings: WarningList): OutcomeIssue[] =>
  warnings.groups().flatMap(groupLines).map(warningOf)

/**
 * Makes a warning for an import's report. Warnings that differ only in a quoted reference are
 * counted together.
 */
export const writeWarning = (location: string, message: string): ImportWarning => ({
  kind: 'write',
  message: `${location}: ${message}`,
  rule: message.replace(/[/?:]\S+/g, ''),
})

export function describeEffect({
  status,
  isChanged,
}: Written): 'created' | 'updated' | 'unchanged' {
  if (status === 201) return 'created'
  return isChanged ? 'updated' : 'unchanged'
}

export function outcomeOfWritten(written: Written): object {
  const diagnostics = `${describeEffect(written)}: ${locationOf(written)}`
  return outcomeOf([
    { severity: 'information', code: 'informational', diagnostics },
    ...written.warnings.map(warningOf),
  ])
}

export const outcomeOfDeletion = ({ deletes }: Write): object =>
  informed(deletes?.served ? 'withdrawn' : 'nothing that the caller can read was left to withdraw')

/**
 * Returns the resource for a response's body. A resource that the caller did not send is shown only
 * if the caller may read it.
 */
export async function readRepresentation(
  context: GatewayContext,
  caller: Caller,
  { resource, type, id }: Written,
): Promise<object | undefined> {
  if (resource !== undefined) return resource
  const reading = await new Lookups(context, caller).reading('r')
  if (!reading.caller.scopes.allows(type, 'r')) return undefined
  const served = await readVersion(reading, type, id)
  if (served !== undefined) await context.service(ServedCopies).note(caller, copiesAmong([served]))
  return served?.json
}
