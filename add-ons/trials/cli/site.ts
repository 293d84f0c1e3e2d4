/** A site's commands: invite a patient, and commit a case report entry. */
import type { Command } from 'commander'
import { TRIAL_FORM_NAME as NAME } from '../client/forms.ts'
import type { EnteredTrialForm, Participation } from '../client/types.ts'
import { PATIENT, patientOf, portalOptions, withPortal } from '../../../cli/support/open-portal.ts'
import type { PortalOptions } from '../../../cli/support/open-portal.ts'
import { plain, print, printJson, say } from '../../../cli/support/output.ts'
import { instant, usage } from '../../../cli/support/usage.ts'
import { example, TRIAL } from './sponsor.ts'

interface EntryOptions extends PortalOptions {
  readonly visit: number
  readonly reason?: string
}

export function registerSite(trial: Command): void {
  const invite = trial
    .command('invite')
    .description('invite a patient, who then reads the protocol and consents in the portal')
    .argument('<trial>', TRIAL)
    .argument('<patient>', PATIENT)
  example(portalOptions(invite), 'invite SLEEP-2 MRN-1002 --as castellano').action(runInvite)

  const entry = trial
    .command('entry')
    .description('commit a case report form, or correct one')
    .argument('<trial>', TRIAL)
    .argument('<patient>', PATIENT)
    .argument('<form>', 'one name for each visit and form, such as week-4')
    .argument(
      '<values...>',
      'FIELD=VALUE; a correction keeps the other fields, and FIELD= clears one',
    )
    .requiredOption('--visit <time>', 'day in UTC, or time with its zone, of the visit', instant)
    .option('--reason <text>', 'why an earlier entry of this form is corrected')
  example(
    portalOptions(entry),
    'entry SLEEP-2 MRN-1002 week-4 hours=6.5 awake=2 --visit 2026-03-09T14:30+01:00',
    "entry SLEEP-2 MRN-1002 week-4 hours=5.5 --visit 2026-03-09T14:30+01:00 --reason 'typo'",
  ).action(runEntry)
}

function runInvite(trial: string, text: string, options: PortalOptions): Promise<void> {
  return withPortal(options, async (portal) => {
    const params = { trial, patient: patientOf(text, portal, options) }
    const answer = await portal.call<{ state: Participation }>('trial_invite', params)
    if (options.json === true) return printJson(answer)
    if (answer.state !== 'invited') return print('the patient is enrolled already')
    print('invited; the patient finds the invitation under "Trials" in the portal, for 90 days')
  })
}

function valuesOf(pairs: readonly string[]): Record<string, string> {
  const values = new Map<string, string>()
  for (const [at, pair] of pairs.entries()) {
    const [, field = '', value = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? []
    if (!NAME.test(field))
      throw usage(`value ${at + 1} must be FIELD=VALUE, with letters, digits and ._- in FIELD`)
    if (values.has(field)) throw usage(`the field ${field} is given twice`)
    values.set(field, value)
  }
  return Object.fromEntries(values)
}

async function runEntry(
  trial: string,
  text: string,
  form: string,
  pairs: readonly string[],
  options: EntryOptions,
): Promise<void> {
  if (!NAME.test(form)) throw usage('give the form, such as week-4, before the values')
  const entry = { trial, form, values: valuesOf(pairs), visitMs: options.visit }
  const entered = await withPortal(options, (portal) => {
    const patient = patientOf(text, portal, options)
    return portal.call<EnteredTrialForm>('trial_entry', {
      ...entry,
      patient,
      reason: options.reason,
    })
  })
  const { isNew, participant, revision, kept, isEarlierLost } = entered
  if (isEarlierLost)
    say('warning: the site no longer has the earlier values, so the form has only these fields')
  if (options.json === true) return printJson(entered)
  const outcome = isNew ? 'is now committed' : 'was already committed'
  print(`${form} of participant ${participant} ${outcome}, as revision ${revision}`)
  if (kept !== undefined) say(`these fields keep their values: ${plain(kept.join(', '))}`)
}
