/** `stele emergency card`: a card whose QR code names the patient's accounts. */
import { writeFileSync } from 'node:fs'
import { extname } from 'node:path'
import type { Command } from 'commander'
import {
  CARD_WARNING,
  emergencyCardBlocks,
  emergencyCardSvg,
} from '../../../client/emergency/card-image.ts'
import { emergencyCardText } from '../../../client/emergency/card.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { usage } from '../../support/usage.ts'
import { patientAccounts } from './emergency-accounts.ts'
import type { WhoseOptions } from './emergency-accounts.ts'
import { print, printJson, say } from '../../support/output.ts'
import { isRelationGiven, openWholeWallet } from '../../support/patient-accounts.ts'
import { forOption } from '../../support/names/wards.ts'

interface CardOptions extends WhoseOptions {
  readonly out?: string
  readonly name: boolean
}

const HELP = `
${CARD_WARNING}
It names all accounts of the wallet, or the one in --relation. Print a new one when they change.

Examples:
  stele emergency card --as ana                   show it in the terminal
  stele emergency card --as ana --out card.svg    open the file in a browser, and print it at 100%`

export function registerEmergencyCard(emergency: Command): void {
  personOptions(emergency.command('card'))
    .description('make an emergency card, with a QR code by which a clinician finds your accounts')
    .option('--out <file>', 'write a printable SVG to this new file')
    .option('--no-name', "leave the wallet's name and birth date off the printed card")
    .addOption(forOption('make it for a person whom you guard or represent, without a name'))
    .addHelpText('after', HELP)
    .action(run)
}

/** White on black whatever the terminal's theme, because many scanners cannot read the inverse. */
const withContrast = (blocks: string): string =>
  process.stdout.isTTY && process.env['NO_COLOR'] === undefined
    ? blocks.replaceAll(/^.+$/gm, '\u001b[97;40m$&\u001b[0m')
    : blocks

async function run(options: CardOptions, command: Command): Promise<void> {
  const { out, json } = options
  if (out !== undefined && extname(out).toLowerCase() !== '.svg')
    throw usage('--out must end in .svg')
  if (out !== undefined) mustBeWritable(out)
  const isOne = isRelationGiven(command)
  const person = await (isOne ? openPerson : openWholeWallet)(options)
  const { client, wallet } = person
  try {
    const wanted = await patientAccounts(person, options, isOne)
    // A card that silently lacks a hospital would be trusted for years.
    for (const { error } of wanted) if (error !== undefined) throw error
    const card = { chain: client.chain.id, accounts: wanted.map(({ patient }) => patient) }
    const text = emergencyCardText(card)
    if (out !== undefined) {
      const isNamed = options.name && options.for === undefined
      const svg = emergencyCardSvg(card, isNamed ? wallet.holder : undefined)
      writeFileSync(out, svg, { mode: 0o600, flag: 'wx' })
    }
    if (json === true) printJson({ text, ...card, out })
    else if (out === undefined) print(`${withContrast(emergencyCardBlocks(card))}\n${text}`)
    else print(`wrote the card to ${out}; print it at 100%`)
    say(CARD_WARNING)
  } finally {
    await client.transport.close()
  }
}
