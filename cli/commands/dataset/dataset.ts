import { Option } from 'commander'
import type { Command } from 'commander'
import { DATASET_LEVELS } from '../../../contracts/anonymization/level.ts'
import { MODES, OPENINGS_MAX } from '../../../primitives/calls/anonymization.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { collect, hexBytes, integer } from '../../support/command-options.ts'
import { institutionOptions, personOptions } from '../../support/options/network-options.ts'
import { labelListOption } from '../../support/options/import-options.ts'
import { tableOptions } from '../../support/options/table-options.ts'
import { registerAggregate } from './dataset-aggregate.ts'
import { comparing, registerOverlap } from './dataset-overlap.ts'
import type { DefineOptions, DeskOptions, RequestOptions } from './dataset-define.ts'
import type { JointOptions } from './dataset-joint.ts'
import type { OpenOptions, ReleaseOptions, SelectOptions } from './dataset-publish.ts'
import type { VerifyOptions } from './dataset-verify.ts'
import { memberNumber } from '../../support/names/references.ts'

const files = (flag: string, help: string): Option => new Option(`${flag} <file>`, `${help}, repeatable`).argParser(collect((path: string) => path))

export function register(program: Command): void {
  const dataset = program.command('dataset').description('release anonymized data from several institutions, based on patient consent').addHelpText('after', `
Examples, in the order of the steps:
  stele dataset define --config a/custodian.yaml --table own.csv --definition visits.yaml --purpose HRESCH --recipient 4 --invite 1 --invite 2 --invite 3 --contributors 3 --out dataset.json
  stele dataset request --wallet researcher.json --dataset-id HEX --purpose HRESCH
  stele dataset select --config a/custodian.yaml --request HEX --dataset dataset.json --table own.csv --out a.json --rows-out a.rows.json --kept-out a.kept.json
  stele dataset release --config a/custodian.yaml --dataset dataset.json --selection a.json --selection b.json --rows a.rows.json --rows b.rows.json --out release.csv --document release.document
  stele dataset verify HEX --config b/custodian.yaml --document release.document --rows a.rows.json --rows b.rows.json --attest

For a later release about the same people, before any member attests:
  stele dataset overlap HEX --config a/custodian.yaml --document second.document --document first.document --kept second.a.kept.json --kept first.a.kept.json --out overlap.a.json
  stele dataset compare HEX --config a/custodian.yaml --document second.document --earlier first.document --part overlap.a.json --part overlap.b.json
  stele dataset verify HEX … --earlier first.document --part overlap.a.json --part overlap.b.json --attest

To close a release that is still undecided because a member does not respond or send its files:
  stele dataset end HEX --config b/custodian.yaml

In mode joint (all contributors run it at the same time, after all have selected) and in mode owner
(each member can ask to see a random sample of rows):
  stele dataset joint --config a/custodian.yaml --dataset dataset.json --rows a.rows.json --out a.joint.json
  stele dataset challenge HEX --config b/custodian.yaml
  stele dataset open HEX --config a/custodian.yaml --member 2 --rows a.rows.json --rows b.rows.json --out opened-for-2.json

For differentially private counts instead of rows, where each institution adds its own noise:
  stele dataset contribute --config a/custodian.yaml --dataset dataset.json --dataset-id HEX --table own.csv --out a.contribution.json
  stele dataset ask --wallet researcher.json --dataset-id HEX --by disease=flu,asthma --days onset=2026-01-01+7x12 --epsilon 0.5
  stele dataset ask --wallet researcher.json --dataset-id HEX --linked-by nhs --epsilon 1
  stele dataset answer HEX --config a/custodian.yaml --dataset dataset.json --contribution a.contribution.json
  stele dataset total HEX --config owner/custodian.yaml --dataset dataset.json
  stele dataset read HEX --wallet researcher.json

The author is the institution that computes a release. The mode decides who sees the original rows
(see docs/researchers/datasets.md):
  committee   every member, to recompute the release
  coded       every member, but each institution generalises its rows first
  owner       only the author, which shows a random sample to members that ask
  joint       nobody outside the institution that has them

Who gets each file (send them over your own secure channel):
  dataset.json       the contributors
  selections         only the author
  --kept-out files   nobody
  the document       the members
  release.csv        the researcher, after the release is accepted`)
  institutionOptions(tableOptions(dataset.command('define')).description('register a data set on the ledger: the hash of its definition, its privacy policy, its recipients and its contributors')
    .requiredOption('--table <file>', 'sample table; it is used only for the values that the hierarchies must cover')
    .requiredOption('--definition <file>', 'definition file as for `stele anonymize`, including policy and algorithm')
    .option('--hierarchies <dir>', 'folder of hierarchies, as for `stele anonymize`')
    .addOption(new Option('--purpose <code...>', 'allowed purposes, as HL7 purpose-of-use codes').choices(PURPOSES).makeOptionMandatory())
    .addOption(new Option('--recipient <n>', 'member whose accounts may request the data set, repeatable').argParser(collect(memberNumber)).makeOptionMandatory())
    .addOption(new Option('--invite <n>', 'member that may contribute, repeatable; any contributor can delay the others').argParser(collect(memberNumber)).default([], 'every member'))
    .addOption(new Option('--confidentiality <level>', 'HL7 level of the data: N (normal), R (restricted) or V (very restricted); only patients whose consent reaches it are included, and a table with more sensitive values is refused').choices(DATASET_LEVELS).default('N'))
    .addOption(labelListOption())
    .option('--contributors <n>', 'minimum number of contributing institutions', integer(1, 64), 3)
    .option('--budget <n>', 'privacy budget per recipient and purpose, in millionths of epsilon (1000000 is one epsilon; 0 allows no aggregate queries); a later release that singles people out when combined with an earlier one costs one epsilon', integer(0, 0xffffffff), 0)
    .addOption(new Option('--mode <mode>', 'who computes the release and who sees rows; see `stele dataset --help`').choices(MODES).default('committee'))
    .option('--openings <n>', 'number of rows that each member may inspect (mode owner)', integer(0, OPENINGS_MAX), 0)
    .option('--site-floor <n>', 'minimum number of people that an institution selects, and that enter or leave its selections together (default: k; in mode joint, set it in the definition)', integer(2, 0xffffffff))
    .addOption(new Option('--coded <column=level>', 'generalise a column to this hierarchy level before rows leave their institution (mode coded), repeatable').argParser(collect((text: string) => text)).default([]))
    .option('--dataset-id <hex>', 'id of an existing data set, to define a new version of it', hexBytes(32))
    .option('--dataset-version <n>', 'version number to define', integer(1, 0xffffffff), 1)
    .requiredOption('--out <file>', 'file to write for the contributors: the definition with its hierarchies')).action(async (options: DefineOptions) => (await import('./dataset-define.ts')).define(options))
  personOptions(dataset.command('request').description('request a release; the decision is recorded on the ledger; exits with 1 if denied')
    .requiredOption('--dataset-id <hex>', 'data set id', hexBytes(32)).option('--dataset-version <n>', 'the data set\'s latest version', integer(1, 0xffffffff), 1)
    .addOption(new Option('--purpose <code>', 'HL7 purpose-of-use code; HRESCH is research').choices(PURPOSES).default('HRESCH'))).action(async (options: RequestOptions) => (await import('./dataset-define.ts')).request(options))
  institutionOptions(tableOptions(dataset.command('select')).description('select the people whose consent covers the release, and record a commitment to them and their rows on the ledger')
    .requiredOption('--request <hex>', 'request id, from `stele dataset request`', hexBytes(32)).requiredOption('--dataset <file>', 'definition file from `stele dataset define`')
    .requiredOption('--table <file>', 'CSV file or .xlsx workbook with the columns of the data set and the account id of each person').option('--account <column>', 'column that contains the account id, in hex', 'account')
    .addOption(labelListOption())
    .option('--aside-max <percent>', 'maximum percentage of consenting people to exclude because comparison with earlier selections would reveal them; if more must be excluded, nothing is selected', integer(0, 100), 10)
    .requiredOption('--out <file>', 'file to write for the author: the selected people').requiredOption('--rows-out <file>', 'file to write: their rows, shuffled; the mode decides who gets it')
    .requiredOption('--kept-out <file>', 'private file to write, which links people to rows; `stele dataset overlap` needs it for later releases about these people'))
    .action(async (options: SelectOptions) => (await import('./dataset-publish.ts')).select(options))
  institutionOptions(dataset.command('joint').description('compute the release with the other contributors from masked counts (mode joint); all run it at the same time, after all have selected, because the first run closes selection')
    .requiredOption('--dataset <file>', 'definition file from `stele dataset define`').requiredOption('--rows <file>', 'this institution\'s rows, from `stele dataset select --rows-out`')
    .option('--wait-s <n>', 'seconds to wait for another contributor', integer(1, 86_400), 120).requiredOption('--out <file>', 'file to write, for `stele dataset release` or `stele dataset verify`'))
    .action(async (options: JointOptions) => (await import('./dataset-joint.ts')).joint(options))
  institutionOptions(dataset.command('release').description('as the author: compute the release from all selections and submit it to the ledger for verification')
    .requiredOption('--dataset <file>', 'definition file from `stele dataset define`').addOption(files('--selection', 'selection file of each contributor').makeOptionMandatory())
    .addOption(files('--rows', 'rows file of each contributor').conflicts('joint')).option('--joint <file>', 'result of `stele dataset joint` (mode joint)')
    .requiredOption('--out <file>', 'release to write, as CSV or Parquet').requiredOption('--document <file>', 'release document to write, which the members verify')).action(async (options: ReleaseOptions) => (await import('./dataset-publish.ts')).release(options))
  institutionOptions(dataset.command('challenge').description('ask the author of a release to reveal a random sample of rows (mode owner)').argument('<release>', 'release id', hexBytes(32)))
    .action(async (id: Uint8Array, options: DeskOptions) => (await import('./dataset-verify.ts')).challenge(id, options))
  institutionOptions(dataset.command('open').description('as the author: reveal the rows that a member\'s challenge selected').argument('<release>', 'release id', hexBytes(32))
    .requiredOption('--member <member>', 'name or number of the member that made the challenge', memberNumber).addOption(files('--rows', 'rows file of each contributor').makeOptionMandatory()).requiredOption('--out <file>', 'file to write, for that member only'))
    .action(async (id: Uint8Array, options: OpenOptions) => (await import('./dataset-publish.ts')).open(id, options))
  comparing(institutionOptions(dataset.command('verify').description('verify a submitted release against its document and the ledger; exits with 4 if it breaks a rule')
    .argument('<release>', 'release id', hexBytes(32)).requiredOption('--document <file>', 'release document from the author')
    .addOption(files('--rows', 'rows file of each contributor (modes committee and coded)')).option('--openings <file>', 'rows that the author revealed to this member (mode owner)').option('--joint <file>', 'this member\'s result of `stele dataset joint` (mode joint)')
    .option('--attest', 'record this member\'s verdict on the ledger'))).action(async (id: Uint8Array, options: VerifyOptions) => (await import('./dataset-verify.ts')).verify(id, options))
  institutionOptions(dataset.command('end').description('close a release that is still undecided after its request has expired and at least seven days after it was submitted; nobody is blamed, and the recipient\'s budget is refunded').argument('<release>', 'release id', hexBytes(32)))
    .action(async (id: Uint8Array, options: DeskOptions) => (await import('./dataset-verify.ts')).end(id, options))
  registerOverlap(dataset)
  registerAggregate(dataset)
}
