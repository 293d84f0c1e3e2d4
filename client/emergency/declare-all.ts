/** Takes a step of break-glass at each of a patient's accounts, and at those merged with them. */
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { DETAILS_LIMITS } from '../../privacy/audit-details.ts'
import { mergedAccounts } from '../actions/on-demand.ts'
import type { AddedAccount, MergedChart } from '../actions/read-chart.ts'
import { checkAuditors } from '../actions/request-access.ts'
import { checkFilter } from '../charts/filter.ts'
import type { Client } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import { CARD_ACCOUNTS_MAX } from './card.ts'
import { catchUp } from '../notices/catch-up.ts'
import { firstStep, secondStep, type Declaration } from './declaration.ts'
import type { BreakGlassInput, BreakGlassOptions } from './types.ts'

export interface Declared extends Required<Pick<MergedChart, 'failed' | 'added'>> {
  readonly emergencies: readonly Declaration[]
  /** In hex: every account at which the step was tried. */
  readonly tried: ReadonlySet<string>
}

/** A declaration cannot be taken back, so all input is checked before it. */
export function checkInput(input: BreakGlassInput): void {
  const { subjects, details } = input
  const fits = subjects.length > 0 && subjects.length <= CARD_ACCOUNTS_MAX
  if (!fits || subjects.some(({ length }) => length !== 32))
    throw invalidCall('subjects', `must be 1 to ${CARD_ACCOUNTS_MAX} account ids`)
  for (const field of ['who', 'device', 'reason'] as const) {
    const text = details[field]
    const max = DETAILS_LIMITS[`${field}Max`]
    if (typeof text !== 'string' || text.length > max || /\p{Cs}/u.test(text))
      throw invalidCall(`details.${field}`, `must be text of at most ${max} characters`)
  }
  if (!/[\p{L}\p{N}]/u.test(details.reason))
    throw invalidCall('details.reason', 'must state why this is an emergency')
  checkFilter(input)
  checkAuditors(input)
}

/** Throws the first failure if the step succeeded at no account. */
export async function declareAll(
  step: typeof firstStep,
  client: Client,
  input: BreakGlassInput,
  { onDeclared, ...options }: BreakGlassOptions,
): Promise<Declared> {
  const { subjects } = input
  await catchUp(client, options)
  const failed: MergedChart['failed'][number][] = []
  const distinct = new Map(subjects.map((subject) => [toHex(subject), subject]))
  const attempt = <T>(subject: Uint8Array, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      return void failed.push({ subject, error })
    })
  const results = await Promise.all(
    [...distinct.values()].map((subject) => attempt(subject, step(client, subject, options))),
  )
  // A node names merged accounts only to a clinician who has declared.
  const added: AddedAccount[] = []
  for (const { subject: via, outage } of results.filter((each) => each !== undefined)) {
    const merged =
      outage ?? (await attempt(via, mergedAccounts(client, via, { ...options, purpose: 'BTG' })))
    for (const subject of merged?.accounts.filter((id) => !distinct.has(toHex(id))) ?? []) {
      distinct.set(toHex(subject), subject)
      added.push({ subject, via })
      // The merge may have come after the first step.
      const begin = step === secondStep ? firstStep : step
      const declared = await attempt(subject, begin(client, subject, options))
      const isDone = declared === undefined || step === begin
      results.push(isDone ? declared : await attempt(subject, step(client, subject, options)))
    }
  }
  const emergencies = results.filter((each) => each !== undefined)
  if (emergencies.length === 0) throw failed[0]!.error
  for (const each of emergencies) onDeclared?.(each)
  return { emergencies, failed, added, tried: new Set(distinct.keys()) }
}
