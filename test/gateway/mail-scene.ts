// The mail services of a gateway without a network, on a real folder.
import { GatewayContext } from '../../gateway/core/context.ts'
import { MailAddresses } from '../../gateway/mail/addresses.ts'
import { MailChoices } from '../../gateway/mail/choices.ts'
import { MailCodes } from '../../gateway/mail/codes.ts'
import { Mail } from '../../gateway/mail/mail.ts'
import { MailQueue } from '../../gateway/mail/queue.ts'
import { silentLogger } from '../../primitives/ports.ts'

export const mailboxAt = (address) => ({ address, language: 'en', portal: 1 })

/** Without `mail`, it has an outbox, as under `stele up`. */
export function mailGateway(t, dataDir, { mail, kind = 'development', parts } = {}) {
  const log = []
  const write = (...line) => log.push(JSON.stringify(line))
  const portal = { url: 'https://portal.hospital.example', samples: 'people' }
  const config = { dataDir, file: (path) => path, institutions: [], portal, mail }
  const client = { chain: { genesis: { kind } }, signer: () => ({ id: new Uint8Array(32) }) }
  const context = new GatewayContext(config, {
    institution: { member: 1, client },
    masterKey: new Uint8Array(32).fill(1),
    logger: { ...silentLogger, warn: write, error: write },
    ...parts,
  })
  t.teardown(() => context.stop())
  const queue = context.service(MailQueue)
  const addresses = context.service(MailAddresses)
  return {
    context,
    log,
    queue,
    addresses,
    codes: context.service(MailCodes),
    choices: context.service(MailChoices),
    setAddress: (account, address) =>
      addresses.change(account, () => ({ mailbox: mailboxAt(address), chosenMs: 1, key: 'key' })),
    tell: (account, id, kind = 'emergency') =>
      context.service(Mail).queueLetter({ subject: account, kind, id }, { account, kind }),
    work: () => queue.work((item, key) => context.service(Mail).perform(item, key)),
    async queued() {
      const entries = await Array.fromAsync((await queue.store()).entries())
      return entries.map(([, { work, fromMs }]) => ({ ...work.letter, fromMs }))
    },
  }
}
