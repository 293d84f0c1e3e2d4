/** `stele trial`: clinical trials, from the registered protocol to the integrity report. */
import type { Command } from 'commander'
import { registerReading } from './read.ts'
import { registerSite } from './site.ts'
import { registerSponsor } from './sponsor.ts'

const HELP = `
Examples, on the network of \`stele up\`:
  stele trial register examples/trial/protocol.yaml --as lindqvist
  stele trial invite SLEEP-2 ana --as castellano        Ana then consents in the portal
  stele trial entry SLEEP-2 ana week-4 hours=6.5 --visit 2026-03-09 --as castellano
  stele trial lock SLEEP-2 --as lindqvist
  stele trial results SLEEP-2 examples/trial/results.yaml --as lindqvist
  stele trial report SLEEP-2 --as lindqvist

Name a trial by its NCT number or short name. Every command is safe to repeat. See docs/add-ons/trials.md.`

export function register(program: Command): void {
  const trial = program
    .command('trial')
    .description('register a clinical trial, commit its data, and check it for manipulation')
    .addHelpText('after', HELP)
  registerSponsor(trial.commandsGroup("The sponsor's researchers:"))
  registerSite(trial.commandsGroup("A site's clinicians and researchers:"))
  registerReading(trial.commandsGroup('Sponsor and sites:'))
}
