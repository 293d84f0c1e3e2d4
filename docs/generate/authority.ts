/** Renders the table of authority as docs/reference/authority.md. */
import { CALLERS, callersOf } from '../../primitives/authority/authority-callers.ts'
import type { Row } from '../../primitives/authority/authority-callers.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import { OPEN_ROUTES } from '../../primitives/authority/open-routes.ts'

export const code = (words: readonly string[]): string =>
  words.map((each) => `\`${each}\``).join(', ')

export const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')

function section(title: string, what: string, rows: Readonly<Record<string, Row>>): string {
  const lines = Object.entries(rows).map(([name, row]) => {
    const note = row.find((each) => each.startsWith('('))?.slice(1, -1) ?? ''
    return [code([name]), code(callersOf(row)) || 'Nobody', note]
  })
  return `## ${title}\n\n${table([what, 'Who may', 'Note'], lines)}`
}

export function renderAuthority(): string {
  const callers = Object.entries(CALLERS).map(([word, meaning]) => [code([word]), meaning])
  const open = Object.entries(OPEN_ROUTES).map(([listener, routes]) => [listener, code(routes)])
  return `# Who may do what

<!-- Generated from primitives/authority/authority.ts by \`npm run docs\`. Do not edit. -->

This page lists who may make each contract call, RPC method and gateway request under the newest
protocol. [Keys and processes](spec/keys-and-processes.md) says what follows for each key and process.

## Callers

${table(['Caller', 'Meaning'], callers)}

A role, such as \`clerk\`, means the institution's staff who hold that role now. "The institution" is
the one that keeps the patient's chart, or runs the node or gateway, unless a note names another.

Authority ends in three ways:

- A suspended account may do nothing, apart from the rows with \`whileSuspended\`.
- A withdrawn role ends what the role and the policy allowed.
- A removed member's operator key may do nothing, and its staff and systems keep only their own
  accounts. Its patients keep their rights.

${section('Contract calls', 'Call', AUTHORITY.contracts)}

${section('RPC methods', 'Method', AUTHORITY.rpc)}

${section('Portal API', 'Method', AUTHORITY.portal)}

${section('FHIR, Beacon and HL7 v2', 'Request', AUTHORITY.fhir)}

## Open routes

Anyone who reaches the listener may ask for these. A node may demand its token for \`/metrics\`.
\`/samples\` serves the sample people and \`mail_outbox\` the unsent e-mail, both only on a development network.

${table(['Listener', 'Routes'], open)}
`
}
