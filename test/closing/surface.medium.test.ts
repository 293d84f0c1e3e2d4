// A new call, method, route or command must get a row in the marker test, or a reason to have none.
import { Command } from 'commander'
import t from 'tap'
import { listCommands } from '../../cli/main.ts'
import { ADD_ONS } from '../../main/add-ons.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import { planCases } from './cases.ts'
import { CLOSINGS } from './closings.ts'
import { BULK_READERS, READERS } from './readers.ts'
import { ROUTES } from './routes.ts'
import { EXCUSED, IN_EVERY_RUN } from './surface.ts'
import { wordOf, wordsIn } from './words.ts'

/** A command with subcommands may run by itself too, and then has options. */
function commandsOf(parent: Command, path: string): string[] {
  return parent.commands.flatMap((command) => {
    const name = `${path} ${command.name()}`
    const runs = command.commands.length === 0 || command.options.length > 0
    return [...(runs ? [name] : []), ...commandsOf(command, name)]
  })
}

/** test/authority/table.test.ts holds the table of authority to what the product registers. */
async function productEntries(): Promise<string[]> {
  const program = new Command('stele')
  for (const { load } of listCommands(ADD_ONS)) (await load()).register(program, ADD_ONS)
  const rows = Object.values(AUTHORITY).flatMap((section) => Object.keys(section))
  const names = rows.map((row) => (row.includes(' /') ? row : row.split(' ')[0]))
  return [...new Set(names), ...commandsOf(program, 'stele')]
}

const matches = (row: string, entry: string): boolean =>
  row.endsWith('*') ? `${entry} `.startsWith(row.slice(0, -1)) : row === entry

t.test('every entry of the product is covered or excused', async (t) => {
  const entries = await productEntries()
  const covered = [ROUTES, CLOSINGS, READERS, BULK_READERS]
    .flatMap((table) => Object.values(table).flatMap(({ covers }) => covers))
    .concat(IN_EVERY_RUN)
  const excused = Object.values(EXCUSED).flatMap((list) => list.trim().split(/,\s+/))
  const rows = [...covered, ...excused]
  const withoutRow = entries.filter((entry) => !rows.some((row) => matches(row, entry)))
  t.same(withoutRow, [], 'add a route, closing or reader, or a reason in test/closing/surface.ts')
  const stale = rows.filter((row) => !entries.some((entry) => matches(row, entry)))
  t.same(stale, [], 'no row is left over')
  const both = covered.filter((entry) => excused.some((row) => matches(row, entry)))
  t.same(both, [], 'nothing that is covered is excused')
})

t.test('a run has every route and closing, and its length changes no case', async (t) => {
  const plans = planCases(1, 100)
  t.same(new Set(plans.map(({ route }) => route)), new Set(Object.keys(ROUTES)))
  t.same(new Set(plans.map(({ closing }) => closing)), new Set(Object.keys(CLOSINGS)))
  t.same(planCases(1, 30), plans.slice(0, 30))
  t.notSame(
    planCases(2, 30).map(({ title }) => title),
    plans.slice(0, 30).map(({ title }) => title),
  )
})

t.test('a word is found in a file, in a message, in an attachment', async (t) => {
  const word = wordOf('nested')
  for (const before of ['', 'a', 'ab', 'abc']) {
    const message = `OBX|1|ED|^Base64^${btoa(`${before}(${word})`)}|`
    t.same([...wordsIn(before + btoa(message))], [word])
  }
})
