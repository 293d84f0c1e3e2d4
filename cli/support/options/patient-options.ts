/** The options with which an operator states who a patient is. */
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { IDENTITY_LIMITS, toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import type {
  Identifier,
  PatientIdentity,
} from '../../../custodian-api/patients/patient-identity.ts'
import { collect } from '../command-options.ts'
import { table } from '../output.ts'

export interface PatientOptions {
  readonly identifier?: readonly Identifier[]
  readonly name?: readonly string[]
  readonly birthDate?: string
  readonly samePerson?: boolean
}

export function patientOptions(command: Command): Command {
  return command
    .option(
      '--identifier <system|value...>',
      "the patient's identifiers, as in Patient.identifier; imports find the account by them",
      collect(parseIdentifier),
    )
    .option('--name <text>', "full name; repeat for a patient's other names", collect(parseText))
    .option('--birth-date <date>', 'YYYY-MM-DD, YYYY-MM or YYYY', parseBirthDate)
    .option('--same-person', 'accept details that contradict what the custodian knows')
}

export function statedIdentity({
  identifier = [],
  name = [],
  birthDate,
}: PatientOptions): PatientIdentity {
  return toIdentity({
    identifiers: identifier,
    names: name,
    birthDates: birthDate === undefined ? [] : [birthDate],
  })
}

export function identityText(identity: PatientIdentity): string {
  const rows = [
    ...identity.names.map((name) => ['name', name]),
    ...identity.birthDates.map((date) => ['birth date', date]),
    ...(identity.deceased ? [['deceased', 'yes']] : []),
    ...identity.identifiers.map(({ system, value }) => ['identifier', `${system}|${value}`]),
    ...identity.sourceIds.map(({ source, id }) => ['resource id', `${id} (${source})`]),
    ...identity.linkedIds.map(({ source, id }) => ['linked id', `${id} (${source})`]),
  ]
  return rows.length === 0 ? 'the custodian knows nothing about this patient' : table(rows)
}

function parseText(value: string): string {
  if (value.trim() === '' || value.length > IDENTITY_LIMITS.charactersMax) {
    throw new InvalidArgumentError(`Expected 1 to ${IDENTITY_LIMITS.charactersMax} characters.`)
  }
  return value
}

/** A system is a URI and has no bar. A value may have one. */
export function parseIdentifier(text: string): Identifier {
  const [, system, value] = /^([^|]*[^|\s][^|]*)\|(.*\S.*)$/.exec(parseText(text)) ?? []
  if (system === undefined || value === undefined) {
    throw new InvalidArgumentError(
      "Expected system|value in quotes, such as 'https://hospital.example/mrn|4711'.",
    )
  }
  return { system, value }
}

function parseBirthDate(value: string): string {
  const parsed = new Date(/^\d{4}(-\d\d){0,2}$/.test(value) ? value : NaN)
  if (Number.isNaN(parsed.getTime()) || !parsed.toISOString().startsWith(value)) {
    throw new InvalidArgumentError('Expected a date as YYYY-MM-DD, YYYY-MM or YYYY.')
  }
  return value
}
