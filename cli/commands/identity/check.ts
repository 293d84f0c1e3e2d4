/** `stele identity check`: looks up at other institutions the identifiers that are still due. */
import type { Command } from 'commander'
import { checkDueAccounts } from '../../../institution/enrolment/due-checks.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { counted } from '../../support/text/chart-text.ts'
import { openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { causeText, collectDisputesOrWarn } from './identity-checks.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'

interface Options {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

const HELP = `
Examples:
  stele identity check --config city-hospital/custodian.yaml

It covers identifiers that came with an import, and enrolments whose check could not run. A living
patient who has one of them at another institution is asked to confirm. A dead one opens a review,
as does a dispute. The custodian does this daily, so run the command only to check at once.
It continues where it stopped, and exits with 5 if work is left.`

const PROGRESS_STEP = 50

export function registerCheck(identity: Command): void {
  institutionOptions(identity.command('check'))
    .description("look up patients' unchecked identifiers at the other institutions")
    .addHelpText('after', HELP)
    .action(async (options: Options) => {
      const institution = await openDesk(options)
      await run(institution, options).finally(() => institution.close())
    })
}

async function run(institution: Institution, { json }: Options): Promise<void> {
  const { checked, left, claims, causes } = await checkDueAccounts(institution, {
    onProgress(done, due) {
      if (done % PROGRESS_STEP === 0) say(`checked ${done} of ${due}`)
    },
  })
  const hasDisputes = await collectDisputesOrWarn(institution)
  const all = [
    ...(await institution.custodian.reviews('list', {})),
    ...(await institution.custodian.erasureReviews({})),
  ]
  const reviews = all.filter(({ status }) => status === 'pending').length
  if (json === true) printJson({ checked, left, claims, reviews, causes })
  else {
    print(
      `${counted(checked, 'account')} checked, ${counted(claims, 'patient')} asked to confirm, ${counted(reviews, 'review')} waiting`,
    )
  }
  if (left > 0)
    say(`incomplete: ${counted(left, 'account')} left (${causes.map(causeText).join('; ')})`)
  if (left > 0 || !hasDisputes) process.exitCode = EXIT.incomplete
}
