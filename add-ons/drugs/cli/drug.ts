/** `stele drug`: traces medicines from the manufacturer to the patient. */
import type { Command } from 'commander'
import { registerDrugHash } from './hash.ts'
import { registerPacks } from './packs.ts'
import { registerRecalls } from './recalls.ts'
import { registerTrade } from './trade.ts'

const HELP = `
Examples, on the network of \`stele up --features\`:
  stele drug capture examples/drugs/1-manufacturer.jsonld --as lindqvist
  stele drug verify '(01)09521004000014(21)A1' --as ana
  stele drug trace '(01)09521004000014(21)A1' --as castellano
  stele drug recall 09521004000014 LOT-A --reason 'glass in some vials' --as lindqvist
  stele drug hash events.jsonld

Every command is safe to repeat. See docs/add-ons/drugs.md and docs/add-ons/drugs.md#drug-tracing-formats.`

export function register(program: Command): void {
  const drug = program
    .command('drug')
    .description('trace medicines with EPCIS events and GS1 codes')
    .addHelpText('after', HELP)
  registerDrugHash(drug.commandsGroup('Events and packs:'))
  registerPacks(drug)
  registerRecalls(drug.commandsGroup('Recalls:'))
  registerTrade(drug.commandsGroup('Products, stock and orders:'))
}
