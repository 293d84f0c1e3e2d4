// Checks what `stele --help` lists and loads, and the advice printed with results and errors.
import { spawnSync } from 'node:child_process'
import { Command } from 'commander'
import t from 'tap'
import { loadErrorTables } from '../../cli/support/add-on.ts'
import { nextStep } from '../../cli/support/next-step.ts'
import { explain, suggest } from '../../cli/support/output.ts'
import { clientError } from '../../client/errors.ts'
import { readCodeTables } from '../../docs/generate/tables.ts'
import { ADD_ONS } from '../../main/add-ons.ts'
import { commandFiles } from '../helpers/checks/command-files.ts'
import { CommandLine } from '../helpers/command-lines.ts'

t.test('every command is listed once, under a heading that says who uses it', async (t) => {
  const program = new Command('stele')
  for (const file of commandFiles()) {
    const { register } = await import(file)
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
      'Add-ons',
      'Help',
    ],
  )
  t.strictSame(
    [...groups.join('\n').matchAll(/^ {2}([a-z-]+)/gm)].map(([, name]) => name).sort(),
    [...program.commands.map((command) => command.name()), 'help'].sort(),
  )
  const unwrapped = stdout.replaceAll(/\s+/g, ' ')
  const lines = program.commands.map((command) => ` ${command.name()} ${command.description()} `)
  t.strictSame(
    lines.filter((line) => !unwrapped.includes(line)),
    [],
    'each has its own description',
  )
  t.strictSame(
    program.commands.flatMap((command) => command.aliases()),
    [],
    'none has an alias, for which cli/main.ts would load no module',
  )
})

const ROOT = new URL('../../', import.meta.url).href
const LIST_MODULES = `import { registerHooks } from 'node:module'
registerHooks({ load: (url, context, next) => (console.error('loaded ' + url), next(url, context)) })`

/** Runs the command line from its sources. `modules` are the files that it loaded. */
function runAndList(...args) {
  const hook = `--import=data:text/javascript,${encodeURIComponent(LIST_MODULES)}`
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [hook, 'main/launch.js', ...args],
    {
      cwd: new URL(ROOT),
      env: { ...process.env, NODE_OPTIONS: '', STELE_FROM_SOURCES: '1' },
      encoding: 'utf8',
    },
  )
  const modules = [...stderr.matchAll(/^loaded (file:.*)/gm)].map(([, url]) =>
    url.replace(ROOT, ''),
  )
  return { status, output: stdout + stderr, modules }
}

for (const [args, status, output] of [
  [['--help'], 0, /\nAdd-ons:\n {2}claim /],
  [['help'], 0, /\nAdd-ons:/],
  [[], 2, /\nAdd-ons:/],
  [['help', 'nothing'], 2, /\nAdd-ons:/],
  [['consnet', 'list'], 2, /unknown command 'consnet'\n\(Did you mean consent\?\)/],
]) {
  t.test(`\`${['stele', ...args].join(' ')}\` loads no command`, async (t) => {
    const { modules, ...result } = runAndList(...args)
    t.match(result, { status, output })
    t.ok(modules.includes('cli/main.ts'))
    t.ok(modules.length <= 30, `${modules.length} modules`, { modules })
  })
}

t.test('the help of one command loads no other', async (t) => {
  for (const args of [
    ['help', 'keygen'],
    ['keygen', '--help'],
    ['--', 'help', 'keygen'],
  ]) {
    const { modules, ...result } = runAndList(...args)
    t.match(result, { status: 0, output: /Usage: stele keygen[^]*--address/ })
    t.strictSame(
      modules.filter((path) => /^(cli\/commands|add-ons\/[^/]+\/cli)\//.test(path)),
      ['cli/commands/keygen.ts'],
    )
  }
})

t.test('`identity confirm` and `dispute` keep their old spelling under `claim`', async (t) => {
  const commandLine = new CommandLine(import.meta.dirname)
  t.teardown(() => commandLine.stop())
  const helpOf = async (...args) => (await commandLine.run(...args, '--help')).stdout
  for (const answer of ['confirm', 'dispute']) {
    const listed = new RegExp(`^ {2}${answer} `, 'm')
    t.match(await helpOf('identity'), listed)
    t.notMatch(await helpOf('claim'), listed)
    const old = await helpOf('claim', answer)
    t.match(old, `Usage: stele claim ${answer} [options] <claim>`)
    t.equal(old.replace('stele claim', 'stele identity'), await helpOf('identity', answer))
  }
})

t.test('every code of every error table has advice', async (t) => {
  const tables = (await readCodeTables()).filter(({ name }) => name.endsWith('_ERRORS'))
  const codes = tables.flatMap(({ codes }) => Object.keys(codes))
  t.ok(codes.includes('STUDY_UNKNOWN'))
  const addOnErrors = await loadErrorTables(ADD_ONS)
  t.strictSame(
    codes.filter((code) => nextStep(code, {}, addOnErrors) === undefined),
    [],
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
