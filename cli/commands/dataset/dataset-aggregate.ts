import { Option } from 'commander'
import type { Command } from 'commander'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { collect, hexBytes, integer } from '../../support/command-options.ts'
import { institutionOptions, personOptions } from '../../support/options/network-options.ts'
import { labelListOption } from '../../support/options/import-options.ts'
import { tableOptions } from '../../support/options/table-options.ts'
import type { AnswerOptions, AskOptions, ContributeOptions, ReadOptions, TotalOptions } from './dataset-aggregate-actions.ts'
import { parseDays, parseEpsilon, parseMeasure, parseValues } from './query-text.ts'

/** Noisy counts and sums over institutions. */
export function registerAggregate(dataset: Command): void {
  institutionOptions(tableOptions(dataset.command('contribute')).description('as an institution: offer a table for aggregate queries; possible until the first query is made')
    .addOption(labelListOption())
    .requiredOption('--dataset <file>', 'definition file from `stele dataset define`').requiredOption('--dataset-id <hex>', 'data set id', hexBytes(32)).option('--dataset-version <n>', 'the data set\'s latest version', integer(1, 0xffffffff), 1)
    .requiredOption('--table <file>', 'CSV file or .xlsx workbook with the columns of the data set and the account id of each person, one row per person').option('--account <column>', 'column that contains the account id, in hex', 'account')
    // Beyond 10 little is left to hide behind (Ponomareva et al., "How to DP-fy ML", JAIR 77, 2023, §5.2).
    .addOption(new Option('--epsilon-max <number>', 'maximum epsilon that all recipients together may spend on one person, across all purposes and versions of this data set; the owner sets each recipient\'s budget').argParser(parseEpsilon).default(10_000_000, '10'))
    .requiredOption('--out <file>', 'private file to write; keep it for `stele dataset answer`')).action(async (options: ContributeOptions) => (await import('./dataset-aggregate-actions.ts')).contributeCommand(options))
  personOptions(dataset.command('ask').description('submit an aggregate query, paid from the privacy budget; repeating a query is free and gives the same answer')
    .requiredOption('--dataset-id <hex>', 'data set id', hexBytes(32)).option('--dataset-version <n>', 'the data set\'s latest version', integer(1, 0xffffffff), 1)
    .option('--dataset <file>', 'definition file, if the owner gave it to you; unknown columns and labels are then rejected before any budget is spent')
    .addOption(new Option('--purpose <code>', 'HL7 purpose-of-use code; HRESCH is research').choices(PURPOSES).default('HRESCH'))
    .addOption(new Option('--by <column=values>', 'group by these values, or by labels at a hierarchy level, as in lineage@2=B.1,B.2; repeatable').argParser(collect(parseValues)).default([]))
    .addOption(new Option('--days <column=from+days x spans>', 'group by periods; onset=2026-01-01+7x12 means 12 periods of 7 days; repeatable').argParser(collect(parseDays)).default([]))
    .addOption(new Option('--where <column=values>', 'count only people with one of these values; repeatable').argParser(collect(parseValues)).default([]))
    .addOption(new Option('--sum <column=low..high>', 'sum an integer column, clamping each value to this range').argParser(parseMeasure))
    .option('--shared-by <column>', 'column with the number of contributors that have each person, so that everyone is counted once')
    .addOption(new Option('--linked-by <column>', 'identifier column that the institutions share; counts distinct people, and how many appear at one, two or more institutions, without revealing who they are').conflicts(['by', 'days', 'sum', 'sharedBy', 'mechanism']))
    .addOption(new Option('--mechanism <name>', 'type of noise that each institution adds').choices(['laplace', 'gaussian']).default('laplace'))
    .addOption(new Option('--epsilon <number>', 'privacy budget to spend on this query').argParser(parseEpsilon).makeOptionMandatory())).action(async (options: AskOptions) => (await import('./dataset-aggregate-actions.ts')).askCommand(options))
  institutionOptions(dataset.command('answer').description('as an institution: answer a query with noisy, masked counts, encrypted for the owner of the data set')
    .argument('<question>', 'query id, from `stele dataset ask`', hexBytes(32)).requiredOption('--dataset <file>', 'definition file from `stele dataset define`').requiredOption('--contribution <file>', 'file from `stele dataset contribute`')
    .option('--wait-s <n>', 'seconds to wait for another institution; all must answer a --linked-by query at the same time', integer(1, 86_400), 120))
    .action(async (id: Uint8Array, options: AnswerOptions) => (await import('./dataset-aggregate-actions.ts')).answerCommand(id, options))
  institutionOptions(dataset.command('total').description('as the owner: add up the institutions\' answers, suppress small cells and encrypt the result for the requester')
    .argument('<question>', 'query id, from `stele dataset ask`', hexBytes(32)).requiredOption('--dataset <file>', 'definition file from `stele dataset define`'))
    .action(async (id: Uint8Array, options: TotalOptions) => (await import('./dataset-aggregate-actions.ts')).totalCommand(id, options))
  personOptions(dataset.command('read').description('decrypt and show the result of your query').argument('<question>', 'query id, from `stele dataset ask`', hexBytes(32))
    .option('--wait <seconds>', 'seconds to wait for the result', integer(0, 3_600), 5)).action(async (id: Uint8Array, options: ReadOptions) => (await import('./dataset-aggregate-actions.ts')).readCommand(id, options))
}
