/** Renders docs/reference/calls/: an index, and a page for each contract. */
import { CALLS, callSchema, eventSchema, PURPOSES } from '../../primitives/calls/index.ts'
import type { SchemaShape } from '../../primitives/codec.ts'
import {
  describeContracts,
  type CallDescription,
  type CallerRule,
} from '../../rpc/calls/catalogue.ts'
import { code, table } from './authority.ts'
import { readOutcomes } from './call-outcomes.ts'
import { CONTRACT_PURPOSES } from './contracts.ts'

const NOTICE =
  '<!-- Generated from the contracts and rpc/calls/ by `npm run docs`. Do not edit. -->'

const bullets = (lines: readonly string[]): string => lines.map((line) => `- ${line}`).join('\n')
const link = (name: string, target: string): string => `[\`${name}\`](${target.toLowerCase()})`
const glossary = (what: string, meanings: Readonly<Record<string, string>>): string =>
  table(
    [what, 'Meaning'],
    Object.entries(meanings).map(([name, text]) => [code([name]), text.replaceAll('|', '\\|')]),
  )

function typeText(shape: SchemaShape): string {
  switch (shape.kind) {
    case 'struct':
      return Object.keys(shape.fields).length === 0 ? 'empty map' : 'map'
    case 'variant':
      return `map of \`kind\` (${code(Object.keys(shape.options))}) and \`value\``
    case 'array':
      return `list of ${shape.min} to ${shape.max}: ${typeText(shape.of)}`
    case 'optional':
      return `null or ${typeText(shape.of)}`
    case 'oneOf':
      return shape.values.join() === PURPOSES.join()
        ? '[purpose](README.md#values)'
        : `one of ${code(shape.values)}`
    case 'fixedBytes':
      return `${shape.length} bytes`
    case 'bytes':
      return `at most ${shape.max} bytes`
    case 'text':
      return `text of at most ${shape.max} characters`
    default:
      return shape.kind
  }
}

/** Every field inside a shape, at any depth, with its path. */
function listFields(shape: SchemaShape, path = ''): [string, SchemaShape][] {
  const withInner = (name: string, field: SchemaShape): [string, SchemaShape][] => {
    const inner = path === '' ? name : `${path}.${name}`
    return [[inner, field], ...listFields(field, inner)]
  }
  if (shape.kind === 'optional') return listFields(shape.of, path)
  if (shape.kind === 'array') return listFields(shape.of, `${path}[]`)
  if (shape.kind === 'struct')
    return Object.entries(shape.fields).flatMap(([name, field]) => withInner(name, field))
  if (shape.kind === 'variant')
    return Object.entries(shape.options).flatMap(([kind, form]) =>
      withInner(`value(${kind})`, form),
    )
  return []
}

function callerText({ anyOf, when, note }: CallerRule): string {
  const callers = anyOf.map((word) => `[\`${word}\`](README.md#callers)`).join(', ')
  return [when && `${when},`, callers, note && `(${note})`].filter(Boolean).join(' ')
}

function renderCall(contract: string, call: string, description?: CallDescription): string {
  if (description === undefined)
    throw new Error(
      `${contract}.${call} needs a summary in rpc/calls/summaries.ts, and arguments that fit its schema in rpc/calls/examples.json`,
    )
  const { summary, callers, args, events, codes, protocol, example } = description
  const rows = listFields(callSchema(contract, call)!.shape).map(([path, shape]) => [
    code([path]),
    typeText(shape),
    args.properties?.[path]?.description ?? '',
  ])
  return `### ${contract}.${call}

${summary}

- **Who may call:** ${callers.map(callerText).join('; ')}
- **Events:** ${events.map((event) => link(event, `#${event}`)).join(', ') || 'none'}
- **[Result codes](#result-codes):** ${code(['OK', ...codes])}
- **First protocol:** ${protocol}

${rows.length === 0 ? 'The arguments are an empty map.' : table(['Argument', 'Type', 'Note'], rows)}

\`\`\`json
${JSON.stringify(example.args)}
\`\`\`

\`\`\`hex
${example.bytes}
\`\`\``
}

function renderEvent(contract: string, event: string): string {
  const rows = listFields(eventSchema(contract, event)!.shape).map(([path, shape]) => [
    code([path]),
    typeText(shape),
  ])
  return `### ${event}\n\n${table(['Field', 'Type'], rows)}`
}

async function renderContract(contract: string, names: readonly string[]): Promise<string> {
  const description = describeContracts(await readOutcomes()).contracts[contract]
  if (description === undefined) throw new Error(`add ${contract} to contracts/protocols.ts`)
  const purpose = CONTRACT_PURPOSES[contract]
  if (purpose === undefined) throw new Error(`add ${contract} to docs/generate/contracts.ts`)
  const { calls, events, codes } = description
  return `# The \`${contract}\` contract

${NOTICE}

${purpose}
[Contract calls](README.md) explains the encoding and the notation. The [contract's README](../../../contracts/${contract}/README.md)
has its rules and its state.

## Calls

${names.map((call) => renderCall(contract, call, calls[call])).join('\n\n')}

## Events

${
  Object.keys(events)
    .map((event) => renderEvent(contract, event))
    .join('\n\n') || 'This contract emits no events.'
}

## Result codes

Any call can also end with one of the [common codes](README.md#results).

${glossary('Code', codes)}
`
}

async function renderIndex(): Promise<string> {
  const { encoding, notation, callers, codes, attributeValues } = describeContracts(
    await readOutcomes(),
  )
  const contracts = Object.entries(CALLS).map(([name, calls]) => [
    `[${name}](${name}.md)`,
    Object.keys(calls)
      .map((call) => link(call, `${name}.md#${name}${call}`))
      .join(', '),
  ])
  const values = Object.entries(attributeValues).map(([name, numbers]) => [
    code([name]),
    Object.entries(numbers)
      .map(([word, number]) => `${number} ${word}`)
      .join(', '),
  ])
  return `# Contract calls

${NOTICE}

Contract calls are how a program changes the ledger, for example to grant a consent or to ask for a chart.
A [transaction](../spec/transaction.md) makes one call of one contract, and [\`tx_send\`](../rpc.md#tx_send) submits it. These
pages describe each call under the newest protocol. \`rpc.discover\` returns the same facts under \`x-contracts\`, with JSON
Schemas. [Call the ledger from any language](../../integrators/any-language.md) has a working program.

${table(['Contract', 'Calls'], contracts)}

## Encoding

${bullets(encoding)}

Each call has an example in JSON form, followed by its [canonical bytes](../spec/bytes.md). Use the pair to test an encoder.
Its ids, times and signatures belong to a test chain, so replace them before you send it.

## Notation

${bullets(notation)}
- In a table, \`rules[].from\` is a field of each item, and \`grantee.value(member)\` is the \`value\` when \`kind\` is \`member\`.

## Results

A receipt has one result code. Only a receipt with \`OK\` has events, and a call need not emit all that it lists.
Calls that share a check list all the codes of that check. These codes are common to all calls:

${glossary('Code', codes)}

## Callers

${glossary('Caller', callers)}

[Who may do what](../authority.md) says how authority ends.

## Values

\`identity.certify\` and the rules of a directive take these numbers:

${table(['Attribute', 'Values'], values)}

A purpose is one of ${code(PURPOSES)}.
`
}

export const CALL_PAGES: Readonly<Record<string, () => Promise<string>>> = {
  'reference/calls/README.md': renderIndex,
  ...Object.fromEntries(
    Object.entries(CALLS).map(([name, calls]) => [
      `reference/calls/${name}.md`,
      () => renderContract(name, Object.keys(calls)),
    ]),
  ),
}
