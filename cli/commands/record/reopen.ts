/** `stele record reopen`: lists withdrawals, and undoes them with the governance key. */
import type { Command } from 'commander'
import { listWithdrawals, reopenRecords } from '../../../client/actions/erasure/reopen-records.ts'
import type { Reopened, Withdrawal } from '../../../client/actions/erasure/reopen-records.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { timeText } from '../../support/text/audit-text.ts'
import { integer, openDesk } from '../../support/command-options.ts'
import { offlineOption } from '../../support/options/key-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import { EXIT, print, printJson, say, table } from '../../support/output.ts'
import { keyOption } from '../../support/own-files.ts'
import { accountId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { readGovernance } from '../custody/custody-recover.ts'
import type { GovernanceOptions } from '../custody/custody-recover.ts'

interface ReopenOptions extends Omit<GovernanceOptions, 'governance'> {
  readonly subject?: Uint8Array
  readonly since?: number
  readonly except?: readonly string[]
  readonly governance?: string
  readonly yes?: boolean
}

export function registerReopen(record: Command): void {
  const command = record
    .command('reopen')
    .description('list withdrawals, and undo them with the governance key')
    .option('--subject <patient>', "only this patient's: name, identifier or account id", accountId)
    .option(
      '--since <height>',
      'only those from this block on',
      integer(0, Number.MAX_SAFE_INTEGER),
    )
    .option('--except <withdrawal...>', 'leave these in force: ids or prefixes from the listing')
    .option('--yes', 'undo the withdrawals (default: only list them)')
    .option('--governance <file>', "the institution's governance key file; needed with --yes")
    .option(
      '--governance-passphrase-file <file>',
      "file containing the governance key's passphrase (default: the institution's passphrase)",
    )
  offlineOption(institutionOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele record reopen --config city-hospital/custodian.yaml --subject HEX
  stele record reopen --config city-hospital/custodian.yaml --since 5120 --except 3fa9c2 --governance governance.json --yes

Read the listing first: undoing a rightful withdrawal opens a misfiled record again. A record that is
erased, or waits for its erasure, stays closed. So does a moved record that its patient has erased; the
custodian checks that, and so must be running to undo a withdrawal for the wrong patient.
It is safe to repeat. Exits with 5 if a chart changed meanwhile: run it again.`,
    )
    .action(reopen)
}

function without(withdrawals: readonly Withdrawal[], prefixes: readonly string[]): Withdrawal[] {
  const kept = new Set(
    prefixes.map((prefix) => {
      const found = withdrawals.filter(({ id }) => toHex(id).startsWith(prefix.toLowerCase()))
      if (prefix !== '' && found.length === 1) return found[0]!
      throw usage(
        found.length === 0
          ? `the listing has no withdrawal ${prefix}; check --except`
          : `several withdrawals start with "${prefix}"; give more of the id`,
      )
    }),
  )
  return withdrawals.filter((each) => !kept.has(each))
}

function summaryOf(withdrawals: readonly Withdrawal[]): string {
  const charts = new Set(withdrawals.map(({ subject }) => toHex(subject))).size
  return `${countOf(withdrawals.length, 'withdrawal')} in ${countOf(charts, 'chart')}`
}

function printListing(withdrawals: readonly Withdrawal[], config: string): void {
  if (withdrawals.length === 0) return print('No withdrawal to undo.')
  const rows = withdrawals.map(({ id, subject, height, timeMs, records, reason }) => [
    toHex(id).slice(0, 12),
    toHex(subject),
    String(height),
    timeText(timeMs),
    String(records),
    reason,
  ])
  print(table([['WITHDRAWAL', 'ACCOUNT', 'HEIGHT', 'TIME', 'RECORDS', 'REASON'], ...rows]))
  say(`Nothing was changed. To undo ${summaryOf(withdrawals)}, add ${keyOption(config)} --yes.`)
}

function printOutcome({ reopened, skipped }: Reopened): void {
  print(`Undid ${summaryOf(reopened)}.`)
  if (skipped.length > 0) say(`${summaryOf(skipped)} changed meanwhile; run the command again`)
}

async function reopen(options: ReopenOptions): Promise<void> {
  const { subject, since, except = [], governance, yes = false, json = false } = options
  if (subject === undefined && since === undefined) throw usage('give --subject, --since or both')
  if (yes && governance === undefined) throw usage('--yes needs --governance')
  const desk = await openDesk(options)
  try {
    const governanceKey = yes
      ? await readGovernance({ ...options, governance: governance! }, desk)
      : undefined
    const query = { ...(subject && { subject }), since: since ?? 0 }
    const withdrawals = without(await listWithdrawals(desk.client, query), except)
    if (governanceKey === undefined) {
      return json ? printJson({ withdrawals }) : printListing(withdrawals, options.config)
    }
    // The custodian may not have followed a recent erasure to these charts yet.
    const misfiled = withdrawals.filter(({ reason }) => reason === 'wrong-patient')
    for (const account of new Set(misfiled.map((each) => toHex(each.subject))))
      await desk.custodian.eraseFirstCopies({ subject: fromHex(account) })
    const outcome = await reopenRecords(desk.client, withdrawals, { governanceKey })
    if (outcome.skipped.length > 0) process.exitCode = EXIT.incomplete
    if (json) printJson(outcome)
    else printOutcome(outcome)
  } finally {
    await desk.close()
  }
}
