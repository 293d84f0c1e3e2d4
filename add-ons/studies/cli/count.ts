/** `stele study count`: the noisy size of a cohort, and what each criterion removes. */
import { countCohort, type CohortCount } from '../client/studies.ts'
import { withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'
import { readStudy } from './check.ts'
import { vocabularyFor, type VocabularyOption } from './code-set-files.ts'

function countText({ steps, cohort, margin, hiddenBelow, sites, warnings }: CohortCount): string {
  const amount = (patients: number | null): string =>
    patients === null ? `fewer than ${hiddenBelow}` : `about ${patients}`
  const left = sites.map(({ name, countsLeft }) => `${countsLeft} at ${name}`)
  return [
    table([
      ...steps.map(({ step, text, removed }) => [step, `removes ${amount(removed)}`, text]),
      ['cohort', amount(cohort), 'consenting patients'],
    ]),
    `Each count has noise of up to about ±${margin}.`,
    ...(sites.length > 1 ? ['A patient of two sites counts twice.'] : []),
    `Counts left for your institution: ${left.join(', ')}.`,
    ...warnings.map((warning) => `warning: ${warning}`),
  ].join('\n')
}

export async function count(
  path: string,
  options: PortalOptions & VocabularyOption,
): Promise<void> {
  const text = JSON.stringify(readStudy(path, await vocabularyFor(path, options)))
  return withPortal(options, async ({ client, at }) => {
    say('the sites are reading the charts of consenting patients')
    const counted = await countCohort(client, at, { text })
    if (options.json === true) printJson(counted)
    else print(countText(counted))
  })
}
