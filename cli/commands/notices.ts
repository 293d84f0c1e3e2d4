/** `stele notices`: break-glass, guardians' requests and representatives' acts that concern you. */
import type { Command } from 'commander'
import { describeNotices, listNotices, watchNotices } from '../../client/actions/family/notices.ts'
import type { NoticeList } from '../../client/actions/family/notices.ts'
import type { Notice } from '../../client/notices/notice.ts'
import type { Wallet } from '../../client/wallet.ts'
import { toHex } from '../../primitives/bytes.ts'
import { openPerson } from '../support/command-options.ts'
import { personOptions } from '../support/options/network-options.ts'
import type { Person, PersonOptions } from '../support/command-options.ts'
import { day } from '../support/options/date-range.ts'
import { noticeText, noticeWarnings, silenceText } from '../support/text/notice-text.ts'
import { EXIT, plain, print, printJson, say } from '../support/output.ts'
import { hospitalName, isRelationGiven, openWholeWallet } from '../support/patient-accounts.ts'

interface NoticesOptions extends PersonOptions {
  readonly since?: number
  readonly follow?: boolean
}

const HELP = `
Patients, their guardians and representatives, clinicians and an institution's officers get notices.
All accounts of the wallet are read, from every node in --rpc. This works for a suspended patient.

Examples:
  stele notices --as ana
  stele notices --wallet officer.json --follow --json      one line for each notice`

export function register(program: Command): void {
  const notices = program
    .command('notices')
    .description('show uses of break-glass and requests by guardians, and what to do about them')
  personOptions(notices)
    .option('--since <date>', 'first day, as YYYY-MM-DD in UTC (default: 180 days ago)', day)
    .option('--follow', 'then print new notices until interrupted')
    .addHelpText('after', HELP)
    .action(run)
}

async function run(options: NoticesOptions, command: Command): Promise<void> {
  const isOne = isRelationGiven(command)
  const person = await (isOne ? openPerson : openWholeWallet)(options)
  const wallet = isOne ? undefined : person.wallet
  try {
    const list = await listNotices(person.client, { wallet, sinceMs: options.since })
    await show(person, list.notices, options)
    for (const line of noticeWarnings(list)) say(line)
    if (list.unread.length > 0) process.exitCode = EXIT.incomplete
    if (options.follow === true) await follow(person, wallet, list, options)
    else if (list.notices.length === 0 && options.json !== true) print('no notices')
  } finally {
    await person.client.transport.close()
  }
}

/** Ends only with an error. It starts where the list did, so that nothing falls between them. */
async function follow(
  person: Person,
  wallet: Wallet | undefined,
  { notices, sinceMs }: NoticeList,
  options: NoticesOptions,
): Promise<void> {
  const { promise: failed, reject: onError } = Promise.withResolvers<never>()
  const shown = new Set(notices.map(({ id }) => id))
  let showing = Promise.resolve()
  const onEvent = (notice: Notice): void => {
    if (shown.has(notice.id)) return
    showing = showing.then(() => show(person, [notice], options)).catch(onError)
  }
  const watch = await watchNotices(
    person.client,
    { onEvent, onError, onSilent: (silent) => say(silenceText(silent)) },
    { wallet, sinceMs },
  )
  say('waiting for new notices; press Ctrl-C to stop')
  await failed.finally(() => watch.close())
}

async function show(
  { client, wallet }: Person,
  listed: readonly Notice[],
  { json, follow: isFollowing }: NoticesOptions,
): Promise<void> {
  const { notices, gaps } = await describeNotices(client, listed, { wallet })
  if (gaps.length > 0) say(`note: some names could not be looked up (${gaps[0]!.error.code})`)
  if (json === true) return isFollowing === true ? notices.forEach(printJson) : printJson(notices)
  const enrolled = wallet.relations.filter(({ account }) => account !== undefined)
  const places = new Map<string, string>()
  for (const { index, member } of enrolled.length > 1 ? enrolled : [])
    places.set(toHex(wallet.account(index).id), plain(await hospitalName(client, member)))
  for (const notice of notices) print(noticeText(notice, places.get(toHex(notice.account))))
}
