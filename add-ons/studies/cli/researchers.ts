/** The commands with which a researcher requests a study, follows it and fetches its result. */
import { setTimeout as sleep } from 'node:timers/promises'
import { anonymousStudyClient, requestStudyAnonymously } from '../client/anonymous.ts'
import { cancelStudy, fetchStudy, getStudyStatus, requestStudy } from '../client/studies.ts'
import type { StudyStatus } from '../client/study-types.ts'
import { studyError } from '../datasets/errors.ts'
import { weekOf, weeksPaid } from '../datasets/series.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { anonymousOptionsOf } from '../../../cli/support/anonymous.ts'
import {
  withPortal,
  type OpenPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { EXIT, print, printJson, say } from '../../../cli/support/output.ts'
import { readStudy, warnOfCodes } from './check.ts'
import { vocabularyFor, type VocabularyOption } from './code-set-files.ts'
import { progressText, statusText } from './text.ts'
import { writeFiles } from './write-files.ts'

interface Options extends PortalOptions {
  readonly wait?: boolean
  readonly again?: boolean
  readonly anonymous?: boolean
}

const POLL_MS = 1_000

/** `portal` signs as the study's requester, and `own` as the person. */
const withStudy = (
  name: string,
  options: Options,
  work: (portal: OpenPortal, own: OpenPortal) => Promise<void>,
): Promise<void> =>
  withPortal(options, async (own) => {
    if (options.anonymous !== true) return work(own, own)
    await work({ ...own, client: anonymousStudyClient(own.client, name) }, own).catch((error) => {
      if (errorCode(error) !== 'GATEWAY_UNAUTHENTICATED') throw error
      throw studyError('STUDY_UNKNOWN', 'you have no anonymous study of this name')
    })
  })

export async function request(path: string, options: Options & VocabularyOption): Promise<void> {
  const study = readStudy(path, await vocabularyFor(path, options))
  await warnOfCodes(study)
  const asked = { text: JSON.stringify(study), again: options.again === true }
  return withStudy(study.name, options, async (portal, own) => {
    const started =
      options.anonymous === true
        ? await requestStudyAnonymously(own.client, asked, await anonymousOptionsOf(own, options))
        : await requestStudy(portal.client, portal.at, asked)
    if (started.state === 'done')
      say(`This study is done. Add --again for a new ${study.model ? 'fit' : 'table'}.`)
    await report(portal, started, options)
  })
}

export const status = (name: string, options: Options): Promise<void> =>
  withStudy(name, options, async (portal) =>
    report(portal, await getStudyStatus(portal.client, portal.at, name), options),
  )

export const cancel = (name: string, options: Options): Promise<void> =>
  withStudy(name, options, async (portal) =>
    report(portal, await cancelStudy(portal.client, portal.at, name), options),
  )

/** A series has nothing to wait for once its next week lies in the future. */
function isBusy({ state, study, series, waitingFor }: StudyStatus): boolean {
  if (state !== 'running' || study.series === undefined) return state === 'running'
  const counted = series!.weeks.length
  const isDue = weekOf(study.series, counted + 1).dueMs <= Date.now()
  return isDue || waitingFor.length > 0 || counted >= weeksPaid(study.series)
}

async function report(
  portal: OpenPortal,
  first: StudyStatus,
  { wait, json }: Options,
): Promise<void> {
  let now = first
  let said = ''
  const isWaiting = (): boolean => wait === true && isBusy(now)
  while (isWaiting()) {
    if (said !== progressText(now)) say(progressText(now))
    said = progressText(now)
    await sleep(POLL_MS)
    const before = now
    now = await getStudyStatus(portal.client, portal.at, first.id).catch((error: unknown) => {
      if (!(error instanceof SteleError && error.retryable)) throw error
      return { ...before, message: 'Your gateway is not answering; still trying.' }
    })
  }
  if (json === true) printJson(now)
  else print(statusText(now))
  if (now.state === 'failed') process.exitCode = EXIT.failure
}

export function fetchResult(
  study: string,
  options: Options & {
    readonly out: string
    readonly format: 'csv' | 'parquet'
    readonly table?: number
  },
): Promise<void> {
  const { format, table } = options
  return withStudy(study, options, async ({ client, at }) =>
    writeFiles(await fetchStudy(client, at, { study, format, ...(table && { table }) }), options),
  )
}
