/** A patient's claim commands: see the bills, let a payer check them, and dispute one. */
import { Option, type Command } from 'commander'
import type { PatientAccount } from '../../../client/directives/stored.ts'
import { allowPayer, DISPUTE_REASONS, disputeBill, listOwnBills } from '../client/index.ts'
import type { DisputeReason } from '../client/index.ts'
import { accountsOf } from '../../../client/portal/sharing/accounts.ts'
import {
  withPortal,
  type OpenPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { EXIT, print, printJson, say } from '../../../cli/support/output.ts'
import { hospitalName } from '../../../cli/support/patient-accounts.ts'
import { memberNumber } from '../../../cli/support/names/references.ts'
import { usage } from '../../../cli/support/usage.ts'
import { add, claimId } from './staff.ts'
import { billText } from './text.ts'

const accountOf = ({ client, wallet, relation }: OpenPortal): PatientAccount =>
  accountsOf({ client, wallet, relations: [relation] })[0]!

export function registerPatient(claim: Command): void {
  add(claim, 'bills', 'show the claims that your hospital has sent for you', '--as ana').action(
    (options: PortalOptions) =>
      withPortal(options, async (portal) => {
        const { client, portals } = portal
        const { bills, silent } = await listOwnBills(client, accountOf(portal), portals)
        if (silent.length > 0) process.exitCode = EXIT.incomplete
        if (options.json === true) return printJson({ bills, silent })
        const texts = await Promise.all(bills.map((bill) => billText(client, bill)))
        print(texts.join('\n\n') || 'no bills')
        for (const member of silent)
          say(`warning: ${await hospitalName(client, member)} did not answer`)
      }),
  )

  add(
    claim,
    'allow',
    'let a payer read your claims, visits, procedures and details for a year',
    '--payer north-university --as ana',
  )
    .requiredOption('--payer <member>', 'by name or number', memberNumber)
    .action((options: PortalOptions & { payer: number }) =>
      withPortal(options, async (portal) => {
        const { payer } = options
        const at = accountOf(portal)
        await allowPayer(portal.client, at, payer, () => portal.remember(at.tags?.meanings() ?? []))
        if (options.json === true) return printJson({ payer })
        print(`${await hospitalName(portal.client, payer)} may check your bills for a year`)
      }),
    )

  add(
    claim,
    'contest',
    'dispute a bill; it is not paid until the payer answers',
    '7c41d09be2aa --reason not-received --as ana',
  )
    .argument('<claim>', 'its id or id prefix, from `stele claim bills`', claimId)
    .addOption(
      new Option('--reason <word>', 'what is wrong').choices(DISPUTE_REASONS).makeOptionMandatory(),
    )
    .action((id: string, options: PortalOptions & { reason: DisputeReason }) =>
      withPortal(options, async (portal) => {
        const { client, portals } = portal
        const at = accountOf(portal)
        const { bills } = await listOwnBills(client, at, portals)
        const [bill, other] = bills.filter((each) => each.id.startsWith(id))
        if (!bill || other) throw usage('no single bill has this id; see `stele claim bills`')
        const changed = await disputeBill(client, at, portals, { bill, reason: options.reason })
        return options.json === true ? printJson(changed) : print(await billText(client, changed))
      }),
    )
}
