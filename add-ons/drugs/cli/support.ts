/** What the drug commands share. */
import type { Command } from 'commander'
import { provenStanding } from '../../../client/portal/standing.ts'
import {
  fetchSettings,
  portalOptions,
  type OpenPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { plain, print, printJson } from '../../../cli/support/output.ts'

export const CODE = 'a GS1 DataMatrix string or Digital Link'
export const SAMPLE_CODE = "'(01)09521004000014(17)601231(10)LOT-A(21)A1'"

/** Adds the options of a person, and the examples. */
export const withExamples = (command: Command, ...lines: readonly string[]): Command =>
  portalOptions(command).addHelpText(
    'after',
    `\nExamples:\n${lines.map((each) => `  stele drug ${each}`).join('\n')}`,
  )

export function show(options: PortalOptions, value: object, text: string): void {
  if (options.json === true) printJson(value)
  else print(text)
}

export type Namer = (member: number) => string

export async function memberNames({ at }: OpenPortal): Promise<Namer> {
  const { institutions } = await fetchSettings(at.portal!)
  return (member) =>
    plain(institutions.find((each) => each.member === member)?.name ?? `member ${member}`)
}

export const isPatient = async ({ client }: OpenPortal): Promise<boolean> =>
  (await provenStanding(client, client.signer().id))?.kind === 'patient'
