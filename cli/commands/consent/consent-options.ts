/** The options that `stele consent grant`, `deny` and `amend` share, and the choices they stand for. */
import { Option } from 'commander'
import type { Command } from 'commander'
import type { RuleChoices } from '../../../client/directives/choices.ts'
import { TOPICS } from '../../../client/directives/data-choices.ts'
import type { Coding, Topic } from '../../../client/directives/data-choices.ts'
import type { RuleAction } from '../../../primitives/calls/directives/directives.ts'
import { COARSE_CLASSES } from '../../../primitives/calls/labels.ts'
import type { CoarseClass, Confidentiality } from '../../../primitives/calls/labels.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { collect, integer } from '../../support/command-options.ts'
import { accountId } from '../../support/names/references.ts'

export interface RuleOptions {
  readonly type?: readonly string[]
  readonly code?: readonly string[]
  readonly class?: readonly CoarseClass[]
  readonly topic?: readonly Topic[]
  readonly author?: readonly string[]
  readonly dataFrom?: string
  readonly dataUntil?: string
  readonly purpose?: readonly Purpose[]
  readonly action?: readonly RuleAction[]
  readonly confidentialityMax?: Confidentiality
  readonly from?: string
  readonly until?: string
  readonly days?: number
  readonly exceptTopic?: readonly Topic[]
  readonly exceptType?: readonly string[]
  readonly exceptCode?: readonly string[]
  readonly exceptClass?: readonly CoarseClass[]
  readonly exceptAuthor?: readonly string[]
  readonly exceptPerson?: readonly Uint8Array[]
}

const oneOf = (flags: string, help: string, choices: readonly string[]): Option =>
  new Option(flags, help).choices(choices)

export function dataDateOptions(command: Command): Command {
  return command
    .option(
      '--data-from <date>',
      'only records with a clinical date from this day, month or year on',
    )
    .option('--data-until <date>', 'only records with a clinical date up to this one, inclusive')
}

export function dataOptions(command: Command): Command {
  command
    .addOption(oneOf('--topic <name...>', 'only records about these sensitive topics', TOPICS))
    .option('--type <name...>', 'only records of these FHIR resource types')
    .option('--code <system|code...>', 'only records with one of these codes')
    .addOption(oneOf('--class <name...>', 'only records of these broad classes', COARSE_CLASSES))
    .option('--author <reference...>', 'only records by these authors, such as Practitioner/123')
  return dataDateOptions(command)
}

export function periodOptions(command: Command): Command {
  return command
    .option('--from <day>', 'first day, as YYYY-MM-DD in UTC')
    .option('--until <day>', 'last day, inclusive')
    .option('--days <n>', 'duration in whole days, instead of --until', integer(1, 36_525))
}

export function exceptionOptions(command: Command): Command {
  return command
    .addOption(oneOf('--except-topic <name...>', 'but no records about these topics', TOPICS))
    .option('--except-type <name...>', 'but no records of these FHIR resource types')
    .option('--except-code <system|code...>', 'but no records with one of these codes')
    .addOption(oneOf('--except-class <name...>', 'but no records of these classes', COARSE_CLASSES))
    .option(
      '--except-author <reference...>',
      'but no records by these authors, such as Practitioner/123',
    )
    .option('--except-person <person...>', 'but not these people', collect(accountId))
}

export function parseCodes(codes: readonly string[] | undefined): Coding[] | undefined {
  return codes?.map((code) => {
    const at = code.lastIndexOf('|')
    if (at > 0 && at < code.length - 1)
      return { system: code.slice(0, at), code: code.slice(at + 1) }
    const message = 'write a code as system|code'
    throw new SteleError({ code: 'USAGE_CODE', message, details: { code } })
  })
}

export const hasAny = (choices: object): boolean =>
  Object.values(choices).some((value) => value !== undefined)

/** Each kind of exception is a rule of its own, so that any one of them closes a record. */
export function choicesOf(options: RuleOptions): Omit<RuleChoices, 'effect' | 'actors'> {
  const { dataFrom, dataUntil, confidentialityMax, from, until, days } = options
  const exceptions = [
    { topics: options.exceptTopic },
    { types: options.exceptType },
    { codes: parseCodes(options.exceptCode) },
    { classes: options.exceptClass },
    { authors: options.exceptAuthor },
    { actors: options.exceptPerson?.map((account) => ({ account })) },
  ]
    .filter(hasAny)
    .map((each): RuleChoices => ({ effect: 'deny', ...each }))
  return {
    types: options.type,
    codes: parseCodes(options.code),
    classes: options.class,
    topics: options.topic,
    authors: options.author,
    dataFrom,
    dataUntil,
    purposes: options.purpose,
    actions: options.action,
    confidentialityMax,
    from,
    until,
    days,
    exceptions: exceptions.length > 0 ? exceptions : undefined,
  }
}
