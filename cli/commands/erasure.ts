/** `stele erasure`: the erasures that wait at an institution, and the governance key's say in them. */
import type { Command } from 'commander'
import {
  listWaitingErasures,
  skipErasureDelay,
  undoErasure,
} from '../../client/actions/erasure/waiting-erasures.ts'
import type { WaitingErasure } from '../../client/actions/erasure/waiting-erasures.ts'
import { resultOf } from '../../client/failed-call.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { timeText } from '../support/text/audit-text.ts'
import { openDesk } from '../support/command-options.ts'
import { institutionOptions } from '../support/options/network-options.ts'
import { confirmErasure, requireWayToConfirm } from '../support/options/erasure-options.ts'
import { countOf } from '../support/text/erasure-report.ts'
import { EXIT, print, printJson, say, table } from '../support/output.ts'
import { usage } from '../support/usage.ts'
import { governanceOptions, readGovernance } from './custody/custody-recover.ts'
import type { CustodyOptions, GovernanceOptions } from './custody/custody-recover.ts'

interface DecisionOptions extends GovernanceOptions {
  readonly all?: boolean
  readonly yes?: boolean
}

const AT_ONCE = 8
const CONFIG = '--config city-hospital/custodian.yaml'

function decisionCommand(parent: Command, name: string, description: string): Command {
  const command = parent
    .command(name)
    .description(description)
    .argument('[erasure...]', 'ids or their prefixes, from `stele erasure list`')
    .option('--all', 'every erasure that `stele erasure list` shows')
  return governanceOptions(institutionOptions(command))
}

export function register(program: Command): void {
  const erasure = program
    .command('erasure')
    .description('list the erasures that wait, and undo them or skip their delay')
    .addHelpText(
      'after',
      `
Examples:
  stele erasure list ${CONFIG}
  stele erasure undo --all ${CONFIG} --governance governance.json

An erasure that the patient did not sign closes the records at once, and destroys their keys after
7 days (20 seconds on a development network). To erase, use \`stele record erase\` or
\`stele patient erase\`.`,
    )
  institutionOptions(
    erasure.command('list').description("list the erasures that wait in the institution's charts"),
  )
    .addHelpText('after', `\nExamples:\n  stele erasure list ${CONFIG}`)
    .action(list)
  decisionCommand(erasure, 'undo', 'undo erasures that wait, and open their records again')
    .addHelpText(
      'after',
      `
Examples:
  stele erasure undo 3fa9c2 ${CONFIG} --governance governance.json
  stele erasure undo --all ${CONFIG} --governance governance.json

If nobody at your institution asked for them, the operator key is stolen: replace it as well.
Exits with 5 if it was too late for some.`,
    )
    .action((ids: string[], options: DecisionOptions) => decide(ids, options, 'undone'))
  decisionCommand(erasure, 'skip-delay', 'destroy the keys of erasures that wait; this is final')
    .option('--yes', 'do not ask for confirmation')
    .addHelpText(
      'after',
      `
Examples:
  stele erasure skip-delay 3fa9c2 ${CONFIG} --governance governance.json --yes

\`stele patient erasures\` then shows which members have confirmed.`,
    )
    .action((ids: string[], options: DecisionOptions) => decide(ids, options, 'final'))
}

function listText(erasures: readonly WaitingErasure[]): string {
  const rows = erasures.map(({ id, subject, all, records, by, dueMs }) => [
    toHex(id).slice(0, 12),
    toHex(subject),
    all ? 'everything' : countOf(records.length, 'record'),
    by === 'patient' ? "the account's new keys" : 'the operator key',
    timeText(dueMs),
  ])
  return table([['ERASURE', 'ACCOUNT', 'WHAT', 'SIGNED WITH', 'KEYS DESTROYED FROM'], ...rows])
}

async function list(options: CustodyOptions): Promise<void> {
  const desk = await openDesk(options)
  const erasures = await listWaitingErasures(desk.client, desk.member).finally(() => desk.close())
  if (options.json === true) printJson({ erasures })
  else print(erasures.length === 0 ? 'No erasure is waiting.' : listText(erasures))
}

function choose(waiting: readonly WaitingErasure[], prefixes: readonly string[]): WaitingErasure[] {
  const chosen = prefixes.map((prefix) => {
    const found = waiting.filter(({ id }) => toHex(id).startsWith(prefix.toLowerCase()))
    if (prefix !== '' && found.length === 1) return found[0]!
    throw usage(
      found.length === 0
        ? `no erasure ${prefix} is waiting; it may be undone or final already. See \`stele erasure list\``
        : `several erasures start with "${prefix}"; give more of the id`,
    )
  })
  return [...new Set(chosen)]
}

async function decide(
  ids: readonly string[],
  options: DecisionOptions,
  outcome: 'undone' | 'final',
): Promise<void> {
  if ((options.all === true) === ids.length > 0) throw usage('give either erasure ids or --all')
  if (outcome === 'final') requireWayToConfirm(options)
  const desk = await openDesk(options)
  try {
    const governanceKey = await readGovernance(options, desk)
    const waiting = await listWaitingErasures(desk.client, desk.member)
    const chosen = options.all === true ? waiting : choose(waiting, ids)
    if (outcome === 'final' && options.yes !== true && chosen.length > 0) {
      await confirmErasure(`This destroys the keys now:\n${listText(chosen)}`)
    }
    const send = outcome === 'final' ? skipErasureDelay : undoErasure
    const done: Uint8Array[] = []
    const tooLate: Uint8Array[] = []
    await forEachBounded(chosen, AT_ONCE, async ({ id }) => {
      try {
        await send(desk.client, id, { governanceKey })
        done.push(id)
      } catch (error) {
        // One erasure that has just ended must not keep the others from being undone.
        const result = resultOf(error)
        if (result !== 'ERASURE_NOT_WAITING' && result !== 'CHART_ERASED') throw error
        tooLate.push(id)
      }
    })
    if (tooLate.length > 0) process.exitCode = EXIT.incomplete
    if (options.json === true) return printJson({ [outcome]: done, tooLate })
    const count = countOf(done.length, 'erasure')
    print(outcome === 'final' ? `Skipped the delay of ${count}.` : `Undid ${count}.`)
    for (const id of tooLate) say(`too late: erasure ${toHex(id)} has ended already`)
  } finally {
    await desk.close()
  }
}
