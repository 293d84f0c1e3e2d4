// Checks the commands in the docs' shell blocks against the command line and package.json, without
// running them, and that each guide with commands is run by a test or has a reason why not.
import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import t from 'tap'
import { listCommands } from '../../cli/main.ts'
import { MANUAL_FILES, siteFiles } from '../../cli/support/own-files.ts'
import { ADD_ONS } from '../../main/add-ons.ts'
import { ROOT } from '../../docs/generate/sources.ts'
import { changeSteps, siteRestoreSteps } from '../cli/support/printed-steps.ts'
import { FURTHER, USUAL } from './guides/followed.ts'
import { NOT_RUN, RUN_ELSEWHERE } from './guides/not-followed.ts'
import { blocksOf, callsOf, commandsOf, pagesWithCommands } from './guides/pages.ts'
import { TOURS } from './guides/tours.ts'

const SLOW = { timeout: 280_000 }
t.setTimeout(290_000)

const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8')
const { scripts } = JSON.parse(read('package.json'))
const pages = pagesWithCommands()
const followed = [...USUAL, ...FURTHER, ...TOURS.flatMap(({ guides }) => guides)]
const loaders = new Map(listCommands(ADD_ONS).map(({ name, load }) => [name, load]))
/** What may stand before a program's name. */
const PREFIX = /^(?:\w+=\S* |(?:npx|sudo(?: -u \S+)?|do|then|\{|docker compose exec \S+) )*/

/** Leaves only the parsing. Values go unchecked, because many are placeholders. */
function disarm(command: Command) {
  Object.assign(command, { _lifeCycleHooks: {} })
  if (command._actionHandler) command.action(() => {})
  for (const each of [...command.options, ...command.registeredArguments])
    if (each.argChoices === undefined) each.parseArg = undefined
  command.commands.forEach(disarm)
}

async function steleProblem(args: string[]) {
  if (!loaders.has(args[0])) return `unknown command '${args[0]}'`
  const program = new Command('stele').exitOverride().enablePositionalOptions()
  program.configureOutput({ writeOut() {}, writeErr() {} })
  const { register } = await loaders.get(args[0])!()
  register(program, ADD_ONS)
  disarm(program)
  return program.parseAsync(args, { from: 'user' }).then(
    () => undefined,
    (error) => (error.exitCode === 0 ? undefined : error.message),
  )
}

async function problemOf(words: string[]) {
  const skipped = PREFIX.exec(words.join(' '))![0].split(' ').length - 1
  const [program = '', ...args] = words.slice(skipped)
  // `stele() { … }` defines a function.
  if (/(?:^|\/)stele$/.test(program) && args[0] !== 'SUBSTITUTION') return steleProblem(args)
  if (program !== 'npm') return undefined
  const [verb, script] = args.filter((word) => !word.startsWith('-'))
  if (verb === 'start') return steleProblem(['up', ...args.slice(2)])
  return verb === 'run' && !(script in scripts) ? `unknown script '${script}'` : undefined
}

async function problemsIn(block: string) {
  const problems = []
  for (const words of commandsOf(block).flatMap(callsOf)) {
    const problem = await problemOf(words)
    if (problem !== undefined) problems.push(`${words.join(' ')}: ${problem}`)
  }
  return problems
}

t.test('the check finds mistakes', SLOW, async (t) => {
  const mistakes = {
    'stele chrat': /unknown command/,
    'A=1 npx stele consent give': /unknown command/,
    "# Ana's\nstele chart ana \\\n  --why 'a | b'": /unknown option '--why'/,
    'ID=$(stele policy list --nope)': /unknown option/,
    'true | diff <(stele policy check) -': /missing required argument/,
    'npm start -- --nope': /unknown option/,
    'npm run -s nope': /unknown script/,
  }
  for (const [block, expected] of Object.entries(mistakes))
    t.match(await problemsIn(block), [expected])
})

t.test('every command, option and script in a shell block exists', SLOW, async (t) => {
  for (const page of pages) t.strictSame(await problemsIn(blocksOf(page).join('\n')), [], page)
})

t.test('each guide with commands is run by a test, or listed with a reason', async (t) => {
  const guides = pages.filter((page) => !/^(?:reference|contributors)\//.test(page))
  const others = [RUN_ELSEWHERE, NOT_RUN].flatMap(Object.keys)
  const listed = [...followed.map(({ page }) => page), ...others]
  t.strictSame(listed.toSorted(), guides.toSorted(), 'test/docs/guides lists each once')
  for (const [page, file] of Object.entries(RUN_ELSEWHERE))
    t.ok(read(file).includes(`docs/${page}`), `${file} reads ${page}`)
})

t.test('the placeholders and exceptions of a followed guide are still on its page', async (t) => {
  for (const { page, fill, replace, skip, exits, around } of followed) {
    const text = blocksOf(page).join('\n')
    const parts = Object.keys({ ...fill, ...replace, ...skip, ...exits, ...around })
    const missing = parts.filter((part) => !text.includes(part))
    t.strictSame(missing, [], page)
  }
})

t.test('printed steps parse, and after `stele setup` they name no single file', SLOW, async (t) => {
  const commandsIn = (steps) => steps.flatMap(({ command }) => (command ? [command] : []))
  const atSite = commandsIn([...changeSteps(siteFiles('/srv/stele')), ...siteRestoreSteps()])
  t.ok(atSite.length > 15)
  for (const command of [...atSite, ...commandsIn(changeSteps(MANUAL_FILES))])
    t.equal(await steleProblem(command), undefined, command.join(' '))
  t.same(
    atSite.filter((command) => command.includes('--config') || command.includes('--governance')),
    [],
  )
})

t.test('every command that takes --dir and --governance takes --offline', SLOW, async (t) => {
  const program = new Command('stele')
  for (const load of loaders.values()) (await load()).register(program, ADD_ONS)
  const allIn = (command) => [command, ...command.commands.flatMap(allIn)]
  const takes = (command, flag) => command.options.some(({ long }) => long === flag)
  const signing = allIn(program).filter(
    (each) => takes(each, '--dir') && takes(each, '--governance'),
  )
  t.ok(signing.length > 15)
  const lacking = signing.filter((each) => !takes(each, '--offline'))
  t.same(
    lacking.map((each) => `${each.parent.name()} ${each.name()}`),
    [],
  )
})
