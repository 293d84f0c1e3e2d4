/** `stele record withdraw`: closes misfiled records, with a reason that the patient sees. */
import { Option, type Command } from 'commander'
import { withdrawRecords, type WithdrawalInput } from '../../../client/actions/withdraw-records.ts'
import { resultOf } from '../../../client/failed-call.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS, WITHDRAWAL_REASONS } from '../../../primitives/calls/charts.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { collect, institutionOptions, openDesk } from '../../support/command-options.ts'
import { countOf } from '../../support/erasure-report.ts'
import { print, printJson } from '../../support/output.ts'
import { accountId, recordId } from '../../support/references.ts'
import { usage } from '../../support/usage.ts'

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
  const receipt = await withdrawRecords(institution.client, { subject, records, reason })
    .catch((error: unknown) => {
      throw explained(error, subject)
    })
    .finally(() => institution.close())
  const what = countOf(records.length, 'record')
  if (options.json === true) {
    const { id: transaction = null, height = null } = receipt ?? {}
    printJson({ subject, records, reason, isNew: receipt !== undefined, transaction, height })
  } else
    print(
      receipt === undefined
        ? `Already withdrawn or erased: ${what}.`
        : `Withdrew ${what}: ${reason}.`,
    )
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
