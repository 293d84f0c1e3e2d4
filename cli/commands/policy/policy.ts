/** `stele policy`: reads the consortium's policy, and checks and tests policy files without a node. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { getPolicy } from '../../../client/actions/index.ts'
import type { Client } from '../../../client/create-client.ts'
import { parsePolicyFile } from '../../../primitives/policy/policy-file.ts'
import { schemaText } from '../../../primitives/policy/policy-schema.ts'
import { integer } from '../../support/command-options.ts'
import { EXIT, bad, good, print, printJson, say, table } from '../../support/output.ts'
import type { CaseResult } from './policy-cases.ts'
import { readPolicyFile, readPolicyInput } from '../../support/policy-file.ts'
import { readerOptions, withReader } from '../../support/options/reader-options.ts'
import type { ReaderOptions } from '../../support/options/reader-options.ts'
import { findProposal, policyProposalId, registerVoting } from './policy-voting.ts'
import { notePolicyUpgrade } from '../../support/policy-advice.ts'

interface ShowOptions extends ReaderOptions {
  readonly version?: number
  readonly proposal?: string
}

export function register(program: Command): void {
  const policy = program
    .command('policy')
    .description("show, test and vote on the consortium's access policy")
    .addHelpText(
      'after',
      `
Examples:
  stele policy show > policy.cedar
  stele policy check policy.cedar
  stele policy test policy.cedar cases.yaml
  stele policy propose policy.cedar --config city-hospital/custodian.yaml --governance governance.json

A request needs both the policy and the patient's consent. See docs/staff/policy.md.`,
    )
  readerOptions(
    policy
      .command('show')
      .description('print the policy in force, as a file that you can edit and propose'),
  )
    .option(
      '--version <n>',
      'print an earlier version; 0 is the default policy',
      integer(0, 0xffff_ffff),
    )
    .addOption(
      new Option('--proposal <id>', 'print a proposed policy; give its id or a prefix')
        .argParser(policyProposalId)
        .conflicts('version'),
    )
    .addHelpText(
      'after',
      `
Examples:
  stele policy show --config city-hospital/custodian.yaml > policy.cedar
  stele policy show --proposal 6b1f | diff policy.cedar -`,
    )
    .action((options: ShowOptions) => withReader(options, (client) => show(client, options)))
  policy
    .command('check')
    .description('check a policy file against the schema and the limits')
    .argument('<file>', 'Cedar policy file, or - for standard input')
    .option('--json', 'print JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele policy check policy.cedar`,
    )
    .action(check)
  policy
    .command('test')
    .description('decide the cases in a file by a policy; exits with 1 if one fails')
    .argument('<file>', 'Cedar policy file')
    .argument('<cases>', 'YAML or JSON file with the cases')
    .option('--json', 'print JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele policy test examples/policy/psychiatry.cedar examples/policy/psychiatry.cases.yaml

A file of cases:
  cases:
    - name: a nurse cannot read restricted records
      principal: { role: nurse, licence: active }
      action: read
      resource: { class: clinical, level: R }
      context: { purpose: TREAT }
      expect: deny`,
    )
    .action(test)
  policy
    .command('schema')
    .description('print the Cedar schema, for editors and other Cedar tools')
    .argument('[file]', 'policy file whose declared attributes to include')
    .addHelpText(
      'after',
      `
Examples:
  stele policy schema policy.cedar > stele.cedarschema`,
    )
    .action(schema)
  registerVoting(policy)
}

async function show(client: Client, { version, proposal, json }: ShowOptions): Promise<void> {
  const found =
    proposal === undefined
      ? await getPolicy(client, version === undefined ? {} : { version })
      : await findProposal(client, proposal)
  if (json === true) return printJson(found)
  if ('state' in found) {
    say(`proposed by member ${found.member} to replace version ${found.replaces}; ${found.state}`)
  } else {
    const origin =
      found.height === null
        ? 'the default, from the current chain parameters'
        : `from block ${found.height}`
    say(`version ${found.version}, ${origin}; ${found.inForce ? 'in force' : 'not in force'}`)
  }
  print(found.source.trimEnd())
  if ('inForce' in found && found.inForce) await notePolicyUpgrade(client)
}

async function check(file: string, { json }: { readonly json?: boolean }): Promise<void> {
  const { policy, rules, warnings } = await readPolicyFile(file)
  const { implicit, attributes } = policy
  if (json === true) return printJson({ valid: true, rules, implicit, attributes, warnings })
  print(good('the policy is valid'))
  print(
    table([
      ['rules', String(rules.length)],
      ['implicit policy', implicit],
      ...attributes.map(({ name, values }) => [`attribute ${name}`, values.join(', ')]),
    ]),
  )
}

async function test(
  file: string,
  cases: string,
  { json }: { readonly json?: boolean },
): Promise<void> {
  const { policy } = await readPolicyFile(file)
  const { runCases } = await import('./policy-cases.ts')
  const results = runCases(policy, await readPolicyInput(cases), cases)
  const failed = results.filter(({ passed }) => !passed).length
  if (failed > 0) process.exitCode = EXIT.failure
  if (json === true) return printJson({ passed: results.length - failed, failed, cases: results })
  print(
    table(results.map((result) => [result.passed ? 'ok' : 'FAIL', result.name, outcome(result)])),
  )
  print(
    failed === 0 ? good(`${results.length} passed`) : bad(`${failed} of ${results.length} failed`),
  )
}

function outcome({ passed, decision, rules, expected, expectedRules }: CaseResult): string {
  const by = (ids: readonly string[]): string => ` (${ids.join(', ') || 'no rule applies'})`
  const wanted = `, expected ${expected}${expectedRules === null ? '' : by(expectedRules)}`
  return `${decision}${by(rules)}${passed ? '' : wanted}`
}

async function schema(file: string | undefined): Promise<void> {
  const policy =
    file === undefined ? undefined : parsePolicyFile(await readPolicyInput(file)).policy
  print(schemaText(policy?.attributes).trimEnd())
}
