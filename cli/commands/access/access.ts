import { Option } from 'commander'
import type { Command } from 'commander'
import { requestAccess } from '../../../client/actions/index.ts'
import type { AccessInput } from '../../../client/actions/request-access.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { OPENING_ACTIONS } from '../../../primitives/calls/labels.ts'
import type { Action } from '../../../primitives/calls/labels.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { toJson } from '../../../primitives/codec.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import type { DetailsOptions } from '../../support/audit-details-file.ts'
import { collect, hexBytes, integer, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { EXIT, print, printJson } from '../../support/output.ts'
import { patientId, recordId } from '../../support/names/references.ts'
import { registerExplain } from './access-explain.ts'

export interface AskOptions extends PersonOptions, DetailsOptions {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  readonly recordVersion: number
  readonly section: readonly number[]
  readonly action: Action
  readonly purpose: Purpose
  readonly auditor?: readonly Uint8Array[]
}

/** What every request names. */
export function askOptions(command: Command): Command {
  return detailsOptions(personOptions(command))
    .requiredOption('--subject <patient>', 'the patient\'s name, account id or id prefix', patientId)
    .requiredOption('--record <id>', 'record id or its prefix, from `stele record list`', recordId)
    .option('--record-version <n>', 'record version; 0 means the latest one written by the patient\'s institution or by the institution that created the record', integer(0, 0xffffffff), 0)
    .addOption(new Option('--section <n>', 'part of the record to request, repeatable: 0 is a short description (type and codes), 1 is the content; --action query can request only 0 (default: 0 for query, otherwise 1)').argParser(collect(integer(0, 63))))
    .addOption(new Option('--action <verb>', 'kind of access: query for the description only, read for the content').choices(OPENING_ACTIONS).default('read'))
    .addOption(new Option('--purpose <code>', 'why you need the record, as an HL7 purpose-of-use code; TREAT is treatment').choices(PURPOSES).default('TREAT'))
    .addOption(new Option('--auditor <hex>', 'public encryption key of an auditor who may read --details, repeatable').argParser(collect(hexBytes(32))))
}

export function accessInput(options: AskOptions): AccessInput {
  const { subject, record, recordVersion, action, section = [action === 'query' ? 0 : 1], purpose, auditor = [] } = options
  return { subject, record, version: recordVersion, sections: [...new Set(section)].sort((a, b) => a - b), action, purpose, details: detailsOf(options), auditors: auditor }
}

export function register(program: Command): void {
  const access = program.command('access').description('request access to a record without downloading it, or explain a decision').addHelpText('after', `
Examples:
  stele access request --wallet rao.json --subject HEX --record HEX --details asking.json --rpc http://127.0.0.1:8500
  stele access explain 3fa9c1 --wallet ana.json`)
  askOptions(access.command('request').description('request access and print the decision, which is recorded in the patient\'s audit trail; exits with 1 if denied'))
    .addHelpText('after', `
Examples:
  stele access request --wallet rao.json --subject HEX --record HEX --details asking.json
  stele record get …                       request access and download in one step`)
    .action(async (options: AskOptions) => {
      const input = accessInput(options)
      const { client } = await openPerson(options)
      const { decision, receipt } = await requestAccess(client, input)
      await client.transport.close()
      if (options.json === true) printJson({ height: receipt.height, ...(toJson(decisionEvent, decision) as object) })
      else print(decision.decision === 'permit' ? `permitted until ${new Date(Number(decision.until)).toISOString()}` : 'access denied, or the record does not exist')
      if (decision.decision === 'deny') process.exitCode = EXIT.failure
    })
  registerExplain(access)
}
