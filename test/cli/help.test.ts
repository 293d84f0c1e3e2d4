// Checks the command groups of `stele --help`, and the advice printed with results and errors.
import { readdirSync } from 'node:fs'
import { Command } from 'commander'
import t from 'tap'
import { nextStep } from '../../cli/support/next-step.ts'
import { explain, suggest } from '../../cli/support/output.ts'
import { clientError } from '../../client/errors.ts'
import { CommandLine } from '../helpers/command-lines.ts'

t.test('every command is listed once, under a heading that says who uses it', async (t) => {
  const program = new Command('stele')
  const folder = new URL('../../cli/commands/', import.meta.url)
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  for (const file of files.filter((name) => name.endsWith('.ts'))) {
    const { register } = await import(`../../cli/commands/${file}`)
    register?.(program)
  }
  const commandLine = new CommandLine(import.meta.dirname)
  t.teardown(() => commandLine.stop())
  const { code, stdout } = await commandLine.run('--help')
  t.equal(code, 0)

  const groups = stdout
    .split('\n\n')
    .filter((section) => /^.+:\n/.test(section) && !/^(?:Options|Examples):/.test(section))
  t.strictSame(
    groups.map((section) => section.split(':')[0]),
    [
      'Getting started',
      'Patients',
      'Clinicians',
      'Hospital staff',
      'Researchers and data stewards',
      'Node operators',
      'Auditors and developers',
      'Help',
    ],
  )
  t.strictSame(
    [...groups.join('\n').matchAll(/^ {2}([a-z-]+)/gm)].map(([, name]) => name).sort(),
    [...program.commands.map((command) => command.name()), 'help'].sort(),
  )
})

t.test('the details of a client error are on its first line', async (t) => {
  const error = clientError('CLIENT_ACCESS_DENIED', { details: { request: 'ab' } })
  t.strictSame(explain(error).split('\n'), [
    `CLIENT_ACCESS_DENIED: ${error.shortMessage} (request=ab)`,
    'Code: CLIENT_ACCESS_DENIED',
    'See: docs/errors.md#client_access_denied',
  ])
})

t.test('common mistakes get advice that names an option or a command', async (t) => {
  t.match(nextStep('CLIENT_UNREACHABLE'), '--rpc')
  t.match(nextStep('CLIENT_WALLET_INVALID'), 'stele wallet enrolled')
  t.match(nextStep('CLIENT_ACCESS_DENIED'), 'stele identity certify')
  t.match(nextStep('RPC_UNAUTHENTICATED'), 'stele wallet show')
  t.match(nextStep('KEYSTORE_NOT_FOUND'), 'stele wallet new')
})

t.test('the next step is suggested on a terminal only', async (t) => {
  const { isTTY } = process.stderr
  const written = t.capture(process.stderr, 'write')
  for (const terminal of [false, true]) {
    process.stderr.isTTY = terminal
    suggest(`terminal ${terminal}`)
  }
  process.stderr.isTTY = isTTY
  t.strictSame(written.args(), [['next: terminal true\n']])
})
