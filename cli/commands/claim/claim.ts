/** `stele claim`: insurance claims, and a patient's answer to an enrolment elsewhere. */
import type { Command } from 'commander'
import { registerClaimCheck } from './check.ts'
import { registerEnrolmentAnswers } from './enrolment.ts'
import { registerPatient } from './patient.ts'
import { registerStaff } from './staff.ts'

const HELP = `
Examples:
  stele claim check examples/claims/visit.837 --plan examples/claims/plan.yaml
  stele claim submit examples/claims/ana.837 --as adler
  stele claim adjudicate 7c41d09be2aa --as diaz
  stele claim bills --as ana
  stele claim confirm 3fa85c01d2e7 --as ana
  stele claim dispute 3fa85c01d2e7 --wallet ana.json`

export function register(program: Command): void {
  const claim = program
    .command('claim')
    .description('handle insurance claims; confirm or dispute an enrolment under your identifier')
    .addHelpText('after', HELP)
  registerClaimCheck(claim)
  registerStaff(claim)
  registerPatient(claim.commandsGroup('Patients:'))
  registerEnrolmentAnswers(claim.commandsGroup('An enrolment under your identifier:'))
}
