/** `stele patient merge` and its relatives, for the records office. */
import type { Command } from 'commander'
import { releaseRefusals } from '../../../client/actions/merges.ts'
import { comparePatients, listPatientMerges } from '../../../client/portal/patient-merges.ts'
import { mergePatients, unmergePatients } from '../../../client/portal/patient-merges.ts'
import { listDuplicatePatients } from '../../../client/portal/patient-merges.ts'
import type {
  ComparedPatients,
  DuplicatePage,
  DuplicatePatients,
} from '../../../client/portal/patient-merges.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import {
  PATIENT,
  patientOf,
  portalOptions,
  withPortal,
  type PortalOptions,
} from '../../support/open-portal.ts'
import { plain, print, printJson, say, table } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { voterOptions, withVoter, type VoterOptions } from '../feature/voter.ts'

const HELP = `
Examples:
  stele patient merge MRN-2207 MRN-1001 --wallet clerk.json --yes
  stele patient unmerge MRN-2207 MRN-1001 --wallet clerk.json --yes
  stele patient duplicates --wallet clerk.json --merge
  stele patient merges --wallet clerk.json
  stele patient release-refusals HEX --config city-hospital/custodian.yaml --governance governance.json

Records stay in their accounts, and readers see one patient. The gateway records who merged.`

const STATES = {
  merged: 'the patients are merged',
  waiting: 'the merge waits until both wallets have agreed',
  separate: 'the patients are separate',
}

export function registerMerges(patient: Command): void {
  const subcommand = (name: string, description: string): Command =>
    patient.command(name).description(description).addHelpText('after', HELP)
  const changes = [
    ['merge', 'merge two accounts of one patient, as a clerk or administrator', mergePatients],
    ['unmerge', 'undo a merge, or cancel one that waits', unmergePatients],
  ] as const
  for (const [name, description, send] of changes) {
    portalOptions(subcommand(name, description))
      .argument('<duplicate>', PATIENT)
      .argument('<survivor>', 'the patient to keep, named in the same way')
      .option('--yes', 'make the change (default: only show both patients)')
      .action((from: string, into: string, options: PortalOptions & { yes?: boolean }) =>
        withPortal(options, async (portal) => {
          const { client, at } = portal
          const named = {
            from: patientOf(from, portal, options),
            into: patientOf(into, portal, options),
          }
          const found = await comparePatients(client, at, named)
          const pair = { from: found.from.account, into: found.into.account }
          report(options.yes ? await send(client, at, pair) : found, options)
          const message = `nothing was changed; add --yes to ${name}`
          if (!options.yes) throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message })
        }),
      )
  }
  portalOptions(subcommand('merges', 'list the latest merges, and who made them')).action(list)
  portalOptions(subcommand('duplicates', 'list the accounts that have the same record number'))
    .option('--merge', 'merge those whose name and birth date agree into the older account')
    .action(duplicates)
  voterOptions(
    subcommand('release-refusals', 'end the refusals that an unmerge left on an account'),
  )
    .argument('<account>', 'the account id')
    .action(release)
}

function report(pair: ComparedPatients, { json }: PortalOptions): void {
  if (json === true) return printJson(pair)
  const rows = [pair.from, pair.into].map(({ account, names, birthDates, identifiers }) =>
    [[account], names, birthDates, identifiers.map(({ value }) => value)].map((each) =>
      plain(each.join('; ')),
    ),
  )
  print(`${table([['ACCOUNT', 'NAME', 'BORN', 'NUMBERS'], ...rows])}\n${STATES[pair.state]}`)
  if (pair.keptRefusals > 0)
    say(
      "warning: one patient's refusals still close the other's chart; see `stele patient release-refusals`",
    )
}

async function duplicates(options: PortalOptions & { merge?: boolean }): Promise<void> {
  const found: DuplicatePatients[] = []
  await withPortal(options, async ({ client, at }) => {
    for (let skip: number | null = 0; skip !== null;) {
      const page: DuplicatePage = await listDuplicatePatients(client, at, skip)
      for (const each of page.items) {
        const pair = { from: each.from.account, into: each.into.account }
        const now = options.merge && each.isClear ? await mergePatients(client, at, pair) : each
        found.push({ ...each, ...now })
        if (options.json === true) continue
        report(now, options)
        print(
          each.isClear ? '' : `decide yourself: stele patient merge ${pair.from} ${pair.into}\n`,
        )
      }
      skip = page.next
    }
  })
  const merged = found.filter(({ state }) => state === 'merged').length
  if (options.json === true) printJson({ duplicates: found })
  else print(`duplicates found: ${found.length}, merged: ${merged}`)
}

async function list(options: PortalOptions): Promise<void> {
  const merges = await withPortal(options, ({ client, at }) => listPatientMerges(client, at))
  if (options.json === true) return printJson({ merges })
  const rows = merges.flatMap(({ from, into, state, actions }) =>
    actions.map(({ action, by, timeMs }) => [
      new Date(timeMs).toISOString(),
      action,
      plain(by.name),
      from.account,
      into.account,
      state,
    ]),
  )
  const head = ['TIME', 'ACTION', 'BY', 'DUPLICATE', 'SURVIVOR', 'NOW']
  print(rows.length === 0 ? 'no merges' : table([head, ...rows]))
}

async function release(account: string, options: VoterOptions): Promise<void> {
  if (!/^[0-9a-f]{64}$/.test(account)) throw usage('give the account id, as 64 hexadecimal digits')
  await withVoter(options, async ({ client }, governanceKey) => {
    const { id, height } = await releaseRefusals(client, {
      account: fromHex(account),
      governanceKey,
    })
    if (options.json === true) printJson({ account, transaction: id, height })
    else print(`the account keeps no refusal of another patient (block ${height})`)
  })
}
