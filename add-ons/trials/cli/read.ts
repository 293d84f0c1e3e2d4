/** The commands that read trials: list, show and report. */
import type { Command } from 'commander'
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import type { TrialDetails, TrialReport, TrialSummary } from '../client/types.ts'
import { portalOptions, withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { EXIT, print, printJson } from '../../../cli/support/output.ts'
import { example, TRIAL } from './sponsor.ts'
import { detailsText, listText, reportText, type MemberName } from './text.ts'

export function registerReading(trial: Command): void {
  const add = (name: string, description: string, usage: string): Command =>
    example(portalOptions(trial.command(name).description(description)), usage)

  add('list', 'list the trials of your institution', 'list --as lindqvist').action(
    async (options: PortalOptions) => {
      await show<{ trials: TrialSummary[] }>('trial_list', {}, options, listText)
    },
  )
  add('show', "show a trial's protocol, versions and own participants", 'show SLEEP-2')
    .argument('<trial>', TRIAL)
    .action(async (name: string, options: PortalOptions) => {
      await show<TrialDetails>('trial_show', { trial: name }, options, detailsText)
    })
  add(
    'report',
    'after the lock, list late and edited entries and switched outcomes',
    'report SLEEP-2',
  )
    .argument('<trial>', TRIAL)
    .action(async (name: string, options: PortalOptions) => {
      const report = await show<TrialReport>('trial_report', { trial: name }, options, reportText)
      if (report.silentSites.length > 0) process.exitCode = EXIT.incomplete
    })
}

function show<T>(
  method: string,
  params: object,
  options: PortalOptions,
  textOf: (answer: T, nameOf: MemberName) => string,
): Promise<T> {
  return withPortal(options, async ({ call, client }) => {
    const answer = await call<T>(method, params)
    if (options.json === true) printJson(answer)
    else {
      const members = await getDirectories(client, { accounts: [] })
      const names = new Map(members.map(({ member, memberName }) => [member, memberName]))
      print(textOf(answer, (member) => names.get(member) ?? `member ${member}`))
    }
    return answer
  })
}
