/** `stele claim`: insurance claims. */
import type { Command } from 'commander'
import { registerClaimCheck } from './check.ts'
import { registerEnrolmentAnswers } from '../../../cli/commands/identity/enrolment-answers.ts'
import { registerPatient } from './patient.ts'
import { registerStaff } from './staff.ts'

const HELP = `
Examples:
  stele claim check examples/claims/visit.837 --plan examples/claims/plan.yaml
  stele claim submit examples/claims/ana.837 --as adler
  stele claim adjudicate 7c41d09be2aa --as diaz
  stele claim bills --as ana`

export function register(program: Command): void {
  const claim = program
    .command('claim')
    .description('submit, adjudicate, pay and contest insurance claims')
    .addHelpText('after', HELP)
  registerClaimCheck(claim)
  registerStaff(claim)
  registerPatient(claim.commandsGroup('Patients:'))
  // Release 0.2.0 had `stele identity confirm` and `dispute` under `claim`.
  registerEnrolmentAnswers(claim, { hidden: true })
}
