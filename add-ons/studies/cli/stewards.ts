/** The commands with which a steward reviews a study and decides on it. */
import { decideStudy, exportStudyFiles, getStudyRisk } from '../client/studies.ts'
import type { OfferedStudy, StudyRisk } from '../client/study-types.ts'
import { withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'
import { checkLines } from './checks-text.ts'
import { studyText } from './text.ts'
import { writeFiles } from './write-files.ts'

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`

const headline = ({
  id,
  study,
  researcher,
  institution,
  receivedMs,
  decision,
}: OfferedStudy): string =>
  `${study.name} (${id.slice(0, 8)}) from ${researcher}, ${institution}, ${dayText(receivedMs)}: ${decision}`

function tableRisk({ unique, before, after, drivers }: StudyRisk): string[][] {
  return [
    [
      'risk before',
      `highest ${percent(before.highest)}, average ${percent(before.average)}; ${unique} are unique`,
    ],
    ...drivers.map(({ column, averageWithout }) => [
      `  without ${column}`,
      `average ${percent(averageWithout)}`,
    ]),
    [
      'risk after',
      after ? `at most ${percent(after.highest)}` : 'no rows leave, only counts with noise',
    ],
  ]
}

const modelRisk = ({
  complete,
  events,
  parameters,
}: NonNullable<StudyRisk['model']>): string[][] => [
  [
    'in the model',
    `${complete} with every value${events === undefined ? '' : `, ${events} events`}`,
  ],
  ['what leaves', `no rows, only counts and sums for at most ${parameters} coefficients`],
]

function riskText(risk: StudyRisk): string {
  const { consenting, cohort, model, warnings } = risk
  const figures = table([
    ['your patients', `${consenting} consent, ${cohort} of them are in the cohort`],
    ...(model ? modelRisk(model) : tableRisk(risk)),
  ])
  return [figures, ...warnings.map((warning) => `warning: ${warning}`), ...checkLines(risk)].join(
    '\n',
  )
}

export const review = (name: string, options: PortalOptions): Promise<void> =>
  withPortal(options, async ({ client, at, call }) => {
    const offered = await call<OfferedStudy>('study_offer', { study: name })
    if (options.json !== true)
      print(`${headline(offered)}\n\n${studyText(offered.study, offered.siteNames)}\n`)
    say('the custodian is reading the charts of consenting patients')
    const risk = await getStudyRisk(client, at, offered.id)
    if (options.json === true) printJson({ ...offered, risk })
    else print(riskText(risk))
  })

export const decide = (study: string, approve: boolean, options: PortalOptions): Promise<void> =>
  withPortal(options, async ({ client, at }) => {
    const offered = await decideStudy(client, at, { study, approve })
    if (options.json === true) printJson(offered)
    else print(headline(offered))
  })

export const exportFiles = (options: PortalOptions & { readonly out: string }): Promise<void> =>
  withPortal(options, async ({ client, at }) =>
    writeFiles(await exportStudyFiles(client, at), options),
  )
