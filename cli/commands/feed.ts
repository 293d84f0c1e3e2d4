/** `stele feed`: the queue of HL7 v2 messages that are acknowledged, but not yet charted. */
import type { Command } from 'commander'
import { acceptFeedLoss, getFeedQueue } from '../../client/portal/feed.ts'
import type { FeedGap, FeedQueueStatus } from '../../client/portal/feed.ts'
import { commandText } from '../support/text/command-text.ts'
import { EXIT, plain, print, printJson } from '../support/output.ts'
import { configOptions } from '../support/own-files.ts'
import { atOwnGateway, ownGatewayOptions, type OwnGatewayOptions } from '../support/own-gateway.ts'
import { timeText } from '../support/usage.ts'

const HELP = `
Examples:
  stele feed status --dir /srv/stele
  stele feed status --as city-hospital --json
  stele feed accept-loss --dir /srv/stele                  show what would be given up
  stele feed accept-loss --dir /srv/stele --gap 5f0c2a9e   give it up

The gateway must be running. At each start it asks every member for its queue. If messages are
missing, it takes no HL7 v2 message and no FHIR write until they are found, or you accept their
loss. The commands exit with 3 while the queue waits, or the gateway does not answer.
Messages that are held for staff have left the queue, and the portal's Feed page lists them.
See docs/operators/backup.md#a-gap-in-the-queue.`

const RESEND =
  'Have the senders repeat their messages from before the failure, in order. None is stored twice.'

const KEY_LOST =
  "The members hold the queue of your former gateway, which only that gateway's key opens. Nobody can tell whether messages were still waiting in it. Unless you find a backup, they are lost."

export function register(program: Command): void {
  const parent = program
    .command('feed')
    .description('check the queue of acknowledged HL7 v2 messages')
    .addHelpText('after', HELP)
  ownGatewayOptions(parent.command('status'))
    .description('show how many messages are queued, and whether any are missing')
    .addHelpText('after', HELP)
    .action(showStatus)
  ownGatewayOptions(parent.command('accept-loss'))
    .description('give up the missing messages for good, and apply the others')
    .option('--gap <id>', 'the gap to give up; without it, the command only shows the gap')
    .addHelpText('after', HELP)
    .action(acceptLoss)
}

async function showStatus(options: OwnGatewayOptions): Promise<void> {
  const status = await atOwnGateway(options, getFeedQueue)
  if (!status.isRecovered || status.waitsFor !== undefined) process.exitCode = EXIT.notReady
  if (options.json === true) return printJson(status)
  const lines = status.gap ? adviseOnGap(status.gap, options) : describeQueue(status)
  print(lines.join('\n'))
}

async function acceptLoss(options: OwnGatewayOptions & { readonly gap?: string }): Promise<void> {
  const { gap } = options
  if (gap === undefined) return showStatus(options)
  const { accepted } = await atOwnGateway(options, (client, at) => acceptFeedLoss(client, at, gap))
  if (options.json === true) return printJson({ accepted })
  if (accepted === null) return print('the queue has no gap, so nothing was given up')
  print(['the loss is accepted, and the feed goes on', ...describeGap(accepted), RESEND].join('\n'))
}

function describeQueue(status: FeedQueueStatus): string[] {
  const { isRecovered, queued, oldestAtMs, isFull, waitsFor } = status
  const lines = isRecovered
    ? ['no acknowledged message is missing', `queued messages: ${queued}`]
    : ['the gateway is still asking the members for its queue']
  if (oldestAtMs !== undefined) lines.push(`the oldest came at ${timeText(oldestAtMs)}`)
  if (isFull) lines.push('the queue is full, so the senders must wait')
  if (waitsFor !== undefined) lines.push(`the queue waits: ${plain(waitsFor)}`)
  return lines
}

function describeGap({ lost, found, isTailUnknown, silent }: FeedGap): string[] {
  const names = silent.map(({ member, name }) => `${plain(name)} (member ${member})`)
  const estimate = lost === 0 ? 'an unknown number' : `at least ${lost}`
  const missing = isTailUnknown ? `${estimate}; only the members below can know the newest` : lost
  return [
    `  messages missing: ${missing}`,
    `  messages found: ${found}`,
    `  members that have not answered, or have lost their copies: ${names.join(', ') || 'none'}`,
  ]
}

export function adviseOnGap(gap: FeedGap, { config, gateway }: OwnGatewayOptions): string[] {
  const files =
    gateway === undefined ? configOptions(config) : ['--config', config, '--gateway', gateway]
  const lines = [
    'the queue has a gap, so the gateway takes no HL7 v2 message and no FHIR write',
    ...(gap.isKeyLost ? [KEY_LOST] : describeGap(gap)),
  ]
  if (!gap.isKeyLost && gap.silent.length > 0)
    lines.push('Ask those members to bring their nodes back. The gap may then close by itself.')
  return [
    ...lines,
    'To give the missing messages up for good, run:',
    `  ${commandText(['feed', 'accept-loss', '--gap', gap.id, ...files])}`,
  ]
}
