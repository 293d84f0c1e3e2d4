/** `stele record withdraw`: closes misfiled records, with a reason that the patient sees. */
import { Option, type Command } from 'commander'
import { previewErasure } from '../../../client/links/preview-erasure.ts'
import {
  withdrawRecords,
  type WithdrawalInput,
} from '../../../client/actions/erasure/withdraw-records.ts'
import { attempt } from '../../../client/charts/own-accounts.ts'
import type { Client } from '../../../client/create-client.ts'
import { resultOf } from '../../../client/failed-call.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS, WITHDRAWAL_REASONS } from '../../../primitives/calls/charts/charts.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { collect, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { countOf } from '../../support/text/erasure-report.ts'
import { print, printJson, say } from '../../support/output.ts'
import { accountId, recordId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { withdrawalLines } from './linked-text.ts'

interface WithdrawOptions extends Pick<WithdrawalInput, 'subject' | 'reason'> {
  readonly record: readonly Uint8Array[]
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

export function registerWithdraw(record: Command): void {
  const command = record
    .command('withdraw')
    .description('close misfiled records to everyone, with a reason that the patient sees')
    .requiredOption(
      '--subject <patient>',
      "the patient's name, identifier or account id",
      accountId,
    )
    .requiredOption(
      '--record <id...>',
      `record ids or their prefixes; at most ${CHART_LIMITS.recordsPerCallMax}`,
      collect(recordId),
    )
    .addOption(
      new Option('--reason <reason>', 'why; visible on the ledger')
        .choices(WITHDRAWAL_REASONS)
        .makeOptionMandatory(),
    )
  institutionOptions(command)
    .addHelpText(
      'after',
      `
Example:
  stele record withdraw --config city-hospital/custodian.yaml --subject HEX --record HEX --reason wrong-patient

The message or document that a record came in closes too, and so do the files and drugs that no open
record cites. The command lists them.

The custodian need not be running. Importing the same export again does not bring a record back; a
corrected resource becomes its next version. The keys are kept: \`stele record erase\` destroys them.
\`stele record reopen\` undoes a withdrawal, with the governance key.`,
    )
    .action(withdraw)
}

async function withdraw(options: WithdrawOptions): Promise<void> {
  const { subject, reason } = options
  const records = [...new Map(options.record.map((id) => [toHex(id), id])).values()]
  if (records.length > CHART_LIMITS.recordsPerCallMax) {
    throw usage(`give at most ${CHART_LIMITS.recordsPerCallMax} records at a time`)
  }
  const institution = await openDesk(options)
  await withdrawAndReport(institution.client, { subject, records, reason }, options).finally(() =>
    institution.close(),
  )
}

async function withdrawAndReport(
  client: Client,
  input: WithdrawalInput,
  { json }: WithdrawOptions,
): Promise<void> {
  const { subject, records, reason } = input
  const receipt = await withdrawRecords(client, input).catch((error: unknown) => {
    throw explained(error, subject)
  })
  // Afterwards, so that a long log does not keep a misfiled record open.
  const linked = await attempt(() => previewErasure(client, records, { subject }), {})
  const isListed = !(linked instanceof SteleError)
  if (!isListed)
    say(`note: could not list what else this closes (${linked.code}); repeat the command`)
  const isNew = receipt !== undefined
  if (json === true) {
    const { id: transaction = null, height = null } = receipt ?? {}
    const alsoClosed = isListed ? linked.closed : null
    return printJson({ ...input, isNew, transaction, height, alsoClosed })
  }
  const what = countOf(records.length, 'record')
  const done = isNew ? `Withdrew ${what}: ${reason}.` : `Already withdrawn or erased: ${what}.`
  print([done, ...(isListed ? withdrawalLines(linked) : [])].join('\n'))
}

function explained(cause: unknown, subject: Uint8Array): unknown {
  const details = { subject: toHex(subject) }
  if (errorCode(cause) === 'RPC_NOT_FOUND') {
    return new SteleError({
      code: 'USAGE_SUBJECT',
      message: 'this institution keeps no chart for this account',
      details,
      cause,
    })
  }
  if (resultOf(cause) !== 'RECORD_UNKNOWN') return cause
  const message = "a record is not in this patient's chart, so none was withdrawn"
  return new SteleError({ code: 'RECORD_UNKNOWN', message, details, cause })
}
