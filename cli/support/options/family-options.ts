/** What the commands for guardians and representatives share: options, and work at each hospital. */
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import type { FamilyOutcome } from '../../../client/actions/family/family-everywhere.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import type { Client } from '../../../client/create-client.ts'
import { parseFingerprint } from '../../../client/family/fingerprint.ts'
import type { Ward } from '../../../client/wallet-wards.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { openPerson, signingAs } from '../command-options.ts'
import type { Person, PersonOptions } from '../command-options.ts'
import { EXIT, explain, plain, print, printJson, say, table } from '../output.ts'
import { hospitalName, isRelationGiven, openWholeWallet } from '../patient-accounts.ts'
import { accountsInContext } from '../names/wards.ts'

const UNIT_MS = { s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MS } as const

export function duration(text: string): number {
  const [, count, unit] = /^([1-9]\d{0,6})([smhd])$/.exec(text) ?? []
  if (count === undefined) throw new InvalidArgumentError('Expected a time such as 30m, 12h or 3d.')
  return Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS]
}

export function durationText(ms: number): string {
  const [unit, size] = Object.entries(UNIT_MS).findLast(([, each]) => ms % each === 0) ?? ['ms', 1]
  return `${ms / size}${unit}`
}

export function fingerprint(text: string): string {
  const parsed = parseFingerprint(text)
  if (parsed === undefined)
    throw new InvalidArgumentError('Expected 24 digits, such as 1234-5678-9012-3456-7890-1234.')
  return parsed
}

export interface Acting extends Person {
  /** The relation that `--relation` names. Undefined means all. */
  readonly only: number | undefined
}

/** Opens the wallet, runs `work`, and closes the connections. */
export async function withWallet(
  command: Command,
  work: (person: Acting) => Promise<void>,
): Promise<void> {
  const isChosen = isRelationGiven(command)
  const person = await (isChosen ? openPerson : openWholeWallet)(command.opts<PersonOptions>())
  try {
    await work({ ...person, only: isChosen ? person.relation : undefined })
  } finally {
    await person.client.transport.close()
  }
}

/** A person is account ids joined by commas, or a short name of the context. */
export function accountsOf(person: Person, text: string, options: PersonOptions): Uint8Array[] {
  const ids = text.split(',')
  if (ids.every((id) => /^[0-9a-f]{64}$/.test(id))) return ids.map(fromHex)
  const known = accountsInContext(person, text, options)
  if (known.length > 0) return known.map(({ account }) => account)
  throw new SteleError({
    code: 'USAGE_NAME_UNKNOWN',
    message: `"${plain(text)}" is neither a person of the context nor a full account id; ask them for the ids that \`stele wallet show\` prints`,
  })
}

/** Runs a step for each account of a ward, signed by the account that acts for it. */
export async function atWards<W extends Ward, T>(
  { client, wallet }: Person,
  wards: readonly W[],
  step: (signer: Client, ward: W) => Promise<T>,
): Promise<FamilyOutcome<T>[]> {
  const outcomes: FamilyOutcome<T>[] = []
  for (const ward of wards) {
    const value = await attempt(() => step(signingAs(client, wallet, ward.relation), ward), {})
    const place = { member: ward.member, account: ward.account }
    outcomes.push(value instanceof SteleError ? { ...place, error: value } : { ...place, value })
  }
  return outcomes
}

interface ReportOptions {
  readonly json?: boolean | undefined
  /** The name of the value in JSON. */
  readonly field: string
  /** A value may lack entries, although its hospital has answered. */
  readonly isIncomplete?: boolean
}

/**
 * Prints one result for each hospital. If all failed it throws the first error. If some did, or a
 * value is incomplete, it sets the exit code.
 */
export async function report<T>(
  client: Client,
  outcomes: readonly FamilyOutcome<T>[],
  { json, field, isIncomplete = false }: ReportOptions,
  text: (value: T) => string,
): Promise<void> {
  if (outcomes.length > 0 && outcomes.every(({ error }) => error)) throw outcomes[0]!.error
  const hasFailed = outcomes.some(({ error }) => error)
  const complete = !hasFailed && !isIncomplete
  const accounts: object[] = []
  const rows: string[][] = []
  for (const outcome of outcomes) {
    const { member, account, error } = outcome
    const hospital = await hospitalName(client, member)
    if (error === undefined) {
      accounts.push({ member, hospital, account, [field]: outcome.value, error: null })
      rows.push(
        ...text(outcome.value)
          .split('\n')
          .map((line, i) => [i > 0 ? '' : hospital, line]),
      )
    } else {
      const { code, retryable } = error
      accounts.push({ member, hospital, account, error: { code, retryable } })
      rows.push([hospital, `FAILED: ${explain(error).split('\n')[0]}`])
    }
  }
  if (json === true) printJson({ complete, accounts })
  else print(table(rows))
  if (complete) return
  if (hasFailed)
    say('incomplete: run the same command again to finish; it repeats nothing that is done')
  process.exitCode = EXIT.incomplete
}
