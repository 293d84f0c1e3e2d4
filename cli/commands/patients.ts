/** `stele patients`: the people who have given the clinician a consent and a note. */
import type { Command } from 'commander'
import { listPatients } from '../../client/actions/list-patients.ts'
import { counted } from '../support/text/chart-text.ts'
import { openPerson } from '../support/command-options.ts'
import { personOptions } from '../support/options/network-options.ts'
import type { PersonOptions } from '../support/command-options.ts'
import { print, printJson, say, suggest } from '../support/output.ts'
import { patientsTable } from '../support/patient-accounts.ts'

const HELP = `
Examples:
  stele patients --wallet rao.json
  stele patients silva --wallet rao.json --json

A patient appears here while a consent that they granted to you with a name, or with
--all-hospitals, is in force. Each patient writes their own name; check it against the chart.`

export function register(program: Command): void {
  personOptions(program.command('patients'))
    .description('list the patients whose consent you hold, with their hospitals')
    .argument('[name...]', 'only those with these words in their name, or with this id')
    .addHelpText('after', HELP)
    .action(run)
}

async function run(words: readonly string[], options: PersonOptions): Promise<void> {
  const { client } = await openPerson(options)
  const match = words.length > 0 ? { match: words.join(' ') } : {}
  const list = await listPatients(client, match).finally(() => client.transport.close())
  const { patients, unreadable } = list
  if (options.json === true) return printJson(list)
  if (patients.length === 0) print('no patients found')
  else {
    print(patientsTable(patients))
    suggest('open a chart with `stele chart NAME` or `stele chart ID`')
  }
  if (unreadable > 0) {
    say(
      `note: this wallet cannot read ${counted(unreadable, 'note')}; if your key is newer than a consent, ask the patient to grant it again`,
    )
  }
}
