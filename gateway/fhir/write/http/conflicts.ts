/** `Patient/ID/$conflicts`: where the sources of one person's records contradict or repeat. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { loadUnits } from '../../../../clinical/units/load.ts'
import { identifiersOf } from '../../../../interop/fhir/search.ts'
import { findConflicts, type SourcedResource } from '../../../../interop/validation/conflicts.ts'
import { forEachBounded } from '../../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { requireScope, type Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { badRequest, notFound } from '../../../core/refusal.ts'
import { authenticate, outcomeOf, sendFhir, type OutcomeIssue } from '../../http.ts'
import { readEverything, type Served } from '../../interactions/interactions.ts'
import { locate } from '../../locate.ts'
import { unavailable } from '../../read/permits.ts'
import { RequestReading } from '../../read/reading.ts'
import { findPatientsByIdentifier } from '../../search/indexes.ts'
import { sourceOf } from '../results.ts'

const ACCOUNTS_MAX = 16
const IDENTIFIERS_MAX = 8

/**
 * Compares a patient's chart with the named and the related ones, and sends an OperationOutcome.
 */
export async function reportConflicts(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  requireScope(caller, 'Patient', 'r')
  const parameters = new URL(request.url, 'http://gateway').searchParams
  if ([...parameters.keys()].some((name) => !['patient', '_format', '_pretty'].includes(name)))
    throw badRequest('$conflicts takes only the parameter patient')
  const otherPatientIds = parameters.getAll('patient').map((each) => each.replace(/^Patient\//, ''))
  if (otherPatientIds.length >= ACCOUNTS_MAX)
    throw badRequest(`name at most ${ACCOUNTS_MAX} accounts`)

  const issues: OutcomeIssue[] = []
  const charts = new Map<string, readonly Served[]>()
  /** Reads an account's chart once, and adds it to `charts` and its problems to `issues`. */
  const loadChart = async (account: string): Promise<readonly Served[]> => {
    if (!charts.has(account)) {
      // The empty entry keeps a concurrent call from reading the chart again.
      charts.set(account, [])
      const found = await readEverything(context, caller, fromHex(account))
      issues.push(...found.issues)
      // Keep only her own resources. The providers that come with them are about nobody.
      charts.set(
        account,
        found.resources.filter(({ subject }) => toHex(subject) === account),
      )
    }
    return charts.get(account)!
  }
  const loadChartByName = async (name: string): Promise<readonly Served[]> =>
    loadChart((await locate({ context, caller }, 'Patient', name)).id)

  const patientResources = await loadChartByName((request.params as { id: string }).id)
  const incompleteIssue = issues.find(({ code }) => code === 'incomplete')
  // A chart that does not open must not pass for an unknown patient.
  if (patientResources.length === 0)
    throw incompleteIssue === undefined ? notFound() : unavailable(incompleteIssue.diagnostics)
  for (const name of otherPatientIds) {
    if ((await loadChartByName(name)).length > 0) continue
    const diagnostics = `nothing of Patient/${name} could be read, so it was not compared`
    issues.push({ severity: 'warning', code: 'not-found', diagnostics })
  }
  const related = await findRelatedAccounts(context, caller, patientResources)
  issues.push(...related.issues)
  await forEachBounded(related.accounts.slice(0, ACCOUNTS_MAX), 4, async (account) => {
    await loadChart(account)
  })

  const options = { nowMs: Date.now(), convert: await loadUnits() }
  const conflicts = findConflicts([...charts.values()].flatMap(withSources), options).map(
    ({ kind, references, message }): OutcomeIssue => ({
      severity: 'warning',
      code: kind === 'duplicate' ? 'duplicate' : 'conflict',
      diagnostics: `${message} (${references.join(', ')})`,
    }),
  )
  const accounts = [...charts.values()].filter((list) => list.length > 0).length
  const diagnostics = `conflicts and duplicates: ${conflicts.length}; accounts compared: ${accounts}`
  const summary = { severity: 'information', code: 'informational', diagnostics } as const
  return sendFhir(reply, 200, outcomeOf([summary, ...conflicts, ...issues]))
}

/** The accounts that the caller may read and that are merged with the patient or share an identifier. */
async function findRelatedAccounts(
  context: GatewayContext,
  caller: Caller,
  patientResources: readonly Served[],
): Promise<{ readonly accounts: string[]; readonly issues: OutcomeIssue[] }> {
  const patient = patientResources.find(({ type }) => type === 'Patient')
  const tokens = identifiersOf(patient?.json['identifier'])
    .filter(({ system }) => system !== '')
    .slice(0, IDENTIFIERS_MAX)
    .map(({ system, value }) => ({ system, code: value }))
  const reading = new RequestReading(context, caller)
  // The argument `false` is `isLocal`, so the search is not limited to this institution.
  const found = caller.scopes.allows('Patient', 's')
    ? await findPatientsByIdentifier(reading, tokens, false)
    : []
  const charts = await Promise.all(
    [patientResources[0]!, ...found].map(({ subject }) => reading.chartsOf(subject)),
  )
  const accounts = new Set(charts.flat().map(({ hex }) => hex))
  return { accounts: [...accounts], issues: [...reading.issues] }
}

/**
 * Names the source of each resource. A source is an account, and within it each value of
 * `meta.source`.
 */
function withSources(chart: readonly Served[]): SourcedResource[] {
  const account = chart.find(({ type }) => type === 'Patient')?.json['id'] as string | undefined
  return chart.map(({ type, subject, json }) => ({
    reference: `${type}/${json['id'] as string}`,
    source: `Patient/${account ?? toHex(subject)} ${sourceOf(json)}`.trim(),
    account: toHex(subject),
    json: JSON.parse(JSON.stringify(json)) as unknown,
  }))
}
