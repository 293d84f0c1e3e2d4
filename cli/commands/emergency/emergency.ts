/** `stele emergency`: break-glass, its review, and the patient's choices and card. */
import type { Command } from 'commander'
import { registerEmergencyCard } from './card.ts'
import { registerEmergencyChoices } from './choices.ts'
import { registerEmergencyOpen } from './open.ts'
import { registerEmergencyReview } from './review.ts'
import { registerEmergencyStatus } from './status.ts'

const HELP = `
Examples, on the network of \`stele up\`:
  stele emergency card --as ana --out card.svg
  stele emergency open ana --as rao --reason "unconscious after a fall"
  stele notices --as ana
  stele emergency reviews --as weber

The consortium's policy can forbid break-glass. See docs/clinicians/emergency.md.`

export function register(program: Command): void {
  const emergency = program
    .command('emergency')
    .description(
      'read a chart without consent in an emergency (break-glass), and review or limit that',
    )
    .addHelpText('after', HELP)
  registerEmergencyOpen(emergency.commandsGroup('Clinicians:'))
  registerEmergencyStatus(emergency.commandsGroup('Clinicians and patients:'))
  registerEmergencyCard(emergency.commandsGroup('Patients:'))
  registerEmergencyChoices(emergency)
  registerEmergencyReview(emergency.commandsGroup('Privacy officers:'))
}
